// This file collects the facts that the rules in check.go need: all writes, the objects that belong to a state, the frames
// that wait in a call, and the functions that may run during a call.

package alias

import (
	"iter"
	"regexp"
	"strings"

	"github.com/stateful-entities/sfc/ir"
)

// An event is a write to an object, by an operation of an instance.
type event struct {
	in           *instance
	at           *op
	val          *value // the pointer through which it writes
	o            *object
	path         string  // of the place inside the object
	mem          bool    // the pointer was loaded from memory
	behindLength bool    // an append, which writes only behind the length of the slice
	effect       byte    // the letter of the library's effect; 0 for a write of the program
	argument     int     // see Place.Argument
	through      *object // what val leads to: o, or for hidden memory the object that has it
	by           *event  // for hidden memory: the write to that object
}

// A facts value contains what the rules need to know about a program. It is computed when the points-to sets are complete.
type facts struct {
	a        *analysis
	state    *objects // what entities and package variables reach
	writes   map[*object][]*event
	holders  map[*object][]site     // waiting frames that still use the object; see findHolders
	started  map[*object]*crossing  // for objects that processes get: the operations that start these
	liveAt   map[site]*objects      // results of liveObjects
	families map[*object]*objects   // results of family
	entities *objects               // the objects that states of entities reach, and the originals of these; computed on demand
	stored   *objects               // the same without the originals
	afters   map[afterKey]bool      // results of after
	calls    map[[2]*instance][]*op // results of callsTo
	cut      *objects               // the lists that cutShort looks for; computed on demand
	steadies map[chainOf]bool       // results of steady
	shared   *objects               // the lists that may be in several places; see alone
	kept     map[string]*ir.Type    // the result of Report.Capacities so far, by text

	mutable map[*object]bool      // whether anything writes to the family of an object
	reaches map[string]*objects   // results of liveObjects, by the pointers in the variables
	loose   map[*object]bool      // what package variables and panics lead to
	named   map[*object]string    // result of variables
	reads   map[*object][]*event  // computed on demand
	fields  map[*object][]pointer // the fields of states that lead to an object

	inFrames map[site]map[*object]bool // results of behindVariables

	mixed      *objects // see isMixed; computed on demand
	inChannels *objects // see isInChannel; computed on demand
	// forChecks enables refinements that remove false findings, such as neverRead. They apply only to
	// the checks. In Decide, they could change whether a go statement of an already released program
	// starts a goroutine or a process.
	forChecks bool

	excused func(write Place) bool // see Report.Excuse; may be nil

	sharers   map[*object][]*goroutine // by the objects in goroutine.shared
	startedAt map[site]*goroutine
	signalers map[pointer][]site // by group or channel: the calls that may end a wait for it
	waiters   map[*instance]bool // those that may wait or end a wait, or lead to one that does
}

func (a *analysis) facts() *facts {
	f := &facts{a: a, reaches: map[string]*objects{}, mutable: map[*object]bool{}, writes: map[*object][]*event{}, started: map[*object]*crossing{}, afters: map[afterKey]bool{}, steadies: map[chainOf]bool{}, calls: map[[2]*instance][]*op{}, liveAt: map[site]*objects{}, families: map[*object]*objects{}, waiters: map[*instance]bool{}, kept: map[string]*ir.Type{}}
	roots := &set{}
	for _, o := range a.objects {
		if o.kind == entity || o.kind == global {
			roots.put(pointer{o: o})
		}
	}
	f.state = a.objectsOf(reach(roots))
	for _, e := range a.edges {
		if e.x.at.starts && !e.x.result {
			f.started[e.to] = e.x
		}
	}
	for _, in := range a.insts {
		a.payer, in.events, in.writesUnknown = in.tree, nil, false
		for o := range in.f.ops() {
			f.collect(in, o)
		}
	}
	a.payer = nil
	f.collectHidden()
	return f
}

// findHolders computes the facts about waiting frames and goroutines, unless it has already done
// so. Only the rules about copies need these facts.
func (f *facts) findHolders() {
	if f.holders != nil {
		return
	}
	a := f.a
	f.holders = map[*object][]site{}
	f.findGoroutines()
	f.findWays()
	for _, in := range a.insts {
		a.payer = in.tree
		for o := range in.f.ops() {
			if in.called[o] == nil {
				continue
			}
			for x := range f.heldDuring(in, o).all() {
				f.holders[x] = append(f.holders[x], site{in, o})
			}
		}
	}
	a.payer = nil
}

// heldDuring returns the objects that a frame may still use after its call o has returned. in is the instance of the frame.
// If o calls a library function that calls the program back, the result includes the arguments of o, because the library
// may still use them.
func (f *facts) heldDuring(in *instance, o *op) *objects {
	live := f.liveObjects(in, o)
	if !in.back[o] {
		return live
	}
	given := &set{} // the library may use its arguments again after it has called back
	for _, v := range o.args {
		given.add(f.a.all(in, v))
	}
	all := f.a.objectsOf(reach(given))
	all.bits.UnionWith(&live.bits)
	return all
}

