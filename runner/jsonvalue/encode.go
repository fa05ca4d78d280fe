// This file encodes values as JSON.

package jsonvalue

import (
	"bytes"
	"cmp"
	"encoding"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"math"
	"reflect"
	"slices"
	"strconv"
	"time"
	"unsafe"

	"github.com/stateful-entities/sfc/internal/query/refs"
	"github.com/stateful-entities/sfc/runner"
)

// Result returns the JSON form of a result, without unexported fields. It returns an *Error if the text is longer
// than limit bytes or nested deeper than MaxDepth, or if a marshaler of the program fails.
func (c *Codec) Result(v any, limit int) ([]byte, error) {
	return c.encode(v, limit, false)
}

// Variable returns the JSON form of the variable that p points to, in the form of [Codec.Result].
func (c *Codec) Variable(p any, limit int) ([]byte, error) { return c.variable(p, limit, false) }

// Argument returns the JSON form of the argument that p points to. It includes unexported fields, which arguments of processes may have.
func (c *Codec) Argument(p any, limit int) ([]byte, error) { return c.variable(p, limit, true) }

func (c *Codec) variable(p any, limit int, all bool) ([]byte, error) {
	v := reflect.ValueOf(p).Elem()
	if v.Kind() == reflect.Interface || all && v.Kind() == reflect.Pointer { // the value alone does not show an interface type, and looks like a state
		return c.encode(p, limit, all)
	}
	return c.encode(v.Interface(), limit, all)
}

// State returns the JSON form of the state that v points to. It is an object that includes unexported fields, at every
// depth. Tags apply as in encoding/json, so fields with the tag `json:"-"` are left out. If the struct has a marshaler
// from an embedded type, State does not use it. Errors are as for [Codec.Result].
func (c *Codec) State(v any, limit int) ([]byte, error) {
	return c.encode(v, limit, true)
}

func (c *Codec) encode(v any, limit int, all bool) (text []byte, err error) {
	e := c.encoder(limit, all)
	defer func() {
		p := recover()
		stop, stopped := runner.TakeStop()
		switch {
		case stopped: // even if the marshaler has recovered from the panic
			text, err = nil, &Error{Problem: "a JSON marshaller: " + stop.Message, TooLong: stop.Code == "LimitExceeded"}
		case p != nil:
			failed, ours := p.(*Error)
			if !ours { // a marshaler of the program has panicked
				failed = &Error{Problem: fmt.Sprintf("a JSON marshaller panicked: %v", p)}
			}
			text, err = nil, failed
		}
	}()
	x := reflect.ValueOf(v)
	switch {
	case v == nil:
		return []byte("null"), nil
	case e.all && x.Kind() == reflect.Pointer && !x.IsNil() && x.Elem().Kind() == reflect.Struct:
		e.enclose(place{x.UnsafePointer(), 0, x.Type()}, func() { e.structure(x.Elem(), true) })
	default:
		e.value(x, false)
	}
	e.check()
	text = append(make([]byte, 0, len(e.buf)), e.buf...)
	c.release(e)
	return text, nil
}

// encoder returns an encoder from the pool, or a new one.
func (c *Codec) encoder(limit int, all bool) *encoder {
	e, again := c.encoders.Get().(*encoder)
	if !again {
		e = &encoder{c: c, open: map[place]int{}}
	}
	e.limit, e.all, e.buf = limit, all, e.buf[:0]
	return e
}

// release puts an encoder back into the pool, unless its buffer is unusually large. An encoder that has failed must
// not be released.
func (c *Codec) release(e *encoder) {
	if cap(e.buf) <= 64<<10 {
		c.encoders.Put(e)
	}
}

// A place identifies a struct or an array, or the memory behind another pointer, a slice or a map. Every cycle in a value
// leads through such memory.
type place struct {
	at  unsafe.Pointer
	len int
	typ reflect.Type
}

type encoder struct {
	c     *Codec
	all   bool // include unexported fields
	limit int  // length of the text, in bytes
	buf   []byte
	level int           // number of open objects and arrays
	depth int           // number of enclosing values, pointers and interfaces included
	open  map[place]int // places that are being encoded, with the level outside of them
}

func (e *encoder) fail(format string, args ...any) {
	panic(&Error{Problem: fmt.Sprintf(format, args...)})
}

// exceed fails because the value exceeds a limit.
func (e *encoder) exceed(format string, args ...any) {
	panic(&Error{Problem: fmt.Sprintf(format, args...), TooLong: true})
}

func (e *encoder) check() {
	if len(e.buf) > e.limit {
		e.exceed("the JSON text passes %d bytes", e.limit)
	}
}

