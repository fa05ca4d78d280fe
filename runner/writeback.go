// This file applies the writes of an outside function to the process.
//
// The answer has the original arguments, and the process has the present ones. Both have the same shape, unless another goroutine has raced with
// the call. So one walk over both finds the memory of the process for each original.

package runner

import (
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/stateful-entities/sfc/internal/workflow/stack"
)

// receive applies the answer to the call for which g waits, and returns the frame with the results. undo takes the writes back.
func (t *Thread) receive(g suspended, answer []byte) (results Frame, undo func()) {
	w := t.decodeAnswer(g.outside.Func(), answer)
	if w.call == nil {
		return w.results, func() {}
	}
	r := newReceiver(t.prog)
	if rules, back := g.rules(); back { // otherwise the originals get the writes, because results may point to them
		r.rules = rules
		r.pair(&w, g)
		if why := r.obstacle(&w); why != "" {
			t.stop(Stop{Code: "Unavailable", Message: fmt.Sprintf("%s %s (SF1603)", g.outside.Func().Name, why), at: waitingPlace(g.stack)})
		}
	}
	r.apply(&w)
	return w.results, func() {
		for _, x := range slices.Backward(r.inverses) {
			t.prog.apply(x)
		}
	}
}

// caller returns the frame that has made the outside call of g, or nil if there is none with a [FrameType].
func (g suspended) caller() *Head {
	if len(g.stack) == 0 {
		return nil
	}
	h, _ := g.stack[len(g.stack)-1].f.(*Head)
	return h
}

// rules returns the words that describe the outside call of g, and reports whether its writes come back. A label only counts if each call on the
// stack that has labels has this one.
func (g suspended) rules() (words []string, back bool) {
	words, back = g.caller().backTag()
	for _, s := range g.stack {
		h, _ := s.f.(*Head)
		if labels, narrows := h.backTag(); narrows {
			words = slices.DeleteFunc(words, func(w string) bool { return w != stack.Lossy && !slices.Contains(labels, w) })
		}
	}
	return words, back
}

// backTag returns the words of stack.BackTag for the call in which h waits. h may be nil.
func (h *Head) backTag() (words []string, found bool) {
	if h == nil {
		return nil, false
	}
	tag, found := h.tag().Lookup(stack.BackTag + strconv.Itoa(*h.pc()))
	return strings.Fields(tag), found
}

// A receiver applies one answer.
type receiver struct {
	memoryPairs // from the originals to the memory of the process

	program  *Program
	rules    []string                 // see stack.BackTag
	shared   map[memoryOf]stack.Label // the originals that must not be written
	room     map[memoryOf]bool        // those that are only the whole capacity of a slice
	queue    []func()                 // breadth first, because a race is least likely to have changed the shortest path
	last     []func()                 // for spare capacity and maps whose keys may be pointers, which other paths identify better
	seen     map[memoryOf]bool        // by rebind
	inverses []write
}

func newReceiver(p *Program) *receiver {
	return &receiver{program: p, seen: map[memoryOf]bool{}, room: map[memoryOf]bool{}, shared: map[memoryOf]stack.Label{}}
}

// apply performs the writes of w on the live memory that r has paired with the decoded copies. It
// also redirects the pointers in the results of w to that memory.
func (r *receiver) apply(w *writeBack) {
	for _, p := range w.results.Results() {
		r.rebind(reflect.ValueOf(p).Elem())
	}
	for _, x := range w.writes {
		if live := r.find(x.target, x.target.Type()); live.IsValid() {
			x.target = live
		}
		if !r.program.isPackageMemory(x.target) {
			r.rebind(x.image)
			r.rebind(x.deleted)
			r.inverses = append(r.inverses, r.program.apply(x))
		}
	}
}

func (r *receiver) pair(w *writeBack, g suspended) {
	live := g.outside.Args()
	for i, p := range w.call.Args() {
		r.walk(reflect.ValueOf(p).Elem(), reflect.ValueOf(live[i]).Elem(), stack.LabelOf(i), "")
	}
	_, values := g.contextValues()
	r.walkElements(reflect.ValueOf(w.values), reflect.ValueOf(values), stack.LabelOf(len(live)), "")
	r.drain()
}

// drain runs the queued work until all memory that is reachable from the existing pairs has been
// paired too.
func (r *receiver) drain() {
	for len(r.queue)+len(r.last) > 0 {
		if len(r.queue) == 0 {
			r.queue, r.last = r.last, nil
		}
		r.queue[0]()
		r.queue = r.queue[1:]
	}
}

// walk pairs the memory that two values lead to. shared is the label of the first shared memory on the way to them, or empty.
func (r *receiver) walk(was, is reflect.Value, at, shared stack.Label) {
	if !was.IsValid() || !is.IsValid() || was.Type() != is.Type() {
		return
	}
	switch was.Kind() {
	case reflect.Interface:
		if !was.IsNil() {
			r.walk(was.Elem(), is.Elem(), at.Holding(r.program.dynamicName(was.Elem().Type())), shared)
		}
	case reflect.Struct:
		was, is = addressable(was), addressable(is)
		for i := range was.NumField() {
			f := was.Type().Field(i)
			r.walk(settable(was.Field(i)), settable(is.Field(i)), at.Field(f.Name, f.Anonymous || f.Tag.Get("sfc") == "embedded"), shared)
		}
	case reflect.Array:
		r.walkElements(was, is, at, shared)
	case reflect.Pointer, reflect.Slice, reflect.Map:
		constant := was.UnsafePointer() == is.UnsafePointer()
		if constant || is.IsNil() || is.Kind() == reflect.Slice && is.Len() != was.Len() {
			return
		}
		if shared == "" && r.isListed(at, "") {
			shared = at
		}
		if isNew := r.add(was, is); isNew {
			key, _ := identityOf(was)
			r.shared[key] = shared
			r.queue = append(r.queue, func() { r.walkElements(variablesOf(was), variablesOf(is), at.Behind(), shared) })
		}
		if was.Kind() == reflect.Slice && was.Len() < was.Cap() && was.Cap() <= is.Cap() {
			r.last = append(r.last, func() { r.walkRoom(was.Slice(0, was.Cap()), is.Slice(0, was.Cap()), at, shared) })
		}
	default:
	}
}

