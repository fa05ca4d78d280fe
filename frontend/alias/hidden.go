// This file models hidden memory: what a value of the library keeps behind unexported fields and changes in place, such as the digits of a
// big.Int. It is an object of its own, because a copy of the value shares it, and so does a result such as that of Buffer.Bytes.

package alias

import (
	"fmt"
	"slices"
	"strings"

	table "github.com/stateful-entities/sfc/frontend/library"
	"github.com/stateful-entities/sfc/ir"
)

// hiddenKind returns the kind of hidden memory that values of type t have, or "".
func (ts *types) hiddenKind(t *ir.Type) string {
	if u, _ := ts.under(t); u != nil && u.Kind == ir.Host {
		return table.Hidden(strings.TrimPrefix(u.Name, "go:"))
	}
	return ""
}

// The kinds of hidden memory that the analysis models; see library.yaml.
const (
	hiddenBytes  = "bytes"
	hiddenDigits = "digits"
	hiddenLent   = "lent"
)

// hiddenAt returns the kind of hidden memory of the value that p points to, or "".
func (a *analysis) hiddenAt(p pointer) string { return a.types.hiddenKind(a.types.at(p.o.typ, p.path)) }

// hidden returns a pointer to hidden memory of the given kind, which is first in the object owner.
func (a *analysis) hidden(key, kind string, owner *object) *set {
	o := a.object("hidden:"+key, allocated, nil)
	if o.hidden == "" {
		o.typ, o.form, o.hidden, o.owner, o.init = ir.ListType(ir.Basic(ir.U8)), elements, kind, owner, owner != nil && owner.init
	}
	return one(pointer{o: o})
}

// giveHidden gives hidden memory to the value that p points to, if its type has any.
func (a *analysis) giveHidden(p pointer) {
	if kind := a.hiddenAt(p); kind != "" {
		a.putMem(p.o, p.path, a.hidden(fmt.Sprint(p.o.id, p.path), kind, p.o))
	}
}

// isNumber reports whether v points to a value with digits.
func (a *analysis) isNumber(v *value) bool {
	return v != nil && v.typ.Kind == ir.PtrKind && a.types.hiddenKind(v.typ.Elem) == hiddenDigits
}

// collectHidden adds the writes to hidden memory, which follow from those that the library makes to the values that have it.
func (f *facts) collectHidden() {
	for _, in := range f.a.insts {
		for _, w := range in.events {
			if !f.changesHidden(w) {
				continue
			}
			for p := range w.o.at(w.path).all() {
				if h := p.o.class; h.hidden != "" && (h.owner == w.o || f.assignedBefore(w)) {
					e := *w
					e.o, e.path, e.by = p.o, "", w
					e.mem = f.a.loaded(in, w.val) || h.owner == nil || h.owner.class != w.o.class || !f.a.objectsOf(unboxed(f.a.all(in, w.val))).has(w.o)
					in.events, f.writes[p.o] = append(in.events, &e), append(f.writes[p.o], &e)
				}
			}
		}
	}
}

// assignedBefore reports whether the value that w writes to may be a copy of another one by then.
func (f *facts) assignedBefore(w *event) bool {
	if made := w.o.allocatedAt.at; made == nil || made.args[0] != nil || w.mem {
		return true
	}
	return f.afterUp(w.o, func(in *instance) (stores []*op) {
		for _, u := range f.writes[w.o] {
			if u.effect != 0 {
				continue
			}
			if stores = append(stores, f.callsTo(in, u.in)...); u.in == in {
				stores = append(stores, u.at)
			}
		}
		return stores
	}, use{w.in, w.at, w.val}, map[use]bool{})
}

