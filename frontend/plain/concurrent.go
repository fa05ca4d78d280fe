// This file rewrites operations on channels, timers, mutexes and contexts, and calls to functions outside of the program.

package plain

import (
	"fmt"
	"go/ast"
	"go/token"
	"go/types"
	"path/filepath"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/frontend/internal/outside"
)

const errgroup = "(*golang.org/x/sync/errgroup.Group)."

// taskStarters are the methods that run their argument as a goroutine of the same process.
var taskStarters = []string{"(*sync.WaitGroup).Go", errgroup + "Go", errgroup + "TryGo"}

// waitingFuncs are the functions of the library that always count as waiting.
var waitingFuncs = append([]string{"time.Sleep", "(*sync.WaitGroup).Wait", errgroup + "Wait", "(*golang.org/x/sync/semaphore.Weighted).Acquire"}, taskStarters...)

// wrap makes x the last argument of a function of package world. call is the name of the function, with the text before x.
func (r *rewriter) wrap(call string, x ast.Expr, after string) {
	r.insert(x.Pos(), r.inWorld(call))
	r.walk(x)
	r.insert(x.End(), after+")")
}

func (r *rewriter) isChan(x ast.Expr) bool {
	_, ok := coreType(r.pkg.TypesInfo.TypeOf(x)).(*types.Chan)
	return ok
}

// fullName returns the name of the function or method that f names, such as (*sync.Mutex).Lock, or "".
func (r *rewriter) fullName(f ast.Expr) string {
	if fn, ok := r.callee(f).(*types.Func); ok {
		return fn.Origin().FullName()
	}
	return ""
}

// send rewrites `c <- v` to `sfcworld.Send(c)(v)`.
func (r *rewriter) send(s *ast.SendStmt) {
	r.wrap("Send(", s.Chan, "")
	r.edits = append(r.edits, edit{r.offset(s.Arrow), r.offset(s.Arrow) + len("<-"), "("})
	r.walk(s.Value)
	r.insert(s.Value.End(), ")")
}

func hasDefault(s *ast.SelectStmt) bool {
	return slices.ContainsFunc(s.Body.List, func(c ast.Stmt) bool { return c.(*ast.CommClause).Comm == nil })
}

// received returns the receive operation in the case of a select, or nil if it has none.
func received(comm ast.Stmt) *ast.UnaryExpr {
	switch s := comm.(type) {
	case *ast.ExprStmt:
		return ast.Unparen(s.X).(*ast.UnaryExpr)
	case *ast.AssignStmt:
		return ast.Unparen(s.Rhs[0]).(*ast.UnaryExpr)
	}
	return nil
}

// selectStmt rewrites a select. A request can only run one that has a default case, so only there are the channels replaced.
func (r *rewriter) selectStmt(s *ast.SelectStmt) {
	channel := func(call string, x ast.Expr) {
		if hasDefault(s) {
			r.wrap(call, x, "")
		} else {
			r.walk(x)
		}
	}
	for _, c := range s.Body.List {
		c := c.(*ast.CommClause)
		switch comm := c.Comm.(type) {
		case *ast.SendStmt:
			channel("Sending(", comm.Chan)
			r.walk(comm.Value)
		case *ast.AssignStmt:
			for _, x := range comm.Lhs {
				r.walk(x)
			}
		}
		if x := received(c.Comm); x != nil {
			channel("Receiving(", x.X)
		}
		r.walk(&ast.BlockStmt{List: c.Body})
	}
}

