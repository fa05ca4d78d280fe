// This file finds what an outside function has written through its arguments. writeback.go applies that to the process.
//
// Each attempt decodes the stored arguments, the originals, and lends copies to the function. The originals never change. Afterwards, each
// copy is compared with its snapshot. After
//
//	func Link(a, b *Node) { a.Next = b }
//
// there is one write: its target is the original of a, and its image is a Node whose only changed leaf points to the original of b.

package runner

import (
	"bytes"
	"cmp"
	"fmt"
	"reflect"
	"unsafe"

	"github.com/stateful-entities/sfc/internal/workflow/stack"
)

// A loan is the memory that one attempt gets.
type loan struct {
	memoryPairs // from the copies to the originals

	lends     string                    // the value of stack.LendsTag
	values    []any                     // the originals of the context's values
	snapshots []reflect.Value           // shallow copies, in the order of the pairs
	encoded   map[unsafe.Pointer][]byte // the library's structs, which may change behind their own pointers

	stack   []byte // see Border.Locate
	number  uint64
	roomy   Frame            // the originals, if they have their capacity
	lengths map[memoryOf]int // of the slices among them, by their whole capacity
}

// lend adds the copies that c has made to the loan. It leaves out those that no caller looks at again: the function may have handed a map to a
// goroutine, and to read it then would be fatal.
func (c *copier) lend() {
	if c.loan == nil || c.loan.lends == "" {
		return
	}
	for _, p := range c.pairs {
		if p.from.Kind() == reflect.Map && c.loan.lends != stack.Maps {
			continue
		}
		if isNew := c.loan.add(p.from, p.to); isNew {
			c.loan.snapshots = append(c.loan.snapshots, snapshotOf(p.from))
		}
	}
}

// emptyLike returns a new pointer, slice or map with the type of v, and for a slice with its length.
func emptyLike(v reflect.Value) reflect.Value {
	switch v.Kind() {
	case reflect.Map:
		return addressable(reflect.MakeMap(v.Type()))
	case reflect.Slice:
		return addressable(reflect.MakeSlice(v.Type(), v.Len(), v.Len()))
	default:
		return addressable(reflect.New(v.Type().Elem()).Convert(v.Type()))
	}
}

// snapshotOf returns a shallow copy of what the pointer, slice or map v refers to.
func snapshotOf(v reflect.Value) reflect.Value {
	s := emptyLike(v)
	if v.Kind() != reflect.Map {
		reflect.Copy(variablesOf(s), variablesOf(v))
		return s
	}
	for k, x := range v.Seq2() {
		s.SetMapIndex(k, x)
	}
	return s
}

// original returns the memory of type t of which v is a lent copy, or the zero Value. That of package variables does not count, because the
// program may write to a result.
func (c *copier) original(v reflect.Value, t reflect.Type) reflect.Value {
	if c.out || c.loan == nil {
		return reflect.Value{}
	}
	ours := c.loan.find(v, t)
	if !ours.IsValid() || c.program.isPackageMemory(ours) {
		return reflect.Value{}
	}
	if key, _ := identityOf(v); v.Kind() == reflect.Pointer && !c.loan.exact[key].IsValid() {
		c.program.inherited.Store(true) // the program may never make such a pointer into another value itself
	}
	c.returnsLoan = true
	return ours
}

// isPackageMemory reports whether v is a pointer or a slice that the package variables lead to.
func (p *Program) isPackageMemory(v reflect.Value) bool {
	return v.Kind() != reflect.Map && p.tables().constants.name(v) != ""
}

// Answer returns the value for Turn.Answer after an attempt: its results, and what it has written through its arguments and the values of its
// context. b must come from [Border.ForCall], and call is the frame that [Border.Arguments] has got.
func (b *Border) Answer(call Frame, results []reflect.Value) ([]byte, error) {
	call = cmp.Or(b.loan.roomy, call)
	w := &writeBack{results: returned(call.Func()), call: call}
	if len(b.loan.all)+len(b.placeholders) > 0 {
		answer, err := b.answerWithWrites(w, results)
		if err == nil {
			return answer, nil
		}
		w = &writeBack{results: returned(call.Func()), call: call, lost: err.Error(), incomplete: true}
	}
	if err := b.Results(w.results.Results(), results); err != nil {
		return nil, err
	}
	return w.encode(b.program, w.incomplete)
}

func (b *Border) answerWithWrites(w *writeBack, results []reflect.Value) ([]byte, error) {
	for whole := range b.loan.lengths {
		w.roomy = w.roomy || mayRefer(whole.to)
	}
	c := b.copier(false)
	err := c.all(func() (err error) {
		w.values, w.writes = b.loan.values, nil
		for i, p := range b.loan.all {
			d := differ{copier: c, of: w}
			if p.from.Kind() == reflect.Map {
				d.entries(p, b.loan.snapshots[i])
			} else {
				d.leaves(p, b.loan.snapshots[i])
			}
			err = cmp.Or(err, d.err)
		}
		return cmp.Or(err, c.results(w.results.Results(), results))
	})
	if err != nil {
		return nil, err
	}
	w.roomy = w.roomy || c.returnsLoan
	return w.encode(b.program, len(w.writes) > 0 || w.lost != "" || c.returnsLoan)
}

