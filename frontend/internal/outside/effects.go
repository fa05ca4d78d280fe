// This file decides whether a compound call may make its inner calls later than Go does.
//
// The inner calls run together with the last one, after all operands. That shows if an inner call has an effect, and something else comes between:
//
//	defer store.Lock().Unlock()
//	store.Lock().Put(store.Get())

package outside

import (
	"go/ast"
	"go/token"
	"go/types"
	"slices"
	"strings"

	"golang.org/x/tools/go/types/typeutil"
)

// quietLibrary has prefixes of the full names of library functions without effects.
var quietLibrary = append([]string{"strings.", "strconv.", "path.", "net/url.", "fmt.Sprint", "context.", "slices.Clone", "maps.Clone"}, wrappers...)

// isQuiet reports whether a call certainly only makes a value, as a constructor of a handle or an option does.
func (x mover) isQuiet(info *types.Info, call *ast.CallExpr, depth int) bool {
	if b, ok := typeutil.Callee(info, call).(*types.Builtin); ok || info.Types[call.Fun].IsType() {
		return !ok || slices.Contains([]string{"new", "make", "len", "min", "max"}, b.Name())
	}
	fn := typeutil.StaticCallee(info, call)
	if fn == nil || depth == maxDepth {
		return false
	}
	if slices.ContainsFunc(quietLibrary, func(name string) bool { return strings.HasPrefix(fn.FullName(), name) }) {
		return true
	}
	d := x.declared[fn.Origin()]
	if d == nil {
		return false
	}
	quiet := true
	isShared := func(place ast.Expr) bool {
		_, isName := place.(*ast.Ident)
		return !isName || packageLevel(d.info, place) != nil
	}
	ast.Inspect(d.node, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.FuncLit: // a call of it is not quiet
			return false
		case *ast.AssignStmt:
			quiet = quiet && !slices.ContainsFunc(n.Lhs, isShared)
		case *ast.IncDecStmt:
			quiet = quiet && !isShared(n.X)
		case *ast.UnaryExpr:
			quiet = quiet && n.Op != token.ARROW
		case *ast.SendStmt:
			quiet = false
		case *ast.CallExpr:
			quiet = quiet && x.isQuiet(d.info, n, depth+1)
		}
		return quiet
	})
	return quiet
}

// waitsIn reports whether evaluating the operand e may make an outside call with an effect, or wait in another way.
func (x mover) waitsIn(info *types.Info, e ast.Expr) bool {
	var callees []types.Object
	waits := func(d *declaration) bool {
		for n := range ast.Preorder(d.node) {
			if u, ok := n.(*ast.UnaryExpr); ok && u.Op == token.ARROW {
				return true
			}
			call, ok := n.(*ast.CallExpr)
			if !ok || x.isQuiet(d.info, call, 0) {
				continue
			}
			switch o := typeutil.Callee(d.info, call).(type) {
			case *types.Builtin:
			case *types.Func:
				if x.moved[o] != nil || x.Owner(d.info, call.Fun) != nil || o.FullName() == "time.Sleep" {
					return true
				}
				callees = append(callees, o)
			default:
				return true
			}
		}
		return false
	}
	return waits(&declaration{e, info}) || x.declared.search(waits, callees...)
}
