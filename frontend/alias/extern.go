// This file models calls to the standard library. The library's code is not analyzed: frontend/library/library.yaml declares
// what a function does with its arguments (ir.Extern.Effects).

package alias

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/stateful-entities/sfc/ir"
)

// A row describes what a library function does with its arguments.
type row struct {
	effects []ir.Effect // ir.Effect explains the letters
	uses    ir.HostUse  // which methods of its arguments it may call; if 0, it calls no func values either
	isPure  bool        // it is a function with //sfc:pure
	methods []string    // its entry in chainMethods, or nil
}

// calls reports whether the library function may call the method of an interface value.
func (r *row) calls(method string) bool {
	if r.methods != nil {
		return slices.Contains(r.methods, method)
	}
	return ir.UsedByHost(method)&r.uses != 0
}

// row returns the description of the library function with the given name.
func (a *analysis) row(name string) *row {
	return cached(a.rows, name, func() *row {
		e := a.p.Extern(name)
		effects, _ := ir.ParseEffects(e.Effects, len(e.Params)) // the verifier has refused invalid effects
		generic, _, _ := strings.Cut(name, "[")
		return &row{effects: effects, uses: e.Uses(a.p), isPure: e.Link != "", methods: chainMethods[generic]}
	})
}

// libraryCall applies the call o to a library function, which r describes.
func (a *analysis) libraryCall(in *instance, o *op, r *row) {
	if r.isPure {
		a.pureCall(in, o, r)
		return
	}
	src := &set{}
	for _, v := range o.args {
		src.add(follow(a.all(in, v), func(x *object) bool { return wraps(o) && wraps(x.class.madeBy) }))
	}
	if r.methods != nil {
		a.searchChain(in, o, r, src)
	} else if r.uses != 0 {
		for _, v := range o.args {
			a.callBack(in, o, v, src)
		}
		for p := range src.all() {
			if p.o.box {
				a.callMethods(in, o, p, src, r)
			}
			if r.uses&ir.OnValues != 0 && p.o.kind != function && p.o.kind != library {
				a.callInside(in, o, p, src)
			}
		}
	}
	if wraps(o) && !in.setup { // sentinels need to know their parts
		a.libraryResults(in, o, nil, nil, src)
		return
	}
	shared, elements, inside, itself := &set{}, &set{}, &set{}, false
	for _, e := range r.effects {
		arg := a.argument(in, o, e.Arg)
		owners := unboxed(arg)
		if e.Kind == 'W' || e.Kind == 'b' {
			owners = open(arg)
		}
		for p := range owners.all() {
			a.giveHidden(p)
		}
		switch e.Kind {
		case 'w', 's':
			for p := range unboxed(arg).all() {
				a.fillAt(p, src)
			}
		case 'W':
			for p := range open(arg).all() {
				if p.o.opaque {
					// An opaque object already stands for all memory that the library allocates in it.
					continue
				}
				a.decodeInto(p, fmt.Sprintf("dec:%d:%p", in.id, o))
				if o.name == "go:errors.As" {
					// errors.As also stores existing pointers, whereas a decoder only allocates memory.
					a.fillAt(pointer{o: p.o}, src)
				}
			}
		case 'k':
			kept := reach(arg)
			for p := range a.argument(in, o, e.Into).all() {
				a.fillAt(p, kept)
				a.putMem(p.o, p.path, kept) // the argument may be of a library type, whose fields are not known
			}
		case 'r':
			if v := o.args[e.Arg]; a.isNumber(v) && !slices.ContainsFunc(o.dsts, func(d *value) bool { return d != nil && !d.typ.Equal(v.typ) }) {
				for _, d := range o.dsts { // z.Add returns z itself
					a.put(in, d, "", fromMemory(arg))
				}
				itself = true
			}
			shared.add(open(arg))
			shared.add(a.resultsOf(in, o, arg))
		case 'e':
			if len(o.dsts) > 0 && a.sameElements(o.args[e.Arg], o.dsts[0]) {
				elements.add(arg)
			} else { // such as the iterator of slices.Collect, or the list of lists of slices.Concat
				inside.add(reach(arg))
			}
		}
	}
	if !itself {
		a.libraryResults(in, o, shared, elements, inside)
	}
}

