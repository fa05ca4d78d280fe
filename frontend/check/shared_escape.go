// This file finds the package variables whose memory outside functions hand to code that findWrites cannot follow.

package check

import (
	"go/ast"
	"go/types"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/tools/go/types/typeutil"

	"github.com/stateful-entities/sfc/frontend/source"
)

// escapes returns these variables, each with the first such call.
func (o *outsideCode) escapes() map[*types.Var]place {
	escaped := map[*types.Var]place{}
	for _, p := range o.parts {
		if !p.late || !p.matters {
			continue
		}
		for n := range ast.Preorder(p.node) {
			call, ok := n.(*ast.CallExpr)
			if !ok {
				continue
			}
			for _, x := range o.unfollowed(p.in.info(), call) {
				for _, a := range o.aliasesIn(p.in.info(), x) {
					if escaped[a.of].in == nil && isMutable(a.typ) && !types.AssignableTo(a.of.Type(), types.Universe.Lookup("error").Type()) {
						escaped[a.of] = place{p.in, call}
					}
				}
			}
		}
	}
	return escaped
}

// unfollowed returns the operands of a call that get to a func value, an interface, another module, reflection, or a decoder.
func (o *outsideCode) unfollowed(info *types.Info, call *ast.CallExpr) []ast.Expr {
	if fun := info.Types[call.Fun]; fun.IsType() || fun.IsBuiltin() {
		return nil
	}
	fn, declared := typeutil.Callee(info, call).(*types.Func)
	switch {
	case info.TypeOf(call.Fun) == types.Typ[types.Invalid]:
		return filledByUnknown(info, call)
	case !declared:
		return call.Args
	case fn.Pkg() == nil || o.bodies[fn.Origin()] != nil:
		return nil
	case !o.ours(fn.Pkg()) && isStandard(fn.Pkg().Path()) && fn.FullName() != "reflect.ValueOf":
		return o.writtenArgs(info, call)
	}
	if sel, ok := ast.Unparen(call.Fun).(*ast.SelectorExpr); ok && o.changesReceiver(fn) {
		return append(slices.Clone(call.Args), sel.X)
	}
	return call.Args
}

// loaders matches the names of functions that fill a configuration.
var loaders = regexp.MustCompile(`\.(Must)?(Read|Decode|Unmarshal|Scan|Parse|Process|Load|Bind)\w*$|Var$`)

// filledByUnknown returns the arguments that a call may write to, if the package of the called
// function is not loaded; see outside.Code.Embedders.
func filledByUnknown(info *types.Info, call *ast.CallExpr) (filled []ast.Expr) {
	if info.TypeOf(call.Fun) != types.Typ[types.Invalid] {
		return nil
	}
	name := types.ExprString(call.Fun)
	fillsFirst := name == "maps.Copy" || strings.Contains(strings.ToLower(name), "sort")
	for i, x := range call.Args {
		_, isAddress := ast.Unparen(x).(*ast.UnaryExpr)
		if isAddress || loaders.MatchString(name) || fillsFirst && i == 0 {
			filled = append(filled, x)
		}
	}
	return filled
}

// eachBoxedArgument visits the arguments that a function of the module gets as interface values, with their parameters.
// [Checker.filledParams] does not see what their methods write.
func (o *outsideCode) eachBoxedArgument(info *types.Info, call *ast.CallExpr, visit func(param types.Object, arg ast.Expr)) {
	fn := typeutil.StaticCallee(info, call)
	if fn == nil || o.bodies[fn.Origin()] == nil {
		return
	}
	params := fn.Origin().Signature().Params()
	for i := range min(params.Len(), len(call.Args)) {
		if methods, ok := params.At(i).Type().Underlying().(*types.Interface); ok && methods.NumMethods() > 0 {
			visit(params.At(i), call.Args[i])
		}
	}
}

// changesReceiver reports whether a method that may implement m writes through its receiver.
func (c *Checker) changesReceiver(m *types.Func) bool {
	for fn := range c.bodies {
		if fn.Name() == m.Name() && fn.Signature().Recv() != nil && types.Identical(fn.Type(), m.Type()) && c.filledParams(fn)[0] {
			return true
		}
	}
	return false
}

// isMutable reports whether memory can be changed through a copy of a value of type t.
func isMutable(t types.Type) bool {
	return source.FindPart(t, func(t types.Type) (found, inside bool) {
		switch t.Underlying().(type) {
		case *types.Basic, *types.Struct, *types.Array, *types.Signature:
			return false, t.String() != "time.Time"
		}
		return true, false
	}) != nil
}
