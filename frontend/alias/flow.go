// This file computes what each value and each place in memory may point to. solve.go applies the operations of all
// instances until no set of pointers grows any more.
//
// Each operation is a constraint that one set includes another:
//
//	p := &node{}  // p includes a pointer to the object n1
//	q := p        // q includes p
//	q.next = r    // for each object that q points to: its place ".next" includes r
//	s := p.next   // for each object that p points to: s includes its place ".next"
//
// Here s includes r. Calls add constraints between arguments and parameters, and between results and variables. The
// functions behind func values and interfaces are found on the way.

package alias

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/stateful-entities/sfc/ir"
)

// globalKey is the prefix of the keys of objects that are package variables.
const globalKey = "var:"

// cached returns the result for the key k. It calls compute if results does not have it yet.
func cached[K comparable, V any](results map[K]V, k K, compute func() V) V {
	v, ok := results[k]
	if !ok {
		v = compute()
		results[k] = v
	}
	return v
}

// A site is an operation of an instance.
type site struct {
	in *instance
	at *op
}

type crossKey struct {
	site
	callee *instance
	result bool
}

// A crossing is an operation that copies values: it passes arguments to another entity, takes the results, or creates an
// entity.
type crossing struct {
	in     *instance
	at     *op
	callee *instance // nil for a creation
	result bool
	copies map[pointer]pointer // the copies that it makes, by original

	originals set // the keys of the map copies
}

// giver returns the instance that has the originals: the callee if results are copied, or else the caller.
func (x *crossing) giver() *instance {
	if x.result {
		return x.callee
	}
	return x.in
}

// An edge records that a crossing copies an object.
type edge struct {
	x        *crossing
	from, to *object // the object to is the copy
	part     string  // path of the copied part, if from is the state of an entity
	what     string  // describes from, for findings
	unfilled bool    // from has changed since its contents were last copied
}

// An analysis is the state of one run of the solver.
type analysis struct {
	*program
	numbering       *numbering
	precision       precision
	followed        map[string]bool // see summary.go
	leadsToFollowed map[string]bool // results of follows

	entities  map[string]*object
	states    []*object // the entities and mailboxes
	objects   []*object
	byKey     map[string]*object
	allocated map[site]*object
	copied    map[copyKey]*object
	insts     []*instance
	contexts  map[context]*instance
	crosses   map[crossKey]*crossing
	crossings []*crossing // the values of crosses, in order of creation
	edges     []*edge
	known     *facts // computed when the analysis is complete
	edgeKeys  map[[2]int]*edge
	queue     []*instance // those with pending operations
	unfilled  []*edge
	filled    map[pointer]bool // the places that fillArguments has filled
	linked    map[*object]bool // the objects that fillArguments has put in those places
	setup     bool             // package variables are being initialized
}

// newAnalysis returns an analysis of p that has not started.
func (p *program) newAnalysis(precision precision, followed map[string]bool) *analysis {
	return &analysis{
		program: p, numbering: &numbering{meter: &p.meter}, precision: precision, followed: followed, leadsToFollowed: map[string]bool{},
		byKey: map[string]*object{}, allocated: map[site]*object{}, copied: map[copyKey]*object{}, filled: map[pointer]bool{}, linked: map[*object]bool{},
		contexts: map[context]*instance{}, crosses: map[crossKey]*crossing{}, edgeKeys: map[[2]int]*edge{}, entities: map[string]*object{},
	}
}

// run analyzes the initialization of package variables, and then the roots and everything that they can call.
func (a *analysis) run() {
	for _, e := range a.p.Entities {
		a.entities[e.Name] = a.object("entity:"+e.Name, entity, ir.NamedType(e.Name))
		a.entities[e.Name].form = variable
	}
	if f := a.p.Func(a.p.Init); f != nil {
		a.setup = true
		a.root(f)
		a.settle()
		for _, o := range a.objects {
			o.init = o.kind == allocated
		}
		a.setup = false
	}
	for _, f := range a.p.Funcs {
		isMethod := f.Entity != "" && len(f.Captures) == 0 && a.p.Func(a.p.Entity(f.Entity).Key).File != ""
		if !f.Exported && !isMethod {
			continue
		}
		in := a.root(f)
		if in.f.self != nil {
			a.put(in, in.f.self, "", one(pointer{o: a.entities[f.Entity]}))
		}
		if !f.Exported && f.Name != ir.MigratorOf(a.p.Entity(f.Entity)) { // the arguments of that method are decoded, like those of requests
			continue
		}
		for i, p := range in.f.params {
			if p == nil {
				continue
			}
			for _, l := range a.types.leaves(p.typ) {
				a.put(in, p, l.path, a.fromOutside(fmt.Sprintf("arg:%s:%d", f.Name, i), l.typ))
				if kind := a.types.hiddenKind(l.typ); kind != "" {
					a.put(in, p, l.path, a.hidden(fmt.Sprint(f.Name, ":", i, l.path), kind, nil))
				}
			}
		}
	}
	for grown := true; grown; grown = a.fillArguments() {
		a.settle()
	}
	a.settle() // the last round may have copied constants
	a.askErrorsForTexts()
	a.settle()
}

