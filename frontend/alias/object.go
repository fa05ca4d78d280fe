// This file defines abstract objects, and which places inside a type can hold pointers.
//
// An abstract object stands for all memory that the program allocates at one place in one calling context. The places
// inside it have paths: ".f" is the field f, "[]" stands for all elements of a list or array, "{k}" and "{v}" for all keys
// and values of a map. After
//
//	c := &cart{lines: []*line{first}}
//
// there are two new objects: the cart, which holds a pointer to the list at ".lines", and the list, which holds the
// pointers of first at "[]".

package alias

import (
	"iter"
	"strings"

	"github.com/stateful-entities/sfc/ir"
)

// An objectKind is the origin of an object.
type objectKind uint8

const (
	allocated objectKind = iota // allocated by an operation of an instance
	entity                      // the states of all entities of one type
	global                      // a package variable
	argument                    // part of an argument of a request
	copied                      // the copy of another object, made at a crossing
	function                    // a func value and the variables that it captures
	library                     // a func value that the standard library returned
	summary                     // all memory of a type that is not followed; see summary.go
)

// An object is an abstract object: a set of concrete objects that the analysis does not distinguish.
type object struct {
	id            int
	in            *numbering
	kind          objectKind
	typ           *ir.Type // type of the contents: the struct of a pointer, the list type of a list; nil if unknown
	class         *object  // the original that this is a copy of, directly or through other copies; itself if there is none
	numbers       []int32  // of the pointers to it
	readers       readers  // of mem
	mem           []*held  // what the places of the object hold, in order of creation
	fn            *form    // of a function: its body
	copies        []*edge  // the crossings that copy the object
	sources       []*edge  // the crossings that make it as a copy
	init          bool     // allocated while package variables were initialized; constant afterwards
	box           bool     // the value inside an interface value; its dynamic type is typ
	boxedAt       Place    // where a box was made; zero if a request or the library did that
	allocatedAt   site     // the opAlloc that made a variable; zero for other objects
	madeBy        *op      // the opList, opAppend or library call that made the object; nil for other objects
	opaque        bool     // a box made by the library, with unknown contents
	spareCapacity bool     // a list that may have spare capacity; its copies have none
	form          memory   // tells a variable of a list or map type from a list or map

	closedAt site        // of a closure: the operation that makes it
	starts   []site      // of the function of a goroutine: the operations that make it
	bodies   []*instance // of the function of a goroutine: the instances that run it
	hidden   string      // the kind of hidden memory that it is, or ""; see hidden.go
	owner    *object     // of hidden memory: the object that has it first, or nil

	hostVar string // the variable of the library, such as unicode.Scripts, for all of whose memory the object stands
	pureVar string // the package variable from which a pure function may have copied the object
}

// A memory tells what pointers to an object refer to if the type of its contents is that of a list or map.
type memory uint8

const (
	unknown  memory = iota // either of these
	variable               // a variable, which holds a list or map: the pointers are of type *[]T or *map[K]V
	elements               // the elements of a list, or the entries of a map: the pointers are lists or maps themselves
)

// A held is one place inside an object, with the pointers that it holds.
type held struct {
	path string
	*set
}

// at returns the pointers that the place at path holds. It returns nil if nothing was stored there yet.
func (o *object) at(path string) *set {
	o.readers.add(o.in.reader)
	return o.find(path)
}

// find is like at for an operation that does not depend on the result.
func (o *object) find(path string) *set {
	for _, h := range o.mem {
		if h.path == path {
			return h.set
		}
	}
	return nil
}

// under returns an iterator over the place at path and the places inside it. For each place it yields the path from there,
// and the pointers that the place holds. For example, the place ".a.b" is yielded as ".b" if path is ".a". Places that are
// added during the iteration are not visited.
func (o *object) under(path string) iter.Seq2[string, *set] {
	return func(yield func(string, *set) bool) {
		o.in.spend(len(o.mem))
		o.readers.add(o.in.reader)
		for _, h := range o.mem {
			if within(h.path, path) && !yield(h.path[len(path):], h.set) {
				return
			}
		}
	}
}

