// This file rewrites what starts processes: go statements and calls to time.AfterFunc.

package plain

import (
	"fmt"
	"go/ast"
	"go/types"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/frontend/internal/generic"
)

// started returns the function that a process calls, if n starts one, and nil otherwise.
func (r *rewriter) started(n ast.Node) ast.Expr {
	switch n := n.(type) {
	case *ast.GoStmt:
		return n.Call.Fun
	case *ast.CallExpr:
		if r.isAfterFunc(n) {
			return n.Args[1]
		}
	}
	return nil
}

func (r *rewriter) isAfterFunc(c *ast.CallExpr) bool {
	x, ok := ast.Unparen(c.Fun).(*ast.SelectorExpr)
	if !ok || r.test {
		return false
	}
	fn, ok := r.pkg.TypesInfo.Uses[x.Sel].(*types.Func)
	return ok && fn.FullName() == "time.AfterFunc"
}

// goStmt rewrites `go f(x)` to `sfcworld.Go(waits, f)(x)`. It returns whether the parts of the statement are still to be rewritten, as
// [ast.Inspect] wants to know.
func (r *rewriter) goStmt(s *ast.GoStmt) bool {
	if r.test {
		return true
	}
	if b, ok := r.callee(s.Call.Fun).(*types.Builtin); ok {
		if b.Name() == "panic" { // it stops this process, not the program
			r.starts = true
			r.edits = append(r.edits, edit{r.offset(s.Go), r.offset(s.Call.Lparen), r.inWorld("Go(") + "false, false, func(v any) { panic(v) })"})
		}
		return true
	}
	copies := r.copyVariables(s, s.Call.Fun)
	r.edits = append(r.edits, edit{r.offset(s.Go), r.offset(s.Go) + len("go"), r.inWorld("Go(") + r.how(s.Call.Fun, copies)})
	r.process(s.Call.Fun, copies)
	r.insert(s.Call.Fun.End(), ")")
	for _, x := range s.Call.Args {
		r.walk(x)
	}
	return false
}

// afterFunc rewrites a call to time.AfterFunc. Its result is for [ast.Inspect].
func (r *rewriter) afterFunc(c *ast.CallExpr) bool {
	copies := r.copyVariables(c, c.Args[1])
	if owner := r.timerOwner(c.Args[1]); owner != "" {
		r.insert(c.Pos(), r.inWorld("Owned([]interface{}{")+owner+"}, ")
		defer r.insert(c.Rparen, ")")
	}
	r.walk(c.Fun)
	r.insert(c.Args[0].Pos(), r.how(c.Args[1], copies))
	r.walk(c.Args[0])
	r.process(c.Args[1], copies)
	return false
}

// timerOwner returns a comma-separated list of expressions, one of which may be the entity that
// owns a timer with the function f. It returns "" if there are no candidates, or if a candidate
// contains a call, because the call must not be evaluated twice.
func (r *rewriter) timerOwner(f ast.Expr) string {
	info := r.pkg.TypesInfo
	mayOwn := func(t types.Type) bool {
		face, isInterface := t.Underlying().(*types.Interface)
		return r.entityOf(t) != nil || isInterface && face.NumMethods() > 0
	}
	if method := generic.Method(info, ast.Unparen(f)); method != nil {
		f = method
	}
	if method, ok := ast.Unparen(f).(*ast.SelectorExpr); ok && info.Selections[method] != nil {
		receiver := types.ExprString(method.X)
		if !mayOwn(info.TypeOf(method.X)) || strings.ContainsAny(receiver, "(<") {
			return ""
		}
		return receiver
	}
	used := r.variables(f)
	if slices.Contains(used, r.self) {
		return r.self.Name()
	}
	var names []string
	for _, v := range used {
		if mayOwn(v.Type()) {
			names = append(names, v.Name())
		}
	}
	return strings.Join(names, ", ")
}

// how returns the arguments that say whether the function f of a process may wait, and whether the process gets copies.
func (r *rewriter) how(f ast.Expr, copies bool) string {
	return fmt.Sprintf("%t, %t, ", r.mayWait(f), copies)
}

// copyVariables reports whether a //sfc:copy applies to the statement start, which runs f as a process. If so, and if f is a function
// literal, it also declares a copy of each variable that f captures, around the statement.
func (r *rewriter) copyVariables(start ast.Node, f ast.Expr) bool {
	if !r.accepts(start) {
		return false
	}
	if _, ok := ast.Unparen(f).(*ast.FuncLit); ok {
		for _, v := range r.variables(f) {
			r.insert(start.Pos(), fmt.Sprintf("{ %[1]s := %[1]s; ", v.Name()))
			r.insert(start.End(), " }")
		}
	}
	return true
}

// process rewrites the function f that a process calls. It adds type arguments if they are left out. If f is a literal, and the process
// gets copies, it also adds pointers to the variables that f captures.
func (r *rewriter) process(f ast.Expr, copies bool) {
	r.starts = true
	if r.outsideFunc(f, copies) {
		return
	}
	if method := generic.Method(r.pkg.TypesInfo, ast.Unparen(f)); method != nil {
		if !r.isSelf(method.X) {
			r.walk(f)
		}
		r.inferred(f)
		return
	}
	switch x := ast.Unparen(f).(type) {
	case *ast.FuncLit:
		self := r.self
		r.self = nil // the entity may have been deleted before the process runs
		r.walk(f)
		r.self = self
		if copies {
			for _, v := range r.variables(x) {
				r.insert(f.End(), ", &"+v.Name())
			}
		}
	case *ast.SelectorExpr:
		if !r.isSelf(x.X) { // a method of the receiver is called by its wrapper, as from outside
			r.walk(f)
		}
		r.instantiate(x.Sel)
	case *ast.Ident:
		r.instantiate(x)
	default:
		r.walk(f)
	}
}

// instantiate adds the type arguments of a generic function that the Go compiler infers from a call.
func (r *rewriter) instantiate(name *ast.Ident) {
	var args []string
	for t := range r.pkg.TypesInfo.Instances[name].TypeArgs.Types() {
		args = append(args, types.TypeString(t, r.importName))
	}
	if args != nil {
		r.insert(name.End(), "["+strings.Join(args, ", ")+"]")
	}
}

// variables returns the local variables that are declared outside of x and used in it.
func (r *rewriter) variables(x ast.Expr) (used []types.Object) {
	ast.Inspect(x, func(n ast.Node) bool {
		id, ok := n.(*ast.Ident)
		if !ok {
			return true
		}
		v, ok := r.pkg.TypesInfo.Uses[id].(*types.Var)
		if ok && !v.IsField() && v.Parent() != v.Pkg().Scope() && (v.Pos() < x.Pos() || x.End() <= v.Pos()) && !slices.Contains(used, types.Object(v)) {
			used = append(used, v)
		}
		return true
	})
	return used
}

// isCalled reports whether fn has the directive //sfc:process.
func isCalled(fn *ast.FuncDecl) bool { return hasDirective(fn, "process") }

func hasDirective(fn *ast.FuncDecl, name string) bool {
	return fn.Doc != nil && slices.ContainsFunc(fn.Doc.List, func(c *ast.Comment) bool { return strings.Fields(c.Text)[0] == "//sfc:"+name })
}
