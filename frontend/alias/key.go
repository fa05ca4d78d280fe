// This file finds writes to the parts of a state from which a Key method computes the entity's key. The key must not change.

package alias

import (
	"cmp"
	"slices"
	"strings"
)

// keys returns a finding for each write to a part of an entity's state that the Key method reads. Constructors may write
// to these parts, because they write to a draft, which is another object.
func (f *facts) keys() []Finding {
	read := f.readByKeys()
	var out []Finding
	for _, in := range f.a.insts {
		for _, w := range in.events {
			for _, r := range read[w.o] {
				if !w.behindLength && w.o.kind != summary && (within(w.path, r.path) || within(r.path, w.path)) {
					out = append(out, Finding{Kind: Key, At: w.place(), What: r.entity, Chain: in.chain(), Guess: f.guessOfWrite(w)})
					break
				}
			}
		}
	}
	return out
}

// A keyPart is a place inside an object that the Key method of an entity type reads.
type keyPart struct {
	entity, path string
}

// readByKeys returns the parts of entity states that Key methods read, grouped by the object that contains them.
func (f *facts) readByKeys() map[*object][]keyPart {
	out := map[*object][]keyPart{}
	for _, e := range f.a.p.Entities {
		in := f.a.contexts[context{fn: f.a.p.Func(e.Key)}]
		if in == nil {
			continue
		}
		for _, reader := range in.leads() {
			for o := range reader.f.ops() {
				f.noteRead(out, e.Name, reader, o)
			}
		}
	}
	for _, parts := range out {
		slices.SortFunc(parts, func(a, b keyPart) int {
			return cmp.Or(strings.Compare(a.entity, b.entity), strings.Compare(a.path, b.path))
		})
	}
	return out
}

// noteRead adds to out the parts of entity states that the operation o reads when the Key method of entityType runs.
func (f *facts) noteRead(out map[*object][]keyPart, entityType string, in *instance, o *op) {
	switch o.kind {
	case opLoad, opUse, opMapGet, opExtern: // opUse stands for a load of a value without pointers
	default:
		return
	}
	for _, v := range o.args {
		for p := range f.a.all(in, v).all() {
			if part := (keyPart{entityType, p.path}); f.inEntity(p.o) && !slices.Contains(out[p.o], part) {
				out[p.o] = append(out[p.o], part)
			}
		}
	}
}
