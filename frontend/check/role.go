// This file finds out which code runs in requests, and which in processes. Locks, sends and go statements mean different things in each.

package check

import (
	"go/ast"
	"go/token"
	"go/types"
	"slices"
	"strings"

	"golang.org/x/tools/go/types/typeutil"

	"github.com/stateful-entities/sfc/frontend/library"
	"github.com/stateful-entities/sfc/frontend/source"
)

// A Role says who runs a function, apart from the function literals that it starts.
type Role uint8

// The roles. The methods of entities and the functions that the library calls count as requests.
const (
	InRequests Role = iota
	InProcesses
	InBoth
)

// RoleOf returns the role of a function.
func (c *Checker) RoleOf(fn *types.Func) Role {
	if b := c.bodies[fn]; b != nil {
		return b.role
	}
	return InRequests
}

// findRoles sets the fields role, waits, requested and inProcess of the reached bodies.
func (c *Checker) findRoles() {
	for changed := true; changed; {
		changed = false
		for _, b := range c.reached {
			if !b.waits && c.waitsIn(b, b.node) {
				b.waits, changed = true, true
			}
		}
	}
	c.findStartingTables()
	requested, started := map[*body]bool{}, map[*body]bool{}
	roots := slices.Clone(c.Kept())
	for _, r := range c.surface.Requests {
		if c.IsProcess(r.Fn) {
			roots = append(roots, r.Fn)
			continue
		}
		c.spreadRequest(c.bodies[r.Fn.Origin()], requested, true)
	}
	for _, b := range c.reached {
		b.requested = requested[b]
		b.inProcess = b.entity != nil && !requested[b] && (b.waits || c.sendsElsewhere(b))
	}
	isTransaction := func(b *body) bool { return b.entity != nil && !b.inProcess }
	for _, fn := range roots {
		c.spread(c.bodies[fn], started, isTransaction)
	}
	// Retained code leaves the roles of the other code as they are.
	for _, b := range c.reached {
		skip := func(to *body) bool { return isTransaction(to) || b.retained && !to.retained }
		if b.retained && b.from == nil && b.fn != nil {
			c.spread(b, started, skip)
		}
		c.eachCallee(b, true, func(to *body) { c.spread(to, started, skip) })
	}
	for _, b := range c.reached {
		if !started[b] {
			c.spreadRequest(b, requested, !b.retained)
		}
	}
	for b := range started {
		if b.role = InProcesses; requested[b] {
			b.role = InBoth
		}
	}
}

// findStartingTables sets the field startsAny. The functions in such a table get the role of the code that uses it, so that they can start goroutines.
// Those in other tables count as requests, which keeps the code that stored processes wait in; package blocking finds their sends and locks.
func (c *Checker) findStartingTables() {
	for _, b := range slices.Backward(c.reached) {
		if b.fn != nil || c.initial[b] {
			continue
		}
		named := map[*body]bool{}
		c.spread(b, named, nil)
		for to := range named {
			for n := range ast.Preorder(to.node) {
				b.startsAny = b.startsAny || source.Started(to.info(), n) != nil
			}
		}
	}
}

// spread adds b to a set, and the bodies that it may call without starting a process. It leaves out those for which skip, if not nil, is true.
func (c *Checker) spread(b *body, set map[*body]bool, skip func(*body) bool) {
	if b != nil && !set[b] && (skip == nil || !skip(b)) {
		set[b] = true
		c.eachCallee(b, false, func(to *body) { c.spread(to, set, skip) })
	}
}

// spreadRequest is like spread for code that must not wait. So its calls through interfaces do not lead to methods that wait: these only have the
// same type, or else the program is refused. Unless all is set, it only adds retained bodies.
func (c *Checker) spreadRequest(b *body, set map[*body]bool, all bool) {
	if b == nil || set[b] || !all && !b.retained {
		return
	}
	set[b] = true
	c.eachCallee(b, false, func(to *body) {
		onlyByType := to != nil && to.fn != nil && to.waits && !b.waits && !slices.ContainsFunc(b.calls, func(u use) bool { return u.fn == to.fn })
		if !onlyByType {
			c.spreadRequest(to, set, all)
		}
	})
}

// eachCallee calls visit for the bodies that b names in the functions that it starts, or in the rest of its code.
func (c *Checker) eachCallee(b *body, started bool, visit func(*body)) {
	for _, u := range b.calls {
		if b.inStarted(u.at) == started {
			visit(c.bodies[u.fn])
		}
	}
	for _, r := range b.reads {
		if r.of.startsAny && b.inStarted(r.at) == started {
			visit(r.of)
		}
	}
	for _, call := range c.interfaceCalls {
		if call.in == b && b.inStarted(call.at) == started {
			for _, x := range c.boxes {
				visit(c.bodies[c.implementation(x.typ, call)])
			}
		}
	}
}

// inStarted reports whether n is part of a function that b starts.
func (b *body) inStarted(n ast.Node) bool {
	if b.started == nil {
		b.started = []ast.Node{}
		for n := range ast.Preorder(b.node) {
			switch f := source.Started(b.info(), n).(type) {
			case nil:
			case *ast.SelectorExpr: // the starting code evaluates the receiver
				b.started = append(b.started, f.Sel)
			default:
				if lit := source.StartedLiteral(b.info(), b.node, f); lit != nil {
					f = lit
				}
				b.started = append(b.started, f)
			}
		}
	}
	return slices.ContainsFunc(b.started, func(f ast.Node) bool { return f.Pos() <= n.Pos() && n.End() <= f.End() })
}

// waitingFuncs lists the functions of the library that only a process can call.
var waitingFuncs = []string{
	"time.Sleep", "sync.WaitGroup.Wait", "sync.WaitGroup.Go", "errgroup.Group.Go", "errgroup.Group.TryGo", "errgroup.Group.Wait", "semaphore.Weighted.Acquire",
}