// concurrentCall rewrites c with all its parts if it is one of the calls that this file is about, and reports whether it is.
func (r *rewriter) concurrentCall(c *ast.CallExpr) bool {
	builtin, _ := r.callee(c.Fun).(*types.Builtin)
	typ := ""
	if fun := r.pkg.TypesInfo.Types[c.Fun]; fun.IsValue() {
		typ = types.Unalias(fun.Type).String()
	}
	switch {
	case r.test:
		return false
	case builtin != nil && builtin.Name() == "close":
		r.replace(c.Fun, r.inWorld("Close"))
	case builtin != nil && builtin.Name() == "len" && r.isChan(c.Args[0]):
		r.replace(c.Fun, r.inWorld("Len"))
	case typ == "context.CancelFunc":
		r.wrap("Cancel(", c.Fun, "")
	case typ == "context.CancelCauseFunc":
		r.wrap("CancelCause(", c.Fun, "")
	case slices.Contains(taskStarters, r.fullName(c.Fun)):
		r.walk(c.Fun)
		for _, x := range c.Args[:len(c.Args)-1] { // the receiver of a method expression
			r.walk(x)
		}
		r.wrap("Task(", c.Args[len(c.Args)-1], "")
		return true
	case !r.outsideFunc(c.Fun, r.accepts(c)):
		return false
	}
	for _, x := range c.Args {
		r.walk(x)
	}
	return true
}

// receivers has the functions of package world whose results receive the calls of a method. Tests need those for timers too, since the
// timer of a process is none of package time.
var receivers = map[string]string{
	"(*time.Timer).Stop": "Timer", "(*time.Timer).Reset": "Timer", "(*sync.Once).Do": "Once",
	"(*sync.Mutex).Lock": "Mutex", "(*sync.Mutex).TryLock": "Mutex", "(*sync.Mutex).Unlock": "Mutex",
	"(*sync.RWMutex).Lock": "Mutex", "(*sync.RWMutex).TryLock": "Mutex", "(*sync.RWMutex).Unlock": "Mutex",
	"(*sync.RWMutex).RLock": "Mutex", "(*sync.RWMutex).TryRLock": "Mutex", "(*sync.RWMutex).RUnlock": "Mutex",
}

// concurrentMethod rewrites `t.Stop` to `sfcworld.Timer(t).Stop`, and so on, with all parts of x. It reports whether x selects such a method.
func (r *rewriter) concurrentMethod(x *ast.SelectorExpr) bool {
	sel, as := r.pkg.TypesInfo.Selections[x], receivers[r.fullName(x)]
	if as == "" || sel.Kind() != types.MethodVal || r.test && as != "Timer" {
		return false
	}
	if _, checked := r.decided[r.pkg.Fset.Position(x.End())]; checked && as == "Mutex" {
		as = "CheckedMutex"
	}
	t, path := sel.Recv(), ""
	for _, i := range sel.Index()[:len(sel.Index())-1] {
		if p, ok := t.Underlying().(*types.Pointer); ok {
			t = p.Elem()
		}
		field := t.Underlying().(*types.Struct).Field(i)
		if !field.Exported() && field.Pkg().Path() != r.pkg.PkgPath {
			return false
		}
		t, path = field.Type(), path+"."+field.Name()
	}
	if _, ok := t.Underlying().(*types.Pointer); ok {
		r.wrap(as+"(", x.X, path)
	} else {
		r.wrap(as+"(&", x.X, path)
	}
	return true
}

// isOutside reports whether o is declared at the top level of a package outside of the program, or has //sfc:outside.
func (s *source) isOutside(o types.Object) bool {
	return s.markOf(o) != nil || o != nil && o.Pkg() != nil && o.Parent() == o.Pkg().Scope() && slices.Contains(s.outside, o.Pkg().Path())
}

// clientOwner returns the outside package of f if the compiler has decided that this method runs outside, or else nil.
func (r *rewriter) clientOwner(f ast.Expr) *types.Package {
	if !r.decided[r.pkg.Fset.Position(ast.Unparen(f).End())] {
		return nil
	}
	return (&outside.Code{Packages: r.all, Outside: r.outside}).Owner(r.pkg.TypesInfo, f)
}

