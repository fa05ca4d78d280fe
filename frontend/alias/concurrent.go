// This file models package concurrent by its meaning, as extern.go does for Go's library. In its source, all signals pass through one
// entity type, so each workflow would seem to exchange pointers with every other.
//
//   - A channel of one process is its queue, which has one place for its elements. Each operation on it is a write.
//   - A signal is a token: an interface value without pointers, which crossings leave as it is. Each token has a mailbox, which is a state.
//     A send copies a value into the mailbox, and a receive copies it out again.
//   - A context points to its parent and its cause. A shared one has a token, whose mailbox has the cause.
//   - A shared timer starts its action.
//
// The other functions of the package are analyzed like those of the program.

package alias

import (
	"fmt"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/ir"
)

// A model builds the form of a function in place of its body.
type model struct{ *builder }

// anyPointer is the type of the values in models that are a single pointer.
var anyPointer = ir.Basic(ir.Any)

// modelName returns the name of a function of package concurrent without the package and type arguments, such as "Op.perform", or "".
func modelName(fn *ir.Func) string {
	name, ok := strings.CutPrefix(fn.Name, "sfc.")
	if !ok || fn.File != "" {
		return ""
	}
	if open := strings.Index(name, "["); open >= 0 {
		return name[:open] + name[strings.LastIndex(name, "]")+1:]
	}
	return name
}

// results emits the model of the function, and returns its results. It reports false if there is no model.
func (m model) results() (results []*value, ok bool) {
	p := m.f.params
	switch name := modelName(m.f.fn); name {
	case "Sending", "Receiving":
		results = append(results, m.operation(p))
	case "Select", "Poll":
		m.f.waits, m.f.wakes = name == "Select", true
		m.selects(m.read(p[0], "[]"))
	case "Op.perform":
		m.perform(p[0])
	case "WithCancelShared", "WithDeadlineCauseShared":
		results = m.sharedContext(p)
	case "CancelCause":
		m.f.wakes = true
		m.cancel(m.part(p[0], ".scope"), p[1])
	case "scope.cancel":
		m.cancel(m.read(p[0], ".own"), p[1])
	case "scope.first": // Cause asks the ancestors anyway
		results = p[1:]
	case "scope.status":
		m.scopes(p[0])
	case "Context.Err":
		m.scopes(m.part(p[0], ".scope"))
		results = append(results, m.contextError())
	case "Cause":
		all := m.scopes(m.part(p[0], ".scope"))
		signaled := m.yield(&op{kind: opReceive, recv: m.read(all, ".own")}, anyPointer)
		results = append(results, m.contextError(m.read(all, ".canceled.cause"), m.read(all, ".late"), signaled))
	case "BeginCall": // the scope stands for the call
		m.f.waits = true
		results = append(results, m.part(p[0], ".scope"))
		m.await(results[0])
	case "EndCall":
		m.scopes(p[0])
		results = append(results, m.contextError(p[1]))
	case "Timer.set":
		m.f.wakes = true
		m.update(m.read(p[0], ".clock"))
		m.emit(&op{kind: opCallFace, name: "sfc.start", args: []*value{m.read(p[0], ".action")}})
	case "acquire", "lockHolder":
		m.f.waits = true
	case "closeSignal", "releaseLock":
		m.f.wakes = true
	case "Op.status", "sendAhead", "inspect", "tick.start", "claimLock", "lockHolders", "check", "checkComparable", "NoCancel":
	default:
		return nil, false
	}
	return results, true
}

// operation returns a new case of a select. Unlike the real one, it has different places for the two directions.
func (m model) operation(params []*value) *value {
	t := m.f.fn.Results[0].Type.Elem
	o, channel := m.alloc(t, nil), m.part(params[0], ".is")
	m.write(o, ".slot", m.alloc(m.a.types.at(t, ".slot").Elem, nil))
	if len(params) == 1 {
		m.write(o, ".from", channel)
		return o
	}
	m.write(o, ".to", channel)
	m.write(o, ".sent", params[1])
	return o
}

// selects emits a select with the given cases.
func (m model) selects(cases *value) {
	all := m.derive(cases, unboxed)
	channels := m.either(m.read(all, ".from"), m.read(all, ".to"))
	m.update(m.derive(channels, unboxed))
	if ended := m.read(channels, ".of"); m.f.waits {
		m.await(ended)
	} else {
		m.scopes(ended)
	}
	m.emit(&op{kind: opCallFace, name: "sfc.perform", args: []*value{cases}})
}

// perform moves the element of the case o.
func (m model) perform(o *value) {
	elem := m.a.types.at(m.a.types.at(o.typ.Elem, ".slot").Elem, ".Value")
	if len(m.a.types.leaves(elem)) == 0 {
		return
	}
	to, sent := m.read(o, ".to"), m.load(m.address(o, ".sent"), elem)
	m.write(m.derive(to, unboxed), ".buffer[]", sent)
	m.emit(&op{kind: opSend, recv: to, args: []*value{sent}})
	from, slot := m.read(o, ".from"), m.read(o, ".slot")
	m.write(slot, ".Value", m.load(m.address(m.derive(from, unboxed), ".buffer[]"), elem))
	m.write(slot, ".Value", m.yield(&op{kind: opReceive, recv: from}, elem))
}

