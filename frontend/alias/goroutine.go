// This file finds the copies that a program can observe because its goroutines run at the same time.
//
// To the rest of the analysis, the start of a goroutine is a call. That covers the order in which a goroutine does everything before its
// starter goes on. The rules here cover the other orders: an operation of a goroutine may also come after any operation at which the
// goroutine is pending; see pending.go.

package alias

import (
	"iter"
	"slices"

	"github.com/stateful-entities/sfc/ir"
)

// A goroutine stands for the goroutines that one operation of an instance starts.
type goroutine struct {
	start  site               // makes the func value that it runs
	bodies []*instance        // of that func value
	insts  []*instance        // the keys of runs
	runs   map[*instance]bool // what they lead to
	shared *objects           // what the func value reaches: no other memory is known both inside and outside of the goroutine
	reads  map[*object][]site // of shared objects; computed on demand
	order  *order             // computed on demand
}

// isTask reports whether f is the body of a goroutine. Only those have a parameter of the type Task of package concurrent.
func isTask(f *ir.Func) bool { return len(f.Params) == 1 && f.Params[0].Type.Name == "sfc.Task" }

// findGoroutines sets the facts about goroutines.
func (f *facts) findGoroutines() {
	f.sharers, f.startedAt, f.signalers = map[*object][]*goroutine{}, map[site]*goroutine{}, map[pointer][]site{}
	for _, o := range f.a.objects {
		for _, start := range o.starts {
			g := &goroutine{start: start, bodies: o.bodies, runs: map[*instance]bool{}, shared: f.a.objectsOf(reach(one(pointer{o: o})))}
			for _, body := range g.bodies {
				g.insts = append(g.insts, body.leads()...)
			}
			for _, in := range g.insts {
				g.runs[in] = true
			}
			for x := range g.shared.all() {
				f.sharers[x] = append(f.sharers[x], g)
			}
			f.startedAt[start] = g
		}
	}
	for _, in := range f.a.insts {
		if in.f.waits || in.f.wakes {
			walk(in, f.waiters, (*instance).callers)
		}
		for at := range in.f.ops() {
			if s := (site{in, at}); calls(s, "WaitGroup.Go", "Group.Go", "Group.TryGo", "WaitGroup.Done", "Send", "SendNow", "Sending", "Close") {
				for _, p := range f.operand(s) {
					f.signalers[p] = append(f.signalers[p], s)
				}
			}
		}
	}
}

// isShared reports whether a goroutine shares o or a copy of it, and anything writes to one of them.
func (f *facts) isShared(o *object) bool {
	for x := range f.family(o).all() {
		if len(f.sharers[x]) > 0 {
			return f.written(f.family(o))
		}
	}
	return false
}

// concurrent returns a finding for each crossing that a pending goroutine may observe, unless known has one for it.
func (f *facts) concurrent(edges []*edge, known []Finding) (out []Finding) {
	if len(f.startedAt) == 0 {
		return nil
	}
	reported, shared := map[Place]bool{}, map[*object]bool{}
	for _, k := range known {
		reported[k.At] = reported[k.At] || k.Guess != guessGoroutine
	}
	for _, e := range edges {
		if e.from.init || !cached(shared, e.from, func() bool { return f.isShared(e.from) }) || reported[e.x.in.place(e.x.at)] {
			continue
		}
		for found := range f.overlapping(e) {
			if out = append(out, found); !found.Unsure {
				break
			}
		}
	}
	return out
}

// overlapping is like crossing for the orders in which a goroutine goes on later.
func (f *facts) overlapping(e *edge) iter.Seq[Finding] {
	return func(yield func(Finding) bool) {
		report := func(w *event, l look, c chance, giver bool) bool {
			if c == never {
				return true
			}
			found := f.finding(e, w, l, giver)
			found.Unsure = c == unsure
			return yield(found)
		}
		given, taken := f.sides(e)
		for w := range f.writesTo(taken) {
			if l, c := f.looksLater(given, w); !w.behindLength && !report(w, l, c, false) {
				return
			}
		}
		for w := range f.writesTo(given) {
			if w.behindLength && !f.grows(taken, nil) || e.omits(w) {
				continue
			}
			l, seen := f.looksLater(taken, w)
			late := f.writesLater(w, e)
			if seen != never && f.held(e) && (w.o != e.from || f.after(w, e)) && !f.moved(e) {
				late = possible
			} else if other, ok := f.looks(taken, w, false); ok && !f.neverRead(taken, w, false) {
				l, seen = other, possible
			}
			if !report(w, l, min(seen, late), true) {
				return
			}
		}
	}
}

