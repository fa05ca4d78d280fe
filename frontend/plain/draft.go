// This file finds the methods that need an entity as their receiver, because they pass it on or give it to a process.

package plain

import (
	"go/ast"
	"go/types"
	"slices"

	"golang.org/x/tools/go/packages"
)

// startsWith reports whether sel selects a method of the variable v that passes its receiver on or gives it to a process, itself or in another method of
// the receiver. seen has the methods that have been looked at.
func (s *source) startsWith(info *types.Info, sel *ast.SelectorExpr, v types.Object, seen map[types.Object]bool) bool {
	id, _ := ast.Unparen(sel.X).(*ast.Ident)
	m := info.Selections[sel]
	if info.Uses[id] != v || m == nil || m.Kind() != types.MethodVal || len(m.Index()) > 1 || seen[m.Obj()] {
		return false
	}
	seen[m.Obj()] = true
	for _, p := range s.all {
		for _, file := range p.Syntax {
			for _, d := range file.Decls {
				if fn, ok := d.(*ast.FuncDecl); ok && p.TypesInfo.Defs[fn.Name] == m.Obj() {
					return s.startsWithReceiver(p, fn, seen)
				}
			}
		}
	}
	return false
}

// startsWithReceiver does the work of startsWith for the method fn of the package p.
func (s *source) startsWithReceiver(p *packages.Package, fn *ast.FuncDecl, seen map[types.Object]bool) (found bool) {
	r := &rewriter{source: s, pkg: p}
	self := p.TypesInfo.Defs[fn.Name].(*types.Func).Signature().Recv()
	ast.PreorderStack(fn, nil, func(n ast.Node, above []ast.Node) bool {
		if sel, ok := n.(*ast.SelectorExpr); ok && s.startsWith(p.TypesInfo, sel, self, seen) {
			found = true
		}
		if id, ok := n.(*ast.Ident); !ok || p.TypesInfo.Uses[id] != self {
			return true
		}
		switch up := above[len(above)-1].(type) {
		case *ast.SelectorExpr, *ast.ParenExpr:
		case *ast.BinaryExpr:
			found = found || !p.TypesInfo.Types[up.X].IsNil() && !p.TypesInfo.Types[up.Y].IsNil()
		default:
			found = true
		}
		needed := true // false for a field or method that is evaluated before the process starts
		var sel ast.Expr
		for _, up := range slices.Backward(above) {
			switch up := up.(type) {
			case *ast.SelectorExpr:
				if ast.Unparen(up.X) == n {
					needed, sel = false, up
				}
			case *ast.FuncLit:
				needed = true
			}
			if f := r.started(up); f != nil && (needed || ast.Unparen(f) == sel) {
				found = true
			}
		}
		return true
	})
	return found
}
