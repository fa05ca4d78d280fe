// This file proves that an outside function only reads an argument, so that it may get the address of a variable.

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
)

// loses reports whether the outside function o may write through x, its argument number i. address says that x begins with &.
func (c *Checker) loses(o types.Object, i int, x types.Type, address bool) bool {
	in := []outside.Argument{outside.ArgumentOf(o, i)}
	if m := c.Clients[o]; m != nil && m.Compound == nil {
		in[0] = outside.ArgumentOf(m.Func, i)
	} else if m != nil {
		in = m.Compound.Params[i].In
		// A builder or an option keeps the pointer for the last call.
		address = address || source.IsPtr(x) && slices.ContainsFunc(in, func(a outside.Argument) bool { return a.Callee != m.Func.Origin() })
	} else if !address {
		return c.filledParams(o)[i]
	}
	return slices.ContainsFunc(in, func(a outside.Argument) bool {
		return address && !c.preserves(a, map[types.Object]bool{}) || !isScalar(x) && c.filledParams(a.Callee)[a.Index]
	})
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