// reach returns the pointers in the set from, and all pointers that can be reached through them. In the result, all
// pointers are marked as loaded from memory.
func reach(from *set) *set { return follow(from, func(*object) bool { return false }) }

// open is like reach, but does not enter func values: their holder can call them, but not read what they capture.
func open(from *set) *set { return follow(from, func(o *object) bool { return o.kind == function }) }

// follow is like reach, but does not enter the objects for which closed is true.
func follow(from *set, closed func(*object) bool) *set {
	out := &set{}
	walked := map[*object]bool{}
	var walk func(p pointer)
	walk = func(p pointer) {
		p.mem = true
		if !out.put(p) || walked[p.o] || closed(p.o) {
			return
		}
		prefix := ""
		if p.o.kind == entity { // the pointer refers to a part of the state, so only that part can be reached
			prefix = p.path
		}
		walked[p.o] = prefix == ""
		for _, s := range p.o.under(prefix) {
			for q := range s.all() {
				walk(q)
			}
		}
	}
	for p := range from.all() {
		walk(p)
	}
	return out
}

// unboxed returns the pointers of s, with each interface value replaced by the pointer inside it.
func unboxed(s *set) *set {
	out := &set{}
	for p := range s.all() {
		if !p.o.box || p.o.opaque {
			out.put(p)
			continue
		}
		for q := range p.o.at("").all() {
			q.mem = p.mem
			out.put(q)
		}
	}
	return out
}

// within reports whether path is equal to whole or leads to a part of it. For example, .a.b is within .a, but .ab is not.
func within(path, whole string) bool {
	rest, ok := strings.CutPrefix(path, whole)
	return ok && (whole == "" || rest == "" || strings.IndexByte(".[{", rest[0]) >= 0)
}

// A shape classifies types by how their values refer to memory.
type shape uint8

const (
	plain shape = iota // contains no pointers
	ptrShape
	listShape
	arrayShape
	mapShape
	funcShape
	ifaceShape
	structShape
	hostShape // a type of the standard library; the analysis does not know its fields
)

// A types value answers questions about the types of one program.
type types struct {
	p         *ir.Program
	leavesOf  map[*ir.Type][]leaf  // results of leaves, by type
	plain     map[string]bool      // library types whose values contain no pointers
	names     map[*ir.Type]string  // results of memoryName
	immutable map[*ir.TypeDef]bool // see immutable.go
	bare      map[string]bool      // result of declaredPointers; computed on demand
}

// under returns the underlying type of t. Structs and interfaces exist only as declarations. For them, under returns the
// declared type and its declaration.
func (ts *types) under(t *ir.Type) (*ir.Type, *ir.TypeDef) {
	u := ir.Underlying(ts.p, t)
	if u == nil || u.Kind != ir.NamedKind {
		return u, nil
	}
	return u, ts.p.Type(u.Name)
}

func (ts *types) shape(t *ir.Type) shape {
	u, d := ts.under(t)
	switch {
	case u == nil:
		return plain
	case d != nil && d.IsInterface():
		return ifaceShape
	case d != nil:
		return structShape
	}
	if u.Kind == ir.Host && ts.plain[u.Name] {
		return plain
	}
	return shapes[u.Kind]
}

// shapes holds the shapes of the kinds of types that are not plain. A panic slot holds a value of any type.
var shapes = map[ir.Kind]shape{
	ir.ListKind: listShape, ir.ArrayKind: arrayShape, ir.MapKind: mapShape, ir.PtrKind: ptrShape, ir.FuncKind: funcShape,
	ir.Any: ifaceShape, ir.Error: ifaceShape, ir.PanicKind: ifaceShape, ir.Host: hostShape,
}

// A leaf is a place inside a value that can hold a pointer.
type leaf struct {
	path string
	typ  *ir.Type
}