// maxValues limits how deeply values may be nested if pointers and interfaces count as levels. It is larger than MaxDepth,
// because these do not appear in the text.
const maxValues = 6 * MaxDepth

// value encodes v. addressable tells whether v would be addressable in encoding/json. As there, a marshaler with a pointer
// receiver is used only for an addressable value.
func (e *encoder) value(v reflect.Value, addressable bool) {
	if e.depth++; e.depth > maxValues {
		e.exceed("the value is nested deeper than %d", maxValues)
	}
	e.check()
	e.write(v, addressable)
	e.depth--
}

func (e *encoder) write(v reflect.Value, addressable bool) {
	t := v.Type()
	switch voice := e.c.voiceOf(t); {
	case t.Kind() == reflect.Interface:
		e.inside(v)
		return
	case voice == speaksAsRef:
		e.ref(refs.Of(v))
		return
	case (voice == speaks || voice == speaksByPointer && addressable) && e.marshalled(v, addressable):
		return
	case voice == formed:
		e.container(v)
		return
	case voice == recursive && v.CanAddr():
		e.enclose(place{v.Addr().UnsafePointer(), 0, t}, func() { e.plain(v, addressable) })
		return
	}
	e.plain(v, addressable)
}

// plain encodes a value whose type has no say in it.
func (e *encoder) plain(v reflect.Value, addressable bool) {
	switch t := v.Type(); t.Kind() {
	case reflect.Bool:
		e.buf = strconv.AppendBool(e.buf, v.Bool())
	case reflect.Int, reflect.Int8, reflect.Int16, reflect.Int32, reflect.Int64:
		e.buf = strconv.AppendInt(e.buf, v.Int(), 10)
	case reflect.Uint, reflect.Uint8, reflect.Uint16, reflect.Uint32, reflect.Uint64, reflect.Uintptr:
		e.buf = strconv.AppendUint(e.buf, v.Uint(), 10)
	case reflect.Float32, reflect.Float64:
		e.float(v)
	case reflect.String:
		if t == numberType {
			e.number(v.String())
		} else {
			e.string(v.String())
		}
	case reflect.Pointer:
		e.pointer(v)
	case reflect.Slice:
		e.slice(v)
	case reflect.Array:
		e.elements(v, addressable)
	case reflect.Map:
		e.mapping(v)
	case reflect.Struct:
		e.structure(v, addressable)
	default:
		e.fail("JSON has no form for a value of type %s", t)
	}
}

func (e *encoder) ref(r runner.Ref) {
	switch key := r.RefKey(); {
	case key == "":
		e.buf = append(e.buf, "null"...)
	case r.EntityType().IntKey:
		e.buf = append(e.buf, key...)
	default:
		e.string(key)
	}
}

// inside encodes the value in an interface.
func (e *encoder) inside(v reflect.Value) {
	if v.IsNil() {
		e.buf = append(e.buf, "null"...)
		return
	}
	if err, isError := v.Interface().(error); isError {
		e.string(err.Error())
		return
	}
	e.value(v.Elem(), false)
}

// A voice is the way in which the values of a type are encoded.
type voice uint8

const (
	silent          voice = iota // by this package
	recursive                    // by this package, for structs and arrays that may contain pointers to themselves
	formed                       // by this package, for tuples, sets and ordered maps
	speaksAsRef                  // as a reference
	speaks                       // by MarshalJSON or MarshalText
	speaksByPointer              // by such a method of the pointer type, if the value is addressable
)

// voiceOf returns the voice of a type. It caches the result, since finding it takes longer than encoding most values.
func (c *Codec) voiceOf(t reflect.Type) voice {
	if v, ok := c.voices.Load(t); ok {
		return v.(voice)
	}
	v := silent
	switch p := reflect.PointerTo(t); {
	case t.Kind() == reflect.Interface:
	case refs.Is(t):
		v = speaksAsRef
	case containerForm(t) != "":
		v = formed
	case t.Implements(jsonMarshaler) || t.Implements(textMarshaler) || t == locationType:
		v = speaks
	case t.Kind() != reflect.Pointer && (p.Implements(jsonMarshaler) || p.Implements(textMarshaler)):
		v = speaksByPointer
	case (t.Kind() == reflect.Struct || t.Kind() == reflect.Array) && reaches(t, t, map[reflect.Type]bool{}):
		v = recursive
	}
	c.voices.Store(t, v)
	return v
}