// sharedContext returns a context that a signal cancels, and its CancelFunc. They have the token where local ones have the scope to write to.
func (m model) sharedContext(params []*value) []*value {
	parent, t := params[0], ir.NamedType("sfc.scope")
	token := m.yield(&op{kind: opBox, typ: ir.Basic(ir.Bool), args: []*value{nil}}, anyPointer)
	late := m.either(params[1:]...)
	scope := m.alloc(t, m.compose(t, []string{".parent", ".late", ".own"}, m.part(parent, ".scope"), late, token))
	return []*value{
		m.compose(parent.typ, []string{".scope", ".values"}, scope, m.part(parent, ".values")),
		m.compose(m.f.fn.Results[1].Type, []string{".scope"}, token),
	}
}

// cancel stores the cause of a cancellation in target. The target is either the scope of a local
// context, or the token that stands for a shared context.
func (m model) cancel(target, cause *value) {
	m.write(m.derive(target, withoutTokens), ".canceled.cause", cause)
	m.emit(&op{kind: opSend, recv: target, args: []*value{cause}})
}

// scopes reads and returns the scope s and its ancestors.
func (m model) scopes(s *value) *value {
	all := m.derive(s, func(from *set) *set {
		out, seen := &set{}, map[*object]bool{}
		for p := range from.all() {
			walk(p.o, seen, func(o *object) (parents []*object) {
				out.put(pointer{o: o, mem: true})
				for q := range o.at(".parent").all() {
					parents = append(parents, q.o)
				}
				return parents
			})
		}
		return out
	})
	m.emit(&op{kind: opUse, args: []*value{all}})
	return all
}

// await emits a wait for the scope s, which writes to its ancestors unless they are shared.
func (m model) await(s *value) { m.write(m.read(m.scopes(s), ".own"), ".waiters", nil) }

// contextError returns one of the errors of package context, or of the given ones.
func (m model) contextError(others ...*value) *value {
	for _, name := range []string{"go:context.Canceled", "go:context.DeadlineExceeded"} {
		others = append(others, m.yield(&op{kind: opHostVar, name: name, typ: ir.Basic(ir.Error)}, anyPointer))
	}
	return m.either(others...)
}

func withoutTokens(s *set) *set { return s.filter(func(p pointer) bool { return !p.o.box }) }

func (m model) derive(v *value, by func(*set) *set) *value {
	return m.yield(&op{kind: opDerive, derive: by, args: []*value{v}}, anyPointer)
}

func (m model) alloc(t *ir.Type, contents *value) *value {
	return m.yield(&op{kind: opAlloc, typ: t, args: []*value{contents}}, ir.PtrType(t))
}

func (m model) part(v *value, path string) *value {
	return m.yield(&op{kind: opPart, path: path, args: []*value{v}}, anyPointer)
}

// compose returns a value of type t with the given pointers at the paths.
func (m model) compose(t *ir.Type, paths []string, parts ...*value) *value {
	return m.yield(&op{kind: opStruct, paths: paths, args: parts, argTypes: slices.Repeat([]*ir.Type{anyPointer}, len(parts))}, t)
}

func (m model) either(all ...*value) *value {
	return m.compose(anyPointer, make([]string, len(all)), all...)
}

func (m model) address(p *value, path string) *value {
	return m.derive(p, func(s *set) *set { return extend(s, path) })
}

func (m model) read(p *value, path string) *value { return m.load(m.address(p, path), anyPointer) }

// write stores v, which is nil if it has no pointers.
func (m model) write(p *value, path string, v *value) {
	o := m.emit(&op{kind: opStore, args: []*value{m.address(p, path), v}})
	if v != nil {
		o.typ = v.typ
	}
}

// update reads and writes what p points to.
func (m model) update(p *value) {
	m.emit(&op{kind: opUse, args: []*value{p}})
	m.emit(&op{kind: opStore, args: []*value{p, nil}})
}

// exchange applies opSend or opReceive.
func (a *analysis) exchange(in *instance, o *op) {
	const what = "what passes through a channel or timer of an entity"
	for p := range a.get(in, o.recv, "").all() {
		if !a.isToken(p.o) {
			continue
		}
		mailbox := a.object(fmt.Sprint("mailbox:", p.o.id), entity, nil)
		if o.kind == opReceive {
			for _, l := range a.types.leaves(o.dst.typ) {
				a.put(in, o.dst, l.path, fromMemory(a.copies(a.cross(in, o, in, true), mailbox.at("[]"+l.path), what)))
			}
			continue
		}
		for _, l := range a.types.leaves(o.args[0].typ) {
			a.putMem(mailbox, "[]"+l.path, a.copies(a.cross(in, o, nil, false), a.get(in, o.args[0], l.path), what))
		}
	}
}

// isToken reports whether o is an interface value without pointers.
func (a *analysis) isToken(o *object) bool {
	return o.box && !o.opaque && len(a.types.leaves(o.typ)) == 0
}
