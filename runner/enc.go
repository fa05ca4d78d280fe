// This file writes values as deterministic CBOR (RFC 8949, section 4.2.1).

package runner

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"reflect"
	"slices"
	"strings"
	"sync"
	"time"
	"unicode/utf8"
)

// Major types, as bits of an initial byte.
const (
	majorUint  = 0 << 5
	majorNeg   = 1 << 5
	majorBytes = 2 << 5
	majorText  = 3 << 5
	majorArray = 4 << 5
	majorMap   = 5 << 5
	majorTag   = 6 << 5
	majorOther = 7 << 5
)

// Simple values and floating-point numbers, as initial bytes.
const (
	simpleFalse = majorOther | 20
	simpleTrue  = majorOther | 21
	simpleNull  = majorOther | 22
	float16     = majorOther | 25
	float32b    = majorOther | 26
	float64b    = majorOther | 27
)

// Tags. Value sharing is specified at https://cbor.schmorp.de/value-sharing, extended time in RFC 9581. The other
// tags are our own, from the range that needs no registration.
const (
	tagShareable = 28
	tagShared    = 29
	tagTime      = 1001
	tagWindow    = 83070 // [array, offset, length, capacity]: a slice of a part of an array
	tagPairs     = 83071 // [key, value, key, value …]: a map whose keys may hold pointers
	tagHome      = 83072 // [number, array]: an array with a home (see share.go); number: a reference to it
	tagField     = 83073 // [number, [value]]: a field that is the home of its value, an array of one element
	tagList      = 83075 // [lost, length, each, bytes]: a list in pages; see List
	tagTable     = 83076 // [length, pages, each, bytes]: a map in pages; see Table
	tagConstant  = 83077 // name of what a pointer points to, or [name of the first element, slice]; see constants.go
	tagSpare     = 83078 // [n, array]: an array that ends with n more elements, all zero; see capacity.go
	tagRoomyList = 83079 // [lost, length, each, room, spare, bytes]: a list in pages with capacity behind its length
	tagInner     = 83074 // a slice: a pointer to its first element or, for pointers to arrays, to all of them
)

// maxNesting bounds how deeply lists, maps and pointers may be nested, so that encoding does not overflow the stack. For
// example, a linked list with more elements cannot be encoded.
const maxNesting = 50_000

// An Enc encodes values. Generated code calls its methods in a fixed order for each type, and those of [Dec] in the
// same order.
//
// If Graph is set, slices, maps and pointers that are reached by several paths are written once. The calls then run
// twice: a first pass writes nothing and finds out what is shared (see share.go). Both passes must meet the same
// memory, so code must not allocate slices, maps or pointers while it encodes.
type Enc struct {
	Graph  bool
	ByName bool // all structs are written with the names of their fields

	p      *Program
	t      *Thread // charged for ranging over maps; may be nil
	buf    []byte
	limit  int                 // maximum length of the encoding, in bytes
	looked int                 // cost of the first pass, in items
	clip   bool                // drop the room behind slices, except where other slices have elements
	depth  int                 // of nesting
	alike  map[uintptr]uintptr // see windowAt
	share  sharing
	plain  map[reflect.Type]bool // results of isPlain
	pages  *pageWriter           // set if large lists and maps are written in pages
	tagged int                   // number of tags that were written and that show shared memory

	constants  *constants // set if pointers to the memory of package variables are written by name
	inherited  bool       // see Inherited
	pointedTo  int        // offset in buf of the last field that a pointer refers to
	capacities bool       // the slices of Program.Capacities keep their capacity, even if clip is set
	spare      uintptr    // bytes of such capacity that the encoding describes, but does not contain
}

// maxEncoded is the maximum length in bytes of an encoding for which the request sets no limit. Without it, even a small
// value could have an enormous encoding. An example is a chain of 60 structs, each with two pointers to the next one:
// outside a graph, the last struct is written once for each of the 2^59 paths to it.
const maxEncoded = 64 << 20

// newEnc returns an encoder with the limit maxEncoded.
func newEnc(p *Program) *Enc { return &Enc{p: p, limit: maxEncoded, alike: p.alike()} }

// errTooLong means that an encoding is longer than its limit.
var errTooLong = errors.New("the encoding is too long")

// An EncodeError means that a value has no encoding.
type EncodeError struct{ Why string }

// Error returns the message.
func (e *EncodeError) Error() string { return "cannot encode " + e.Why }

func (e *Enc) fail(format string, args ...any) { panic(&EncodeError{fmt.Sprintf(format, args...)}) }

// encode returns the encoding of what the function write writes. For a graph, it calls write twice. If clip is set, it drops the room between the length of a
// slice and its capacity, except where other slices have elements: there an append to the slice must change these. The result is valid until the next
// call. The error is errTooLong if the encoding is longer than limit bytes.
func (e *Enc) encode(graph, clip bool, limit int, write func(*Enc)) ([]byte, error) {
	e.Graph, e.clip, e.buf, e.depth, e.limit, e.looked, e.spare = graph, clip, e.buf[:0], 0, limit, 0, 0
	e.pointedTo = -1
	err := e.attempt(func() {
		if graph {
			e.learn(write)
		}
		write(e)
	})
	if err == nil && len(e.buf) > limit {
		err = errTooLong
	}
	if err != nil {
		return nil, err
	}
	return e.buf, nil
}

