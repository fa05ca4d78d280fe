// This file finds pointers into a draft that outlive the creation of its entity, which gets a copy of the draft:
//
//	h := &Hotel{}
//	p := &h.stars
//	city.add(h) // creates the entity
//	*p = 3

package alias

// drafts returns a finding for each such pointer if its field may be written afterwards, on either side.
func (f *facts) drafts() (out []Finding) {
	for _, in := range f.a.insts {
		for o := range in.f.ops() {
			if o.kind != opCreate || o.accept {
				continue
			}
			if w, path := f.writeAfterCreation(in, o); w != nil {
				what := "the new " + o.name + "'s " + path[1:]
				out = append(out, Finding{Kind: Kept, At: in.place(o), What: what, Write: w.place(), Giver: true, State: true})
			}
		}
	}
	return out
}

func (f *facts) writeAfterCreation(in *instance, create *op) (*event, string) {
	drafts, live := f.a.objectsOf(f.a.get(in, create.args[0], "")), &set{}
	for v := range in.f.liveAfter(create) {
		for p := range f.a.all(in, v).all() {
			if !drafts.has(p.o) || p.path != "" {
				live.put(p)
			}
		}
	}
	for p := range reach(live).all() {
		if !drafts.has(p.o) || p.path == "" {
			continue
		}
		sides := &objects{a: f.a}
		sides.bits.Copy(&f.family(p.o).bits)
		sides.put(f.a.entities[create.name])
		for w := range f.writesTo(sides) {
			later := w.in == in && in.f.follows(create, w.at, nil)
			for _, call := range f.callsTo(in, w.in) {
				later = later || in.f.follows(create, call, nil)
			}
			if later && overlap(w.path, p.path) {
				return w, p.path
			}
		}
	}
	return nil, ""
}
