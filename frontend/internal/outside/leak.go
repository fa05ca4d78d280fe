// This file finds the compound calls whose results contain a setting. Such a result would be
// stored, and the setting with it, as in
//
//	option := pay.WithKey(os.Getenv("KEY"))

package outside

import (
	"go/ast"
	"go/types"
	"regexp"
	"slices"

	"golang.org/x/tools/go/types/typeutil"
)

// converters matches the full names of library functions whose results reveal their arguments.
var converters = regexp.MustCompile(`^[(*]*(strings\.|bytes\.|fmt\.Sprint|encoding/|net/url\.|cmp\.Or)`)

// A leak tracks where settings flow, through variables and the results of functions. It ignores the
// order of statements. If a request to a service contains a setting, the service's response does
// not count as containing that setting.
type leak struct {
	mover
	holders map[types.Object]bool // variables that may hold a setting; functions that may return one
	entered map[*types.Func]bool  // the functions that this round has visited
}

// returnsSetting reports whether a result of call may contain a setting that is passed to the call.
func (x mover) returnsSetting(info *types.Info, call *ast.CallExpr) bool {
	if !x.getsSetting(info, call) {
		return false
	}
	l := leak{x, map[types.Object]bool{}, map[*types.Func]bool{}}
	for n := range ast.Preorder(call) {
		if e, ok := n.(ast.Expr); ok && packageLevel(info, e) != nil && x.hasSetting(info, e, false) {
			l.holders[packageLevel(info, e)] = true
		}
	}
	for known := -1; known < len(l.holders); clear(l.entered) {
		known = len(l.holders)
		if l.holds(info, call) {
			return true
		}
	}
	return false
}

// holds reports whether the value of e may contain a setting.
func (l leak) holds(info *types.Info, e ast.Expr) (found bool) {
	ast.Inspect(e, func(n ast.Node) bool {
		if e, ok := n.(ast.Expr); found || ok && !mayHaveText(info.TypeOf(e)) {
			return false
		}
		switch n := n.(type) {
		case *ast.Ident:
			found = l.holders[info.Uses[n]]
		case *ast.CallExpr:
			found = l.returns(info, n)
			return false
		}
		return true
	})
	return found
}

// mayHaveText reports whether t, which may be nil, is neither a number, a boolean nor an error.
func mayHaveText(t types.Type) bool {
	if t == nil {
		return true
	}
	basic, isBasic := t.Underlying().(*types.Basic)
	return t != errorType && (!isBasic || basic.Info()&types.IsString != 0)
}

// returns reports whether a result of call may contain a setting.
func (l leak) returns(info *types.Info, call *ast.CallExpr) bool {
	holds := func(e ast.Expr) bool { return l.holds(info, e) }
	fn := typeutil.StaticCallee(info, call)
	switch fun := info.Types[call.Fun]; {
	case fun.IsType() || fun.IsBuiltin() || fn != nil && converters.MatchString(fn.FullName()):
		return slices.ContainsFunc(call.Args, holds)
	case fn == nil || l.declared[fn.Origin()] == nil:
		return fn != nil && fn.FullName() == "os.Getenv"
	}
	fn = fn.Origin()
	sig, gets := fn.Signature(), false
	if sel, ok := ast.Unparen(call.Fun).(*ast.SelectorExpr); ok && sig.Recv() != nil && holds(sel.X) {
		l.holders[sig.Recv()], gets = true, true
	}
	for i, arg := range call.Args {
		if sig.Params().Len() > 0 && holds(arg) {
			l.holders[sig.Params().At(min(i, sig.Params().Len()-1))], gets = true, true
		}
	}
	if gets && !l.entered[fn] {
		l.entered[fn] = true
		l.enter(fn)
	}
	return gets && l.holders[fn]
}

// enter adds to l.holders the variables in the body of fn that may hold a setting. It also adds fn
// itself if fn may return a setting.
func (l leak) enter(fn *types.Func) {
	d := l.declared[fn]
	assign := func(to types.Object, values []ast.Expr) {
		if to != nil && slices.ContainsFunc(values, func(e ast.Expr) bool { return l.holds(d.info, e) }) {
			l.holders[to] = true
		}
	}
	for n := range ast.Preorder(d.node) {
		switch n := n.(type) {
		case *ast.AssignStmt:
			for _, place := range n.Lhs {
				assign(firstObject(d.info, place), n.Rhs)
			}
		case *ast.ValueSpec:
			assign(d.info.Defs[n.Names[0]], n.Values)
		case *ast.ReturnStmt:
			assign(fn, n.Results)
		}
	}
	for result := range fn.Signature().Results().Variables() {
		if l.holders[result] && mayHaveText(result.Type()) {
			l.holders[fn] = true
		}
	}
}

// firstObject returns the object that the first identifier in place denotes, such as o in
// o.headers[name].
func firstObject(info *types.Info, place ast.Expr) types.Object {
	for n := range ast.Preorder(place) {
		if id, ok := n.(*ast.Ident); ok {
			return info.ObjectOf(id)
		}
	}
	return nil
}
