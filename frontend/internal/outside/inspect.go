// This file finds the user's code behind an outside function.

package outside

import (
	"go/ast"
	"go/types"
	"slices"
	"strings"
)

// Inspect calls visit for each node of the function fn, and of what it names, directly or not: functions, the values that variables are
// initialized with, and those methods of named types that this code calls through interfaces. It does not enter other modules or outside packages.
func (c *Code) Inspect(fn types.Object, visit func(*types.Info, ast.Node)) {
	c.inspectWithin(c.isOwn, fn, visit)
}

// inspectWithin is like [Code.Inspect], but only enters the packages for which enters returns true.
// The methods named in implicit are treated as if the code called them through an interface.
func (c *Code) inspectWithin(enters func(*types.Package) bool, fn types.Object, visit func(*types.Info, ast.Node), implicit ...string) {
	queue := []*declaration{c.all()[fn]}
	seen, dynamic := map[types.Object]bool{fn: true}, map[string]bool{}
	var methods []*types.Func
	add := func(o types.Object) {
		if !seen[o] && c.declared[o] != nil && enters(o.Pkg()) {
			seen[o] = true
			queue = append(append(queue, c.declared[o]), c.assigned[o]...)
		}
	}
	for ; len(queue) > 0 && queue[0] != nil; queue = queue[1:] {
		for n := range ast.Preorder(queue[0].node) {
			visit(queue[0].info, n)
			id, _ := n.(*ast.Ident)
			switch o := queue[0].info.Uses[id].(type) {
			case *types.Var:
				add(o)
			case *types.Func:
				add(o.Origin())
				if recv := o.Signature().Recv(); recv != nil && types.IsInterface(recv.Type()) {
					dynamic[o.Name()] = true
				}
			case *types.TypeName:
				if t := named(o.Type()); t != nil && !seen[o] {
					seen[o] = true
					for sel := range types.NewMethodSet(types.NewPointer(t)).Methods() {
						methods = append(methods, sel.Obj().(*types.Func).Origin())
					}
				}
			}
		}
		for _, m := range methods {
			if dynamic[m.Name()] || slices.Contains(implicit, m.Name()) {
				add(m)
			}
		}
	}
}

// assignments returns the statements of the user's code that assign to a package variable or a part of it, by variable.
func (c *Code) assignments() map[types.Object][]*declaration {
	all := map[types.Object][]*declaration{}
	for _, p := range c.Packages {
		for _, file := range p.Syntax {
			if !c.isOwn(p.Types) || strings.HasSuffix(p.Fset.Position(file.Pos()).Filename, "_test.go") {
				continue
			}
			for n := range ast.Preorder(file) {
				set, ok := n.(*ast.AssignStmt)
				if !ok {
					continue
				}
				for _, place := range set.Lhs {
					if entry, ok := place.(*ast.IndexExpr); ok {
						place = entry.X
					}
					if v, _ := Chain(p.TypesInfo, place); v != nil {
						all[v] = append(all[v], &declaration{set, p.TypesInfo})
					}
				}
			}
		}
	}
	return all
}
