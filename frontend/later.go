// This file refuses what no backend can store: the values of some library types. They must not be in the state of an entity,
// and not be alive across a call to another entity.

package frontend

import (
	"strings"

	"github.com/stateful-entities/sfc/frontend/library"
	"github.com/stateful-entities/sfc/internal/workflow/stack"
	"github.com/stateful-entities/sfc/ir"
)

// unstorable refuses programs that would have to store a library value that cannot be stored.
func (c *compilation) unstorable() *survey {
	l := &laterCheck{survey: &survey{compilation: c}}
	l.findHeld()
	for _, e := range c.IR.Entities {
		l.state(e)
	}
	for _, fn := range c.IR.Funcs {
		if l.facts.Func(fn.Name).Suspends {
			l.frame(fn)
		}
	}
	return l.survey
}

// A spot is a step of a function.
type spot struct {
	fn   *ir.Func
	step ir.Step
}

// laterCheck is the state of the method unstorable.
type laterCheck struct {
	*survey
	held map[string]held // interface types that may hold library values that cannot be stored
}

// held is a library type that cannot be stored, and the place where it gets into an interface.
type held struct {
	spot
	name string
}

// findHeld finds the interface types that may hold library values which cannot be stored. It follows conversions from one
// interface type to another. Arguments of library functions do not count, since the library does not keep them. findHeld
// also refuses panics with such values; see the method panics.
func (l *laterCheck) findHeld() {
	l.held = map[string]held{}
	var flows [][2]string
	for _, f := range l.IR.Funcs {
		scope := ir.NewScope(l.IR, f)
		look := func(step ir.Step, e ir.Expr) {
			switch e := e.(type) {
			case *ir.Box:
				if t, err := scope.TypeOf(e.X); err == nil && unkept(t) != "" {
					l.held[e.To.String()] = held{spot{f, step}, unkept(t)}
				}
			case *ir.Convert:
				if t, err := scope.TypeOf(e.X); err == nil && ir.IsInterface(l.IR, t) {
					flows = append(flows, [2]string{t.String(), e.To.String()})
				}
			}
		}
		for step := range f.Steps() {
			switch i := step.(type) {
			case *ir.CallExtern:
				if t := hides[i.Extern]; t != "" {
					l.held[l.IR.Extern(i.Extern).Results[0].String()] = held{spot{f, i}, t}
				}
			case *ir.Panic:
				l.panics(f, scope, i)
			default:
				operands := ir.Operands(step)
				if call, ok := step.(*ir.Call); ok && call.Func == "io.WriteString" && !l.Own(l.IR.Func(call.Func).File) {
					operands = operands[1:] // it does not keep the writer either
				}
				for _, e := range operands {
					ir.WalkExpr(e, func(e ir.Expr) bool { look(step, e); return true })
				}
			}
		}
	}
	for changed := true; changed; {
		changed = false
		for _, x := range flows {
			if from, ok := l.held[x[0]]; ok && l.held[x[1]].name == "" {
				l.held[x[1]], changed = from, true
			}
		}
	}
}

// panics refuses a panic with a value that cannot be stored, because the panic may cross a call to another entity.
func (l *laterCheck) panics(f *ir.Func, scope *ir.Scope, p *ir.Panic) {
	if x, ok := p.X.(*ir.Box); ok {
		if t, err := scope.TypeOf(x.X); err == nil && unkept(t) != "" {
			l.refuse("SF1508", f, p, "a %s, which cannot be kept, is the value of a panic, which may cross a call to another entity", unkept(t)).
				WithHelp("panic with an error or a text")
		}
	}
}

// hides contains the library functions whose result type is an interface, but which return a value that cannot be stored.
// It maps each function to the name of the type of that value.
var hides = map[string]string{"go:crypto/hmac.New": "hmac.HMAC", "go:math/rand.NewSource": "rand.NewSource"}

// unkept returns the name of the library type t if its values cannot be stored, not even in an interface. Otherwise it
// returns "". If t is a pointer, the type that it points to counts.
func unkept(t *ir.Type) string {
	if t.Kind == ir.PtrKind {
		t = t.Elem
	}
	name := strings.TrimPrefix(t.Name, "go:")
	if save, _ := library.LookupType(name); t.Kind == ir.Host && save == library.SaveNone {
		return name
	}
	return ""
}

// holds reports whether t is an interface type that may hold library values which cannot be stored.
func (l *laterCheck) holds(t *ir.Type) bool { return l.held[t.String()].name != "" }

// state refuses the entity type e if its state may contain a library value that cannot be stored.
func (l *laterCheck) state(e *ir.Entity) {
	if t := ir.FindType(l.IR, ir.NamedType(e.Name), true, l.holds); t != nil {
		x := l.held[t.String()]
		l.suspect(l.storesUnkept, "SF1115", x.spot, "a %s, whose contents sfc cannot store, could get into the state of %s as %s", x.name, e.Name, t).
			WithHelp("keep it out of interface values that are stored")
	}
}

