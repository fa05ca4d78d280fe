// This file names the memory that package variables lead to, so that it keeps its identity when it is encoded or copied.
//
// That memory is constant after initialisation. A name is the path from a variable: primary*, or config*.backup*. An element or
// an entry is named by a hash of its contents, not by its position, so that a name never means another element in a later
// version of the program.

package runner

import (
	"fmt"
	"hash/fnv"
	"io"
	"maps"
	"reflect"
	"slices"
	"strings"
	"sync"
	"time"
	"unsafe"
)

// nameConstant is the name, in place of that of a type, under which an interface value with a constant pointer is encoded.
const nameConstant = "constant"

// elementName is the format of the suffix that turns the name of a list into the name of one of its
// elements. Its operands are the digest of the element, and the number of elements with that digest
// up to and including the element.
const elementName = "[%x %d]"

// constants finds places in the memory of a set of package variables.
type constants struct {
	variables map[string]any // pointers to them, by name
	byType    sync.Map       // reflect.Type → *places; see of
}

// places holds the places of one type.
type places struct {
	names map[unsafe.Pointer]string // the shortest name of each
	named map[string]reflect.Value  // by all of their names: a slice of the array from the place on, or a pointer
	long  []longList                // their elements are not in the maps
}

// heldPointers stands for the pointers in interface values where [constants.of] wants a type.
var heldPointers = reflect.TypeFor[*places]()

// of returns the places of type t. For heldPointers, it returns the pointers that interface values hold.
func (c *constants) of(t reflect.Type) *places {
	if known, ok := c.byType.Load(t); ok {
		return known.(*places)
	}
	w := &placeFinder{want: t, places: places{names: map[unsafe.Pointer]string{}, named: map[string]reflect.Value{}}, seen: map[memoryOf]bool{}, leads: map[reflect.Type]bool{}}
	for _, name := range slices.Sorted(maps.Keys(c.variables)) {
		w.visit(name, reflect.ValueOf(c.variables[name]).Elem(), reflect.Value{})
	}
	for len(w.queue) > 0 {
		next := w.queue[0]
		w.queue = w.queue[1:]
		next()
	}
	c.byType.Store(t, &w.places)
	return &w.places
}

// name returns the name of the variable that p points to, or "" if it is no constant.
func (c *constants) name(p reflect.Value) string {
	if c == nil || len(c.variables) == 0 || p.Type().Elem().Size() == 0 {
		return ""
	}
	return c.of(p.Type().Elem()).nameOf(p.UnsafePointer())
}

// pointer returns a pointer of type t to the variable with the given name. It returns the zero Value if there is none.
func (c *constants) pointer(name string, t reflect.Type) reflect.Value {
	v, ok := c.of(t.Elem()).find(name)
	if !ok {
		return v
	}
	return reflect.NewAt(t.Elem(), v.UnsafePointer()).Convert(t)
}

// A placeFinder searches memory breadth first.
type placeFinder struct {
	want reflect.Type
	places
	queue []func()
	seen  map[memoryOf]bool
	leads map[reflect.Type]bool // results of mayLead
}

// visit searches the value v, which has the given name. If v is an element, rest is the slice of its array from v on.
func (w *placeFinder) visit(name string, v, rest reflect.Value) {
	if !w.mayLead(v.Type()) {
		return
	}
	if v.CanAddr() {
		v = settable(v)
		if w.is(v.Type()) {
			if !rest.IsValid() {
				rest = v.Addr()
			}
			w.add(name, rest)
		}
	}
	switch v.Kind() {
	case reflect.Interface:
		if x := v.Elem(); x.Kind() == reflect.Pointer && w.want == heldPointers && !x.IsNil() {
			w.add(name, reflect.NewAt(x.Type().Elem(), x.UnsafePointer()).Convert(x.Type()))
		}
		if !v.IsNil() {
			w.visit(name, v.Elem(), reflect.Value{})
		}
	case reflect.Struct:
		embedded := 0
		for i := range v.NumField() {
			field := v.Type().Field(i)
			if field.Anonymous { // the generator may give it another name
				embedded++
				field.Name = fmt.Sprint(embedded)
			}
			w.visit(name+"."+field.Name, v.Field(i), reflect.Value{})
		}
	case reflect.Array:
		w.elements(name, v)
	case reflect.Pointer, reflect.Slice, reflect.Map:
		w.follow(name, v)
	}
}