// object returns the object with the given key. If there is none, it creates one of the given kind, with contents of type
// t.
func (a *analysis) object(key string, kind objectKind, t *ir.Type) *object {
	return cached(a.byKey, key, func() *object { return a.newObject(kind, t) })
}

func (a *analysis) newObject(kind objectKind, t *ir.Type) *object {
	o := &object{id: len(a.objects), in: a.numbering, kind: kind, typ: t}
	o.class = o
	a.objects = append(a.objects, o)
	if kind == entity {
		a.states = append(a.states, o)
	}
	a.spend(workForObject)
	return o
}

// get returns the pointers that the value v may hold at path.
func (a *analysis) get(in *instance, v *value, path string) *set {
	if v == nil {
		return nil
	}
	for _, h := range in.vals[v.id] {
		if h.path == path {
			return h.set
		}
	}
	return nil
}

// put adds the pointers in s to those that the value v may hold at path.
func (a *analysis) put(in *instance, v *value, path string, s *set) {
	if v == nil || s.empty() {
		return
	}
	at := a.get(in, v, path)
	if at == nil {
		at = &set{}
		in.vals[v.id] = append(in.vals[v.id], held{path, at})
	}
	if at.add(s) {
		for _, o := range v.users {
			a.pend(in, o)
		}
	}
}

// all returns all pointers that the value v may hold, also in its fields and array elements.
func (a *analysis) all(in *instance, v *value) *set {
	out := &set{}
	if v != nil {
		for _, h := range in.vals[v.id] {
			out.add(h.set)
		}
	}
	return out
}

// putMem adds the pointers in s to those that the object o may hold at path.
func (a *analysis) putMem(o *object, path string, s *set) {
	if s.empty() {
		return
	}
	at := o.find(path)
	if at == nil {
		at = &set{}
		o.mem = append(o.mem, &held{path, at})
	}
	if at.add(throughLocals(s)) {
		a.notify(&o.readers)
		for _, e := range o.copies {
			a.refill(e)
		}
	}
}

// move applies an assignment between parts of two values: the part of dst at path dp gets the part of src at path sp. Both
// parts have type t.
func (a *analysis) move(in *instance, dst *value, dp string, src *value, sp string, t *ir.Type) {
	if dst == nil || src == nil {
		return
	}
	for _, l := range a.types.leaves(t) {
		a.put(in, dst, dp+l.path, a.get(in, src, sp+l.path))
	}
}

// load applies the assignment dst = p.sub for each pointer p in the set from. sub is a path, and t is the type of p.sub.
func (a *analysis) load(in *instance, dst *value, from *set, sub string, t *ir.Type) {
	if dst == nil {
		return
	}
	for p := range from.all() {
		for _, l := range a.types.leaves(t) {
			if a.types.hiddenKind(l.typ) != "" && !p.o.at(p.path+sub+l.path).empty() && p.o.class.allocatedAt.in == nil && p.o.kind != entity {
				a.giveHidden(p.part(sub + l.path)) // a value that the library or a request has made
			}
			a.put(in, dst, l.path, fromMemory(p.o.at(p.path+sub+l.path)))
			if p.o.hostVar != "" && a.types.shape(l.typ) != hostShape {
				a.put(in, dst, l.path, fromMemory(one(pointer{o: p.o})))
			}
			if p.path+sub != "" && a.types.shape(p.o.typ) == hostShape { // a field of a library type: anything in the object
				for q := range p.o.at("").all() {
					if kind := a.types.hiddenKind(l.typ); kind != "" && q.o.class.hidden == "" {
						a.putMem(q.o, "", a.hidden(strconv.Itoa(q.o.id), kind, q.o))
					}
				}
				a.put(in, dst, l.path, fromMemory(a.fitting(reach(one(pointer{o: p.o})), l.typ)))
			}
		}
	}
}