// looksLater is like looks for a use in another goroutine than that of w.
func (f *facts) looksLater(os *objects, w *event) (l look, most chance) {
	write := site{w.in, w.at}
	note := func(at site, c chance) {
		if c > most {
			l, most = look{place: at.in.place(at.at)}, c
		}
	}
	for o := range os.all() {
		for _, g := range f.sharers[o] {
			for _, read := range f.readsIn(g)[o] {
				if c := f.overlaps(g, read, write); c > most && slices.ContainsFunc(read.at.args, func(v *value) bool { return f.published(g, read, v, o) }) {
					note(read, c)
				}
			}
		}
		for _, g := range f.sharers[w.o] {
			for _, h := range f.holders[o] {
				if g.runs[w.in] && f.switches(h) {
					note(h, f.overlaps(g, write, h))
				}
			}
		}
	}
	return l, most
}

// writesLater is like after for a write in another goroutine than that of the crossing.
func (f *facts) writesLater(w *event, e *edge) (most chance) {
	write, x := site{w.in, w.at}, site{e.x.in, e.x.at}
	for _, g := range f.sharers[w.o] {
		if w.o != e.from {
			continue
		}
		c := f.overlaps(g, write, x)
		if g.runs[x.in] && f.orderOf(g).started[write] { // also after a join
			c = max(c, unsure)
		}
		if c > most && f.published(g, write, w.val, w.through) {
			most = c
		}
	}
	return most
}

// published reports whether the operand v of s may lead to a concrete object of o that the other side of g has used already. That is not so
// for a new object before it is stored in shared memory, and before the next switch:
//
//	for {
//		xs := make([]int, 1)
//		xs[0] = 1 // s
//		c <- xs
//	}
func (f *facts) published(g *goroutine, s site, v *value, o *object) bool {
	all := f.a.all(s.in, v)
	for p := range unboxed(all).all() {
		if (p.mem || p.o != o) && leadsTo(one(p), o) {
			return true
		}
	}
	stores := func(at site) bool {
		for w := range f.writesTo(g.shared) {
			if w.o != o && (at == site{w.in, w.at} || during(at.in, at.at, w.in)) && leadsTo(one(pointer{o: w.o}), o) {
				return true
			}
		}
		return false
	}
	since := func(is func(site) bool) bool {
		return f.afterUp(o, func(in *instance) []*op {
			return slices.DeleteFunc(slices.Collect(in.f.ops()), func(at *op) bool { return !is(site{in, at}) })
		}, use{s.in, s.at, v}, map[use]bool{})
	}
	return leadsTo(all, o) && since(f.switches) && since(stores)
}

// switches reports whether other goroutines may run during the operation of s.
func (f *facts) switches(s site) bool {
	for _, callee := range s.in.called[s.at] {
		if !s.at.starts && (s.at.kind == opInvoke || f.waiters[callee]) {
			return true
		}
	}
	return false
}

// readsIn returns the operations of g that may read shared objects.
func (f *facts) readsIn(g *goroutine) map[*object][]site {
	if g.reads != nil {
		return g.reads
	}
	g.reads = map[*object][]site{}
	for _, in := range g.insts {
		for at := range in.f.ops() {
			for o := range f.a.objectsOf(f.read(in, at)).all() {
				g.reads[o] = append(g.reads[o], site{in, at})
			}
		}
	}
	return g.reads
}

// read returns pointers to the memory that o may read itself, and not in a function of the program that it calls.
func (f *facts) read(in *instance, o *op) *set {
	all := &set{}
	for _, v := range o.args {
		all.add(f.a.all(in, v))
	}
	switch o.kind {
	case opLoad, opMapGet, opMapKeys, opAppend:
		if !o.spread {
			return f.a.all(in, o.args[0])
		}
		return all
	case opUse, opListCopy:
		return all
	case opExtern, opInvoke, opCreate, opPanic, opSend:
		return reach(all)
	case opCall:
		if o.fn.Outside != "" {
			return reach(all)
		}
	case opCallFace, opCallFunc: // the callee may be of the library or of an entity, or get a copy of its receiver
		if in.f.fn.File != "" {
			return open(all)
		}
	}
	return nil
}

// runsBeside reports whether the write w may run in a goroutine or process that is concurrent with
// the frames of the crossing e. If not, the order of the calls determines the order in time.
func (f *facts) runsBeside(w *event, e *edge) bool {
	for _, g := range f.startedAt {
		if g.runs[w.in] != g.runs[e.x.in] {
			return true
		}
	}
	return e.x.at.starts
}
