// This file decides whether an outside function may write through an argument. It gets a copy, so the write would be lost.

package check

import (
	"go/ast"
	"go/token"
	"go/types"
	"slices"
	"strings"

	"golang.org/x/tools/go/types/typeutil"

	"github.com/stateful-entities/sfc/frontend/internal/outside"
	"github.com/stateful-entities/sfc/frontend/library"
	"github.com/stateful-entities/sfc/frontend/source"
	"github.com/stateful-entities/sfc/ir"
)

// loses reports whether the outside function o may write through its argument number i, which has the type t. address says that the argument begins
// with &.
func (c *Checker) loses(o types.Object, i int, t types.Type, address bool) bool {
	m := c.Clients[o]
	if m == nil && !address {
		return c.filledParams(o)[i]
	}
	in, nested := []outside.Argument{outside.ArgumentOf(o, i)}, false
	if m != nil && m.Compound == nil {
		in[0] = outside.ArgumentOf(m.Func, i)
	} else if m != nil {
		in, nested = m.Compound.Params[i].In, m.Compound.Params[i].Nested
	}
	if isScalar(t) || source.StandIn(t) == "Context" {
		return false
	}
	if nested && isStandard(in[len(in)-1].Callee.Pkg().Path()) && !c.ours(in[len(in)-1].Callee.Pkg()) { // a reader
		return false
	}
	if nested { // a builder or an option may keep it for the last call
		last := in[len(in)-1]
		kept := last.Callee == m.Func.Origin() || !c.preserves(last, map[types.Object]bool{})
		return kept && (isAny(t) || c.packageWrites(o.Pkg(), t) || source.IsPtr(t) && last.Callee != m.Func.Origin())
	}
	for sel := range types.NewMethodSet(t).Methods() { // the encoders call these
		if address && ir.UsedByHost(sel.Obj().Name())&ir.OnValues != 0 && c.filledParams(sel.Obj())[0] {
			return true
		}
	}
	return slices.ContainsFunc(c.implementations(in[0], o.Pkg()), func(a outside.Argument) bool {
		return address && !c.preserves(a, map[types.Object]bool{}) || c.filledParams(a.Callee)[a.Index]
	})
}

// implementations returns a, or for a method of an interface the same argument of each method in the package p that may implement it.
func (c *Checker) implementations(a outside.Argument, p *types.Package) (list []outside.Argument) {
	if m, ok := a.Callee.(*types.Func); ok && m.Signature().Recv() != nil && types.IsInterface(m.Signature().Recv().Type()) {
		for fn := range c.Funcs {
			if fn.Name() == m.Name() && fn.Signature().Recv() != nil && strings.HasPrefix(fn.Pkg().Path(), p.Path()) && types.Identical(fn.Type(), m.Type()) {
				list = append(list, outside.Argument{Callee: fn, Index: a.Index})
			}
		}
	}
	if list == nil {
		return []outside.Argument{a}
	}
	return list
}

// packageWrites reports whether the package p may write through a pointer, slice or map of type t that it has in a field, a parameter or a result.
func (c *Checker) packageWrites(p *types.Package, t types.Type) (writes bool) {
	if c.Package[p] == nil {
		return true
	}
	info := c.Package[p].TypesInfo
	made := map[types.Object]bool{} // local variables that begin with new memory
	through := func(x ast.Expr) {
		id, _ := ast.Unparen(x).(*ast.Ident)
		writes = writes || !made[info.Uses[id]] && info.TypeOf(x) != nil && types.Identical(info.TypeOf(x), t)
	}
	for _, file := range c.Package[p].Syntax {
		source.EachAssigned(file, func(place, value ast.Expr) {
			call, isCall := value.(*ast.CallExpr)
			if _, literal := value.(*ast.CompositeLit); literal || isCall && source.Builtin(info, call) == "make" {
				if id, ok := place.(*ast.Ident); ok && info.Defs[id] != nil {
					made[info.Defs[id]] = true
				}
			}
		})
		source.EachWrite(file, func(place ast.Expr, _ ast.Node) {
			for n := range ast.Preorder(place) {
				if x, ok := n.(ast.Expr); ok && x.End() < place.End() || ok && isStarOf(place, x) {
					through(x)
				}
			}
		})
		for n := range ast.Preorder(file) {
			if call, ok := n.(*ast.CallExpr); ok {
				for _, x := range c.writtenArgs(info, call) {
					through(x)
				}
			}
		}
	}
	return writes
}

func isStarOf(place, x ast.Expr) bool {
	star, ok := place.(*ast.StarExpr)
	return ok && star.X == x
}

