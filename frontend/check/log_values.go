// This file checks what gets into a slog.Value, if the program turns such values into text. A log
// may show an address or the key of an entity, but a text that a request computes must be Go's.

package check

import (
	"go/ast"
	"go/types"
	"slices"

	"github.com/stateful-entities/sfc/frontend/library"
	"github.com/stateful-entities/sfc/frontend/source"
)

// checkLogValues warns of the values that b puts into a slog.Value, and that fmt could not print.
func (c *Checker) checkLogValues(b *body) {
	c.libraryCalls(b, func(call *ast.CallExpr, fn *types.Func) {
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

// textsOfLogValues returns the calls that may turn a slog.Value into text, other than for a log.
func (c *Checker) textsOfLogValues() []ast.Node {
	if c.logTexts != nil {
		return c.logTexts
	}
	c.logTexts = []ast.Node{}
	for _, b := range c.reached {
		c.libraryCalls(b, func(call *ast.CallExpr, fn *types.Func) {
			row := library.Lookup(library.NameOf(fn.Origin()))
			prints := row.Shows != "" && !row.Debug &&
				slices.ContainsFunc(call.Args, func(a ast.Expr) bool { return hasLogValue(b.info().TypeOf(a)) })
			if prints || c.isStringOfLogValue(fn) {
				c.logTexts = append(c.logTexts, call)
			}
		})
	}
	return c.logTexts
}

// isStringOfLogValue reports whether a call of fn may run the method String of a slog.Value or Attr.
func (c *Checker) isStringOfLogValue(fn *types.Func) bool {
	receiver := fn.Signature().Recv()
	if receiver == nil || fn.Name() != "String" {
		return false
	}
	if types.IsInterface(receiver.Type()) {
		return slices.ContainsFunc(c.boxes, func(x box) bool { return !x.library && hasLogValue(x.typ) })
	}
	return hasLogValue(receiver.Type())
}

func hasLogValue(t types.Type) bool {
	return source.FindPart(t, func(part types.Type) (found, inside bool) {
		n, isNamed := part.(*types.Named)
		return isNamed && n.Obj().Name() == "Value" && n.Obj().Pkg().Path() == "log/slog", true
	}) != nil
}
