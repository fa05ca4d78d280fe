// This file decides which lists of a state need their capacity, and finds results that depend on a capacity which Go does not
// specify. After
//
//	first := &s.lots[0]
//	s.lots = append(s.lots, x)
//	first.qty--
//
// the list has the write only if the append found room. Go specifies the capacity that make and literals give, but not what append
// chooses when it must grow a list.

package alias

import (
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/ir"
)

// Capacities returns the element types of the lists whose capacity must be preserved in stored
// states. These are the lists to which the program has given a capacity beyond their length, the
// lists that it shortens and may extend again, and the lists whose capacity may affect a result.
func (r *Report) Capacities() []*ir.Type {
	kept := r.listsInStates().kept
	if r.a.p.Func("SfcSignal.release") != nil { // it cuts a list, which its model does not show
		kept["sfc.listener"] = ir.NamedType("sfc.listener")
	}
	var list []*ir.Type
	for _, text := range slices.Sorted(maps.Keys(kept)) {
		list = append(list, kept[text])
	}
	return list
}

func (f *facts) keepCapacities() {
	extended := &objects{a: f.a}
	for _, in := range f.a.insts {
		for o := range in.f.ops() {
			if o.kind == opSlice && o.extends && len(in.f.appenders()[o.dst]) == 0 { // append(xs[:i], …) overwrites what it may bring back
				extended.bits.UnionWith(&f.a.objectsOf(f.a.get(in, o.args[0], "")).bits)
			}
			if o.kind == opExtern && strings.HasPrefix(o.name, "go:slices.Grow[") {
				for p := range f.a.get(in, o.dsts[0], "").all() {
					if f.inEntity(p.o) {
						f.keep(p.o)
					}
				}
			}
		}
	}
	for o := range f.stateObjects().all() {
		if isMade(o) && o.spareCapacity {
			f.keep(o)
		}
		for _, h := range o.mem {
			for p := range h.all() {
				if p.short && (extended.has(p.o) || isMade(p.o.class)) {
					f.keep(p.o)
				}
			}
		}
	}
}

// keep adds the element type of the list o to the result of [Report.Capacities].
func (f *facts) keep(o *object) {
	if u, _ := f.a.types.under(o.typ); u != nil && u.Kind == ir.ListKind {
		f.kept[u.Elem.String()] = u.Elem
	}
}

// mayExtend reports whether the upper bound of e may be beyond the length of its operand.
func mayExtend(e *ir.Slice) bool {
	high := e.Hi
	if b, ok := high.(*ir.Binary); ok && b.Op == "sub" {
		if _, constant := b.Y.(*ir.Lit); constant {
			high = b.X
		}
	}
	switch high := high.(type) {
	case nil:
		return false
	case *ir.Lit:
		return high.Value != int64(0)
	case *ir.Len:
		return ir.ExprText(high.X) != ir.ExprText(e.X)
	}
	return true
}

// isMade reports whether o is a list that make or a literal with elements has made, so that Go specifies its capacity.
func isMade(o *object) bool {
	if o.madeBy == nil {
		return false
	}
	switch step := o.madeBy.step.(type) {
	case *ir.MakeList:
		n, constant := step.Len.(*ir.Lit)
		return step.Cap != nil || !constant || n.Value != int64(0)
	case *ir.List:
		return len(step.Elems) > 0
	}
	return false
}

// chosen reports whether the program has chosen the capacity of the slices in s: all begin as make([]T, n, c), and are not copied
// except into a new entity. Such a list may still outgrow that capacity.
func (f *facts) chosen(s *set) bool {
	some := false
	for p := range s.all() {
		for o := range f.family(p.o.class).all() {
			if slices.ContainsFunc(o.copies, func(e *edge) bool { return e.to == p.o && e.x.at.kind != opCreate }) {
				return false
			}
		}
		switch o := p.o.class; {
		case isMade(o) && o.spareCapacity:
			some = true
		case o.madeBy == nil || o.madeBy.kind != opAppend && !inPlace.MatchString(o.madeBy.name):
			return false
		}
	}
	return some
}

// inPlace matches the library functions whose result is a slice of their first argument if that has the capacity, as with append.
var inPlace = regexp.MustCompile(`^go:slices\.(Clip|Compact|CompactFunc|Delete|DeleteFunc|Grow|Insert|Replace)\[`)

// keepsCapacity reports whether the copy that e makes has the capacity of the original. A new entity gets its state as it is stored.
func (f *facts) keepsCapacity(e *edge) bool {
	o := e.from.class
	return e.x.at.kind == opCreate && isMade(o) && o.spareCapacity
}

// Reallocated returns a finding for each append to a list of a state if an element may be written afterwards, while a variable still
// refers to the array from before. There is no finding if the program has chosen the capacity.
func (r *Report) Reallocated() []Finding { return r.listsInStates().reallocated }

func (f *facts) reallocatedLists() []Finding {
	var out []Finding
	for _, in := range f.a.insts {
		for _, w := range in.events {
			if !w.mem || !f.inEntity(w.o) || !mayGrow(w) {
				continue
			}
			if u := f.writeToEither(w); u != nil && f.unspecified(w) && f.heldByEntity(w.o) {
				out = append(out, Finding{Kind: Reallocated, At: in.place(w.at), Write: u.in.place(u.at)})
			}
		}
	}
	return distinct(out)
}

// unspecified must be called for an append w to a list whose capacity may decide a result. It makes states keep that capacity, and
// reports whether Go leaves it open.
func (f *facts) unspecified(w *event) bool {
	f.keep(w.o)
	return !f.chosen(f.a.get(w.in, w.val, ""))
}

// mayGrow reports whether w is an append that may need more capacity. append(xs[:i], xs[j:]...) only removes elements.
func mayGrow(w *event) bool {
	if w.at.kind != opAppend {
		return w.behindLength
	}
	d := definition(w.val)
	return d == nil || d.kind != opSlice || !d.short && !d.whole
}

// writeToEither returns a write to an element that may follow the append w, in a frame that still uses the old array.
func (f *facts) writeToEither(w *event) *event {
	sites := []site{{w.in, w.at}}
	for _, o := range w.at.block.ops[w.at.index:] { // in r.xs = append(r.xs, v), the old struct r is in use until it is replaced
		if o.updatesWith(sites[0].at.dst) {
			sites[0].at = o
		}
	}
	for _, h := range f.holders[w.o] {
		if during(h.in, h.at, w.in) && !h.at.starts {
			sites = append(sites, h)
		}
	}
	for _, s := range sites {
		if !f.inLocals(s, w.o) {
			continue
		}
		after := func(at *op) bool { return at == s.at || s.in.f.follows(s.at, at, nil) }
		for _, u := range f.writes[w.o] {
			if u.at.kind != opAppend && !u.behindLength && (u.in == s.in && after(u.at) || slices.ContainsFunc(f.callsTo(s.in, u.in), after)) {
				return u
			}
		}
	}
	return nil
}

// inLocals reports whether the variables that are used after the operation of s may lead to o, other than through a state.
func (f *facts) inLocals(s site, o *object) bool {
	seen := map[*object]bool{}
	var leads func(from *set) bool
	leads = func(from *set) bool {
		for p := range from.all() {
			if p.o == o {
				return true
			}
			if seen[p.o] || f.state.has(p.o) {
				continue
			}
			seen[p.o] = true
			if slices.ContainsFunc(p.o.mem, func(h *held) bool { return leads(h.set) }) {
				return true
			}
		}
		return false
	}
	for v := range s.in.f.liveAfter(s.at) {
		if leads(f.a.all(s.in, v)) {
			return true
		}
	}
	return false
}