// changesHidden reports whether w may overwrite the hidden memory of the value that it writes to.
func (f *facts) changesHidden(w *event) bool {
	if w.effect == 0 {
		return false
	}
	switch f.a.hiddenAt(pointer{o: w.o, path: w.path}) {
	case hiddenDigits: // Rat.Num only returns a pointer to them
		return !f.a.isNumber(w.val) || !slices.ContainsFunc(w.at.dsts, func(v *value) bool { return f.a.isNumber(v) && !v.typ.Equal(w.val.typ) })
	case hiddenBytes: // a buffer only appends, until another call has emptied a part of it
		return w.effect != 'w' && slices.ContainsFunc(f.writes[w.o], func(u *event) bool { return u != w && u.effect != 'b' && u.effect != 0 && u.path == w.path })
	}
	return false
}

// parted returns a finding for each write to digits that two numbers may share while they are stored. Each number is stored as its own text, so
// they no longer share them afterwards.
func (f *facts) parted() (out []Finding) {
	for _, o := range f.a.objects {
		if o.class.hidden != hiddenDigits || len(f.writes[o]) == 0 {
			continue
		}
		inState := len(f.numbersIn(f.stateObjects(), o)) > 1 || f.copiedWithin(o)
		for _, w := range f.writes[o] {
			if w.by == nil {
				continue
			}
			found := Finding{Kind: Parted, At: w.place(), Unsure: true}
			if inState && (f.state.has(w.through) || o.owner != w.through) {
				// Unless the field is ever assigned to, it still has the digits that it has shared.
				found.Unsure = w.through.kind != entity || strings.Contains(w.by.path, "[]") || o.owner != w.through ||
					slices.ContainsFunc(f.writes[w.through], func(u *event) bool { return u.effect == 0 && overlap(u.path, w.by.path) })
				out = append(out, found)
			} else if slices.ContainsFunc(f.holders[o], func(h site) bool { return f.partsAt(h, w) }) {
				out = append(out, found)
			}
		}
	}
	return out
}

// numbersIn returns the places in os that may have the given digits. Lists of one type count as one, since append moves their elements.
func (f *facts) numbersIn(os *objects, digits *object) map[string]bool {
	places := map[string]bool{}
	for o := range os.all() {
		for _, h := range o.mem {
			if !f.a.objectsOf(h.set).has(digits) || f.a.hiddenAt(pointer{o: o, path: h.path}) == "" {
				continue
			}
			if o.form == elements {
				places[fmt.Sprint(o.typ, h.path)] = true
			} else {
				places[fmt.Sprint(o.id, h.path)] = true
			}
		}
	}
	return places
}

// copiedWithin reports whether a number with the given digits may be copied from a state directly into a state, as in m.xs[1] = m.xs[0].
func (f *facts) copiedWithin(digits *object) bool {
	for w := range f.writesTo(f.state) {
		for _, v := range w.at.args[1:] {
			d := definition(v)
			if w.effect == 0 && d != nil && d.kind == opLoad && f.refersTo(w.in, v, digits) && f.a.objectsOf(f.a.all(w.in, d.args[0])).meets(f.state) {
				return true
			}
		}
	}
	return false
}

// partsAt reports whether the frame of h may be stored during its call, with two numbers that have the digits which w writes to afterwards.
func (f *facts) partsAt(h site, w *event) bool {
	after := func(at *op) bool { return h.in.f.follows(h.at, at, w.through.allocatedIn(h.in)) }
	if (w.in != h.in || !after(w.at)) && !slices.ContainsFunc(f.callsTo(h.in, w.in), func(at *op) bool { return at == h.at || after(at) }) {
		return false
	}
	stored := f.switches(h)
	for _, callee := range h.in.called[h.at] {
		for _, in := range callee.leads() {
			stored = stored || len(in.invokers) > 0 || in.f.modeled && in.f.fn.Suspends
		}
	}
	if !stored {
		return false
	}
	live := f.liveObjects(h.in, h.at)
	numbers := len(f.numbersIn(live, w.o))
	return live.has(w.through) && (numbers > 1 || numbers == 1 && f.inVariable(h, w.o))
}

// allocatedIn returns the operation of in that allocates the variable o, or nil.
func (o *object) allocatedIn(in *instance) *op {
	if o.allocatedAt.in != in {
		return nil
	}
	return o.allocatedAt.at
}