// reaches reports whether values of type t may lead to a value of the type to, other than themselves.
func reaches(t, to reflect.Type, seen map[reflect.Type]bool) bool {
	var parts []reflect.Type
	switch t.Kind() {
	case reflect.Interface:
		return true
	case reflect.Map:
		parts = append(parts, t.Key(), t.Elem())
	case reflect.Pointer, reflect.Slice, reflect.Array:
		parts = append(parts, t.Elem())
	case reflect.Struct:
		for i := range t.NumField() {
			parts = append(parts, t.Field(i).Type)
		}
	}
	return slices.ContainsFunc(parts, func(p reflect.Type) bool {
		if p == to || seen[p] {
			return p == to
		}
		seen[p] = true
		return reaches(p, to, seen)
	})
}

// marshalled encodes a value with the MarshalJSON or MarshalText method of its type. It returns false if v has no such
// method or is a nil pointer.
func (e *encoder) marshalled(v reflect.Value, addressable bool) bool {
	t := v.Type()
	if t.Kind() == reflect.Pointer && v.IsNil() {
		return false
	}
	if addressable && t.Kind() != reflect.Pointer && v.CanAddr() {
		// A type switch is faster than Type.Implements, because Go caches its result.
		switch p := v.Addr(); p.Interface().(type) {
		case json.Marshaler, encoding.TextMarshaler:
			v = p
		}
	}
	switch m := v.Interface().(type) {
	case json.Marshaler:
		text, err := m.MarshalJSON()
		if err != nil {
			e.fail("MarshalJSON of %s: %v", t, err)
		}
		var b bytes.Buffer
		if err := json.Compact(&b, text); err != nil {
			e.fail("MarshalJSON of %s: %v", t, err)
		}
		e.buf = append(e.buf, b.Bytes()...)
	case encoding.TextMarshaler:
		text, err := m.MarshalText()
		if err != nil {
			e.fail("MarshalText of %s: %v", t, err)
		}
		e.string(string(text))
	case *time.Location:
		e.string(m.String())
	default:
		return false
	}
	return true
}

var (
	jsonMarshaler = reflect.TypeFor[json.Marshaler]()
	textMarshaler = reflect.TypeFor[encoding.TextMarshaler]()
	locationType  = reflect.TypeFor[*time.Location]() // encoded as its name
)

// number encodes the text of a json.Number: as 0 if it is empty, and as a string if it is not a number.
func (e *encoder) number(text string) {
	switch {
	case text == "":
		e.buf = append(e.buf, '0')
	case isNumber(text):
		e.buf = append(e.buf, text...)
	default:
		e.string(text)
	}
}

// string encodes a string like encoding/json, but without the escapes for HTML.
func (e *encoder) string(s string) {
	if !isPlain(s) {
		e.buf = append(e.buf, quote(s)...)
		return
	}
	e.buf = append(e.buf, '"')
	e.buf = append(e.buf, s...)
	e.buf = append(e.buf, '"')
}

// isPlain reports whether s consists of printable ASCII characters other than quotes and backslashes, so that it
// needs no escapes. Most of a result is text, so this tests eight bytes at once: in every test below, a byte that is
// not plain sets its highest bit.
func isPlain(s string) bool {
	const ones, high = 0x0101010101010101, 0x8080808080808080 // in each byte
	for ; len(s) >= 8; s = s[8:] {
		x := uint64(s[0]) | uint64(s[1])<<8 | uint64(s[2])<<16 | uint64(s[3])<<24 |
			uint64(s[4])<<32 | uint64(s[5])<<40 | uint64(s[6])<<48 | uint64(s[7])<<56
		quote, backslash := x^ones*'"', x^ones*'\\' // zero in each byte that is one
		low := (x - ones*' ') | (quote - ones) | (backslash - ones)
		if (low|x|(x+ones))&high != 0 {
			return false
		}
	}
	for i := range len(s) {
		if c := s[i]; c < ' ' || c > '~' || c == '"' || c == '\\' {
			return false
		}
	}
	return true
}

func quote(s string) []byte {
	var b bytes.Buffer
	w := json.NewEncoder(&b)
	w.SetEscapeHTML(false)
	if err := w.Encode(s); err != nil {
		panic(err) // cannot happen: every string has a JSON form
	}
	return bytes.TrimSuffix(b.Bytes(), []byte("\n"))
}

func (e *encoder) float(v reflect.Value) {
	switch f := v.Float(); {
	case math.IsNaN(f):
		e.string("NaN")
	case math.IsInf(f, 1):
		e.string("+Inf")
	case math.IsInf(f, -1):
		e.string("-Inf")
	default:
		x := any(f)
		if v.Kind() == reflect.Float32 {
			x = float32(f)
		}
		text, err := json.Marshal(x)
		if err != nil {
			panic(err) // cannot happen: every finite number has a JSON form
		}
		e.buf = append(e.buf, text...)
	}
}

