// This file lowers the methods of mutexes, in the modes that package blocking has chosen.

package lower

import (
	"cmp"
	"go/ast"
	"go/token"
	"go/types"
	"strings"

	"github.com/stateful-entities/sfc/frontend/check"
	"github.com/stateful-entities/sfc/frontend/internal/blocking"
	"github.com/stateful-entities/sfc/frontend/source"
	"github.com/stateful-entities/sfc/ir"
)

// A lockSite is a use of a mutex.
type lockSite struct {
	*blocking.Site
	mode   blocking.Mode
	entity ast.Expr // where Path begins
	stored string   // Path with the former names of renamed fields, so that all versions use the same durable lock
}

// lockCall describes the call of the method m of a mutex, which fun names.
func (f *fn) lockCall(m *types.Func, fun ast.Expr) lockSite {
	fun = ast.Unparen(fun)
	var l lockSite
	l.Site, l.mode = f.newSite(m.Name(), fun)
	l.Direct = f.checker.LocksAndWaits(fun)
	sel, ok := fun.(*ast.SelectorExpr)
	if l.Promoted = !ok; !ok {
		return l
	}
	if s := f.selection(sel); s != nil && s.kind == types.MethodVal {
		f.locate(&l, sel.X, s.path[:len(s.path)-1])
	} else {
		l.Promoted = s == nil || len(s.path) > 1
	}
	return l
}

// locate sets the fields of l that say which mutex it uses: the one that the embedded fields in path lead to from x.
func (f *fn) locate(l *lockSite, x ast.Expr, path []int) {
	plain, names, stored := true, "", ""
	for first := true; ; {
		t, here, former := f.typeOf(x), "", ""
		last, _ := f.named(x).(*types.Var)
		for _, i := range path {
			last = source.Target(t).Underlying().(*types.Struct).Field(i)
			t, here = last.Type(), here+"."+last.Name()
			former += "." + cmp.Or(f.Was[last.Origin()], last.Name())
			plain = plain && !source.IsPtr(t)
		}
		if first && last != nil && !source.IsPtr(t) {
			l.Variable = last.Origin()
		}
		names, stored, first = here+names, former+stored, first && last == nil
		if e := f.RefTo(f.typeOf(x)); e != nil {
			if l.OfEntity, l.entity = true, x; plain {
				l.Path, l.stored = e.Name+names, e.Name+stored
			}
			return
		}
		switch e := ast.Unparen(x).(type) {
		case *ast.IndexExpr:
			x, path, plain, first = e.X, nil, false, false
		case *ast.SelectorExpr:
			s := f.selection(e)
			if s == nil {
				return
			}
			x, path = e.X, s.path
		default:
			return
		}
	}
}

// isDurable reports whether the mutex of l is certainly a durable lock.
func (l lockSite) isDurable() bool { return l.mode.Durable && l.Path != "" }

// durableLock emits code that makes a pointer to the durable lock of l.
func (f *fn) durableLock(l lockSite) operand {
	e := f.RefTo(f.typeOf(l.entity))
	keyType := e.KeyMethod().Signature().Results().At(0).Type()
	var key ir.Expr
	if draft := f.draftBase(l.entity); draft != nil || f.isSelf(l.entity) {
		call := &ir.Call{Func: f.entityMethod(e, e.KeyMethod(), l.At), Into: []string{f.temp(f.typ(keyType, l.At))}, At: f.at}
		if draft != nil {
			call.On = &ir.Name{Name: draft.name}
		}
		f.effect(call)
		key = &ir.Name{Name: call.Into[0]}
	} else if l.Locks() || l.Tries() { // an entity that was deleted can only be unlocked
		on, into := f.value(l.entity), f.temp(f.typ(keyType, l.At))
		f.flush()
		f.split(func(then string) ir.Term {
			return &ir.Invoke{Method: f.entityMethod(e, e.KeyMethod(), l.At), On: on, Into: []string{into}, Then: then, At: f.at}
		})
		key = &ir.Name{Name: into}
	} else {
		key = &ir.KeyOf{X: f.value(l.entity)}
	}
	text, number := ir.Basic(ir.String), ir.Basic(ir.I64)
	args := []ir.Expr{&ir.Lit{Type: text, Value: l.stored}, f.zero(text), &ir.Convert{X: key, To: number}}
	if keyType.Underlying().(*types.Basic).Kind() == types.String {
		args[1], args[2] = &ir.Convert{X: key, To: text}, f.zero(number)
	}
	return nameOf(f.callConcurrent("MutexOf", nil, args...)[0])
}

// lockAddress returns the value of e, which is &x, if x is a durable lock. Otherwise it returns nil.
func (f *fn) lockAddress(e *ast.UnaryExpr) operand {
	if source.StandIn(f.typeOf(e.X)) != "Mutex" {
		return nil
	}
	var l lockSite
	l.Site, l.mode = f.newSite(blocking.Address, e)
	f.locate(&l, e.X, nil)
	if f.mark(l.Site); l.isDurable() {
		return f.durableLock(l)
	}
	return nil
}