// decodeInto adds new memory to the places that the library can reach through p. key identifies
// the call.
func (a *analysis) decodeInto(p pointer, key string) {
	var places []leaf
	prefix := ""
	switch {
	case p.o.kind == entity: // the library only gets a part of the state
		places, prefix = a.types.leaves(a.types.at(p.o.typ, p.path)), p.path
	case p.o.form == variable: // a variable may hold a list or map, but has no elements itself
		places = a.types.leaves(p.o.typ)
	default:
		places = a.inner(p.o.typ)
	}
	for _, l := range places {
		if !a.isUnused(l) {
			a.putMem(p.o, prefix+l.path, a.decoded(key, l.typ))
		}
	}
}

// resultsOf returns the pointers that the func values in funcs hand to the library during the
// library call o. The library cannot reach any other memory that these func values capture.
func (a *analysis) resultsOf(in *instance, o *op, funcs *set) *set {
	results := &set{}
	for _, callee := range in.called[o] {
		if funcs.filter(func(p pointer) bool { return p.o.fn == callee.f }).empty() {
			continue
		}
		if a.gets(callee.f.fn.Params, func(t *ir.Type) bool { return t.Kind == ir.FuncKind }) {
			return reach(funcs) // an iterator may yield anything that it captures
		}
		for _, r := range callee.f.returns() {
			for _, v := range r.args {
				results.add(a.all(callee, v))
			}
		}
	}
	return reach(results)
}

// wraps reports whether o, which may be nil, calls fmt.Errorf. Its result has its text, so the next layer that wraps it need not
// look inside. Otherwise n layers would take cubic time.
func wraps(o *op) bool { return o != nil && o.kind == opExtern && o.name == "go:fmt.Errorf" }

// loaded reports whether v may contain a pointer that was loaded from memory. An interface value takes this mark from its contents, and
// [unboxed] restores it. Otherwise sort.Slice(a.list, less) would look like a write to a list that the function has just made.
func (a *analysis) loaded(in *instance, v *value) bool {
	for p := range a.all(in, v).all() {
		if p.mem {
			return true
		}
	}
	return false
}

// sameElements reports whether v and w are both lists or both maps, and differ at most in the names of their types.
func (a *analysis) sameElements(v, w *value) bool {
	if v == nil || w == nil {
		return false
	}
	s := a.types.shape(v.typ)
	return (s == listShape || s == mapShape) && a.types.identical(v.typ, w.typ)
}

// fillAt applies a write of the library to the memory that p refers to. The library may store any pointer of src there, so
// fillAt adds each of them to all places whose type fits. A library value keeps only what a k effect says: a number that is
// written has the digits of its operands, not the operands.
func (a *analysis) fillAt(p pointer, src *set) {
	at := a.types.at(p.o.typ, p.path)
	if at != nil && at.Kind == ir.Host {
		return
	}
	for _, l := range a.inner(at) {
		a.putMem(p.o, p.path+l.path, src.filter(func(q pointer) bool { return q != p && a.types.fits(q, l.typ) }))
	}
}

// buffers returns the memory that the library writes itself when it writes bytes to the writers in s: that of its own writers, such
// as a strings.Builder. Writers of the program are called: see callMethods.
func (a *analysis) buffers(s *set) *set {
	own, out := &set{}, &set{}
	for p := range open(s).all() {
		if a.ownWriter(p) {
			own.put(p)
		}
	}
	for p := range open(own).all() {
		t, _ := a.types.under(a.types.at(p.o.typ, p.path))
		if a.ownWriter(p) || t != nil && t.Kind == ir.ListKind && ir.Underlying(a.p, t.Elem).Kind == ir.U8 {
			out.put(p)
		}
	}
	return out
}

// ownWriter reports whether p may refer to a writer that the library implements.
func (a *analysis) ownWriter(p pointer) bool {
	t, _ := a.types.under(a.types.at(p.o.typ, p.path))
	if p.o.box {
		return p.o.opaque && (t == nil || t.Kind != ir.Error)
	}
	return t == nil || t.Kind == ir.Host
}