// frame checks what must be stored at each split point of the function f: the variables that are alive across it, and the
// arguments and results of the call there.
func (l *laterCheck) frame(f *ir.Func) {
	scope := ir.NewScope(l.IR, f)
	split := l.facts.Func(f.Name)
	for _, s := range split.Splits {
		l.crossing(f, scope, s)
		for _, name := range s.Live {
			v := scope.Local(name)
			if v == nil {
				continue
			}
			l.alive(f, v, splitStep(s))
		}
	}
}

// crossing refuses the call to another entity at s if an argument or result may contain a library value that cannot be
// stored.
func (l *laterCheck) crossing(f *ir.Func, scope *ir.Scope, s *ir.Split) {
	var types []*ir.Type
	args := func(list []ir.Expr) {
		for _, a := range list {
			if t, err := scope.TypeOf(a); err == nil {
				types = append(types, t)
			}
		}
	}
	if s.Index < len(s.Block.Do) {
		if call, ok := s.Block.Do[s.Index].(*ir.CallInterface); ok {
			args(call.Args)
			for _, name := range call.Into {
				if v := scope.Local(name); v != nil {
					types = append(types, v.Type)
				}
			}
		}
	} else if call, ok := s.Block.End.(*ir.Invoke); ok {
		args(call.Args)
		for _, r := range l.IR.Func(call.Method).Results {
			types = append(types, r.Type)
		}
	}
	lost := func(t *ir.Type) bool {
		save, _ := library.LookupType(strings.TrimPrefix(t.Name, "go:"))
		isError := strings.HasSuffix(t.Name, "Error") // stored as their fields
		return t.Kind == ir.Host && (save == library.SaveNone || save == library.SaveBoxed && !isError)
	}
	const text = "a %s, which cannot be kept, may cross this call to another entity as an argument or result"
	const help = "pass what it is made from, and make it where it is needed"
	for _, t := range types {
		if part := ir.FindType(l.IR, t, true, lost); part != nil {
			l.refuse("SF1508", f, splitStep(s), text, strings.TrimPrefix(part.Name, "go:")).WithHelp(help)
			return
		}
		if part := ir.FindType(l.IR, t, true, l.holds); part != nil {
			l.suspect(l.usesUnkept(f), "SF1508", spot{f, splitStep(s)}, text, l.held[part.String()].name).WithHelp(help)
		}
	}
}

// splitStep returns the step at a split point.
func splitStep(s *ir.Split) ir.Step {
	if s.Index < len(s.Block.Do) {
		return s.Block.Do[s.Index]
	}
	return s.Block.End
}

// alive refuses the variable v if it may hold a value that cannot be stored. v is alive across the split point at the given
// step.
func (l *laterCheck) alive(f *ir.Func, v *ir.Local, at ir.Step) {
	shown := v.Name
	if v.Temp {
		shown = "a value"
	}
	host := func(t *ir.Type) bool {
		if t.Kind != ir.Host {
			return false
		}
		name, _, _ := strings.Cut(strings.TrimPrefix(t.Name, "go:"), "[")
		return !library.CanStore(name)
	}
	if t := ir.FindType(l.IR, v.Type, true, l.holds); t != nil {
		x := l.held[t.String()]
		l.suspect(l.usesUnkept(f), "SF1508", spot{f, at}, "%s may hold a %s, which cannot be kept while another entity is called or a process waits", shown, x.name).
			WithRelated(l.at(x.fn, x.step), "put into an interface here").
			WithHelp("finish with it before the call, or make it again after")
	}
	if t := l.storedPart(v.Type, host, map[string]bool{}); t != nil {
		l.refuse("SF1508", f, at, "%s is of the library type %s, which cannot be kept while another entity is called or a process waits", shown, strings.TrimPrefix(t.Name, "go:")).
			WithHelp("finish with it before the call, or make it again after")
	}
}

// storedPart is like ir.FindType, but skips omitted fields, because they are always zero. It also
// skips the contents of the named types in seen.
func (l *laterCheck) storedPart(t *ir.Type, is func(*ir.Type) bool, seen map[string]bool) *ir.Type {
	if t == nil || is(t) {
		return t
	}
	parts := []*ir.Type{t.Key, t.Elem}
	if t.Kind == ir.NamedKind && !seen[t.Name] && l.IR.Type(t.Name) != nil {
		seen[t.Name] = true
		d := l.IR.Type(t.Name)
		parts = append(parts, d.Is)
		for _, f := range d.Struct {
			if f.Tag != stack.OmittedTag {
				parts = append(parts, f.Type)
			}
		}
	}
	for _, part := range parts {
		if found := l.storedPart(part, is, seen); found != nil {
			return found
		}
	}
	return nil
}