// store applies the assignment p.sub = src for each pointer p in the set to. sub is a path, and t is the type of src.
func (a *analysis) store(in *instance, to *set, sub string, src *value, t *ir.Type) {
	if src == nil {
		return
	}
	for p := range to.all() {
		for _, l := range a.types.leaves(t) {
			a.putMem(p.o, p.path+sub+l.path, a.get(in, src, l.path))
		}
	}
}

// place returns the source line of an operation.
func (in *instance) place(o *op) Place {
	if calls := in.sourceCalls(); len(calls) > 0 {
		in, o = calls[0].in, calls[0].at
	}
	return Place{File: in.f.fn.File, Line: ir.Line(o.step), Func: in.f.fn.Name, Step: o.step}
}

// fresh returns the object that the operation o allocates in the given instance. The contents have type t.
func (a *analysis) fresh(in *instance, o *op, t *ir.Type) *object {
	return cached(a.allocated, site{in, o}, func() *object {
		switch {
		case o.kind == opAlloc && in.f.fn.File != "":
			// Functions without a file belong to package concurrent. Their variables must not become
			// summaries, because Report.Escaping needs them.
			return a.newMemory(allocated, t, variable)
		case o.kind == opBox && in.f.fn.File != "":
			return a.newBox(allocated, t)
		case o.kind == opList, o.kind == opAppend:
			return a.newMemory(allocated, t, elements)
		}
		return a.newObject(allocated, t)
	})
}

// step applies the operation o: it adds the pointers that o moves or creates to the variables and objects that hold them
// afterwards. in is the instance that runs o.
func (a *analysis) step(in *instance, o *op) {
	arg := func(i int) *set { return a.get(in, o.args[i], "") }
	switch o.kind {
	case opAlloc:
		n := a.fresh(in, o, o.typ)
		n.form, n.allocatedAt = variable, site{in, o}
		a.store(in, one(pointer{o: n}), "", o.args[0], o.typ)
		a.put(in, o.dst, "", one(pointer{o: n}))
	case opList:
		n := a.fresh(in, o, o.typ)
		n.form, n.spareCapacity, n.madeBy = elements, o.spareCapacity, o
		u, _ := a.types.under(o.typ)
		for _, x := range o.args {
			a.store(in, one(pointer{o: n}), "[]", x, u.Elem)
		}
		a.put(in, o.dst, "", one(pointer{o: n}))
	case opBox:
		n := a.fresh(in, o, o.typ)
		n.box, n.boxedAt = true, in.place(o)
		a.store(in, one(pointer{o: n}), "", o.args[0], o.typ)
		a.put(in, o.dst, "", one(pointer{o: n, mem: a.loaded(in, o.args[0])}))
	case opClosure, opFunc:
		a.closure(in, o)
	case opGlobal:
		n := a.object(globalKey+o.name, global, o.typ)
		n.form = variable
		a.put(in, o.dst, "", one(pointer{o: n}))
	case opHostVar:
		n := a.object(globalKey+o.name, global, o.typ)
		n.box = a.types.shape(o.typ) == ifaceShape
		n.opaque, n.init = n.box, true
		if !n.box {
			n.hostVar = o.name[len("go:"):]
		}
		a.put(in, o.dst, "", one(pointer{o: n}))
	case opPhi:
		for _, x := range o.args {
			a.move(in, o.dst, "", x, "", o.typ)
		}
	case opStruct:
		for i, x := range o.args {
			a.move(in, o.dst, o.paths[i], x, "", o.argTypes[i])
		}
	case opUpdate:
		isOnePlace := !strings.Contains(o.path, "[]") // the elements of an array share their path
		for _, l := range a.types.leaves(o.typ) {
			if !isOnePlace || !within(l.path, o.path) {
				a.put(in, o.dst, l.path, a.get(in, o.args[0], l.path))
			}
		}
		a.move(in, o.dst, o.path, o.args[1], "", o.argTypes[1])
	case opCopy, opPart:
		a.move(in, o.dst, "", o.args[0], o.path, o.dst.typ)
	case opFieldPtr:
		a.put(in, o.dst, "", extend(arg(0), "."+o.name))
	case opElemPtr:
		a.put(in, o.dst, "", extend(arg(0), "[]"))
	case opSlice:
		r := &set{}
		for p := range arg(0).all() {
			p.short = p.short && !o.whole || o.short
			r.put(p)
		}
		a.put(in, o.dst, "", r)
	case opLoad:
		a.load(in, o.dst, arg(0), "", o.dst.typ)
	case opStore:
		a.store(in, arg(0), "", o.args[1], o.typ)
	case opMapSet:
		for p := range arg(0).all() {
			if u, _ := a.types.under(a.types.at(p.o.typ, p.path)); u != nil && u.Kind == ir.MapKind {
				a.store(in, one(p), "{k}", o.args[1], u.Key)
				a.store(in, one(p), "{v}", o.args[2], u.Elem)
			}
		}
	case opMapGet:
		a.load(in, o.dst, arg(0), "{v}", o.dst.typ)
	case opMapKeys:
		a.mapKeys(in, o)
	case opAppend:
		a.append(in, o)
	case opListCopy:
		a.contents(arg(0), a.get(in, o.args[1], ""))
	case opAssert:
		a.assert(in, o)
	case opPanic:
		a.raise(in, a.all(in, o.args[0]))
	case opRecover:
		a.put(in, o.dst, "", a.recovered(in))
	case opCall, opInvoke, opCallFace, opCallFunc, opExtern:
		a.call(in, o)
	case opCreate:
		a.create(in, o)
	case opReturn:
		a.notify(&in.readers)
	case opDerive:
		a.put(in, o.dst, "", o.derive(arg(0)))
	case opSend, opReceive:
		a.exchange(in, o)
	}
}