// outsideFunc wraps f, which is called, in a call to world.Outside if it is a function outside of the program and the packages are rewritten for
// tests. It reports whether it has done so. copies says that the call has //sfc:copy.
func (r *rewriter) outsideFunc(f ast.Expr, copies bool) bool {
	if r.options == nil {
		return false
	}
	o := r.callee(f)
	if owner := r.clientOwner(f); owner != nil {
		o = types.NewFunc(o.Pos(), owner, o.Name(), nil)
	} else if !r.isOutside(o) {
		return false
	}
	at := r.pkg.Fset.Position(f.End())
	policy := fmt.Sprintf("sfcPolicy%x_%d()", filepath.Base(at.Filename), at.Offset) // at package level, where no variable shadows the errors
	r.appended += fmt.Sprintf("func %s %s { return %s }\n", policy, r.inWorld("Policy"), r.policy(o, copies))
	if _, isVar := o.(*types.Var); isVar {
		r.wrap("OutsideVar("+policy+", &", f, "")
	} else if r.markOf(o) != nil { // walk would wrap it again
		r.insert(f.Pos(), r.inWorld("Outside("+policy+", "))
		r.insert(f.End(), r.inferred(f)+")")
	} else {
		r.wrap("Outside("+policy+", ", f, r.inferred(f))
	}
	return true
}

// inferred adds the type arguments that a call of f infers to those that f lists. If f has no list, it returns one, or "" if f is not generic.
func (r *rewriter) inferred(f ast.Expr) string {
	var args []string
	given, end := 0, token.NoPos
	switch x := ast.Unparen(f).(type) {
	case *ast.IndexExpr:
		given, end = 1, x.Index.End()
	case *ast.IndexListExpr:
		given, end = len(x.Indices), x.Indices[len(x.Indices)-1].End()
	}
	for _, t := range slices.Collect(r.pkg.TypesInfo.Instances[name(ast.Unparen(f))].TypeArgs.Types())[given:] {
		args = append(args, types.TypeString(t, r.imported))
	}
	if args != nil && given == 0 {
		return "[" + strings.Join(args, ", ") + "]"
	}
	if args != nil {
		r.insert(end, ", "+strings.Join(args, ", "))
	}
	return ""
}

// A blocking says whether a function has an operation of its own that blocks. A greater one includes the smaller ones.
type blocking int

const (
	never       blocking = iota
	inProcesses          // a send or Lock, which does not block in code that requests run
	onParameter          // a send on a parameter, which also lets a method that no request calls run in the process
	always
)

// blocks returns whether the node n blocks by itself. It must not be the operation in the case of a select.
func (r *rewriter) blocks(n ast.Node) blocking {
	waits := false
	switch n := n.(type) {
	case *ast.UnaryExpr:
		waits = n.Op == token.ARROW
	case *ast.SelectStmt:
		waits = !hasDefault(n)
	case *ast.RangeStmt:
		waits = r.isChan(n.X)
	case *ast.SelectorExpr:
		waits = r.decided[r.pkg.Fset.Position(n.End())]
	case *ast.SendStmt:
		if r.decided[r.pkg.Fset.Position(n.End())] {
			return always
		}
		if v, ok := r.pkg.TypesInfo.Uses[r.root(n.Chan, nil)].(*types.Var); ok && v.Kind() == types.ParamVar {
			return onParameter
		}
		return inProcesses
	case *ast.CallExpr:
		if r.begun[ast.Unparen(n.Fun)] {
			break
		}
		switch name := r.fullName(n.Fun); name {
		case "(*sync.Mutex).Lock", "(*sync.RWMutex).Lock", "(*sync.RWMutex).RLock", "(*sync.Once).Do":
			ofEntity := false
			r.root(n.Fun, func(x ast.Expr) { ofEntity = ofEntity || r.entityOf(r.pkg.TypesInfo.TypeOf(x)) != nil })
			if !ofEntity {
				return inProcesses
			}
		default:
			waits = slices.Contains(waitingFuncs, name) || r.isOutside(r.callee(n.Fun))
		}
	}
	if waits {
		return always
	}
	return never
}

// root returns the identifier of which x is a field or element, or nil. It calls visit, if not nil, for x and the operands on the way.
func (r *rewriter) root(x ast.Expr, visit func(ast.Expr)) *ast.Ident {
	for {
		if visit != nil {
			visit(x)
		}
		switch e := ast.Unparen(x).(type) {
		case *ast.SelectorExpr:
			x = e.X
		case *ast.IndexExpr:
			x = e.X
		case *ast.StarExpr:
			x = e.X
		default:
			id, _ := e.(*ast.Ident)
			return id
		}
	}
}