// libraryResults sets the results of the library call o. A result may be one of the pointers in shared, or new memory that
// contains such pointers. The new memory may also contain the pointers in inside, and the elements of the lists or maps that
// the pointers in elements refer to.
func (a *analysis) libraryResults(in *instance, o *op, shared, elements, inside *set) {
	for i, v := range o.dsts {
		if v == nil {
			continue
		}
		for _, l := range a.types.leaves(v.typ) {
			key := a.fieldKey(in, v)
			if key == "" || !inPlace.MatchString(o.name) {
				key = fmt.Sprintf("ext:%d:%p", in.id, o)
			}
			n := a.libraryObject(key+":"+strconv.Itoa(i)+l.path, l.typ)
			n.madeBy = o
			a.put(in, v, l.path, one(pointer{o: n}))
			a.put(in, v, l.path, a.fitting(shared, l.typ))
			if n.kind == library || n.box {
				a.putMem(n, "", shared)
				a.putMem(n, "", inside)
				continue
			}
			a.fill(n, shared)
			a.fill(n, inside)
			for p := range elements.all() {
				for rest, s := range p.o.under(p.path) {
					a.putMem(n, rest, s)
				}
			}
			for _, x := range a.inner(n.typ) {
				a.putMem(n, x.path, a.decoded(key, x.typ))
			}
		}
	}
}

// libraryObject returns the object that stands for memory which the library has allocated. t is the type of the pointer,
// list, map, func or interface value that refers to the memory.
func (a *analysis) libraryObject(key string, t *ir.Type) *object {
	shape := a.types.shape(t)
	switch shape {
	case ptrShape:
		return a.memory(key, allocated, ir.Underlying(a.p, t).Elem, variable)
	case listShape, mapShape:
		o := a.memory(key, allocated, t, elements)
		o.spareCapacity = shape == listShape
		return o
	case funcShape:
		return a.object(key, library, t)
	case ifaceShape:
		o := cached(a.byKey, key, func() *object { return a.newBox(allocated, t) })
		o.opaque = true
		return o
	}
	return a.memory(key, allocated, t, unknown)
}

// decoded returns a pointer, list, map, func or interface value that refers to new memory, such as a part of decoded
// JSON. t is its type. decoded makes only one object for each type, so that it also ends for recursive types.
func (a *analysis) decoded(key string, t *ir.Type) *set {
	k := key + ":" + t.String()
	if o := a.byKey[k]; o != nil {
		return one(pointer{o: o})
	}
	o := a.libraryObject(k, t)
	if !o.box && o.kind != library {
		for _, l := range slices.DeleteFunc(a.inner(o.typ), a.isUnused) {
			a.putMem(o, l.path, a.decoded(key, l.typ))
		}
	}
	return one(pointer{o: o})
}

// callBack applies the calls that a library function makes to its argument v, if v is a func value. The library may pass
// any pointer of src to v. It also gets the results of v, so callBack adds the pointers in these results to src.
func (a *analysis) callBack(in *instance, o *op, v *value, src *set) {
	for p := range a.all(in, v).all() {
		if p.o.kind != function {
			continue
		}
		callee := a.called(in, o, p.o.fn.fn, "", src)
		a.put(callee, callee.f.self, "", fromMemory(p.o.at("self")))
		a.bind(callee, p.o)
	}
}

// called models a call that the library makes to f during the library call o. method is the name of
// the method as which the library calls f, or "" if f is called through a func value.
//
// A func value may receive any pointer in src as an argument, and so may the methods Is and As.
// Other methods receive lists from src, and values that the library has created, such as a
// fmt.State. The library receives the results of f, so called adds the pointers in the results to
// src. Marshal and Unmarshal methods are an exception: an encoder or decoder consumes their bytes,
// and passes only their errors on to its own caller.
func (a *analysis) called(in *instance, o *op, f *ir.Func, method string, src *set) *instance {
	callee := a.callee(in, o, f, false)
	callee.readers.add(a.numbering.reader)
	a.raise(in, callee.raises)
	if in.back == nil {
		in.back = map[*op]bool{}
	}
	in.back[o] = true
	getsAnything := method == "" || method == "Is" || method == "As"
	for i, p := range callee.f.params {
		switch {
		case p == nil, i == 0 && method != "":
		case getsAnything, a.types.shape(p.typ) == listShape, slices.Contains(streamMethods, method):
			a.putFitting(callee, p, src)
		default:
			for _, l := range a.types.leaves(p.typ) {
				a.put(callee, p, l.path, a.decoded(fmt.Sprint("own:", callee.id), l.typ))
			}
		}
	}
	isCodec := strings.HasPrefix(method, "Marshal") || strings.HasPrefix(method, "Unmarshal")
	for _, r := range callee.f.returns() {
		for _, v := range r.args {
			if !isCodec {
				src.add(reach(a.all(callee, v)))
			} else if n := len(o.dsts); n > 0 && isError(v) && isError(o.dsts[n-1]) {
				a.put(in, o.dsts[n-1], "", a.all(callee, v))
			}
		}
	}
	return callee
}

