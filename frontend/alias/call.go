// This file propagates pointers through calls. Direct calls share memory with their callee. Calls to other entities copy
// what they pass, and so does creating an entity.

package alias

import (
	"fmt"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/internal/base/funcname"
	"github.com/stateful-entities/sfc/ir"
)

func (a *analysis) call(in *instance, o *op) {
	switch o.kind {
	case opCall:
		if o.guard != nil && !a.mayHold(in, o.guard) {
			return
		}
		self := a.get(in, in.f.self, "")
		if o.recv != nil {
			self = a.get(in, o.recv, "")
		}
		a.apply(in, o, o.fn, self, nil, o.args, false)
	case opInvoke:
		var self *set
		if o.fn.Entity != "" {
			self = one(pointer{o: a.entities[o.fn.Entity]})
		}
		a.apply(in, o, o.fn, self, nil, o.args, true)
	case opCallFace:
		a.callInterface(in, o)
	case opCallFunc:
		for p := range a.get(in, o.args[0], "").all() {
			switch p.o.kind {
			case function:
				a.apply(in, o, p.o.fn.fn, fromMemory(p.o.at("self")), p.o, o.args[1:], false)
			case library: // for example an iterator
				a.callIterator(in, o, p.o)
			}
		}
	case opExtern:
		a.libraryCall(in, o, a.row(o.name))
	}
}

// callInterface applies the method call o on an interface value. The value may have several dynamic types; callInterface
// applies a call to the method of each of them.
func (a *analysis) callInterface(in *instance, o *op) {
	opaque := false
	for p := range a.get(in, o.args[0], "").all() {
		if !p.o.box || p.o.opaque {
			opaque = true
			continue
		}
		if p.o == a.byKey[foreignKey] {
			a.callForeign(in, o)
		}
		f := a.method(p.o.typ, o.name)
		if f == nil || slices.ContainsFunc(o.excluded, p.o.typ.Equal) {
			continue
		}
		if p.o.typ.Kind == ir.RefKind {
			a.apply(in, o, f, one(pointer{o: a.entities[f.Entity]}), nil, o.args[1:], true)
			continue
		}
		callee := a.apply(in, o, f, nil, nil, append([]*value{nil}, o.args[1:]...), false)
		a.receive(callee, p)
	}
	for _, r := range a.libraryMethods(in, o) {
		a.libraryCall(in, o, r)
	}
	if opaque { // a method of a library type
		a.libraryCall(in, o, &row{effects: []ir.Effect{{Kind: 'r'}}, uses: ir.AnyUse}) // Unwrap, for example, returns a part of its receiver
	}
}

// receive takes the value inside box, which is an interface value, and makes it the receiver of callee. The value must not
// be a reference to an entity.
func (a *analysis) receive(callee *instance, box pointer) {
	if len(callee.f.params) == 0 || callee.f.params[0] == nil {
		return
	}
	p := callee.f.params[0]
	if box.o.typ.Kind == ir.PtrKind && a.types.shape(p.typ) != ptrShape { // a method with a value receiver, called on a pointer
		a.load(callee, p, box.o.at(""), "", p.typ)
		return
	}
	for _, l := range a.types.leaves(p.typ) {
		a.put(callee, p, l.path, fromMemory(box.o.at(l.path)))
	}
}

// callee returns the instance of f that runs when the operation o calls f, on another entity if invoke is set. It also records this call.
func (a *analysis) callee(in *instance, o *op, f *ir.Func, invoke bool) (callee *instance) {
	if i := slices.IndexFunc(in.called[o], func(x *instance) bool { return x.f.fn == f }); i >= 0 {
		return in.called[o][i]
	}
	if invoke {
		callee = a.invoked(in, o, f)
		callee.invokers = append(callee.invokers, site{in, o})
	} else {
		callee = a.direct(in, o, f)
		callee.incoming = append(callee.incoming, site{in, o})
		a.notify(&callee.readers)
	}
	if in.called == nil {
		in.called = map[*op][]*instance{}
	}
	in.called[o] = append(in.called[o], callee)
	return callee
}