// enclose calls body to encode the memory that p identifies. If that memory is already being encoded, enclose writes a
// "$cycle" instead.
func (e *encoder) enclose(p place, body func()) {
	if outside, again := e.open[p]; again {
		e.buf = fmt.Appendf(e.buf, `{"$cycle":%d}`, e.level-outside)
		return
	}
	e.open[p] = e.level
	body()
	delete(e.open, p)
}

func (e *encoder) pointer(v reflect.Value) {
	if v.IsNil() {
		e.buf = append(e.buf, "null"...)
		return
	}
	if k := v.Type().Elem().Kind(); k == reflect.Struct || k == reflect.Array {
		e.value(v.Elem(), true)
		return
	}
	e.enclose(place{v.UnsafePointer(), 0, v.Type()}, func() { e.value(v.Elem(), true) })
}

func (e *encoder) slice(v reflect.Value) {
	switch {
	case v.IsNil():
		e.buf = append(e.buf, "null"...)
	case isBytes(v.Type()):
		e.buf = append(e.buf, '"')
		e.buf = base64.StdEncoding.AppendEncode(e.buf, v.Bytes())
		e.buf = append(e.buf, '"')
	case v.Len() == 0:
		e.buf = append(e.buf, "[]"...)
	default:
		e.enclose(place{v.UnsafePointer(), v.Len(), v.Type()}, func() { e.elements(v, true) })
	}
}

// isBytes reports whether a slice type is encoded in base64: its elements are bytes without a marshaler.
func isBytes(t reflect.Type) bool {
	p := reflect.PointerTo(t.Elem())
	return t.Elem().Kind() == reflect.Uint8 && !p.Implements(jsonMarshaler) && !p.Implements(textMarshaler)
}

// begin opens an object or array, and end closes it.
func (e *encoder) begin(c byte) {
	if e.level++; e.level > MaxDepth {
		e.exceed("the value is nested deeper than %d", MaxDepth)
	}
	e.buf = append(e.buf, c)
}

func (e *encoder) end(c byte) {
	e.level--
	e.buf = append(e.buf, c)
}

func (e *encoder) comma(first bool) {
	if !first {
		e.buf = append(e.buf, ',')
	}
}

func (e *encoder) elements(v reflect.Value, addressable bool) {
	e.begin('[')
	for i := range v.Len() {
		e.comma(i == 0)
		e.value(v.Index(i), addressable)
	}
	e.end(']')
}

// structure encodes a struct. Unexported fields can be accessed only in an addressable struct, so it copies any other struct
// first.
func (e *encoder) structure(v reflect.Value, addressable bool) {
	if !v.CanAddr() {
		at := reflect.New(v.Type()).Elem()
		at.Set(v)
		v = at
	}
	e.begin('{')
	first := true
	for _, f := range e.c.fieldsOf(v.Type(), e.all) {
		x, ok := reach(v, f.index)
		if !ok || f.omitEmpty && isEmpty(x) || f.omitZero && isZero(x) {
			continue
		}
		e.comma(first)
		first = false
		e.buf = append(e.buf, f.key...)
		e.fieldValue(x, f.quoted, addressable || len(f.index) > 1 && throughPointer(v.Type(), f.index))
	}
	e.end('}')
}

// fieldValue encodes the value of a field. If quoted is set, the field's tag has the option "string", and the JSON form
// of the value is written as a string.
func (e *encoder) fieldValue(x reflect.Value, quoted, addressable bool) {
	if !quoted || x.Kind() == reflect.Pointer && x.IsNil() {
		e.value(x, addressable)
		return
	}
	start := len(e.buf)
	e.value(x, addressable)
	if text := string(e.buf[start:]); text[0] != '"' || reflect.Indirect(x).Kind() == reflect.String {
		e.buf = append(e.buf[:start], quote(text)...)
	}
}

// reach returns the field of v at an index path, and makes it accessible even if it is unexported. It returns false if the
// path leads through a nil pointer.
func reach(v reflect.Value, index []int) (reflect.Value, bool) {
	for n, i := range index {
		if n > 0 && v.Kind() == reflect.Pointer {
			if v.IsNil() {
				return reflect.Value{}, false
			}
			v = v.Elem()
		}
		f := v.Field(i)
		// Package reflect does not allow access to the methods of an unexported field. A new value at its address
		// does.
		v = reflect.NewAt(f.Type(), unsafe.Pointer(f.UnsafeAddr())).Elem()
	}
	return v, true
}