// follow searches what the pointer, slice or map v leads to, after all that is nearer to the variables.
func (w *placeFinder) follow(name string, v reflect.Value) {
	if v.IsNil() {
		return
	}
	key := memoryOf{at: v.UnsafePointer(), to: v.Type()}
	if v.Kind() == reflect.Slice {
		key.len = v.Len()
	}
	if w.seen[key] {
		if v.Kind() == reflect.Pointer && w.is(v.Type().Elem()) { // another name for it
			w.queue = append(w.queue, func() { w.add(name+"*", v) })
		}
		return
	}
	w.seen[key] = true
	w.queue = append(w.queue, func() {
		switch v.Kind() {
		case reflect.Pointer:
			w.visit(name+"*", v.Elem(), reflect.Value{})
		case reflect.Slice:
			w.elements(name, v)
		default:
			entries := map[string]reflect.Value{}
			for k, x := range v.Seq2() {
				entries[fmt.Sprintf("%s[%x]", name, digest(k))], entries[fmt.Sprintf("%s[key %x]", name, digest(k))] = x, k
			}
			for _, entry := range slices.Sorted(maps.Keys(entries)) {
				w.visit(entry, entries[entry], reflect.Value{})
			}
		}
	})
}

// elements searches the elements of a slice or an array.
func (w *placeFinder) elements(name string, v reflect.Value) {
	if !w.mayLead(v.Type().Elem()) {
		return
	}
	if isLongList(v) {
		w.long = append(w.long, newLongList(name, v))
		return
	}
	equal := map[uint64]int{}
	for i := range v.Len() {
		d, rest := digest(v.Index(i)), reflect.Value{}
		if equal[d]++; v.Index(i).CanAddr() {
			rest = v.Slice(i, v.Len())
		}
		w.visit(fmt.Sprintf("%s"+elementName, name, d, equal[d]), v.Index(i), rest)
	}
}

func (w *placeFinder) add(name string, v reflect.Value) {
	if w.named[name] = v; w.names[v.UnsafePointer()] == "" {
		w.names[v.UnsafePointer()] = name
	}
}

// is reports whether a pointer of the wanted type can point to a variable of type t.
func (w *placeFinder) is(t reflect.Type) bool {
	return t == w.want || t.Kind() == w.want.Kind() && reflect.PointerTo(t).ConvertibleTo(reflect.PointerTo(w.want))
}

// mayLead reports whether a value of type t may contain or lead to a place of the wanted type.
func (w *placeFinder) mayLead(t reflect.Type) bool {
	leads, known := w.leads[t]
	if !known {
		leads = holds(t, func(t reflect.Type) bool {
			return w.is(t) || t.Kind() == reflect.Interface || t.Kind() == reflect.Map && mayPoint(t.Key())
		}, map[reflect.Type]bool{})
		w.leads[t] = leads
	}
	return leads
}

// locationType is the type of a field of a time, which digest leaves out: a location is filled when it is first used.
var locationType = reflect.TypeFor[*time.Location]()

// digestDepth is the number of pointers that digest follows, one behind the other.
const digestDepth = 3

// digest returns a hash of the contents of v. Fields with zero values do not count, so a new field does not change it.
func digest(v reflect.Value) uint64 {
	h := fnv.New64a()
	writeContents(h, v, digestDepth)
	return h.Sum64()
}

