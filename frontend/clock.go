// This file warns of code that expects the clock or the time zone of a machine.

package frontend

import (
	"cmp"
	"go/ast"
	"go/token"
	"go/types"
	"slices"

	"golang.org/x/tools/go/types/typeutil"

	"github.com/stateful-entities/sfc/internal/compile/diag"
)

// clocks checks the source of each function that is compiled into the program. It skips other modules, which the user cannot change.
func (c *compilation) clocks() {
	waits := map[ast.Node]bool{} // by declaration, including its literals
	for _, fn := range c.IR.Funcs {
		if decl := c.declaration(fn.File, fn.At); decl != nil && fn.Outside == "" {
			waits[decl] = waits[decl] || c.calls.Waits(fn)
		}
	}
	for _, f := range c.Funcs {
		if mayWait, compiled := waits[f.Decl]; compiled && f.Pkg.Module != nil && f.Pkg.Module.Main {
			code := clockUser{decl: f.Decl, info: f.Pkg.TypesInfo}
			c.localZones(code)
			if mayWait {
				continue
			}
			for _, call := range c.stopwatches(code) {
				c.Diags.Add(diag.New("SF1212", c.Position(call), "%s measures time within one transaction, in which the clock stands still", f.Decl.Name).AsWarning())
			}
		}
	}
}

// localZones warns of time.Local and Time.Local.
func (c *compilation) localZones(f clockUser) {
	for n := range ast.Preorder(f.decl) {
		if id, ok := n.(*ast.Ident); ok && id.Name == "Local" && inPackageTime(f.info.Uses[id]) {
			c.Diags.Add(diag.New("SF1213", c.Position(id), "%s uses the local time zone, which is UTC on every machine", f.decl.Name).AsWarning())
		}
	}
}

// stopwatches returns the calls at which a function that does not wait compares two of its own readings of the clock.
func (c *compilation) stopwatches(f clockUser) (calls []*ast.CallExpr) {
	ast.PreorderStack(f.decl, nil, func(n ast.Node, above []ast.Node) bool {
		switch n := n.(type) {
		case *ast.FuncLit: // any but a deferred one may run in a later transaction
			deferred, ok := above[len(above)-2].(*ast.DeferStmt)
			return ok && deferred.Call.Fun == n
		case *ast.CallExpr:
			if f.measures(n) {
				calls = append(calls, n)
			}
		case *ast.DeferStmt:
			if f.given == nil && c.stopsWatch(f, n.Call) {
				calls = append(calls, n.Call)
			}
		}
		return true
	})
	return calls
}

// stopsWatch reports whether a call in f passes a reading to a function that measures from it, as in defer track(time.Now()).
func (c *compilation) stopsWatch(f clockUser, call *ast.CallExpr) bool {
	fn := typeutil.StaticCallee(f.info, call)
	if fn == nil || c.Funcs[fn.Origin()] == nil {
		return false
	}
	to, params := c.Funcs[fn.Origin()], fn.Origin().Signature().Params()
	callee := clockUser{to.Decl, to.Pkg.TypesInfo, map[types.Object]*ast.CallExpr{}}
	own := len(c.stopwatches(callee))
	for i := range min(params.Len(), len(call.Args)) {
		callee.given[params.At(i)] = f.reading(call.Args[i])
	}
	return len(c.stopwatches(callee)) > own
}

// A clockUser is the source of a function that may use package time.
type clockUser struct {
	decl  *ast.FuncDecl
	info  *types.Info
	given map[types.Object]*ast.CallExpr // the readings that a caller passes as parameters
}

func inPackageTime(o types.Object) bool {
	return o != nil && o.Pkg() != nil && o.Pkg().Path() == "time"
}

// calls reports whether the callee is one of the named functions or methods of package time.
func (f clockUser) calls(call *ast.CallExpr, names ...string) bool {
	callee := typeutil.Callee(f.info, call)
	return inPackageTime(callee) && slices.Contains(names, callee.Name())
}

// measures reports whether a call compares two different readings.
func (f clockUser) measures(call *ast.CallExpr) bool {
	if f.calls(call, "Since", "Until") {
		return f.reading(call.Args[0]) != nil
	}
	method, ok := call.Fun.(*ast.SelectorExpr)
	if !ok || !f.calls(call, "Sub", "Before", "After", "Compare", "Equal") {
		return false
	}
	a, b := f.reading(method.X), f.reading(call.Args[0])
	return a != nil && b != nil && a != b
}

// reading returns the call of time.Now in f from which x is certainly computed, or nil.
func (f clockUser) reading(x ast.Expr) *ast.CallExpr {
	switch x := ast.Unparen(x).(type) {
	case *ast.Ident:
		v := f.info.Uses[x]
		return cmp.Or(f.given[v], f.reading(f.onlyValue(v)))
	case *ast.CallExpr:
		if f.calls(x, "Now") {
			return x
		}
		if method, ok := x.Fun.(*ast.SelectorExpr); ok && f.calls(x, "Add", "UTC") {
			return f.reading(method.X)
		}
	}
	return nil
}

// onlyValue returns the expression with which := declares v. It returns nil if there is none, or if v is assigned to or has its address taken.
func (f clockUser) onlyValue(v types.Object) (value ast.Expr) {
	for n := range ast.Preorder(f.decl) {
		switch n := n.(type) {
		case *ast.UnaryExpr:
			if id, _ := n.X.(*ast.Ident); n.Op == token.AND && f.info.Uses[id] == v {
				return nil
			}
		case *ast.AssignStmt:
			for i, left := range n.Lhs {
				switch id, _ := left.(*ast.Ident); {
				case f.info.Uses[id] == v:
					return nil
				case f.info.Defs[id] == v && len(n.Lhs) == len(n.Rhs):
					value = n.Rhs[i]
				}
			}
		}
	}
	return value
}
