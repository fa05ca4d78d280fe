// This file reads deterministic CBOR. It accepts nothing but what enc.go writes.
//
// Slices may share memory with an array that comes later in the input:
//
//	type Board struct {
//		Row   []int  // Cells[0:3]
//		Cells [9]int
//	}
//
// Row is encoded first, so its array does not exist yet when Row is decoded. Such an input is read three times. The
// first reading stops with errLater. The second one allocates the memory of all values, which remade stores by
// position in the input. The third one fills the same memory; by then all arrays are known.
//
// After an upgrade, shared memory may be in a field that is gone, or have another type than a reference to it. Such an input is also read
// three times, and all references of one type get one copy of that memory. If a copy turns out to be a part of another, a fourth reading joins them.

package runner

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"math/bits"
	"reflect"
	"strings"
	"time"
	"unicode/utf8"
)

// maxDecoded is the maximum memory that decoding one input may allocate, in bytes.
const maxDecoded = 256 << 20

// A Dec decodes values. It accepts only what [Enc] writes: shortest forms, definite lengths and sorted maps. Its
// methods panic on an error; [Program.Decode] returns it as a [*DecodeError].
type Dec struct {
	p      *Program
	b      []byte
	i      int // position in b
	depth  int // of nesting
	budget int // bytes that may still be allocated
	unused int // bytes of capacity that were allocated without elements in the input

	shared []any       // shareable values by number; a *skipped if the value was in an unknown field
	at     map[int]int // start of a skipped shareable value → its number

	homes map[uint64][]any // arrays with a home (see share.go) that slices refer to, by number: one for each type as which it was read
	runs  int              // number of the current reading: 1, or up to 4

	// Only the readings after the first use these.
	made        map[place]any    // memory that all of them fill
	starts      []int            // of the shareable values, by number
	homeAt      map[uint64]int   // starts of the arrays with a home, by number
	copies      map[int][]int    // number of a shareable value → indexes in shared of its copies with other types
	homeCopies  map[uint64][]any // like homes, for references that no field of the program satisfies
	provisional bool             // some references are still missing or wrong, so another reading follows

	nameOf func(string) string // returns the present name of the function of a stored closure; nil: its stored name
	remap  *remap              // nil unless a process is rewritten for other code

	unknown func(name string, value []byte) // if set, it is called for each field that the program lacks

	name   string    // of the field that Field has read last
	pages  Pages     // nil if the state has none
	entire bool      // read all pages at once
	sets   []PageSet // that were read

	projected bool // the input has only some fields of a state; see project.go
}

// place is a position in the input together with a type.
type place struct {
	at int
	of reflect.Type
}

// errLater means that a slice refers to an array that comes later in the input, or that a reference needs a copy.
var errLater = errors.New("a slice of an array that comes later")

// skipped stands for a value in a field that the program no longer has. The value is decoded only if another value refers to
// it.
type skipped struct{ start int }

// A DecodeError means that bytes are not a valid encoding.
type DecodeError struct {
	At  int // offset in bytes
	Why string
}

// Error returns the offset and the reason.
func (e *DecodeError) Error() string { return fmt.Sprintf("byte %d: %s", e.At, e.Why) }

func (d *Dec) fail(format string, args ...any) {
	panic(&DecodeError{At: d.i, Why: fmt.Sprintf(format, args...)})
}

// Decode decodes b with the function read, which must read all of b. Before that, Decode checks that b is well-formed,
// deterministic CBOR. It may call read up to four times, and the last call counts.
func (p *Program) Decode(b []byte, read func(*Dec)) error {
	skipAll := func(d *Dec) {
		for d.i < len(b) {
			d.Skip()
		}
	}
	d := &Dec{p: p, b: b}
	if err := d.readAll(skipAll); err != nil {
		return err
	}
	*d = Dec{p: p, b: b}
	return d.readAll(read)
}

// read is like Decode, but skips the check. It is for bytes that this process has just encoded.
func (p *Program) read(b []byte, read func(*Dec)) error {
	return (&Dec{p: p, b: b}).readAll(read)
}