// learn runs the first pass, which finds out what memory is shared.
func (e *Enc) learn(write func(*Enc)) {
	e.inherited = e.p != nil && e.p.inherited.Load()
	e.share.begin()
	write(e)
	e.share.learned()
}

// attempt runs f and turns its panic into an error: an [*EncodeError] if a value has no encoding, a [Stop] if values are
// nested too deeply, or errTooLong.
func (e *Enc) attempt(f func()) (err error) {
	defer func() {
		switch r := recover().(type) {
		case nil:
			return
		case *EncodeError:
			err = r
		case Stop:
			err = r
		case error:
			if r != errTooLong {
				panic(r)
			}
			err = r
		default:
			panic(r)
		}
		e.share.scan = false
	}()
	f()
	return nil
}

// Encode returns the encoding of what the function write writes, of at most 64 MiB. Set graph if the values may share
// memory; write is then called twice.
func (p *Program) Encode(graph bool, write func(*Enc)) ([]byte, error) {
	e := encoders.Get().(*Enc)
	e.p, e.alike = p, p.alike()
	b, err := e.encode(graph, true, maxEncoded, write)
	if cap(e.buf) <= maxPooledBuffer {
		b, *e = slices.Clone(b), Enc{buf: e.buf}
		encoders.Put(e)
	}
	return b, err
}

// encoders has encoders that are zero except for a buffer of at most maxPooledBuffer bytes.
var encoders = sync.Pool{New: func() any { return new(Enc) }}

const maxPooledBuffer = 16 << 10

// scanning reports whether this is the first pass, which writes nothing.
func (e *Enc) scanning() bool { return e.share.scan }

// writes reports whether the next item must be written. It returns false in the first pass, in which it counts the item, and
// fails if there are too many: the first pass writes nothing, so the limit on the length of the encoding cannot end it.
func (e *Enc) writes() bool {
	if e.share.scan {
		e.looked++
	}
	if e.looked/16 > e.limit && e.share.scan || len(e.buf) > e.limit {
		panic(errTooLong)
	}
	return !e.share.scan
}

// head writes an initial byte with its argument, in the shortest form.
func (e *Enc) head(major byte, n uint64) {
	if !e.writes() {
		return
	}
	if major >= majorBytes && major <= majorMap && n > uint64(e.limit) {
		panic(errTooLong) // every item takes at least one byte
	}
	switch {
	case n < 24:
		e.buf = append(e.buf, major|byte(n))
	case n <= math.MaxUint8:
		e.buf = append(e.buf, major|24, byte(n))
	case n <= math.MaxUint16:
		e.buf = append(e.buf, major|25, byte(n>>8), byte(n))
	case n <= math.MaxUint32:
		e.buf = binary.BigEndian.AppendUint32(append(e.buf, major|26), uint32(n))
	default:
		e.buf = binary.BigEndian.AppendUint64(append(e.buf, major|27), n)
	}
}

func (e *Enc) bytes(b ...byte) {
	if e.writes() {
		e.buf = append(e.buf, b...)
	}
}

// Bool writes a boolean.
func (e *Enc) Bool(b bool) {
	if b {
		e.bytes(simpleTrue)
	} else {
		e.bytes(simpleFalse)
	}
}

// Int writes a signed integer.
func (e *Enc) Int(n int64) {
	if n >= 0 {
		e.head(majorUint, uint64(n))
	} else {
		e.head(majorNeg, uint64(^n))
	}
}

// Uint writes an unsigned integer.
func (e *Enc) Uint(n uint64) { e.head(majorUint, n) }

// Float writes a floating-point number in the shortest form that keeps its value. All NaNs have the same encoding.
func (e *Enc) Float(f float64) {
	if !e.writes() {
		return
	}
	if f != f {
		e.buf = append(e.buf, float16, 0x7e, 0x00)
		return
	}
	f32 := float32(f)
	if float64(f32) != f {
		e.buf = binary.BigEndian.AppendUint64(append(e.buf, float64b), math.Float64bits(f))
		return
	}
	if h, ok := toFloat16(f32); ok {
		e.buf = append(e.buf, float16, byte(h>>8), byte(h))
		return
	}
	e.buf = binary.BigEndian.AppendUint32(append(e.buf, float32b), math.Float32bits(f32))
}

// Float32 writes a 32-bit floating-point number.
func (e *Enc) Float32(f float32) { e.Float(float64(f)) }

// Complex writes a complex number as an array of its parts.
func (e *Enc) Complex(c complex128) {
	e.Array(2)
	e.Float(real(c))
	e.Float(imag(c))
}