// leaves returns the leaves of a value of type t. There are none if such a value contains no pointers.
func (ts *types) leaves(t *ir.Type) []leaf {
	if t == nil {
		return nil
	}
	return cached(ts.leavesOf, t, func() []leaf { return ts.flat(t) })
}

// flat does the work of leaves, which caches the results.
func (ts *types) flat(t *ir.Type) []leaf {
	u, d := ts.under(t)
	switch ts.shape(t) {
	case plain:
		return nil
	case structShape:
		if ts.immutable[d] {
			return nil
		}
		var l []leaf
		for _, f := range d.Struct {
			for _, x := range ts.leaves(f.Type) {
				l = append(l, leaf{"." + f.Name + x.path, x.typ})
			}
		}
		return l
	case arrayShape:
		var l []leaf
		for _, x := range ts.leaves(u.Elem) {
			l = append(l, leaf{"[]" + x.path, x.typ})
		}
		return l
	}
	return []leaf{{"", t}}
}

// at returns the type of the place at path inside an object whose contents have type t, or nil if it is unknown.
func (ts *types) at(t *ir.Type, path string) *ir.Type {
	for path != "" && t != nil {
		u, d := ts.under(t)
		switch {
		case strings.HasPrefix(path, "[]"):
			if u.Kind != ir.ListKind && u.Kind != ir.ArrayKind {
				return nil
			}
			t, path = u.Elem, path[2:]
		case strings.HasPrefix(path, "{k}"), strings.HasPrefix(path, "{v}"):
			if u.Kind != ir.MapKind {
				return nil
			}
			if path[1] == 'k' {
				t = u.Key
			} else {
				t = u.Elem
			}
			path = path[3:]
		default:
			if d == nil {
				return nil
			}
			n := strings.IndexAny(path[1:], ".[{") + 1
			if n == 0 {
				n = len(path)
			}
			t = nil
			for _, f := range d.Struct {
				if f.Name == path[1:n] {
					t = f.Type
				}
			}
			path = path[n:]
		}
	}
	return t
}

// identical reports whether t and u are equal, or have equal underlying types that are neither structs nor interfaces.
func (ts *types) identical(t, u *ir.Type) bool {
	if t.Equal(u) {
		return true
	}
	tu, td := ts.under(t)
	uu, ud := ts.under(u)
	return td == nil && ud == nil && tu.Equal(uu)
}

// fits reports whether a variable of type t may hold p.
func (ts *types) fits(p pointer, t *ir.Type) bool {
	form := p.o.form
	if p.path != "" {
		form = variable
	}
	if p.o.box {
		return ts.shape(t) == ifaceShape
	}
	if kind := p.o.class.hidden; kind == hiddenDigits || kind != "" && ts.shape(t) == hostShape {
		return ts.hiddenKind(t) == kind
	} else if kind == hiddenLent {
		return ts.shape(t) == listShape
	}
	u, _ := ts.under(t)
	at := ts.at(p.o.typ, p.path)
	isFunc := p.o.kind == function || p.o.kind == library
	switch ts.shape(t) {
	case ptrShape:
		if to, _ := ts.under(u.Elem); form != variable && !isFunc && to != nil && to.Kind == ir.ArrayKind { // the array behind a list
			if au, _ := ts.under(at); au != nil && au.Kind == ir.ListKind {
				return ts.identical(au.Elem, to.Elem)
			}
		}
		return !isFunc && form != elements && (at == nil || ts.identical(at, u.Elem))
	case listShape:
		if at == nil || isFunc {
			return !isFunc
		}
		au, _ := ts.under(at)
		return (au.Kind == ir.ListKind && form != variable || au.Kind == ir.ArrayKind) && ts.identical(au.Elem, u.Elem)
	case mapShape:
		return !isFunc && (at == nil || form != variable && ts.identical(at, t))
	case funcShape:
		return isFunc
	case hostShape:
		return !isFunc && (at == nil || at.Equal(t))
	}
	return false
}