// readAll calls read until all references are resolved.
func (d *Dec) readAll(read func(*Dec)) error {
	err := d.run(read)
	if err == errLater {
		d.made, d.homes = map[place]any{}, nil
		for err = nil; err == nil && (d.runs == 1 || d.provisional); {
			err = d.run(read)
		}
	}
	return err
}

// run calls the function read once for the whole input, and returns a decoding error that read has raised as a panic.
func (d *Dec) run(read func(*Dec)) (err error) {
	d.runs++
	d.i, d.depth, d.budget, d.unused, d.shared, d.at = 0, 0, maxDecoded, 0, nil, nil
	defer func() {
		switch r := recover().(type) {
		case nil:
		case *DecodeError:
			err = r
		case *MigrationError:
			err = r
		case error: // errLater, or a run-time error in generated code for a damaged input
			if err = r; r != errLater {
				err = &DecodeError{At: d.i, Why: r.Error()}
			}
		default:
			panic(r)
		}
	}()
	if d.runs > 1 {
		d.survey()
	}
	read(d)
	if d.i != len(d.b) {
		d.fail("%d bytes left over", len(d.b)-d.i)
	}
	return nil
}

// survey begins a reading after the first. It finds all values that others may refer to, so that these can be read in any order.
func (d *Dec) survey() {
	all := &Dec{p: d.p, b: d.b, homeAt: map[uint64]int{}}
	for all.i < len(d.b) {
		all.Skip()
	}
	d.shared, d.at, d.homeAt = all.shared, all.at, all.homeAt
	d.starts = make([]int, len(d.shared))
	for start, slot := range d.at {
		d.starts[slot] = start
	}
	d.copies, d.homeCopies, d.provisional = map[int][]int{}, map[uint64][]any{}, d.runs == 2
}

// New returns a pointer to a new zero variable for the value that is read next. If the input is read three times, the third
// reading gets the same variable as the second, set to zero again.
func New[T any](d *Dec) *T { return d.variable(new(T)).(*T) }

// variable does the work of [New]. p is a pointer to a new variable.
func (d *Dec) variable(p any) any {
	if d.made != nil {
		p = d.remade(d.i, p)
		reflect.ValueOf(p).Elem().SetZero()
	}
	return p
}

// remade returns the memory for the value at a position of an input that is read three times. The second reading gets fresh, a new
// pointer or slice. The third one gets what the second one got for the same position and type.
func (d *Dec) remade(at int, fresh any) any {
	key := place{at, reflect.TypeOf(fresh)}
	if d.made[key] == nil {
		d.made[key] = fresh
	}
	return d.made[key]
}

func (d *Dec) enter() {
	if d.depth++; d.depth > maxNesting {
		d.fail("nested more than %d levels deep", maxNesting)
	}
}

func (d *Dec) leave() { d.depth-- }

// reserve subtracts the memory for n values of size bytes each from the memory that decoding may still allocate, and
// returns n. It fails if too little memory is left.
func (d *Dec) reserve(n int, size uintptr) int {
	// Multiply with an overflow check, because the usual check by a division is slow.
	if high, low := bits.Mul(uint(max(n, 0)), uint(size)); high > 0 || low > uint(d.budget) {
		d.fail("more than %d bytes of memory", maxDecoded)
	}
	d.budget -= n * int(size)
	return n
}

// unexpectedEnd returns the error with which callers panic at the end of the input. Calling
// [Dec.fail] instead would keep the callers from being inlined.
func (d *Dec) unexpectedEnd() error { return &DecodeError{At: d.i, Why: "unexpected end"} }

func (d *Dec) peek() byte {
	if d.i >= len(d.b) {
		panic(d.unexpectedEnd())
	}
	return d.b[d.i]
}

// take reads n bytes.
func (d *Dec) take(n int) []byte {
	if n > len(d.b)-d.i {
		panic(d.unexpectedEnd())
	}
	b := d.b[d.i : d.i+n]
	d.i += n
	return b
}