// addressIn returns an operand such as &r in the literal x, through which the outside function o may write, or nil. x is its argument number i.
func (c *Checker) addressIn(info *types.Info, o types.Object, i int, x ast.Expr) (found ast.Expr) {
	ast.PreorderStack(x, nil, func(n ast.Node, above []ast.Node) bool {
		switch n := n.(type) {
		case *ast.CompositeLit, *ast.KeyValueExpr, *ast.ParenExpr:
			return true
		case *ast.UnaryExpr:
			pair, _ := parent(above).(*ast.KeyValueExpr)
			if n.Op == token.AND && source.RootVar(info, n.X) != nil && c.loses(o, i, info.TypeOf(x), false) &&
				(pair == nil || !source.IsPtr(info.TypeOf(pair.Key)) || c.packageWrites(o.Pkg(), info.TypeOf(n))) {
				found = n
			}
			return true
		}
		return false
	})
	return found
}

// encoders has prefixes of the names of library functions that neither change nor keep the values that they format.
var encoders = []string{"json.Marshal", "json.Encoder.Encode", "xml.Marshal", "xml.Encoder.Encode", "fmt.Sprint", "strings.Join"}

// preserves reports whether a callee certainly neither changes nor keeps what its argument refers to. The variables in seen are assumed to be only read.
func (c *Checker) preserves(a outside.Argument, seen map[types.Object]bool) bool {
	fn, ok := a.Callee.(*types.Func)
	if !ok {
		return false
	}
	code, names, info := c.codeOf(fn)
	if code == nil {
		return fn.Pkg() != nil && isStandard(fn.Pkg().Path()) &&
			slices.ContainsFunc(encoders, func(name string) bool { return strings.HasPrefix(library.ShortName(library.NameOf(fn)), name) })
	}
	return a.Index >= len(names) || c.isOnlyRead(info.Defs[names[a.Index]], code, info, seen)
}

// isOnlyRead is like preserves for the uses of the variable v in code.
func (c *Checker) isOnlyRead(v types.Object, code ast.Node, info *types.Info, seen map[types.Object]bool) bool {
	if v == nil || seen[v] || isScalar(v.Type()) {
		return true
	}
	seen[v] = true
	reads := true
	ast.PreorderStack(code, nil, func(n ast.Node, above []ast.Node) bool {
		if id, ok := n.(*ast.Ident); ok && info.Uses[id] == v {
			reads = reads && c.isRead(id, above, info, seen)
		}
		return reads
	})
	return reads
}

// isRead is like preserves for one use of x. above holds the nodes around it.
func (c *Checker) isRead(x ast.Expr, above []ast.Node, info *types.Info, seen map[types.Object]bool) bool {
	switch up := parent(above).(type) {
	case *ast.SelectorExpr:
		if m, ok := info.Uses[up.Sel].(*types.Func); ok {
			return isScalar(m.Signature().Recv().Type()) || c.preserves(outside.Argument{Callee: m.Origin()}, seen)
		}
		return c.isRead(up, above[:len(above)-1], info, seen)
	case *ast.IndexExpr, *ast.StarExpr, *ast.ParenExpr, *ast.SliceExpr:
		return c.isRead(up.(ast.Expr), above[:len(above)-1], info, seen)
	case *ast.BinaryExpr:
		return true
	case *ast.UnaryExpr:
		return up.Op != token.AND
	case *ast.IncDecStmt:
		return false
	case *ast.AssignStmt:
		return !slices.Contains(up.Lhs, x) && isScalar(info.TypeOf(x))
	case *ast.RangeStmt:
		return up.Tok != token.ASSIGN && !slices.ContainsFunc([]ast.Expr{up.Key, up.Value}, func(e ast.Expr) bool {
			id, _ := e.(*ast.Ident)
			return !c.isOnlyRead(info.Defs[id], up.Body, info, seen)
		})
	case *ast.CallExpr:
		sel, _ := ast.Unparen(up.Fun).(*ast.SelectorExpr)
		fn, s := typeutil.StaticCallee(info, up), info.Selections[sel]
		if i := slices.Index(up.Args, x); fn != nil && i >= 0 && (s == nil || s.Kind() == types.MethodVal) && c.preserves(outside.ArgumentOf(fn, i), seen) {
			return true
		}
		return source.Builtin(info, up) == "len" || isScalar(info.TypeOf(x))
	}
	return isScalar(info.TypeOf(x))
}

// isScalar reports whether nothing can be changed through a copy of a value of type t.
func isScalar(t types.Type) bool {
	return source.FindPart(t, func(t types.Type) (found, inside bool) {
		switch t.Underlying().(type) {
		case *types.Basic, *types.Struct, *types.Array:
			return false, t.String() != "time.Time"
		}
		return true, false
	}) == nil
}