// collect records the writes of an operation.
func (f *facts) collect(in *instance, o *op) {
	var effect byte
	var argument int
	add := func(v *value, s *set, spare, deep bool) {
		in.writesUnknown = in.writesUnknown || s.empty() && !spare
		for p := range s.all() {
			if p.o.kind == function || p.o.kind == library || p.o.box && !deep || p.o.class.hidden != "" && deep && !f.refersTo(in, v, p.o) {
				continue
			}
			e := &event{in: in, at: o, val: v, o: p.o, path: p.path, mem: p.mem || deep, behindLength: spare && !p.short, effect: effect, argument: argument, through: p.o}
			in.events = append(in.events, e)
			f.writes[p.o] = append(f.writes[p.o], e)
		}
	}
	apply := func(r *row) {
		for _, e := range r.effects {
			arg, s := o.args[e.Arg], f.a.argument(in, o, e.Arg)
			if r.isPure {
				argument = e.Arg
			}
			switch effect = e.Kind; effect {
			case 'w', 'p':
				add(arg, unboxed(s), false, false)
			case 'W':
				add(arg, changeable(open(s)), false, true)
			case 'b':
				add(arg, f.a.buffers(s), false, true)
			case 's':
				add(arg, s, true, false)
			case 'k':
				add(o.args[e.Into], unboxed(f.a.argument(in, o, e.Into)), false, false)
			}
		}
	}
	switch o.kind {
	case opStore, opMapSet, opMapDel, opClear, opListCopy:
		add(o.args[0], f.a.get(in, o.args[0], ""), false, false)
	case opAppend:
		if len(o.args) > 1 {
			add(o.args[0], f.a.get(in, o.args[0], ""), true, false)
		}
	case opCallFace:
		effect = 'b'
		add(o.args[0], f.a.buffers(f.changed(in, o)), false, true)
		if o.name == "Read" && len(o.args) == 2 && o.args[1] != nil && o.args[1].typ.Equal(ir.ListType(ir.Basic(ir.U8))) {
			add(o.args[1], f.a.get(in, o.args[1], ""), false, false)
		}
		for _, r := range f.a.libraryMethods(in, o) {
			apply(r)
		}
	case opExtern:
		apply(f.a.row(o.name))
	}
}

// changeable returns s without the interface values in variables of the library: reading from rand.Reader changes nothing.
func changeable(s *set) *set {
	return s.filter(func(p pointer) bool { return p.o.kind != global || !p.o.opaque })
}

// changing matches the methods of writers, readers and random sources that change them.
var changing = regexp.MustCompile("^(Write|Read|Unread|Seek|Reset|Seed|Int63|Uint64)")

// changed returns the values of the library that the method call o on an interface value changes, such as a hash.
func (f *facts) changed(in *instance, o *op) *set {
	out := &set{}
	reads := strings.HasPrefix(o.name, "Read")
	if !changing.MatchString(o.name) {
		return out
	}
	for p := range f.a.get(in, o.args[0], "").all() {
		if p.o.opaque && !reads || !p.o.opaque && p.o.typ != nil && f.a.method(p.o.typ, o.name) == nil { // reading from rand.Reader changes nothing
			out.put(p)
		}
	}
	return out
}

// writesTo returns an iterator over the writes to the objects in os.
func (f *facts) writesTo(os *objects) iter.Seq[*event] {
	return func(yield func(*event) bool) {
		for o := range os.all() {
			for _, w := range f.writes[o] {
				if !yield(w) {
					return
				}
			}
		}
	}
}

// callsTo returns the calls that one instance makes and during which another one may run. in is the caller, and to is the
// instance that may run.
func (f *facts) callsTo(in, to *instance) []*op {
	return cached(f.calls, [2]*instance{in, to}, func() (calls []*op) {
		f.a.spend(1 + len(in.called))
		for at := range in.called {
			if during(in, at, to) {
				calls = append(calls, at)
			}
		}
		return calls
	})
}

// family returns an object, its copies, the copies of these, and so on.
func (f *facts) family(o *object) *objects {
	if m := f.families[o]; m != nil {
		return m
	}
	m := &objects{a: f.a}
	var walk func(o *object)
	walk = func(o *object) {
		if m.has(o) {
			return
		}
		m.put(o)
		f.a.spend(1 + len(o.copies))
		for _, e := range o.copies {
			walk(e.to)
		}
	}
	walk(o)
	f.families[o] = m
	return m
}

// waiting looks for a frame that waits in a call while the given instance runs, and that may use the object o after the
// call. It returns false if there is none.
func (f *facts) waiting(o *object, in *instance) (site, bool) {
	f.a.spend(len(f.holders[o]))
	for _, h := range f.holders[o] {
		if during(h.in, h.at, in) {
			return h, true
		}
	}
	return site{}, false
}