// head reads an initial byte and its argument, which must be in the shortest form.
func (d *Dec) head() (major byte, n uint64) {
	b := d.peek()
	d.i++
	major, n = b&0xe0, uint64(b&0x1f)
	if n < 24 {
		return major, n
	}
	var least uint64
	switch n {
	case 24:
		n, least = uint64(d.take(1)[0]), 24
	case 25:
		n, least = uint64(binary.BigEndian.Uint16(d.take(2))), 1<<8
	case 26:
		n, least = uint64(binary.BigEndian.Uint32(d.take(4))), 1<<16
	case 27:
		n, least = binary.BigEndian.Uint64(d.take(8)), 1<<32
	default:
		d.fail("initial byte %#x is not supported", b)
	}
	if n < least {
		d.fail("argument %d is not in its shortest form", n)
	}
	return major, n
}

var majorNames = [8]string{"an unsigned integer", "a negative integer", "a byte string", "a text string", "an array", "a map", "a tag", "a simple value"}

func (d *Dec) want(major byte) uint64 {
	if got := d.peek() & 0xe0; got != major {
		d.fail("%s, not %s", majorNames[got>>5], majorNames[major>>5])
	}
	_, n := d.head()
	return n
}

// count reads the head of an array, map or string, and returns the number of its items. It fails if the rest of the input
// is too short for so many items of at least size bytes.
func (d *Dec) count(major byte, size int) int {
	if n := int(d.peek() - major); n < 24 && n*size < len(d.b)-d.i { // the head is one byte
		d.i++
		return n
	}
	n := d.want(major)
	if rest := uint64(len(d.b) - d.i); n > rest || n*uint64(size) > rest {
		d.fail("%d items in %d bytes", n, len(d.b)-d.i)
	}
	return int(n)
}

// Bool reads a boolean.
func (d *Dec) Bool() bool {
	switch d.peek() {
	case simpleFalse:
		d.i++
		return false
	case simpleTrue:
		d.i++
		return true
	}
	d.fail("not a boolean")
	return false
}

// Int reads a signed integer.
func (d *Dec) Int() int64 {
	major, n := d.head()
	if major > majorNeg {
		d.fail("%s, not an integer", majorNames[major>>5])
	}
	if n > math.MaxInt64 {
		d.fail("integer out of range")
	}
	if major == majorNeg {
		return ^int64(n)
	}
	return int64(n)
}

// Uint reads an unsigned integer.
func (d *Dec) Uint() uint64 { return d.want(majorUint) }

// Float reads a floating-point number.
func (d *Dec) Float() float64 {
	start := d.i
	var f float64
	switch d.peek() {
	case float16:
		d.i++
		f = fromFloat16(binary.BigEndian.Uint16(d.take(2)))
	case float32b:
		d.i++
		f = float64(math.Float32frombits(binary.BigEndian.Uint32(d.take(4))))
	case float64b:
		d.i++
		f = math.Float64frombits(binary.BigEndian.Uint64(d.take(8)))
	default:
		d.fail("not a float")
	}
	var short Enc
	if short.Float(f); !bytes.Equal(short.buf, d.b[start:d.i]) {
		d.fail("a float that is not in its shortest form")
	}
	return f
}

// Float32 reads a floating-point number that must fit in 32 bits.
func (d *Dec) Float32() float32 {
	f := d.Float()
	if f == f && float64(float32(f)) != f {
		d.fail("%v is not a float of 32 bits", f)
	}
	return float32(f)
}

// Complex reads a complex number.
func (d *Dec) Complex() complex128 {
	d.ArrayOf(2)
	re := d.Float()
	return complex(re, d.Float())
}

// String reads a string.
func (d *Dec) String() string {
	major := d.peek() & 0xe0
	if major != majorBytes {
		major = majorText
	}
	b := d.take(d.count(major, 1))
	d.reserve(len(b), 1)
	if utf8.Valid(b) != (major == majorText) {
		d.fail("text that is not UTF-8, or bytes that are")
	}
	return string(b)
}

// Ref reads the key of a reference. The nil reference has the key "".
func (d *Dec) Ref() string { return d.String() }

// Nil reports whether the next value is nil, and reads the value if it is.
func (d *Dec) Nil() bool {
	if d.peek() != simpleNull {
		return false
	}
	d.i++
	return true
}

// Array reads the head of an array and returns the number of its items.
func (d *Dec) Array() int { return d.count(majorArray, 1) }

// ArrayOf reads the head of an array, which must have n items.
func (d *Dec) ArrayOf(n int) {
	if got := d.Array(); got != n {
		d.fail("an array of %d items, not %d", got, n)
	}
}