// recovered returns the pointers that a call to recover may return in the given instance. recover returns the value of a
// panic that was raised in this instance, in one of its callers, or in a function that these called.
func (a *analysis) recovered(in *instance) *set {
	out := &set{}
	for _, caller := range in.stack(func(x *instance) bool { return a.isClosed(x.f.fn) && defers(x.f.fn) }) {
		caller.readers.add(a.numbering.reader)
		out.add(caller.raises)
	}
	return out
}

// extend returns the pointers of s, each moved to a part of the memory that it refers to. For example, with the path
// ".name", a pointer to a struct becomes a pointer to its field name.
func extend(s *set, path string) *set {
	r := &set{}
	for p := range s.all() {
		p.path += path
		p.short = false
		r.put(p)
	}
	return r
}

func (a *analysis) closure(in *instance, o *op) {
	var n *object
	if o.kind == opFunc {
		n = a.object("func:"+o.fn.Name, function, nil)
	} else {
		n = a.fresh(in, o, nil)
		n.closedAt = site{in, o}
	}
	n.kind, n.fn = function, a.form(o.fn)
	if isTask(o.fn) && !slices.Contains(n.starts, site{in, o}) {
		n.starts = append(n.starts, site{in, o})
	}
	for i, c := range o.args {
		a.putMem(n, cellPath(i), a.get(in, c, ""))
	}
	if n.fn.self != nil {
		a.putMem(n, "self", a.get(in, in.f.self, ""))
	}
	a.put(in, o.dst, "", one(pointer{o: n}))
}

// cellPath returns the path to the captured variable with index i inside a func value.
func cellPath(i int) string { return "cell" + strconv.Itoa(i) }

// contents models copying between lists: each destination list gets the elements of all source lists. The set to has
// pointers to the destinations, and the set from has pointers to the sources.
func (a *analysis) contents(to, from *set) {
	var paths []string
	elements := map[string]*set{}
	for p := range from.all() {
		for rest, s := range p.o.under(p.path + "[]") {
			if elements[rest] == nil {
				paths, elements[rest] = append(paths, rest), &set{}
			}
			elements[rest].add(s)
		}
	}
	for _, rest := range paths {
		for q := range to.all() {
			a.putMem(q.o, q.path+"[]"+rest, elements[rest])
		}
	}
}

// append applies opAppend. At run time, the result is the old array if that has room, or else a new one. So append adds
// the new elements to both.
func (a *analysis) append(in *instance, o *op) {
	old := a.get(in, o.args[0], "")
	n := a.fresh(in, o, o.typ)
	if key := a.fieldKey(in, o.dst); key != "" {
		n = a.memory(key, allocated, o.typ, elements)
	}
	n.form, n.spareCapacity, n.madeBy = elements, true, o
	grown := one(pointer{o: n})
	a.put(in, o.dst, "", old)
	a.put(in, o.dst, "", grown)
	a.contents(grown, old)
	if o.spread {
		added := a.get(in, o.args[1], "")
		a.contents(grown, added)
		a.contents(old, added)
		return
	}
	u, _ := a.types.under(o.typ)
	for _, x := range o.args[1:] {
		a.store(in, grown, "[]", x, u.Elem)
		a.store(in, old, "[]", x, u.Elem)
	}
}