// raise records that an instance may panic, itself or in a function that it calls, with a value that contains the pointers
// in s.
func (a *analysis) raise(in *instance, s *set) {
	if in.raises.add(s) {
		a.notify(&in.readers)
	}
}

// apply applies the call o to f: it passes args to the parameters of f, and the results of f to the variables of the
// call. It returns the instance of f that runs. self has the pointers to the entity on which f runs. invoke is set if f
// is a method of another entity. Then arguments, results and panic values are copied. If f is the body of a closure,
// closure is the func value that is called.
func (a *analysis) apply(in *instance, o *op, f *ir.Func, self *set, closure *object, args []*value, invoke bool) *instance {
	callee := a.callee(in, o, f, invoke)
	a.put(callee, callee.f.self, "", self)
	if closure != nil {
		a.bind(callee, closure)
	}
	for i, v := range args {
		if v == nil || i >= len(callee.f.params) || callee.f.params[i] == nil {
			continue
		}
		p := callee.f.params[i]
		for _, l := range a.types.leaves(p.typ) {
			s := a.get(in, v, l.path)
			if invoke {
				s = a.copies(a.cross(in, o, callee, false), s, argumentOf(f, i, o.starts))
			}
			a.put(callee, p, l.path, s)
		}
	}
	if callee.tree == in.tree && !callee.merged { // so that the caller goes on with all results
		a.drain(callee)
	}
	callee.readers.add(a.numbering.reader)
	if !invoke {
		a.raise(in, callee.raises)
	} else if !o.starts && !callee.raises.empty() { // nobody sees the panic of a process
		a.raise(in, a.copies(a.cross(in, o, callee, true), callee.raises, "the panic of "+f.Name))
	}
	a.takeResults(in, o, callee, invoke)
	if f.Outside != "" && !invoke {
		a.outsideResults(in, o, callee)
	}
	return callee
}

// argumentOf describes an argument of an invocation, or of a process if starts is set. Methods such as Lot.words$append1, which
// the compiler makes, store their arguments in a field.
func argumentOf(f *ir.Func, i int, starts bool) string {
	name, does, _ := strings.Cut(f.Name, "$")
	switch {
	case starts && does != "": // a function literal, or a call whose operands have no names
		if strings.HasPrefix(f.Params[i].Name, "_") {
			return "what the process gets"
		}
		return fmt.Sprintf("%q in the process", f.Params[i].Name)
	case strings.HasPrefix(does, "call"):
		return "an argument of " + name
	case does != "" && does[0] > '9':
		return "what is put into " + name
	}
	return fmt.Sprintf("argument %q of %s", f.Params[i].Name, funcname.Declared(name))
}

// resultOf describes the result of an invocation. The method Lot.words$get, for example, returns the field Lot.words.
func resultOf(f *ir.Func) string {
	name, does, _ := strings.Cut(f.Name, "$")
	if strings.HasPrefix(does, "get") {
		return name
	}
	return "the result of " + name
}

func (a *analysis) takeResults(in *instance, o *op, callee *instance, invoke bool) {
	for i, v := range o.dsts {
		if v == nil {
			continue
		}
		for _, r := range callee.f.returns() {
			if i >= len(r.args) || r.args[i] == nil {
				continue
			}
			for _, l := range a.types.leaves(v.typ) {
				s := a.get(callee, r.args[i], l.path)
				if invoke {
					s = a.copies(a.cross(in, o, callee, true), s, resultOf(callee.f.fn))
				}
				a.put(in, v, l.path, s)
			}
		}
	}
}

func (f *form) returns() []*op {
	var out []*op
	for _, k := range f.blocks {
		if n := len(k.ops); n > 0 && k.ops[n-1].kind == opReturn {
			out = append(out, k.ops[n-1])
		}
	}
	return out
}

// bind sets the captured variables in callee, the body of a closure. They come from the closure's func value.
func (a *analysis) bind(callee *instance, closure *object) {
	if !slices.Contains(callee.closures, closure) {
		callee.closures = append(callee.closures, closure)
		closure.bodies = append(closure.bodies, callee)
	}
	for i, c := range callee.f.captures {
		a.put(callee, c, "", fromMemory(closure.at(cellPath(i))))
	}
}

