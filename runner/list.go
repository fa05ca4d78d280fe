// This file holds lists in pages.

package runner

import (
	"maps"
	"reflect"
	"slices"
	"unsafe"
)

// A List is a list of a state that is in pages. Each page has the same number of elements, counted from the first element that the list
// ever had. So it can lose elements at its beginning without a change of all pages.
type List[T any] struct {
	pageReader
	first  int // number of elements that the list has lost at its beginning
	length int
	room   int  // number of elements behind the last one, which the list has lost: all[:n] can bring them back
	spare  int  // capacity behind those; its elements are zero, and in no page
	keeps  bool // room and spare are stored; see Program.Capacities
	each   int  // elements of a page
	bytes  int  // length of all pages
	loaded map[int]*listPage[T]
	decode func(*Dec) []T
}

type listPage[T any] struct {
	items  []T
	stored int  // length of the stored page; 0 if it is new
	dirty  bool // must be written
}

// page returns the page with the given number.
func (l *List[T]) page(number int) *listPage[T] {
	p := l.loaded[number]
	if p == nil {
		p = &listPage[T]{}
		p.stored = l.read(number, func(d *Dec) { p.items = l.decode(d) })
		l.loaded[number] = p
	}
	return p
}

// at returns the page with the i-th element, and a pointer to the element. It panics as Go does if there is none.
func (l *List[T]) at(i int) (*listPage[T], *T) {
	_ = make([]struct{}, l.length)[i]
	p := l.page((l.first + i) / l.each)
	return p, &p.items[(l.first+i)%l.each]
}

// Item returns a pointer to all[i], through which the element may only be read, unless it holds pointers.
func Item[S ~[]T, T any](all S, l *List[T], i int) *T {
	if l != nil {
		return l.item(i)
	}
	return &all[i]
}

func (l *List[T]) item(i int) *T {
	_, x := l.at(i)
	return x
}

// Slot returns a pointer to all[i], through which the element may be changed at once.
func Slot[S ~[]T, T any](all S, l *List[T], i int) *T {
	if l != nil {
		return l.slot(i)
	}
	return &all[i]
}

func (l *List[T]) slot(i int) *T {
	p, x := l.at(i)
	p.dirty = true
	return x
}

// ListLen returns len(all).
func ListLen[S ~[]T, T any](all S, l *List[T]) int {
	if l != nil {
		return l.length
	}
	return len(all)
}

// Extend does what *all = append(*all, items...) does. It charges for the elements, whatever the capacity is: this must cost the
// same whether the list is in pages or not.
func Extend[S ~[]T, T any](t *Thread, all *S, l **List[T], items ...T) {
	extend(t, unnamed(all), l, items)
}

// unnamed converts a pointer to a slice. Go compiles a generic function for each S, but only once for all T that are pointers. So the long
// functions do without S.
func unnamed[S ~[]T, T any](all *S) *[]T { return (*[]T)(unsafe.Pointer(all)) }

func extend[T any](t *Thread, all *[]T, l **List[T], items []T) {
	size := reflect.TypeFor[T]().Size()
	t.move(len(items), size)
	t.Charge(2 * int64(len(items)) * int64(size))
	if *l == nil {
		*all = append(Writable(t, *all), items...)
		return
	}
	(*l).reserve(items)
	for _, x := range items {
		(*l).add(x)
	}
}

// reserve takes the capacity for items that are about to be added. If there is too little, the list gets the capacity that append
// would give it, so that no result depends on whether it is in pages.
func (l *List[T]) reserve(items []T) {
	switch missing := len(items) - l.room; {
	case missing <= l.spare:
		l.spare -= max(missing, 0)
	case l.keeps:
		grown := append(make([]T, l.length, l.length+l.room+l.spare), items...)
		l.spare = cap(grown) - len(grown)
	default:
		l.spare = 0
	}
}

func (l *List[T]) add(x T) {
	if l.room > 0 {
		l.length, l.room = l.length+1, l.room-1
		*l.slot(l.length - 1) = x
		return
	}
	number, i := (l.first+l.length)/l.each, (l.first+l.length)%l.each
	if i == 0 {
		l.loaded[number] = &listPage[T]{}
	}
	p := l.page(number)
	p.items, p.dirty = append(p.items[:i], x), true
	l.length++
}

