// This file stores states in parts, so that a transaction reads and writes only those that it uses.
//
// A list or map in a field of a state may be stored in pages if its elements share no memory. The encoding of the state
// then has a short description in place of the value. Generated code has a second field beside each such field: a pointer
// to a [List] or [Table]. While it is nil, the first field holds the value, as in the source program. Otherwise the first
// field is empty, and the pages that the transaction uses are decoded one by one. Functions such as [Item] and [Extend]
// work with both forms. For everything else, such as a range loop, [Whole] first moves the value to the first field.
//
// Elements may hold pointers, slices and maps. No stored page shares memory with another part of the state, so a transaction can only reach
// the memory of the pages that it has decoded. These all count as changed, and its commit checks them again; see [Enc.standsAlone]. If
// one fails, the value moves to the first field, where sharing is stored as usual. It returns to pages when the sharing has ended.

package runner

import (
	"fmt"
	"slices"
)

// Pages reads the stored pages of one state.
type Pages interface {
	Page(PageID) ([]byte, error)
}

// A Weigher is a [Pages] that keeps decoded states, and so must know their memory.
type Weigher interface {
	// Unused is called with the bytes of capacity that a state has beyond the elements in its encoding.
	Unused(bytes int)
}

// A PageID identifies a page of a state.
type PageID struct {
	Field  string
	Number int
}

// A PageSet describes the pages of one field.
type PageSet struct {
	Field      string
	First, End int // numbers of the pages: First ≤ n < End
	Bytes      int // length of all pages together
}

// A Page is a page that was written.
type Page struct {
	PageID
	Bytes []byte
}

// A Paged is the encoding of a state in parts.
type Paged struct {
	Root  []byte // the state without its large lists and maps
	Sets  []PageSet
	Pages []Page // the pages that may have changed
}

// pageWriter is what an Enc needs to write a state in parts.
type pageWriter struct {
	size int // length that pages should have, in bytes
	enc  *Enc
	out  Paged
	// again says that a value has left its pages after the first pass, so the encoding must begin again.
	again bool
}

// inlineFrom and pagedFrom are multiples of the length of a page. A value in pages moves into the root when it is shorter
// than the first, and a value in the root moves to pages when it is longer than the second. They differ so that a value
// does not move each time that an element is added or removed.
const (
	inlineFrom = 1
	pagedFrom  = 4
)

// write adds a page with what the function value writes, and returns its length.
func (w *pageWriter) write(field string, number int, value func(*Enc)) int {
	b, err := w.enc.encodeStates(false, true, maxEncoded, value)
	if err != nil {
		panic(err) // the value itself was encoded before
	}
	w.out.Pages = append(w.out.Pages, Page{PageID{field, number}, slices.Clone(b)})
	return len(b)
}

// isLarge reports whether the encoding of a value, which begins at the offset start, should be in pages. tagged is the number of
// tags for sharing that were written before: memory that is shared cannot be in pages.
func (e *Enc) isLarge(start, tagged int) bool {
	return e.pages != nil && !e.scanning() && e.tagged == tagged && e.pointedTo != start && len(e.buf)-start > pagedFrom*e.pages.size
}

// sparePerByte is the unused capacity that the elements in a page may have, as a multiple of the page's length. Only whole states are checked
// against maxSpare, so pages need a bound of their own.
const sparePerByte = 16

// isTight reports whether elements with an encoding of the given length have little enough unused capacity, in bytes, to be in pages.
func (e *Enc) isTight(spare uintptr, length int) bool {
	return int(spare)/sparePerByte <= max(length, e.pages.size)
}

// standsAlone reports whether a decoded page, which the function page writes, can remain a page. It adds nothing to the encoding. It must be called
// in both passes: the first one meets the page's memory and returns true, and the second one would write a tag for any that is shared.
func (e *Enc) standsAlone(page func()) bool {
	start, tagged, spare := len(e.buf), e.tagged, e.spare
	page()
	alone := e.scanning() || e.tagged == tagged && e.isTight(e.spare-spare, len(e.buf)-start)
	e.buf, e.spare, e.pages.again = e.buf[:start], spare, e.pages.again || !alone
	return alone
}

