// This file finds writes to package variables and to the memory that they refer to: both are constant after initialization. It
// also finds uses of cap on slices that come from the state of an entity, unless the program has chosen their capacity.

package alias

import (
	"cmp"
	"slices"
)

// constants returns a finding for each write that a request makes to a package variable, or to memory that a package
// variable refers to.
func (f *facts) constants() []Finding {
	var out []Finding
	holders := f.variables()
	for _, in := range f.a.insts {
		if in.setup {
			continue
		}
		for _, w := range in.events {
			if v := cmp.Or(holders[w.o], w.hostVariable()); v != "" && !w.behindLength { // runner.Writable diverts the appends
				out = append(out, Finding{Kind: Constant, At: w.place(), What: v, Chain: in.chain(), State: f.state.has(w.o) && f.inEntity(w.o), Guess: f.guessOfWrite(w)})
			} else if w.o.pureVar != "" && !w.behindLength {
				const guess = "a pure function may return a copy of that memory"
				out = append(out, Finding{Kind: Constant, At: w.place(), What: w.o.pureVar, Chain: in.chain(), Unsure: true, Guess: guess})
			}
		}
	}
	return out
}

// handedOut has the types of which library functions return shared values, as Time.Location does, each with a variable that holds such a value.
var handedOut = map[string]string{"go:time.Location": "time.UTC", "go:hash/crc32.Table": "hash/crc32.IEEETable"}

// hostVariable returns the variable of the library whose memory w may change, or "".
func (w *event) hostVariable() string {
	switch {
	case w.effect == 'W' || w.effect == 'b': // these count for all that an argument reaches, such as a location beside a decoded field
		return ""
	case w.at.kind == opStore && w.path == "" && w.o.typ != nil && w.o.madeBy != nil && w.o.madeBy.kind == opExtern:
		return handedOut[w.o.typ.Name]
	}
	return w.o.hostVar
}

// variables returns a map from objects to the names of package variables that refer to them, directly or through other
// objects. It contains the variables themselves, and the objects that were allocated while the variables were initialized.
func (f *facts) variables() map[*object]string {
	if f.named != nil {
		return f.named
	}
	out := map[*object]string{}
	f.named = out
	var names []string
	for _, v := range f.a.p.Vars {
		names = append(names, v.Name)
	}
	slices.Sort(names)
	for _, variable := range names {
		g := f.a.byKey[globalKey+variable]
		if g == nil {
			continue
		}
		for p := range reach(one(pointer{o: g})).all() {
			if (p.o == g || p.o.init) && out[p.o] == "" {
				out[p.o] = variable
			}
		}
	}
	return out
}

// inEntity reports whether the state of an entity may refer to o or to a copy of o.
func (f *facts) inEntity(o *object) bool { return f.stateObjects().has(o) }

// heldByEntity reports whether the state of an entity may refer to o itself.
func (f *facts) heldByEntity(o *object) bool {
	f.stateObjects()
	return f.stored.has(o)
}

// stateObjects returns the objects that the states of entities refer to, and the originals of these.
func (f *facts) stateObjects() *objects {
	if f.entities == nil {
		roots := &set{}
		for _, e := range f.a.states {
			roots.put(pointer{o: e})
		}
		f.entities, f.stored = f.a.objectsOf(reach(roots)), f.a.objectsOf(reach(roots))
		for x := range f.entities.all() {
			f.entities.put(x.class)
		}
	}
	return f.entities
}

// chain returns the places of the direct calls that lead to the instance, outermost first.
func (in *instance) chain() []Place {
	var steps []Place
	for ; in.parent != nil; in = in.parent {
		steps = append(steps, in.parent.place(in.incoming[0].at))
	}
	slices.Reverse(steps)
	return steps
}

// stateCaps returns a finding for each call to cap with a slice that may come from the state of an entity.
func (f *facts) stateCaps() []Finding {
	var out []Finding
	for _, in := range f.a.insts {
		for o := range in.f.ops() {
			if o.kind != opCap || !f.a.all(in, o.args[0]).filter(isSummary).empty() {
				continue
			}
			if f.fromState(in, o.args[0]) && !f.chosen(f.a.get(in, o.args[0], "")) {
				out = append(out, Finding{Kind: StateCap, At: in.place(o), Chain: in.chain()})
			}
		}
	}
	return out
}

// fromState reports whether the slice v may come from the state of an entity. It also returns true if v is loaded from a
// field that this program never sets: an earlier version of the program may have set it.
func (f *facts) fromState(in *instance, v *value) bool {
	for p := range f.a.get(in, v, "").all() {
		if p.mem && f.inEntity(p.o) {
			return true
		}
	}
	for v != nil && v.def != nil && (v.def.kind == opSlice || v.def.kind == opCopy) {
		v = v.def.args[0]
	}
	if v == nil || v.def == nil || v.def.kind != opLoad {
		return false
	}
	for p := range f.a.get(in, v.def.args[0], "").all() {
		if p.o.kind == entity {
			return true
		}
	}
	return false
}
