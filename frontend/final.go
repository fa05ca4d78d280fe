// This file marks the errors that a workflow tests for as final. When an outside call returns a
// final error, the workflow gets the error and the call is not retried.

package frontend

import (
	"go/ast"
	"go/token"
	"go/types"
	"slices"
	"strings"

	"golang.org/x/tools/go/packages"

	"github.com/stateful-entities/sfc/frontend/internal/outside"
	"github.com/stateful-entities/sfc/internal/compile/callgraph"
	"github.com/stateful-entities/sfc/ir"
)

// noteFinalErrors sets ir.Func.Final for each function with which a workflow can begin.
//
// The list belongs to the workflow, not to the outside function. If the workflow Pay tests for
// ErrBusy and the workflow Refund does not, then an outside call by Refund is still retried after
// ErrBusy.
func (c *compilation) noteFinalErrors() {
	if len(c.IR.Outside) == 0 {
		return
	}
	linked := c.linkedPackages()
	for _, root := range callgraph.Funcs(c.calls.Where(beginsWorkflow)) {
		nodes := slices.DeleteFunc(slices.Clone(c.calls.Of(root)), func(n *callgraph.Node) bool { return !beginsWorkflow(n) })
		funcs := callgraph.Funcs(callgraph.Closure(nodes, c.helpersOf))
		var code []ast.Node
		for _, fn := range funcs {
			if n := c.code(fn); n != nil {
				code = append(code, n)
			}
		}
		for _, o := range c.OutsideCode().Tested(code) {
			name := outside.FinalName(o)
			matters := slices.ContainsFunc(funcs, func(fn *ir.Func) bool { return repeatsAfter(fn, o) })
			if matters && linked[packageOfFinal(name)] {
				root.Final = append(root.Final, name)
			}
		}
		slices.Sort(root.Final)
		root.Final = slices.Compact(root.Final)
	}
	c.linkFinalErrors(linked)
}

// beginsWorkflow reports whether n can be the first function of a process that waits. A node
// without callers counts too, because it represents code that only already stored processes run.
func beginsWorkflow(n *callgraph.Node) bool {
	isStarted := slices.ContainsFunc(n.In, func(e *callgraph.Edge) bool { return e.Kind == callgraph.Start })
	return n.Waits && n.Func.Outside == "" && (isStarted || len(n.In) == 0)
}

// helpersOf returns the callees of n that can see the error of an outside call. A method of an
// entity can only see such an error through its arguments or through an error in its state. If
// neither can hold an error, the method is left out, because it can only test errors of entities.
func (c *compilation) helpersOf(n *callgraph.Node) (helpers []*callgraph.Node) {
	holdsError := func(l *ir.Local) bool {
		return ir.FindType(c.IR, l.Type, true, func(t *ir.Type) bool { return ir.IsInterface(c.IR, t) }) != nil
	}
	storesError := func(entity string) bool {
		return ir.FindType(c.IR, ir.NamedType(entity), true, ir.Basic(ir.Error).Equal) != nil
	}
	for _, e := range n.Out {
		isBlind := e.Kind == callgraph.Invoke && !slices.ContainsFunc(e.To.Func.Params, holdsError) &&
			!storesError(e.To.Func.Entity)
		if e.Kind&callgraph.Runs != 0 && !isBlind {
			helpers = append(helpers, e.To)
		}
	}
	return helpers
}

// repeatsAfter reports whether fn is an outside function that would be retried after the error o,
// because o is not an exported error of a package that declares the final errors of fn.
func repeatsAfter(fn *ir.Func, o types.Object) bool {
	dot := strings.LastIndexByte(fn.Outside, '.')
	if dot < 0 {
		return false
	}
	declaring := []string{fn.Outside[:dot]}
	if fn.Policy != nil {
		declaring = fn.Policy.Errors
	}
	return !o.Exported() || !slices.Contains(declaring, o.Pkg().Path())
}

// packageOfFinal returns the import path in an element of ir.Func.Final.
func packageOfFinal(name string) string {
	name, _, _ = strings.Cut(name, "=")
	return name[:strings.LastIndexByte(name, '.')]
}

// linkedPackages returns the import paths of the packages that a server links as plain Go, apart
// from the standard library. An outside function cannot return an error of a package that the
// server does not link.
func (c *compilation) linkedPackages() map[string]bool {
	var imported []*packages.Package
	for p := range packages.Postorder(c.Packages) {
		if slices.ContainsFunc(c.IR.Outside, func(x *ir.Outside) bool { return x.Path == p.PkgPath }) {
			imported = append(imported, p)
		}
	}
	linked := map[string]bool{}
	for p := range packages.Postorder(imported) {
		linked[p.PkgPath] = p.Module != nil
	}
	return linked
}

// linkFinalErrors sets ir.Var.Outside for the error variables that are listed in ir.Func.Final. It
// also covers the lists of the previous version, because the workflows of that version may continue
// in their old code.
func (c *compilation) linkFinalErrors(linked map[string]bool) {
	funcs, isFinal := c.IR.Funcs, map[string]bool{}
	if c.previous != nil {
		funcs = slices.Concat(funcs, c.previous.Funcs)
	}
	for _, fn := range funcs {
		for _, name := range fn.Final {
			isFinal[name] = true
		}
	}
	for _, p := range c.Packages {
		for _, o := range c.OutsideCode().ErrorNames(p.Types) {
			name := p.PkgPath + "." + o.Name()
			if !linked[p.PkgPath] || !isFinal[name] {
				continue
			}
			for _, v := range c.IR.Vars {
				if v.At == c.At(o.Pos()) && strings.HasSuffix("."+v.Name, "."+o.Name()) {
					v.Outside = name
				}
			}
		}
	}
}

// finalErrors returns the value of Result.Final.
func (c *compilation) finalErrors() map[token.Position][]string {
	if !slices.ContainsFunc(c.IR.Funcs, func(fn *ir.Func) bool { return fn.Final != nil }) {
		return nil
	}
	// The compiler wraps some started calls in functions that have no source. Look through them.
	throughAdded := func(n *callgraph.Node) []*callgraph.Node {
		if c.code(n.Func) != nil {
			return nil
		}
		return c.helpersOf(n)
	}
	all := map[token.Position][]string{}
	for _, root := range c.calls.Where(beginsWorkflow) {
		for _, n := range callgraph.Closure([]*callgraph.Node{root}, throughAdded) {
			if code := c.code(n.Func); code != nil {
				end := c.Fset.Position(code.End())
				all[end] = append(all[end], root.Func.Final...)
			}
		}
	}
	return all
}
