// This file compares the past of a process that lies outside of its own frames: its starter, and the shared functions and types that it has used.

package upgrade

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/internal/workflow/stack"
	"github.com/stateful-entities/sfc/ir"
)

// sameStarters returns nil if all that may have started a process of f does the same in the new version, where it starts g.
//
// The comparison covers all paths of a starter that lead through the start of f, and the other
// processes that the starter starts on these paths. It is unknown how far those processes have
// come, so an effect that an edit moves between one of them and f could be lost or happen twice.
func (p *pair) sameStarters(f, g *ir.Func) error {
	return cached(p.faults, any(comparison{f: f, g: g, mode: deep}), func() error {
		starters := p.old.starters(f)
		if len(starters) == 0 {
			return difference{what: "the code that has started " + inWords(f)}
		}
		apart := newPair(p.old, p.new) // its results rest on an assumption
		apart.own = [2]*ir.Func{f, g}
		for _, before := range starters {
			after := p.successor(before)
			if after == nil || !sameSignature(before, after) {
				return difference{what: inWords(before)}
			}
			if err := p.sameParameters(before); err != nil {
				return err
			}
			if p.sameFunc(before, after, deep) == nil {
				continue
			}
			known := committed(p.old.starting(f))
			if before == f || p.old.waits(before) { // a starter that is a process may fail after the start
				known = outcome{caused: known.caused}
			}
			if err := apart.sameCall(before, after, deep, known); err != nil {
				return locate(err, p.new.graph(after).nodes[0])
			}
		}
		return p.sameParameters(f)
	})
}

// sameParameters returns nil if the arguments of f are decoded into the same types as before.
func (p *pair) sameParameters(f *ir.Func) error {
	set := typeSet{}
	for _, l := range filter(f.Params, hasUnit) {
		p.old.addParts(set, l.Type)
	}
	for _, d := range p.old.declared(set) {
		decoders := func(d *ir.TypeDef) []*ir.Method {
			return filter(d.Methods, func(m *ir.Method) bool { return f.Exported && strings.HasPrefix(m.Name, "Unmarshal") })
		}
		if err := p.sameType(d, false, decoders); err != nil {
			return err
		}
	}
	return nil
}

// sameBeyond compares what the steps a and b depend on besides the code of processes.
func (m *match) sameBeyond(a, b *node) error {
	for i, f := range a.fields {
		if m.old.migrations(f) != m.new.migrations(b.fields[i]) {
			return difference{what: "the field " + f.Name}
		}
	}
	for i, f := range a.timers[:min(len(a.timers), len(b.timers))] {
		if err := m.sameFunc(f, b.timers[i], deep); err != nil {
			return err
		}
	}
	for _, f := range filter(m.old.implementations(a), func(f *ir.Func) bool { return !m.lacksReceiver(f) }) {
		g := m.methodFor(f, b)
		if g == nil {
			return difference{what: inWords(f)}
		}
		if err := m.sameFunc(f, g, deep); err != nil {
			return err
		}
	}
	for _, receive := range a.receives(m.route) {
		sent := m.old.sending(receive)
		for _, f := range m.old.causes(sent) {
			g := m.new.namesake(f)
			if g == nil || m.sameCall(f, g, deep, committed(sent)) != nil {
				return difference{what: inWords(f)}
			}
		}
	}
	_, byHost := a.step.(*ir.CallExtern)
	for _, d := range m.old.exchanged(a) {
		if err := m.sameType(d, byHost, a.hostMethods); err != nil {
			return err
		}
	}
	return nil
}

// sameType returns nil if the new version declares d as before, with the same methods among those that called selects. The names and the order of
// fields only count if they are visible, as they are to Go's library. A type that is gone passes, because the code that names it differs.
func (p *pair) sameType(d *ir.TypeDef, visible bool, called func(*ir.TypeDef) []*ir.Method) error {
	now := p.new.Type(d.Name)
	if now == nil || now.Kept != nil {
		return nil
	}
	before, after := called(d), called(now)
	same := d.Is.String() == now.Is.String() && len(d.Struct) == len(now.Struct) && p.disputes()[symbol{enumeration, d.Name}] == nil
	for i, f := range d.Struct {
		k := slices.IndexFunc(now.Struct, func(g *ir.FieldDef) bool {
			// A field of an error type may become omitted, since that means that no code uses it.
			sameTag := f.Tag == g.Tag || isErrorType(d) && g.Tag == stack.OmittedTag
			return sameField(f, g) && f.Type.Equal(g.Type) && sameTag && f.Embedded == g.Embedded
		})
		same = same && k >= 0 && (!visible || k == i && f.Name == now.Struct[k].Name)
	}
	sameName := func(a, b *ir.Method) bool { return a.Name == b.Name && a.Pointer == b.Pointer }
	if !same || !slices.EqualFunc(before, after, sameName) {
		return difference{what: "the type " + madeUp.ReplaceAllString(d.Name, "")}
	}
	for i, m := range before {
		if err := p.sameFunc(p.old.Func(m.Func), p.new.Func(after[i].Func), deep); err != nil {
			return err
		}
	}
	return nil
}

func sameField(x, y *ir.FieldDef) bool { return x.Name == y.Name || x.Name == y.Was || x.Was == y.Name }

// sameSource compares two outside functions by the last hash that both have, if any.
func sameSource(f, g *ir.Func) bool {
	before, after := strings.Fields(f.Digest), strings.Fields(g.Digest)
	last := min(len(before), len(after)) - 1
	return last < 0 || before[last] == after[last]
}

// sameNumbers returns nil unless a process may hold a value of an enumeration whose constants have changed. It may have read that from anywhere.
func (p *pair) sameNumbers(of stack.Outline) error {
	for _, c := range p.old.Constants {
		s := symbol{enumeration, c.Of}
		if p.disputes()[s] != nil && hasBegun(of) && p.old.holdsConstant(p.old.outlook(of), s) {
			return difference{what: "the enumeration of " + c.Name}
		}
	}
	return nil
}

// culprit names what has changed, given why a process of root does not take the new code.
func culprit(why error, root *ir.Func) string {
	d, _ := errors.AsType[difference](why)
	if d.at != nil && !isLibrary(d.at.in.Func) {
		root = d.at.in.Func
	}
	return cmp.Or(d.what, inWords(root))
}

// notePasts sets ir.Func.Past for the functions of the new version in which processes may go on with a changed past. Without a census, nothing else
// tells the next upgrade of them.
func (p *pair) notePasts() {
	for _, f := range filter(p.old.Funcs, func(f *ir.Func) bool { return p.old.started[f] && !isLibrary(f) && f.Kept == nil }) {
		g := p.successor(f)
		if g == nil {
			continue
		}
		why := p.sameStarters(f, g)
		if why == nil && !p.old.alwaysNewest(f) {
			why = p.sameFunc(f, g, deep)
		}
		g.Past = cmp.Or(g.Past, f.Past)
		if why != nil {
			g.Past = culprit(why, f)
		}
	}
}