// create applies opCreate, which makes an entity from a draft. The draft is a struct; create copies its contents into the
// state of the entity.
func (a *analysis) create(in *instance, o *op) {
	e := a.entities[o.name]
	x := a.cross(in, o, nil, false)
	for p := range a.get(in, o.args[0], "").all() {
		for rest, s := range p.o.under(p.path) {
			what := "the new " + o.name
			if rest != "" {
				what += "'s " + strings.TrimPrefix(rest, ".")
			}
			a.putMem(e, rest, a.copies(x, s, what))
		}
	}
}

// cross returns the crossing for one direction of the call o to callee: for its results if result is set, and for its
// arguments otherwise. It creates the crossing if there is none yet.
func (a *analysis) cross(in *instance, o *op, callee *instance, result bool) *crossing {
	return cached(a.crosses, crossKey{site{in, o}, callee, result}, func() *crossing {
		x := &crossing{in: in, at: o, callee: callee, result: result, copies: map[pointer]pointer{}}
		a.crossings = append(a.crossings, x)
		return x
	})
}

// copies returns pointers to copies of the objects that s refers to. x is the operation that copies them, such as a call
// to another entity. The text what describes the objects in findings.
func (a *analysis) copies(x *crossing, s *set, what string) *set {
	r := &set{}
	for p := range s.all() {
		to, ok := x.copies[p]
		if !ok {
			to = a.copyOf(x, p, what)
			x.copies[p] = to
			x.originals.put(p)
		}
		r.put(to)
	}
	return r
}

// copyOf returns a pointer to the copy that x makes of the object of p. It returns p itself if nothing is copied, as for
// a func value. If x copies an object and also an earlier copy of it, both get the same new copy. Otherwise, a loop that
// passes a value back and forth would create new objects for ever.
func (a *analysis) copyOf(x *crossing, p pointer, what string) pointer {
	if p.o.kind == function || p.o.kind == library || p.o.kind == summary {
		return p
	}
	if a.isToken(p.o) { // numbers and strings share nothing
		return p
	}
	t, part, path := p.o.typ, "", p.path
	if p.o.kind == entity { // only this part of the state is copied
		t, part, path = a.types.at(p.o.typ, p.path), p.path, ""
	}
	key := copyKey{p.o.class, part, site{x.in, x.at}, x.result}
	if a.precision == byType && !a.judgesCrossings {
		// All calls to entities share one copy, and all starts of processes share another.
		key.site, key.result = site{}, x.at.starts
	}
	o := a.copied[key]
	if o == nil {
		o = a.newObject(copied, t)
		a.copied[key] = o
		o.box, o.opaque, o.form = p.o.box, p.o.opaque, p.o.form
		if p.o.kind != entity {
			o.class = p.o.class
		}
	}
	k := [2]int{p.o.id, o.id}
	if a.edgeKeys[k] == nil {
		e := &edge{x: x, from: p.o, part: part, to: o, what: what}
		a.edgeKeys[k] = e
		a.edges = append(a.edges, e)
		p.o.copies = append(p.o.copies, e)
		o.sources = append(o.sources, e)
		a.spend(workForObject)
		a.refill(e)
	}
	return pointer{o: o, path: path, short: p.short}
}

// A copyKey identifies a copy.
type copyKey struct {
	class *object
	part  string
	site
	result bool
}

// refill notes that the original of e may have contents that its copy lacks.
func (a *analysis) refill(e *edge) {
	if !e.unfilled {
		e.unfilled = true
		a.unfilled = append(a.unfilled, e)
	}
}

// copyContents updates the copies of all objects whose contents have grown since they were copied.
func (a *analysis) copyContents() {
	for ; len(a.unfilled) > 0; a.unfilled = a.unfilled[1:] {
		e := a.unfilled[0]
		e.unfilled, a.payer = false, e.x.in.tree
		for path, s := range e.from.under(e.part) {
			a.putMem(e.to, path, a.copies(e.x, s, e.what))
		}
	}
}