// eachDirect calls visit for the nodes that run when the function code is called. It leaves out function literals that are not called where they
// stand, and the operations in the cases of a select.
func eachDirect(code ast.Node, visit func(n ast.Node)) {
	ast.PreorderStack(code, nil, func(n ast.Node, above []ast.Node) bool {
		switch up := parent(above).(type) {
		case *ast.CommClause:
			if n == up.Comm {
				return false
			}
		case *ast.GoStmt:
			return false
		}
		if lit, ok := n.(*ast.FuncLit); ok && n != code {
			call, ok := parent(above).(*ast.CallExpr)
			return ok && ast.Unparen(call.Fun) == lit
		}
		visit(n)
		return true
	})
}

// waitsIn reports whether code, which is b or a function literal in it, certainly contains a wait. Calls of func values and through interfaces only
// count if c.Waiting says so, because it takes the IR to tell where they lead.
func (c *Checker) waitsIn(b *body, code ast.Node) (waits bool) {
	waits = code == b.node && b.fn != nil && c.Waiting[b.fn.FullName()]
	eachDirect(code, func(n ast.Node) {
		switch n := n.(type) {
		case *ast.UnaryExpr:
			waits = waits || n.Op == token.ARROW
		case *ast.SelectStmt:
			waits = waits || !slices.ContainsFunc(n.Body.List, func(s ast.Stmt) bool { return s.(*ast.CommClause).Comm == nil })
		case *ast.RangeStmt:
			waits = waits || source.IsChan(b.info().TypeOf(n.X))
		case *ast.CallExpr:
			callee := c.OutsideFunc(b.info(), n.Fun)
			waits = waits || callee != nil && !c.IsPure(callee)
			if fn := typeutil.StaticCallee(b.info(), n); fn != nil {
				to := c.bodies[fn.Origin()]
				waits = waits || to != nil && to.waits || slices.Contains(waitingFuncs, library.ShortName(library.NameOf(fn)))
			}
		}
	})
	return waits
}

// NamesWaiting reports whether fn is known to wait.
//
// Deprecated: The call graph of the IR decides what waits.
func (c *Checker) NamesWaiting(fn *types.Func) bool { return c.bodies[fn] != nil && c.bodies[fn].waits }

// sendsElsewhere reports whether the method b has a send statement on a channel that is no field of its entity.
func (c *Checker) sendsElsewhere(b *body) (sends bool) {
	eachDirect(b.node, func(n ast.Node) {
		if s, ok := n.(*ast.SendStmt); ok {
			v := source.RootVar(b.info(), s.Chan)
			sends = sends || v != nil && v.Kind() == types.ParamVar
		}
	})
	return sends
}

// RunsAtCaller reports whether the method m of an entity runs where it is called, with a reference as its receiver. That is so if its arguments or
// results contain functions, and if it waits and only processes call it.
func (c *Checker) RunsAtCaller(m *types.Func) bool { return c.Waits(m) || c.TakesFunc(m) }

// Waits reports whether m is a method of an entity that waits, and that only processes call.
func (c *Checker) Waits(m *types.Func) bool { return c.bodies[m] != nil && c.bodies[m].inProcess }

// LocksEntity reports whether sel selects a method of a mutex that is a part of an entity.
func (c *Checker) LocksEntity(info *types.Info, sel *ast.SelectorExpr) bool {
	s := info.Selections[sel]
	if s == nil || s.Kind() != types.MethodVal || !IsLockMethod(s.Obj().(*types.Func)) {
		return false
	}
	for x := sel.X; c.RefTo(info.TypeOf(x)) == nil; {
		switch e := ast.Unparen(x).(type) {
		case *ast.SelectorExpr:
			x = e.X
		case *ast.IndexExpr:
			x = e.X
		default:
			return false
		}
	}
	return true
}

// LocksAndWaits reports whether n selects a method of an entity's mutex, in a function that certainly waits.
func (c *Checker) LocksAndWaits(n ast.Node) bool { return c.waitingLocks[n] }

// IsLockMethod reports whether m is a method of sync.Mutex or sync.RWMutex.
func IsLockMethod(m *types.Func) bool {
	recv := m.Signature().Recv()
	return recv != nil && source.StandIn(source.Deref(recv.Type())) == "Mutex"
}

// checkStandIn checks the use of a function that has a stand-in in package concurrent. id names it in the body b, and above holds the nodes around it.
func (c *Checker) checkStandIn(b *body, id *ast.Ident, fn *types.Func, above []ast.Node) {
	name := library.ShortName(library.NameOf(fn))
	if c.initial[b] && !runsLater(b, above) && (strings.HasPrefix(name, "time.") || strings.HasPrefix(name, "context.With") && name != "context.WithValue") {
		c.refuseHostUse("SF1302", b, id, "calls "+name+" while the program is initialised", "there is no request yet whose time it could be").
			WithHelp("call it in a method or function that is requested")
	}
	sel, ok := parent(above).(*ast.SelectorExpr)
	if !ok || !IsLockMethod(fn) {
		return
	}
	code := b.node
	for _, n := range above {
		if _, ok := n.(*ast.FuncLit); ok {
			code = n
		}
	}
	ofEntity := c.LocksEntity(b.info(), sel)
	c.waitingLocks[sel] = ofEntity && c.waitsIn(b, code) && (code != b.node || b.entity == nil || b.inProcess)
	if strings.Contains(name, ".Try") && b.role == InRequests && !b.inStarted(id) && (!ofEntity || b.requested) {
		c.refuseHostUse("SF1305", b, id, "calls "+name, "a request runs as if alone, so its locks are skipped").
			WithHelp("keep a bool that says whether the work has begun")
	}
}