// ArrayOfEither reads the head of an array that must have one of two lengths, and reports whether it has the first.
func (d *Dec) ArrayOfEither(first, second int) bool {
	got := d.Array()
	if got != first && got != second {
		d.fail("an array of %d items, not %d", got, second)
	}
	return got == first
}

// AtMap reports whether the next value is a map.
func (d *Dec) AtMap() bool { return d.peek()&0xe0 == majorMap }

// Map reads the head of a map and returns the number of its pairs.
func (d *Dec) Map() int { return d.count(majorMap, 2) }

// Pc reads the field pc of a frame; see [Frame].
func (d *Dec) Pc() int {
	n := d.Int()
	if n < Done || n > math.MaxInt32 {
		d.fail("continuation %d", n)
	}
	if d.remap != nil && d.remap.current != nil {
		return d.remap.current.PC
	}
	return int(n)
}

// Time reads a time.
func (d *Dec) Time() time.Time {
	if d.tag() != tagTime {
		d.fail("not a time")
	}
	pairs := d.Map()
	field := func(key int64) {
		if got := d.Int(); got != key {
			d.fail("field %d in a time", got)
		}
	}
	field(1)
	seconds := d.Int()
	field(-9)
	nanos := d.Uint()
	if nanos > 999_999_999 || pairs < 2 || pairs > 3 {
		d.fail("not a time")
	}
	t := time.Unix(seconds, int64(nanos)).UTC()
	if pairs == 3 {
		field(-10)
		if d.peek()&0xe0 == majorText {
			loc, err := loadLocation(d.String())
			if err != nil {
				d.fail("%v", err)
			}
			return t.In(loc)
		}
		d.ArrayOf(2)
		offset := d.Int()
		if offset < -1<<20 || offset > 1<<20 {
			d.fail("zone %d seconds from UTC", offset)
		}
		t = t.In(fixedZone(d.String(), int(offset)))
	}
	return t
}

// Location reads a location, or nil.
func (d *Dec) Location() *time.Location {
	if d.Nil() {
		return nil
	}
	return d.Time().Location()
}

// Panic reads a panic, or nil.
func (d *Dec) Panic() *Panic {
	if d.Nil() {
		return nil
	}
	traced := d.ArrayOfEither(5, 4)
	p := &Panic{Val: d.Any(), At: d.String(), Entity: d.String(), Method: d.String()}
	if traced {
		p.traceback = &traceback{inner: strings.Split(d.String(), "\n")}
	}
	if p.Val == nil {
		d.fail("a panic without a value")
	}
	return p
}

func (d *Dec) isTag(want uint64) bool {
	if d.peek()&0xe0 != majorTag {
		return false
	}
	i := d.i
	got := d.tag()
	d.i = i
	return got == want
}

func (d *Dec) tag() uint64 { return d.want(majorTag) }

// shareable reads a value that other places in the input may refer to. It calls one of two functions:
//
//   - The function first is for the value itself. It must read the value, and pass it to define with the given slot as soon
//     as the variable for it exists.
//   - The function again is for a reference. It gets the value that was defined earlier, and returns false if that has the
//     wrong type.
func (d *Dec) shareable(first func(slot int), again func(any) bool) {
	switch start := d.i; {
	case d.isTag(tagShareable):
		d.tag()
		slot, known := d.at[start]
		if !known {
			slot = len(d.shared)
			d.shared = append(d.shared, nil)
		} else if _, waits := d.shared[slot].(*skipped); !waits && d.shared[slot] != nil {
			d.Skip() // in a skipped value, but decoded already for a reference to it
			if !again(d.shared[slot]) {
				d.copyShared(slot, first, again)
			}
			return
		}
		first(slot)
	case d.isTag(tagShared):
		d.tag()
		n := d.Uint()
		if n >= uint64(len(d.shared)) || d.runs > 1 && (n >= uint64(len(d.starts)) || d.starts[n] > start) {
			d.fail("reference to a value that comes later")
		}
		if s, ok := d.shared[n].(*skipped); ok {
			end := d.i
			d.i, d.shared[n] = s.start, nil
			d.shareable(first, again)
			d.i = end
			return
		}
		if !again(d.shared[n]) {
			d.copyShared(int(n), first, again)
		}
	default:
		first(-1)
	}
}

