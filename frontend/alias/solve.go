// This file has the worklist of the propagation, and charges the work to the roots.
//
// Invariant: an operation is pending unless it has been applied since the last change of all that it reads. Its operands know their users.
// Objects and other instances learn of their readers while these are applied.

package alias

import "slices"

// A task is the part of an instance that the worklist needs.
type task struct {
	pending         []bool // by op.number
	queued, running bool
	readers         readers // of its results, its panics and its callers
}

// readers are the operations that have read something since it last changed.
type readers []site

// add adds the operation s, unless it is zero.
func (r *readers) add(s site) {
	if n := len(*r); s.in != nil && (n == 0 || (*r)[n-1] != s) {
		*r = append(*r, s)
	}
}

// notify makes the readers pending.
func (a *analysis) notify(r *readers) {
	for _, s := range *r {
		a.pend(s.in, s.at)
	}
	*r = (*r)[:0]
}

func (a *analysis) pend(in *instance, o *op) {
	in.pending[o.number] = true
	if !in.queued && !in.running {
		in.queued = true
		a.queue = append(a.queue, in)
	}
}

// schedule makes all operations of a new instance pending.
func (a *analysis) schedule(in *instance) {
	in.pending = make([]bool, len(in.f.list))
	for o := range in.f.ops() {
		a.pend(in, o)
	}
}

// settle applies operations and fills copies until no set of pointers grows any more.
func (a *analysis) settle() {
	for len(a.queue)+len(a.unfilled) > 0 {
		batch := a.queue
		a.queue = nil
		for _, in := range batch {
			in.queued = false
			a.payer = in.tree
			a.drain(in)
		}
		a.copyContents()
	}
	a.payer = nil
}

// drain applies the pending operations of an instance, unless that is under way.
func (a *analysis) drain(in *instance) {
	if in.running {
		return
	}
	caller := a.numbering.reader
	in.running = true
	for slices.Contains(in.pending, true) {
		for i, o := range in.f.list {
			if in.pending[i] {
				in.pending[i], a.numbering.reader = false, site{in, o}
				a.spend(1)
				a.step(in, o)
			}
		}
	}
	in.running, a.numbering.reader = false, caller
}