// Shorten does what *all = (*all)[low:high] does.
func Shorten[S ~[]T, T any](all *S, l **List[T], low, high int) {
	if *l != nil && high > (*l).length+(*l).room {
		Whole(all, l) // the result depends on the capacity
	}
	if *l == nil {
		*all = (*all)[low:high]
		return
	}
	(*l).shorten(low, high)
}

func (l *List[T]) shorten(low, high int) {
	_ = make([]struct{}, l.length+l.room)[low:high]
	from := l.first / l.each
	l.first, l.length, l.room = l.first+low, high-low, l.length+l.room-high
	l.drop(from, l.first/l.each)
}

// drop forgets the pages from the number from up to end.
func (l *List[T]) drop(from, end int) {
	for number := from; number < end; number++ {
		l.bytes -= l.page(number).stored
		delete(l.loaded, number)
	}
}

// trim forgets what the list has lost at its end, unless it keeps its capacity.
func (l *List[T]) trim() {
	_, end := l.span()
	if !l.keeps {
		l.room, l.spare = 0, 0
	}
	if l.length+l.room == 0 {
		l.first, l.bytes = 0, 0
		clear(l.loaded)
		return
	}
	_, needed := l.span()
	l.drop(needed, end)
}

// span returns the numbers of the first page and of the page behind the last one.
func (l *List[T]) span() (first, end int) {
	return l.first / l.each, (l.first + l.length + l.room + l.each - 1) / l.each
}

func (l *List[T]) set(field string, bytes int) PageSet {
	first, end := l.span()
	return PageSet{field, first, end, bytes}
}

// Whole returns all. If the list is in pages, Whole first moves it there.
func Whole[S ~[]T, T any](all *S, l **List[T]) *S {
	if *l != nil {
		*all, *l = (*l).items(), nil
	}
	return all
}

func (l *List[T]) items() []T { return l.part(0, l.length+l.room, l.spare)[:l.length] }

// part returns a copy of the elements from low to high, with capacity for spare more.
func (l *List[T]) part(low, high, spare int) []T {
	all := make([]T, 0, high-low+spare)
	for i := l.first + low; i < l.first+high; {
		items := l.page(i / l.each).items[i%l.each:]
		items = items[:min(len(items), l.first+high-i)]
		all = append(all, items...)
		i += len(items)
	}
	return all
}

// Part returns all[low:high], or a copy of that if the list is in pages.
func Part[S ~[]T, T any](all S, l *List[T], low, high int) S {
	if l == nil || high > l.length {
		return (*Whole(&all, &l))[low:high]
	}
	_ = make([]struct{}, l.length)[low:high]
	return l.part(low, high, 0)
}

// EncPaged writes a list in a field of a state. The function whole writes a list that is not in pages.
func EncPaged[S ~[]T, T any](e *Enc, field string, all *S, l **List[T], whole func(*Enc, S)) {
	encPaged(e, field, unnamed(all), l, func(e *Enc, items []T) { whole(e, items) })
}

func encPaged[T any](e *Enc, field string, all *[]T, l **List[T], whole func(*Enc, []T)) {
	if *l != nil {
		if (*l).trim(); e.pages == nil || (*l).bytes < inlineFrom*e.pages.size {
			Whole(all, l)
		}
	}
	if *l != nil {
		if page := func(e *Enc, items []T) { whole(e, slices.Clip(items)) }; !(*l).standsAlone(e, page) {
			Whole(all, l)
		} else if !e.scanning() {
			(*l).write(e, field, page)
		}
		return
	}
	start, tagged, spare := len(e.buf), e.tagged, e.spare
	if whole(e, *all); !e.isLarge(start, tagged) {
		return
	}
	paged := &List[T]{length: len(*all), loaded: map[int]*listPage[T]{}}
	if xs := (anySlice{unsafe.SliceData(*all), len(*all), cap(*all)}); e.keeps(xs) {
		paged.room = xs.used() - xs.len
		paged.spare = xs.cap - xs.len - paged.room
	}
	stored := (*all)[:paged.length+paged.room]
	if len(stored) == 0 { // only the description of its capacity is long
		return
	}
	if !e.isTight(e.spare-spare-uintptr(paged.spare)*reflect.TypeFor[T]().Size(), len(e.buf)-start) {
		return
	}
	paged.each = max(1, len(stored)*e.pages.size/(len(e.buf)-start))
	for items := range slices.Chunk(stored, paged.each) {
		paged.loaded[len(paged.loaded)] = &listPage[T]{items: items, dirty: true}
	}
	e.buf, e.spare = e.buf[:start], spare
	paged.write(e, field, whole)
}