func writeContents(w io.Writer, v reflect.Value, depth int) {
	switch {
	case !v.IsValid() || v.IsZero() || depth < 0:
	case v.Kind() == reflect.Pointer:
		writeContents(w, v.Elem(), depth-1)
	case v.Kind() == reflect.Interface:
		writeContents(w, v.Elem(), depth)
	case v.Kind() == reflect.Struct:
		for i := range v.NumField() {
			if field := v.Type().Field(i); !v.Field(i).IsZero() && field.Type != locationType {
				if !field.Anonymous {
					fmt.Fprint(w, field.Name, ":")
				}
				writeContents(w, v.Field(i), depth)
			}
		}
	case v.Kind() == reflect.Slice || v.Kind() == reflect.Array:
		for i := range v.Len() {
			writeContents(w, v.Index(i), depth-1)
			fmt.Fprint(w, ",")
		}
	case v.Kind() == reflect.String:
		fmt.Fprintf(w, "%q", v.String())
	case v.Kind() == reflect.Bool:
		fmt.Fprint(w, true)
	case v.CanInt():
		fmt.Fprint(w, v.Int())
	case v.CanUint():
		fmt.Fprint(w, v.Uint())
	case v.CanFloat():
		fmt.Fprint(w, v.Float())
	case v.CanComplex():
		fmt.Fprint(w, v.Complex())
	}
}

// constant writes the name of the variable that p points to, if it is a constant and e names these. It reports whether it did.
func (e *Enc) constant(p any) bool {
	name := e.constants.name(reflect.ValueOf(p))
	if name != "" {
		e.tag(tagConstant)
		e.String(name)
	}
	return name != ""
}

// constant reads what [Enc.constant] wrote. The result has the type of zero.
func (d *Dec) constant(zero any) any {
	d.tag()
	name := d.constantName()
	p := d.p.tables().constants.pointer(name, reflect.TypeOf(zero))
	if !p.IsValid() {
		d.lostConstant(name)
	}
	return p.Interface()
}

// heldConstant writes the interface value v by name if it holds a constant pointer and e names these. It reports whether it did.
func (e *Enc) heldConstant(v any) bool {
	p := reflect.ValueOf(v)
	if e.constants == nil || p.Kind() != reflect.Pointer {
		return false
	}
	held := e.constants.of(heldPointers)
	name := held.names[p.UnsafePointer()]
	if name == "" || held.named[name].Type() != p.Type() {
		return false
	}
	e.named(nameConstant)
	e.String(name)
	return true
}

// heldConstant reads the name that [Enc.heldConstant] wrote.
func (d *Dec) heldConstant() any {
	name := d.constantName()
	p, ok := d.p.tables().constants.of(heldPointers).named[name]
	if !ok {
		d.lostConstant(name)
	}
	return p.Interface()
}

func (d *Dec) lostConstant(name string) {
	variable, _, _ := strings.Cut(strings.ReplaceAll(name, "*", "["), "[")
	d.fail("a process points to a value in the package variable %s that has changed or is gone: keep that value beside the new one", variable)
}

// constantSlice writes the name of the first element of xs if that is a constant and e names these. The slice itself must follow.
func (e *Enc) constantSlice(xs anySlice) {
	if xs.len == 0 {
		return
	}
	if name := e.constants.name(reflect.ValueOf(xs.first)); name != "" {
		e.tag(tagConstant)
		e.Array(2)
		e.String(name)
	}
}

// constantSlice reads a slice that follows a name. It returns the constant if that still has the same elements. Otherwise it
// returns the copy, so a loop over a list that a new version has changed goes on with the old elements.
func (d *Dec) constantSlice(read func() any) any {
	d.tag()
	d.ArrayOf(2)
	name := d.constantName()
	xs := reflect.ValueOf(read())
	from, ok := d.p.tables().constants.of(xs.Type().Elem()).find(name)
	if !ok {
		return xs.Interface()
	}
	n := 1
	if from.Kind() == reflect.Slice {
		n = from.Cap()
	}
	if xs.Len() > n {
		return xs.Interface()
	}
	same := reflect.SliceAt(xs.Type().Elem(), from.UnsafePointer(), min(n, xs.Cap())).Slice(0, xs.Len()).Convert(xs.Type())
	if reflect.DeepEqual(same.Interface(), xs.Interface()) {
		return same.Interface()
	}
	return xs.Interface()
}