func (a *analysis) mapKeys(in *instance, o *op) {
	for i, part := range []string{"{k}", "{v}"} {
		if i >= len(o.dsts) || o.dsts[i] == nil {
			continue
		}
		n := a.memory(fmt.Sprintf("new:%d:%p:%d", in.id, o, i), allocated, o.dsts[i].typ, elements)
		for p := range a.get(in, o.args[0], "").all() {
			for rest, s := range p.o.under(p.path + part) {
				a.putMem(n, "[]"+rest, s)
			}
		}
		a.put(in, o.dsts[i], "", one(pointer{o: n}))
	}
}

// assert applies opAssert, a type assertion. If its type is concrete, the result gets the contents of those interface
// values that have this type.
func (a *analysis) assert(in *instance, o *op) {
	if o.dst == nil {
		return
	}
	from := a.get(in, o.args[0], "")
	if a.types.shape(o.typ) == ifaceShape {
		a.put(in, o.dst, "", from)
		return
	}
	held := &set{}
	for p := range from.all() {
		switch {
		case p.o.opaque:
			a.fromLibrary(in, o, p)
		case p.o.box && p.o.typ.Equal(o.typ):
			held.put(p)
		}
	}
	a.load(in, o.dst, held, "", o.typ)
}

// fromLibrary applies the type assertion o to p, an interface value that the library made. What p contains is unknown. So
// the result may be any value of the asserted type, with all pointers in it that the library was given.
func (a *analysis) fromLibrary(in *instance, o *op, p pointer) {
	ls := a.types.leaves(o.typ)
	if len(ls) != 1 || ls[0].path != "" {
		a.putFitting(in, o.dst, reach(one(p)))
		return
	}
	t := o.typ
	if u, _ := a.types.under(t); u.Kind == ir.PtrKind {
		t = u.Elem
	}
	if shape := a.types.shape(o.typ); p.o.kind == copied && (shape == listShape || shape == mapShape) {
		// Give the original contents too. The crossing then copies these contents, so that the analysis
		// finds a write to them.
		a.contentsOf(pointer{o: p.o.class}, t)
	}
	a.put(in, o.dst, "", one(pointer{o: a.contentsOf(p, t), mem: true}))
	a.put(in, o.dst, "", a.fitting(reach(one(p)), o.typ))
}

// contentsOf returns the object of type t that the library may have put into the interface value p.
func (a *analysis) contentsOf(p pointer, t *ir.Type) *object {
	n := a.memory(fmt.Sprintf("dyn:%d:%s", p.o.id, t), allocated, t, unknown)
	a.putMem(p.o, "", one(pointer{o: n}))
	a.fill(n, reach(one(p)))
	for _, part := range []string{"[]", "{v}"} { // nested values of type any, such as decoded JSON
		if at := a.types.at(n.typ, part); at != nil && a.types.shape(at) == ifaceShape {
			a.putMem(n, part, one(p))
		}
	}
	return n
}

// fill adds the pointers in src to the object o, because any of them may be stored there. Each pointer goes to all places
// in o that have a suitable type. An object of a library type may hold every pointer.
func (a *analysis) fill(o *object, src *set) {
	if o.typ != nil && a.types.shape(o.typ) == hostShape {
		a.putMem(o, "", src)
	}
	for _, l := range a.inner(o.typ) {
		a.putMem(o, l.path, a.fitting(src, l.typ))
	}
}

// inner returns the places that can hold pointers inside an object whose contents have type t.
func (a *analysis) inner(t *ir.Type) []leaf {
	if t == nil {
		return nil
	}
	u, _ := a.types.under(t)
	var out []leaf
	part := func(pre string, t *ir.Type) {
		for _, l := range a.types.leaves(t) {
			out = append(out, leaf{pre + l.path, l.typ})
		}
	}
	switch a.types.shape(t) {
	case listShape:
		part("[]", u.Elem)
	case mapShape:
		part("{k}", u.Key)
		part("{v}", u.Elem)
	default:
		part("", t)
	}
	return out
}

// fitting returns the pointers of src that a variable of type t may hold.
func (a *analysis) fitting(src *set, t *ir.Type) *set {
	return src.filter(func(p pointer) bool { return a.types.fits(p, t) })
}