// A differ adds the write to one lent copy, if there is one.
type differ struct {
	*copier
	of  *writeBack
	err error
}

func (d *differ) leaves(p memoryPair, snapshot reflect.Value) {
	key, _ := identityOf(p.to)
	first := uintptr(d.loan.lengths[key]) * p.from.Type().Elem().Size() // another pair has the bytes before it
	size := endOf(p.from) - p.from.Pointer() - first
	if len(d.loan.encoded) == 0 && sameBits(unsafe.Add(p.from.UnsafePointer(), first), unsafe.Add(snapshot.UnsafePointer(), first), size) {
		return
	}
	w := write{target: p.to, image: emptyLike(p.to)}
	d.program.eachLeaf(w.image, p.from, func(n int, ours, theirs reflect.Value) {
		offset := theirs.UnsafeAddr() - p.from.Pointer()
		if offset < first || theirs.Type().Size() == 0 || d.isUnchanged(theirs, unsafe.Add(snapshot.UnsafePointer(), offset)) {
			return
		}
		if taken := d.take(ours, theirs); taken {
			w.mark(n)
		}
	})
	if len(w.changed) > 0 {
		d.of.writes = append(d.of.writes, w)
	}
}

func (d *differ) entries(p memoryPair, snapshot reflect.Value) {
	w := write{target: p.to, image: emptyLike(p.to), deleted: emptyLike(p.to)}
	put := func(m, key, value reflect.Value) {
		k, x := reflect.New(m.Type().Key()).Elem(), reflect.New(m.Type().Elem()).Elem()
		if taken := d.take(k, addressable(key)) && d.take(x, addressable(value)); taken {
			m.SetMapIndex(k, x)
		}
	}
	for k, x := range p.from.Seq2() {
		was := snapshot.MapIndex(k)
		added := !was.IsValid() && k.Equal(k) // no lookup finds a NaN
		if added || was.IsValid() && !d.isUnchanged(addressable(x), addressable(was).Addr().UnsafePointer()) {
			put(w.image, k, x)
		}
	}
	for k, x := range snapshot.Seq2() {
		if !p.from.MapIndex(k).IsValid() && k.Equal(k) {
			put(w.deleted, k, reflect.Zero(x.Type()))
		}
	}
	if w.image.Len()+w.deleted.Len() > 0 {
		d.of.writes = append(d.of.writes, w)
	}
}

// isUnchanged compares a variable with its snapshot. Pointers can be compared as bits, because the snapshot keeps their memory alive.
func (d *differ) isUnchanged(v reflect.Value, snapshot unsafe.Pointer) bool {
	if v.Kind() == reflect.String {
		return v.String() == *(*string)(snapshot)
	}
	if was := d.loan.encoded[v.Addr().UnsafePointer()]; was != nil {
		return bytes.Equal(was, d.program.encodeLibraryStruct(v))
	}
	return sameBits(v.Addr().UnsafePointer(), snapshot, v.Type().Size())
}

// take copies a written value into the program, and reports whether that is possible.
func (d *differ) take(ours, theirs reflect.Value) bool {
	err := d.try(ours, theirs)
	if ours.Kind() != reflect.Interface {
		d.err = cmp.Or(d.err, err)
		return err == nil
	}
	if err == nil {
		_, err = d.program.encodeWithConstants(true, func(e *Enc) { e.Any(ours.Interface()) })
	}
	if err != nil {
		d.of.lost = fmt.Sprintf("it has the type %T", theirs.Interface())
		ours.SetZero()
		clear(d.made) // some copies are incomplete
	}
	return err == nil
}

func (p *Program) isLibraryStruct(t reflect.Type) bool {
	return t.Kind() == reflect.Struct && t.Name() != "" && escapePath(t.PkgPath()) != p.tables().pkg
}

// encodeLibraryStruct returns the encoding of the variable v. It returns nil if there is none, or if an assignment is a deep copy.
func (p *Program) encodeLibraryStruct(v reflect.Value) []byte {
	if !p.isLibraryStruct(v.Type()) || v.Type() == timeType {
		return nil
	}
	b, _ := p.Encode(true, func(e *Enc) { e.Host(v.Addr().Interface()) }) // nil after an error
	return b
}

// assign is like to.Set(from), but a struct of the library, such as a big.Int, gets its own memory. assign returns the encoding of such a struct.
func (p *Program) assign(to, from reflect.Value) (encoded []byte) {
	encoded = p.encodeLibraryStruct(from)
	if encoded != nil {
		to.SetZero()
		if err := p.Decode(encoded, func(d *Dec) { d.Host(to.Addr().Interface()) }); err == nil {
			return encoded
		}
	}
	to.Set(from)
	return encoded
}