func (r *receiver) isListed(at stack.Label, suffix string) bool {
	return slices.Contains(r.rules, string(at)+suffix) || slices.Contains(r.rules, string(at.Untyped())+suffix)
}

// walkRoom is like walk for the whole capacity of two slices. Whoever shares them only sees a write there if they have been shortened.
func (r *receiver) walkRoom(was, is reflect.Value, at, shared stack.Label) {
	if isNew := r.add(was, is); !isNew {
		return
	}
	key, _ := identityOf(was)
	r.shared[key], r.room[key] = "", true
	if r.isListed(at, stack.Shortened) {
		r.shared[key] = at
	}
	r.walkElements(was, is, at.Behind(), shared)
}

// walkElements is like walk for the elements of two arrays, slices or maps.
func (r *receiver) walkElements(was, is reflect.Value, at, shared stack.Label) {
	switch {
	case was.Kind() != reflect.Map:
		for i := 0; i < was.Len() && mayRefer(was.Type().Elem()); i++ {
			r.walk(was.Index(i), is.Index(i), at, shared)
		}
	case was.Type().Key().Kind() <= reflect.Complex128 || was.Type().Key().Kind() == reflect.String:
		for k, x := range was.Seq2() {
			r.walk(x, is.MapIndex(k), at, shared)
		}
	default:
		r.last = append(r.last, func() { r.walkKeys(was, is, at, shared) })
	}
}

// walkKeys is like walkElements for maps whose keys may be pointers. An unknown pointer is paired with the only one to an equal value.
func (r *receiver) walkKeys(was, is reflect.Value, at, shared stack.Label) {
	keys := slices.SortedFunc(is.Seq(), comparison{}.of)
	for k, x := range was.Seq2() {
		var live reflect.Value
		if k.Kind() == reflect.Pointer {
			id, _ := identityOf(k)
			live = r.exact[id]
		}
		i, found := slices.BinarySearchFunc(keys, k, comparison{}.of)
		unique := found && (i+1 == len(keys) || comparison{}.of(keys[i+1], k) != 0)
		if !live.IsValid() && unique {
			live = keys[i]
		}
		if !live.IsValid() {
			id, _ := identityOf(was)
			delete(r.shared, id)
			continue
		}
		r.walk(k, live, at, shared)
		r.walk(x, is.MapIndex(live.Convert(k.Type())), at, shared)
	}
}

func mayRefer(t reflect.Type) bool {
	return t.Kind() > reflect.Complex128 && t.Kind() != reflect.String
}

// dynamicName returns the name that a type in an interface has in the IR, or "".
func (p *Program) dynamicName(t reflect.Type) string {
	if d := p.tables().byType[t]; d != nil {
		return d.Name
	}
	return p.tables().known[t].name
}

// apply makes a write, and returns the one that takes it back.
func (p *Program) apply(w write) (inverse write) {
	if w.target.Kind() != reflect.Map {
		inverse = write{target: w.target, image: snapshotOf(w.target), changed: w.changed}
		p.eachLeaf(w.target, w.image, func(n int, to, from reflect.Value) {
			if w.isMarked(n) {
				p.assign(to, from)
			}
		})
		return inverse
	}
	inverse = write{target: w.target, image: emptyLike(w.target), deleted: w.image}
	for _, touched := range []reflect.Value{w.deleted, w.image} {
		for k := range touched.Seq() {
			inverse.image.SetMapIndex(k, w.target.MapIndex(k))
			w.target.SetMapIndex(k, w.image.MapIndex(k))
		}
	}
	return inverse
}

// rebind replaces the originals that the variable v leads to by the memory of the process. It reports whether v itself has changed.
func (r *receiver) rebind(v reflect.Value) (changed bool) {
	switch v.Kind() {
	case reflect.Interface:
		if v.IsNil() {
			return false
		}
		x := addressable(v.Elem())
		changed = r.rebind(x)
		if changed {
			v.Set(x)
		}
	case reflect.Struct:
		for i := range v.NumField() {
			changed = r.rebind(settable(v.Field(i))) || changed
		}
	case reflect.Array:
		return r.rebindElements(v)
	case reflect.Pointer, reflect.Slice, reflect.Map:
		if live := r.find(v, v.Type()); live.IsValid() {
			key, _ := identityOf(live)
			r.seen[key] = true // v may be met again, through an overlapping slice
			v.Set(live)
			return true
		}
		if key, ok := identityOf(v); ok && !r.seen[key] {
			r.seen[key] = true
			r.rebindElements(variablesOf(v))
		}
	default:
	}
	return changed
}

// rebindElements is like rebind for the elements of an array, a slice or a map.
func (r *receiver) rebindElements(v reflect.Value) (changed bool) {
	if v.Kind() != reflect.Map {
		for i := 0; i < v.Len() && mayRefer(v.Type().Elem()); i++ {
			changed = r.rebind(v.Index(i)) || changed
		}
		return changed
	}
	for old, x := range snapshotOf(v).Seq2() {
		key, value := addressable(old), addressable(x)
		newKey, newValue := r.rebind(key), r.rebind(value)
		if newKey || newValue {
			v.SetMapIndex(old, reflect.Value{})
			v.SetMapIndex(key, value)
		}
	}
	return false
}