// describe writes the description of a value in pages: tag [numbers].
func (e *Enc) describe(tag uint64, set PageSet, numbers ...int) {
	e.tag(tag)
	e.Array(len(numbers) + 1)
	for _, n := range numbers {
		e.Uint(uint64(n))
	}
	e.Uint(uint64(set.Bytes))
	e.pages.out.Sets = append(e.pages.out.Sets, set)
}

// described reads a description that describe wrote. It returns false if the value itself follows.
func (d *Dec) described(tag uint64, numbers ...*int) (bytes int, ok bool) {
	if !d.isTag(tag) {
		return 0, false
	}
	if d.pages == nil {
		d.fail("a state in pages")
	}
	d.tag()
	d.ArrayOf(len(numbers) + 1)
	for _, n := range append(numbers, &bytes) {
		*n = int(d.Int())
	}
	return bytes, true
}

// forget notes the pages of a field that the program no longer has, so that they are deleted when the state is written.
func (d *Dec) forget() {
	if d.pages == nil {
		return
	}
	start := d.i
	defer func() { d.i = start }()
	if d.p.Strict && d.peek() == majorArray|1 { // it may be a pointer to a list; see EncPagedPointer
		d.ArrayOf(1)
	}
	if d.peek() != majorTag|26 {
		return
	}
	list, table := List[bool]{}, Table[bool, bool]{}
	if bytes, ok := list.described(d); ok {
		d.sets = append(d.sets, list.set(d.name, bytes))
	} else if bytes, ok := d.described(tagTable, &table.length, &table.count, &table.each); ok {
		d.sets = append(d.sets, table.set(d.name, bytes))
	}
}

// A pageReader decodes the pages of one field.
type pageReader struct {
	program *Program
	pages   Pages
	field   string
	entire  bool                            // while the whole state is decoded, an error belongs to that
	unknown func(name string, value []byte) // as in Dec
}

func (d *Dec) reader() pageReader { return pageReader{d.p, d.pages, d.name, d.entire, d.unknown} }

// read decodes a page with the function value, and returns its length.
func (r *pageReader) read(number int, value func(*Dec)) int {
	b, err := r.pages.Page(PageID{r.field, number})
	if err == nil {
		err = r.program.Decode(b, func(d *Dec) {
			d.unknown = r.unknown
			value(d)
		})
	}
	switch {
	case err != nil && r.entire:
		panic(&DecodeError{Why: fmt.Sprintf("page %d of %s: %v", number, r.field, err)})
	case err != nil:
		raise(asStop(err))
	}
	return len(b)
}

// DecodeParts decodes a state that was stored in parts. If entire is set, it reads all pages at once. Otherwise it reads pages when they are
// needed, so pages must work as long as the state is used.
func (p *Program) DecodeParts(ty *EntityType, root []byte, pages Pages, entire bool) (state any, sets []PageSet, err error) {
	err = p.Decode(root, func(d *Dec) {
		d.pages, d.entire, d.sets = pages, entire, nil
		state = ty.Dec(d)
		sets = d.sets
		if w, ok := pages.(Weigher); ok {
			w.Unused(d.unused)
		}
	})
	if err != nil {
		return nil, nil, fmt.Errorf("state of %s: %w", ty.Name, err)
	}
	return state, sets, nil
}

// Parts is like [Encoder.State], but writes large lists and maps in pages of about pageSize bytes. If pageSize is 0, there are none. limit
// holds for all parts together.
func (x *Encoder) Parts(ty *EntityType, state any, limit, pageSize int) (*Paged, error) {
	e := &x.enc
	if x.pages == nil {
		x.pages = newEnc(e.p)
	}
	w := &pageWriter{size: pageSize, enc: x.pages}
	if pageSize > 0 {
		e.pages = w
		defer func() { e.pages = nil }()
	}
	root, err := e.encodeState(ty, state, limit)
	for w.again {
		w.again, w.out = false, Paged{}
		root, err = e.encodeState(ty, state, limit)
	}
	out := &w.out
	out.Root = slices.Clone(root)
	if err == nil && out.Size() > limit {
		err = errTooLong
	}
	return out, stateError(ty, limit, err)
}

// Size returns the length of all parts together.
func (x *Paged) Size() int { return SizeOfParts(len(x.Root), x.Sets) }

// SizeOfParts returns the length of a state whose root has the given length, together with its pages.
func SizeOfParts(root int, sets []PageSet) int {
	for _, s := range sets {
		root += s.Bytes
	}
	return root
}