// lockEquality lowers the comparison e if its operands may be different pointers to one durable lock. Otherwise it returns nil.
func (f *fn) lockEquality(e *ast.BinaryExpr) operand {
	t := f.typeOf(e.X)
	if !source.IsPtr(t) || source.StandIn(source.Deref(t)) != "Mutex" || f.isNil(e.X) || f.isNil(e.Y) || !f.plan.Blocking.HandsOutLocks() {
		return nil
	}
	a, b := f.expr(e.X), f.expr(e.Y)
	return func() ir.Expr {
		x, y := a(), b()
		id := func(p ir.Expr) ir.Expr { return &ir.Field{X: p, Name: "durable"} }
		or := func(x, y ir.Expr) ir.Expr { return &ir.Binary{Op: "lor", X: x, Y: y} }
		otherID := or(&ir.Binary{Op: "eq", X: id(x), Y: f.zero(ir.Basic(ir.String))}, &ir.Binary{Op: "ne", X: id(x), Y: id(y)})
		differ := &ir.Binary{Op: "land", X: &ir.Binary{Op: "ne", X: x, Y: y}, Y: or(or(&ir.IsNil{X: x}, &ir.IsNil{X: y}), otherID)}
		if e.Op == token.EQL {
			return &ir.Unary{Op: "not", X: differ}
		}
		return differ
	}
}

// prepareEntityLock prepares the call e of the method m of an entity's mutex, which sel selects. It returns nil if the call is an ordinary one on
// the mutex in the state.
func (f *fn) prepareEntityLock(p *prepared, sel *ast.SelectorExpr, m *types.Func, sig *types.Signature, e *ast.CallExpr) *prepared {
	l := f.lockCall(m, sel)
	if l.isDurable() {
		return f.prepareLock(p, f.durableLock(l), m.Signature().Recv().Type(), m, sig, e)
	}
	if l.mode.Checked {
		return nil
	}
	l.Skipped = true
	p.arg(f.base(sel.X), f.irType(sel.X))
	if f.RefTo(f.typeOf(sel.X)) != nil && !f.needsInstr(sel.X) || f.elsewhere(sel.X) != nil {
		p.args, p.types = nil, nil
	}
	p.emit = func(_ []ir.Expr, into []string) {
		for _, name := range into { // TryLock is never skipped in the end
			f.give(name, boolean(true))
		}
	}
	return f.marked(p, l, e)
}

// prepareLock prepares the call e of the method m of the mutex x, which has the type t.
func (f *fn) prepareLock(p *prepared, x operand, t types.Type, m *types.Func, sig *types.Signature, e *ast.CallExpr) *prepared {
	l := f.lockCall(m, e.Fun)
	l.Waits = l.mode.Waits || f.role == check.InProcesses && !l.OfEntity
	l.Skipped = f.role == check.InRequests && !l.mode.Checked && !l.Tries()
	x, t = f.receiverArg(x, t, !l.Skipped, e)
	if p.arg(x, f.typ(t, e)); l.Skipped {
		p.emit = func(args []ir.Expr, _ []string) { f.do(&ir.Eval{X: args[0], At: f.at}) }
		return f.marked(p, l, e)
	}
	name, now := m.Name(), !l.Waits && (f.role != check.InProcesses || l.mode.Checked)
	if l.mode.Durable {
		name = strings.NewReplacer("RUnlock", "Release", "Unlock", "Release", "RLock", "Acquire", "Lock", "Acquire").Replace(name)
		p.arg(func() ir.Expr { return boolean(!strings.Contains(m.Name(), "R")) }, ir.Basic(ir.Bool))
		if now && !l.Unlocks() {
			p.arg(func() ir.Expr { return boolean(l.mode.Kept) }, ir.Basic(ir.Bool))
		}
	}
	return f.marked(f.prepareConcurrent(p, f.standInMethod(f.standIn(source.Deref(t)), name, now), nil, sig, e), l, e)
}

// marked makes p, the prepared call e, mark its site. Calls that are deferred to a list cannot be followed, so they are marked at once.
func (f *fn) marked(p *prepared, l lockSite, e *ast.CallExpr) *prepared {
	s, isDefer := f.node.(*ast.DeferStmt)
	if l.Deferred = isDefer && s.Call == e && (f.scope.defers == nil || f.scope.defers.order != ""); l.Deferred {
		f.mark(l.Site)
		return p
	}
	emit := p.emit
	p.emit = func(args []ir.Expr, into []string) {
		emit(args, into)
		f.mark(l.Site)
	}
	return p
}

func boolean(is bool) ir.Expr { return &ir.Lit{Type: ir.Basic(ir.Bool), Value: is} }
