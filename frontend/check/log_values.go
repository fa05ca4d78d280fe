// This file checks the values that are put into a slog.Value, if the program converts any
// slog.Value to text. A log may show an address or the key of an entity, but a text that a request
// computes must be the same as in plain Go.

package check

import (
	"go/ast"
	"go/types"
	"slices"

	"github.com/stateful-entities/sfc/frontend/library"
	"github.com/stateful-entities/sfc/frontend/source"
)

// checkLogValues warns if b puts a value into a slog.Value that the program would not be allowed to
// print with package fmt.
func (c *Checker) checkLogValues(b *body) {
	c.libraryUses(b, func(call *ast.CallExpr, fn *types.Func) {
		wraps := slices.Contains([]string{"log/slog.Any", "log/slog.AnyValue", "log/slog.Group"}, fn.FullName())
		if !wraps || len(c.textsOfLogValues()) == 0 {
			return
		}
		name := library.NameOf(fn)
		p := &printing{
			Checker: c, b: b, call: call, extern: name, name: library.ShortName(name),
			param: fn.Signature().Params().Len() - 1, shows: call, within: b, shownAt: c.textsOfLogValues()[0],
		}
		for _, a := range call.Args[p.param:] {
			p.argument(a, 'v')
		}
	})
}

// textsOfLogValues returns the places that may turn a slog.Value into text, other than for a log.
func (c *Checker) textsOfLogValues() []ast.Node {
	if c.logTexts != nil {
		return c.logTexts
	}
	c.logTexts = []ast.Node{}
	boxed := slices.DeleteFunc(slices.Clone(c.boxes), func(x box) bool { return x.library || !hasLogValue(x.typ, nil) })
	for _, b := range c.reached {
		holds := func(e ast.Expr) bool { return hasLogValue(b.argType(e), boxed) }
		c.libraryUses(b, func(call *ast.CallExpr, fn *types.Func) {
			row := library.Lookup(library.NameOf(fn.Origin()))
			if row.Shows != "" && !row.Debug && slices.ContainsFunc(call.Args, holds) {
				c.logTexts = append(c.logTexts, call)
			}
		})
		for n := range ast.Preorder(b.node) {
			if sel, ok := n.(*ast.SelectorExpr); ok && c.revealsLogValue(b.info().Uses[sel.Sel], boxed) {
				c.logTexts = append(c.logTexts, sel)
			}
		}
	}
	return c.logTexts
}

// revealsLogValue reports whether obj may stand for the method String of a slog.Value or Attr,
// or for Value.Any, whose result may hold further values.
func (c *Checker) revealsLogValue(obj types.Object, boxed []box) bool {
	fn, ok := obj.(*types.Func)
	if !ok || fn.Name() != "String" && fn.Name() != "Any" || fn.Signature().Recv() == nil {
		return false
	}
	receiver := fn.Signature().Recv().Type()
	isOwn := !types.IsInterface(receiver) && !c.foreign(fn.Pkg()) // its body is searched instead
	return !isOwn && hasLogValue(receiver, boxed)
}

// hasLogValue reports whether a value of type t may contain a slog.Value. boxed lists the places
// where the program converts such a value to an interface.
func hasLogValue(t types.Type, boxed []box) bool {
	return source.FindPart(t, func(part types.Type) (found, inside bool) {
		if iface, ok := part.Underlying().(*types.Interface); ok {
			return slices.ContainsFunc(boxed, func(x box) bool { return types.Implements(x.typ, iface) }), false
		}
		n, isNamed := part.(*types.Named)
		return isNamed && n.Obj().Name() == "Value" && n.Obj().Pkg().Path() == "log/slog", true
	}) != nil
}