// copyShared reads the shareable value with the given number once more, for a reference of another type. The functions are those of [Dec.shareable].
func (d *Dec) copyShared(slot int, first func(slot int), again func(any) bool) {
	if d.runs == 1 {
		panic(errLater)
	}
	for _, other := range append(d.copies[slot], slot) {
		if d.shared[other] == nil {
			d.fail("reference to a value that is not complete")
		}
		if again(d.shared[other]) {
			return
		}
	}
	end, other := d.i, len(d.shared)
	d.i, d.shared, d.copies[slot] = d.starts[slot], append(d.shared, nil), append(d.copies[slot], other)
	d.tag()
	first(other)
	d.i = end
}

// define records v under the number slot, so that references with this number can find it. A slot of -1 means that there
// are no references.
func (d *Dec) define(slot int, v any) {
	if slot >= 0 {
		d.shared[slot] = v
	}
}

// container is an array, map or tag of which Skip has not yet read all values.
type container struct {
	left  int // values still to come; in a map, keys and values
	isMap bool
	key   int    // start of the current key
	last  []byte // the previous key
}

// Skip reads the next value and drops it. It uses a loop because recursion could overflow the stack: Enc does not count
// structs as levels, so an encoding may have more than maxNesting levels.
func (d *Dec) Skip() {
	d.forget()
	var room [16]container
	in := room[:0]
	for {
		if c := d.skipHead(); c.left > 0 {
			in = append(in, c)
			continue
		}
		for len(in) > 0 && d.passed(&in[len(in)-1]) {
			in = in[:len(in)-1]
		}
		if len(in) == 0 {
			return
		}
	}
}

// skipHead reads the next value. If it is a container, skipHead reads only its head and returns the container.
func (d *Dec) skipHead() container {
	start := d.i
	switch major := d.peek() & 0xe0; major {
	case majorUint, majorNeg:
		d.head()
	case majorBytes, majorText:
		_ = d.stringBytes()
	case majorArray:
		return container{left: d.Array()}
	case majorMap:
		n := d.Map()
		return container{left: 2 * n, isMap: true, key: d.i}
	case majorTag:
		d.skipTag(start)
		return container{left: 1}
	default:
		switch b := d.peek(); b {
		case simpleFalse, simpleTrue, simpleNull:
			d.i++
		default:
			d.Float()
		}
	}
	return container{}
}

// passed records that another value in the container c was read, and checks the order of map keys. It reports whether c is
// now complete.
func (d *Dec) passed(c *container) bool {
	c.left--
	switch {
	case !c.isMap:
	case c.left%2 == 0: // a value was read; a key follows
		c.key = d.i
	default:
		this := d.b[c.key:d.i]
		if order := bytes.Compare(c.last, this); c.last != nil && (order > 0 || order == 0 && !bytes.Contains(this, encodedNaN)) {
			d.fail("map key at byte %d out of order", c.key)
		}
		c.last = this
	}
	return c.left == 0
}

// stringBytes reads a byte string or text string. Text must be valid UTF-8.
func (d *Dec) stringBytes() []byte {
	major := d.peek() & 0xe0
	b := d.take(d.count(major, 1))
	if major == majorText && !utf8.Valid(b) {
		d.fail("text that is not UTF-8")
	}
	return b
}

// encodedNaN is the encoding of NaN. Only map keys that contain it may occur more than once.
var encodedNaN = []byte{float16, 0x7e, 0x00}

// skipTag reads a tag that begins at the offset start. If other places in the input may refer to the tagged value, skipTag
// records where the value is.
func (d *Dec) skipTag(start int) {
	switch tag := d.tag(); {
	case (tag == tagHome || tag == tagField) && d.peek()&0xe0 == majorArray:
		head := d.i
		d.ArrayOf(2)
		if n := d.Uint(); d.homeAt != nil {
			d.homeAt[n] = d.i
		}
		d.i = head
		return
	case tag != tagShareable:
		return
	}
	if _, known := d.at[start]; !known {
		if d.at == nil {
			d.at = map[int]int{}
		}
		d.at[start] = len(d.shared)
		d.shared = append(d.shared, &skipped{start})
	}
}