// streamMethods lists the methods to which the library may pass one of the program's own readers or
// writers.
var streamMethods = []string{"ReadFrom", "WriteTo"}

func isError(v *value) bool { return v != nil && v.typ.Kind == ir.Error }

// putFitting adds the pointers in src to the value v, each at all places whose type fits.
func (a *analysis) putFitting(in *instance, v *value, src *set) {
	if v == nil {
		return
	}
	for _, l := range a.types.leaves(v.typ) {
		a.put(in, v, l.path, a.fitting(src, l.typ))
	}
}

// callMethods applies the calls that a library function makes to methods of an argument, such as Error or String. box is
// an interface value that contains the receiver. src is as for callBack. r describes the library
// function.
func (a *analysis) callMethods(in *instance, o *op, box pointer, src *set, r *row) {
	t := box.o.typ
	if t == nil || t.Kind == ir.RefKind {
		return
	}
	n := t
	if n.Kind == ir.PtrKind {
		n = n.Elem
	}
	if n.Kind != ir.NamedKind {
		return
	}
	for _, m := range a.p.Type(n.Name).Methods {
		if !r.calls(m.Name) {
			continue
		}
		f := a.method(t, m.Name)
		if f == nil {
			continue
		}
		callee := a.called(in, o, f, m.Name, src)
		a.receive(callee, box)
		if p := callee.f.params; m.Name == "Write" && len(p) == 2 && p[1] != nil { // bytes that the library has made
			a.put(callee, p[1], "", a.decoded(fmt.Sprintf("bytes:%d:%p", in.id, o), p[1].typ))
		}
	}
}

// callInside applies the calls that a library function makes to methods of the values that p refers to. For example,
// printing a list calls the String methods of its elements.
func (a *analysis) callInside(in *instance, o *op, p pointer, src *set) {
	t := a.types.at(p.o.typ, p.path)
	u, _ := a.types.under(t)
	switch a.types.shape(t) {
	case listShape:
		a.callParts(in, o, p.part("[]"), u.Elem, src)
	case mapShape:
		a.callParts(in, o, p.part("{k}"), u.Key, src)
		a.callParts(in, o, p.part("{v}"), u.Elem, src)
	default:
		a.callParts(in, o, p, t, src)
	}
}

// callParts applies the calls that a library function makes to methods of the value at p, which has type t, and to methods
// of its fields and elements.
func (a *analysis) callParts(in *instance, o *op, p pointer, t *ir.Type, src *set) {
	u, d := a.types.under(t)
	if t != nil && t.Kind == ir.NamedKind {
		a.callAt(in, o, p, t, src)
	}
	switch a.types.shape(t) {
	case structShape:
		for _, f := range d.Struct {
			a.callParts(in, o, p.part("."+f.Name), f.Type, src)
		}
	case arrayShape:
		a.callParts(in, o, p.part("[]"), u.Elem, src)
	}
}

// callAt applies the calls that a library function makes to methods of the value at p, which has the declared type t.
func (a *analysis) callAt(in *instance, o *op, p pointer, t *ir.Type, src *set) {
	recv := t
	if !p.o.box { // addressable: it has the methods with pointer receivers, too
		recv = &ir.Type{Kind: ir.PtrKind, Elem: t}
	}
	for _, m := range a.p.Type(t.Name).Methods {
		if ir.UsedByHost(m.Name)&ir.OnValues == 0 {
			continue
		}
		f := a.method(recv, m.Name)
		if f == nil || f.Entity != "" {
			continue
		}
		callee := a.called(in, o, f, m.Name, src)
		if x := callee.f.params[0]; x != nil && a.types.shape(x.typ) == ptrShape {
			a.put(callee, x, "", fromMemory(one(p)))
		} else if x != nil {
			a.load(callee, x, one(p), "", x.typ)
		}
	}
}

// callIterator applies the call o to a func value that the library returned; made is its object. For example,
// slices.Values(xs) returns an iterator, which calls its func argument with elements of xs.
func (a *analysis) callIterator(in *instance, o *op, made *object) {
	src := reach(made.at(""))
	for _, v := range o.args[1:] {
		a.callBack(in, o, v, src)
	}
	for _, v := range o.dsts {
		a.putFitting(in, v, src)
	}
}