// standsAlone calls [Enc.standsAlone] for the decoded pages, and marks them as changed, if the elements hold pointers.
func (l *List[T]) standsAlone(e *Enc, whole func(*Enc, []T)) bool {
	if e.isPlain(reflect.TypeFor[T]()) {
		return true
	}
	for number, p := range l.loaded {
		// Elements that the list has lost may live on elsewhere in the state.
		index := func(i int) int { return min(max(l.first+i-number*l.each, 0), len(p.items)) }
		clear(p.items[:index(0)])
		clear(p.items[index(l.length+l.room):])
		if p.dirty = true; !e.standsAlone(func() { whole(e, p.items) }) {
			return false
		}
	}
	return true
}

// write writes the pages that have changed, and the description of the list.
func (l *List[T]) write(e *Enc, field string, whole func(*Enc, []T)) {
	if l.field != "" && l.field != field { // the field was renamed: store all pages under its new name
		for number, end := l.span(); number < end; number++ {
			l.page(number).dirty = true
		}
	}
	for _, number := range slices.Sorted(maps.Keys(l.loaded)) {
		if p := l.loaded[number]; p.dirty {
			n := e.pages.write(field, number, func(e *Enc) { whole(e, p.items) })
			l.bytes, p.stored = l.bytes+n-p.stored, n
		}
	}
	if l.room+l.spare == 0 {
		e.describe(tagList, l.set(field, l.bytes), l.first, l.length, l.each)
		return
	}
	e.countSpare(l.spare, reflect.TypeFor[T]().Size())
	e.describe(tagRoomyList, l.set(field, l.bytes), l.first, l.length, l.each, l.room, l.spare)
}

// described reads the description that write wrote. It returns false if the list itself follows.
func (l *List[T]) described(d *Dec) (bytes int, ok bool) {
	if bytes, ok = d.described(tagList, &l.first, &l.length, &l.each); ok {
		return bytes, true
	}
	return d.described(tagRoomyList, &l.first, &l.length, &l.each, &l.room, &l.spare)
}

// DecPaged reads a list that [EncPaged] wrote.
func DecPaged[S ~[]T, T any](d *Dec, all *S, l **List[T], whole func(*Dec) S) {
	decPaged(d, unnamed(all), l, func(d *Dec) []T { return whole(d) })
}

func decPaged[T any](d *Dec, all *[]T, l **List[T], whole func(*Dec) []T) {
	x := &List[T]{loaded: map[int]*listPage[T]{}, decode: whole}
	var ok bool
	if x.bytes, ok = x.described(d); !ok {
		*all = whole(d)
		return
	}
	if x.each == 0 {
		d.fail("pages without elements")
	}
	size := reflect.TypeFor[T]().Size()
	d.unused += d.reserve(x.spare, size) * int(size)
	x.pageReader, x.keeps = d.reader(), d.p.keeps(reflect.TypeFor[T]())
	d.sets = append(d.sets, x.set(x.field, x.bytes))
	*all, *l = []T{}, x // not nil, as the program may ask
	if d.entire {
		Whole(all, l)
	}
}

// DecUnpaged reads a list that [EncPaged] wrote, for a field whose value can no longer be in pages, because the program has changed.
func DecUnpaged[S ~[]T, T any](d *Dec, whole func(*Dec) S) (all S) {
	var l *List[T]
	DecPaged(d, &all, &l, whole)
	return *Whole(&all, &l)
}
