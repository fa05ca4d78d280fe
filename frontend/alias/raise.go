// This file finds panics with references to entities that have an Error or String method. If nobody recovers such a panic, its
// report would need the text of an entity that may be on another machine.

package alias

import "github.com/stateful-entities/sfc/ir"

// raised returns a finding for each panic whose value may be a reference to an entity with an Error or String method.
func (f *facts) raised() []Finding {
	var out []Finding
	for _, in := range f.a.insts {
		for o := range in.f.ops() {
			if o.kind != opPanic {
				continue
			}
			for p := range f.a.all(in, o.args[0]).all() {
				if p.o.box && f.a.speaks(p.o.typ) {
					out = append(out, Finding{Kind: Raised, At: in.place(o), What: p.o.typ.Name, Chain: in.chain(), Guess: f.guessOfPointer(p.o)})
				}
			}
		}
	}
	return out
}

// speaks reports whether t is a reference to an entity with an Error or String method.
func (a *analysis) speaks(t *ir.Type) bool {
	return t != nil && t.Kind == ir.RefKind && (a.method(t, "Error") != nil || a.method(t, "String") != nil)
}