func throughPointer(t reflect.Type, index []int) bool {
	for _, i := range index[:len(index)-1] {
		if t = t.Field(i).Type; t.Kind() == reflect.Pointer {
			return true
		}
	}
	return false
}

func isEmpty(v reflect.Value) bool {
	switch v.Kind() {
	case reflect.Array, reflect.Map, reflect.Slice, reflect.String:
		return v.Len() == 0
	case reflect.Struct:
		return false
	}
	return v.IsZero()
}

func isZero(v reflect.Value) bool {
	if z, ok := v.Interface().(interface{ IsZero() bool }); ok {
		if v.Kind() == reflect.Pointer && v.IsNil() {
			return true
		}
		return z.IsZero()
	}
	if v.CanAddr() {
		if z, ok := v.Addr().Interface().(interface{ IsZero() bool }); ok {
			return z.IsZero()
		}
	}
	return v.IsZero()
}

func (e *encoder) mapping(v reflect.Value) {
	switch {
	case v.IsNil():
		e.buf = append(e.buf, "null"...)
	case textKey(v.Type().Key()):
		e.enclose(place{v.UnsafePointer(), 0, v.Type()}, func() { e.object(v) })
	default:
		e.enclose(place{v.UnsafePointer(), 0, v.Type()}, func() { e.pairs(v) })
	}
}

// textKey reports whether a map with keys of type t is encoded as an object.
func textKey(t reflect.Type) bool {
	if t.Kind() == reflect.Interface {
		return false
	}
	k := t.Kind()
	return k == reflect.String || refs.IsPlain(t) || t.Implements(textMarshaler) || k >= reflect.Int && k <= reflect.Uintptr
}

func keyText(k reflect.Value) (string, error) {
	if k.Kind() == reflect.String { // includes references
		return k.String(), nil
	}
	if refs.IsPlain(k.Type()) {
		return refs.Of(k).RefKey(), nil
	}
	if m, ok := k.Interface().(encoding.TextMarshaler); ok {
		if k.Kind() == reflect.Pointer && k.IsNil() {
			return "", nil
		}
		text, err := m.MarshalText()
		return string(text), err
	}
	if k.CanInt() {
		return strconv.FormatInt(k.Int(), 10), nil
	}
	return strconv.FormatUint(k.Uint(), 10), nil
}

func (e *encoder) object(v reflect.Value) {
	type entry struct {
		name  string
		value reflect.Value
	}
	var entries []entry
	for it := v.MapRange(); it.Next(); {
		name, err := keyText(it.Key())
		if err != nil {
			e.fail("MarshalText of %s: %v", v.Type().Key(), err)
		}
		entries = append(entries, entry{name, it.Value()})
	}
	slices.SortFunc(entries, func(a, b entry) int { return cmp.Compare(a.name, b.name) })
	e.begin('{')
	for i, x := range entries {
		e.comma(i == 0)
		e.string(x.name)
		e.buf = append(e.buf, ':')
		e.value(x.value, false)
	}
	e.end('}')
}

// pairs encodes a map whose keys have no text form as [[key, value], …]. The order is false before true, numbers by
// value with NaN first, and other keys by their JSON text.
func (e *encoder) pairs(v reflect.Value) {
	type entry struct {
		key        reflect.Value
		text, rest []byte
	}
	var entries []entry
	start := len(e.buf)
	e.begin('[')
	for it := v.MapRange(); it.Next(); {
		e.begin('[')
		at := len(e.buf)
		e.value(it.Key(), false)
		text := slices.Clone(e.buf[at:])
		at = len(e.buf)
		e.buf = append(e.buf, ',')
		e.value(it.Value(), false)
		e.end(']')
		entries = append(entries, entry{it.Key(), text, slices.Clone(e.buf[at:])})
	}
	slices.SortStableFunc(entries, func(a, b entry) int {
		return cmp.Or(compareNumbers(a.key, b.key), bytes.Compare(a.text, b.text), bytes.Compare(a.rest, b.rest))
	})
	e.buf = append(e.buf[:start], '[')
	for i, x := range entries {
		e.comma(i == 0)
		e.buf = append(e.buf, '[')
		e.buf = append(append(e.buf, x.text...), x.rest...)
	}
	e.end(']')
}

func compareNumbers(a, b reflect.Value) int {
	if a.CanFloat() {
		return cmp.Compare(a.Float(), b.Float())
	}
	return 0 // bools and others are sorted by their text
}