// String writes a text string, or a byte string if s is not valid UTF-8.
func (e *Enc) String(s string) {
	if !e.writes() {
		return
	}
	if utf8.ValidString(s) {
		e.head(majorText, uint64(len(s)))
	} else {
		e.head(majorBytes, uint64(len(s)))
	}
	e.buf = append(e.buf, s...)
}

// Ref writes the key of a reference. The nil reference has the key "".
func (e *Enc) Ref(key string) { e.String(key) }

// Nil writes nil.
func (e *Enc) Nil() { e.bytes(simpleNull) }

// Array writes the head of an array of n items.
func (e *Enc) Array(n int) { e.head(majorArray, uint64(n)) }

// Map writes the head of a map of n pairs. The pairs must follow in the bytewise order of their encoded keys.
func (e *Enc) Map(n int) { e.head(majorMap, uint64(n)) }

func (e *Enc) tag(n uint64) {
	if n != tagTime && n != tagWindow && n != tagSpare {
		e.tagged++
	}
	e.head(majorTag, n)
}

// Pc writes the field pc of a frame; see [Frame].
func (e *Enc) Pc(pc int) { e.Int(int64(pc)) }

// Time writes a time as an extended time of RFC 9581: seconds since 1970, nanoseconds and, for fixed zones other than
// UTC, the offset and name of the zone. Times in other locations cannot be encoded, because the rules of their zones
// are not part of the program.
func (e *Enc) Time(t time.Time) {
	name, offset := t.Zone()
	_, end := t.ZoneBounds()
	utc, loaded := t.Location() == time.UTC, isLoaded(t.Location())
	if start, _ := t.ZoneBounds(); !utc && !loaded && !(start.IsZero() && end.IsZero()) {
		e.fail("a time in the location %q: only UTC, fixed zones and those of time.LoadLocation have an encoding", t.Location())
	}
	e.tag(tagTime)
	if utc {
		e.Map(2)
	} else {
		e.Map(3)
	}
	e.Int(1)
	e.Int(t.Unix())
	e.Int(-9)
	e.Int(int64(t.Nanosecond()))
	if loaded {
		e.Int(-10)
		e.String(t.Location().String())
	} else if !utc {
		e.Int(-10)
		e.Array(2)
		e.Int(int64(offset))
		e.String(name)
	}
}

// Location writes a location, or nil.
func (e *Enc) Location(l *time.Location) {
	if l == nil {
		e.Nil()
	} else {
		e.Time(time.Unix(0, 0).In(l))
	}
}

// Panic writes a panic, or nil.
func (e *Enc) Panic(p *Panic) {
	if p == nil {
		e.Nil()
		return
	}
	lines := p.traceback.lines()
	e.Array(4 + min(len(lines), 1))
	e.Any(p.Val)
	e.String(p.At)
	e.String(p.Entity)
	e.String(p.Method)
	if len(lines) > 0 {
		e.String(strings.Join(lines, "\n"))
	}
}

// enter counts a level of nesting, and panics with a [Stop] if there are more than maxNesting. It must be called before
// the elements of a slice or map, or the target of a pointer, are written. Afterwards, leave must be called.
func (e *Enc) enter() {
	if e.depth++; e.depth > maxNesting {
		panic(exceeded("levels of nesting", maxNesting))
	}
}

func (e *Enc) leave() { e.depth-- }

// unknown fails with an error that names the type of v, because values of this type have no encoding.
func (e *Enc) unknown(v any) { e.fail("a value of type %s", reflect.TypeOf(v)) }

// toFloat16 returns f in half precision. It returns false if that changes the value.
func toFloat16(f float32) (uint16, bool) {
	b := math.Float32bits(f)
	sign := uint16(b >> 16 & 0x8000)
	exp := int(b>>23&0xff) - 127
	frac := b & 0x7fffff
	switch {
	case exp == 128: // infinity; the caller has handled NaN
		return sign | 0x7c00, true
	case f == 0:
		return sign, true
	case exp >= -14 && exp <= 15 && frac&0x1fff == 0:
		return sign | uint16(exp+15)<<10 | uint16(frac>>13), true
	case exp >= -24 && exp < -14: // subnormal: the value must be a multiple of 2^-24
		full := frac | 0x800000
		shift := uint(-1 - exp) // the value is full * 2^(exp-23), written in units of 2^-24
		if full&(1<<shift-1) == 0 {
			return sign | uint16(full>>shift), true
		}
	}
	return 0, false
}

// fromFloat16 returns the value of a half-precision number.
func fromFloat16(h uint16) float64 {
	exp, frac := int(h>>10&0x1f), float64(h&0x3ff)
	var v float64
	switch exp {
	case 0:
		v = math.Ldexp(frac, -24)
	case 31:
		if frac != 0 {
			return math.NaN()
		}
		v = math.Inf(1)
	default:
		v = math.Ldexp(1024+frac, exp-25)
	}
	if h&0x8000 != 0 {
		v = -v
	}
	return v
}
