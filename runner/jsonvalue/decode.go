// This file decodes JSON.

package jsonvalue

import (
	"encoding"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/stateful-entities/sfc/runner"
)

// Decode reads one JSON value into the variable that into points to. An error is of type *Error, and its Path begins with
// name. Unlike encoding/json, Decode refuses unknown fields, fields that occur twice, and values of another type than
// expected.
func (c *Codec) Decode(text []byte, name string, into any) error {
	return c.read(text, func(d *decoder) {
		d.within(variable(name), func() { d.value(reflect.ValueOf(into).Elem()) })
	})
}

// read calls body with a decoder for text. The decoder reports errors by panicking with an *Error, which read
// returns.
func (c *Codec) read(text []byte, body func(*decoder)) (err error) {
	if !utf8.Valid(text) {
		return &Error{Problem: "the text is not valid UTF-8"}
	}
	if !json.Valid(text) { // checks the syntax, the nesting, and that nothing follows the value
		return &Error{Problem: "invalid JSON: " + syntax(json.Unmarshal(text, new(json.RawMessage)))}
	}
	d := &decoder{c: c, json: reader{text: text}, memory: &memory{granted: freeMemory}}
	defer func() {
		p := recover()
		stop, stopped := runner.TakeStop()
		switch {
		case d.memory.refused != nil:
			err = d.memory.refused
		case stopped: // even if the unmarshaler has recovered from the panic
			err = &Error{Path: d.where(), Problem: "cannot be read: " + stop.Message, Unavailable: stop.Code == "Unavailable"}
		case p != nil:
			failed, ours := p.(*Error)
			if !ours { // an unmarshaler of the program has panicked
				failed = &Error{Path: d.where(), Problem: fmt.Sprintf("cannot be read: %v", p)}
			}
			err = failed
		}
	}()
	body(d)
	return nil
}

func syntax(err error) string {
	var s *json.SyntaxError
	if errors.As(err, &s) {
		return fmt.Sprintf("%v at byte %d", err, s.Offset)
	}
	return err.Error()
}

type decoder struct {
	c      *Codec
	json   reader
	path   []step
	memory *memory
	client bool // the text comes from a client, who may not name internal entities
	named  bool // the client has named the type of this value or of one around it
}

// memory counts the bytes that decoded values take, approximately.
type memory struct {
	used, granted int
	grow          func(bytes int) error // asked for more than granted; nil if there is no limit
	refused       error                 // what grow has returned
}

// freeMemory is how many bytes may be used before memory.grow is called, and for how many it is called at once.
const freeMemory = 64 << 10

// take counts n bytes before they are allocated.
func (m *memory) take(n int) {
	if m.used += n; m.used <= m.granted || m.grow == nil {
		return
	}
	more := max(m.used-m.granted, freeMemory)
	if m.refused = m.grow(more); m.refused != nil {
		panic(m.refused)
	}
	m.granted += more
}

func (d *decoder) fail(format string, args ...any) {
	panic(&Error{Path: d.where(), Problem: fmt.Sprintf(format, args...)})
}

// A step leads from a value to one inside it. Its text is only needed for errors.
type step struct {
	form  string // format of the text; it has one verb
	name  string
	index int // used instead of name if the format is that of element
}

func variable(name string) step { return step{form: "%s", name: name} }
func member(key string) step    { return step{form: "[%q]", name: key} }
func element(i int) step        { return step{form: elementForm, index: i} }

const elementForm = "[%d]"

// where returns the path to the current value.
func (d *decoder) where() string {
	var path strings.Builder
	for _, s := range d.path {
		if s.form == elementForm {
			fmt.Fprintf(&path, s.form, s.index)
		} else {
			fmt.Fprintf(&path, s.form, s.name)
		}
	}
	return strings.TrimPrefix(path.String(), ".")
}

// within calls body with s appended to the path that errors report.
func (d *decoder) within(s step, body func()) {
	d.path = append(d.path, s)
	body()
	d.path = d.path[:len(d.path)-1]
}

func (d *decoder) token() json.Token {
	token := d.json.token()
	if text, ok := token.(string); ok {
		d.memory.take(len(text))
	}
	return token
}

func (d *decoder) name() string { return d.token().(string) }

// describe returns a token in a short form, for messages.
func describe(t json.Token) string {
	switch x := t.(type) {
	case json.Delim:
		if x == '[' {
			return "an array"
		}
		return "an object"
	case string:
		if len(x) > 40 {
			return "a string of " + strconv.Itoa(len(x)) + " bytes"
		}
		return strconv.Quote(x)
	case nil:
		return "null"
	case json.Number:
		if len(x) > 40 {
			return "a number of " + strconv.Itoa(len(x)) + " characters"
		}
	}
	return fmt.Sprint(t)
}

func plural(n int, what string) string {
	if n == 1 {
		return "1 " + what
	}
	return fmt.Sprintf("%d %ss", n, what)
}

func listed(names []string) string {
	if len(names) == 0 {
		return "none"
	}
	return strings.Join(names, ", ")
}

// value decodes the next value into v, which must be settable.
func (d *decoder) value(v reflect.Value) {
	t := v.Type()
	switch {
	case t.Kind() == reflect.Interface:
		d.inside(v)
		return
	case d.c.strict && d.strictValue(v):
		return
	case t.Implements(refType):
		d.ref(v)
		return
	case d.unmarshalled(v):
		return
	case t.Kind() == reflect.Struct:
		d.structure(v)
		return
	case t.Kind() == reflect.Pointer:
		d.pointer(v)
		return
	case t.Kind() == reflect.Map:
		d.mapping(v)
		return
	case t.Kind() == reflect.Slice && !isBytes(t):
		d.slice(v)
		return
	case t.Kind() == reflect.Array:
		d.array(v)
		return
	}
	d.scalar(v, d.token())
}

// scalar sets v, a bool, number, string or []byte, from one token.
func (d *decoder) scalar(v reflect.Value, token json.Token) {
	switch k := v.Kind(); {
	case k == reflect.Bool:
		b, ok := token.(bool)
		if !ok {
			d.fail("want true or false, got %s", describe(token))
		}
		v.SetBool(b)
	case v.Type() == numberType:
		v.SetString(d.number(token))
	case k == reflect.String:
		s, ok := token.(string)
		if !ok {
			d.fail("want a string, got %s", describe(token))
		}
		v.SetString(s)
	case v.CanInt():
		n, err := strconv.ParseInt(d.integer(token), 10, 64)
		if err != nil || v.OverflowInt(n) {
			d.fail("%s is out of range for %s", describe(token), k)
		}
		v.SetInt(n)
	case v.CanUint():
		n, err := strconv.ParseUint(d.integer(token), 10, 64)
		if err != nil || v.OverflowUint(n) {
			d.fail("%s is out of range for %s", describe(token), k)
		}
		v.SetUint(n)
	case v.CanFloat():
		v.SetFloat(d.float(token, v.Type().Bits()))
	case k == reflect.Slice:
		d.bytes(v, token)
	default:
		d.fail("a value of type %s cannot be given", v.Type())
	}
}

// integer returns the decimal text of an integer. The token is a number or a string.
func (d *decoder) integer(token json.Token) string {
	var text string
	switch x := token.(type) {
	case json.Number:
		text = string(x)
	case string:
		text = x
	}
	if !isInteger(text) {
		d.fail("want an integer, got %s", describe(token))
	}
	if text == "-0" {
		return "0"
	}
	return text
}

// isInteger reports whether text is an integer in JSON syntax.
func isInteger(text string) bool {
	digits := strings.TrimPrefix(text, "-")
	if digits == "" || len(digits) > 1 && digits[0] == '0' {
		return false
	}
	return strings.Trim(digits, "0123456789") == ""
}

// number returns the text of a number. The token is a number or a string.
func (d *decoder) number(token json.Token) string {
	switch x := token.(type) {
	case json.Number:
		return string(x)
	case string:
		if isNumber(x) {
			return x
		}
	}
	d.fail("want a number, got %s", describe(token))
	return ""
}

// isNumber reports whether text is a number in JSON syntax.
func isNumber(text string) bool {
	return text != "" && (text[0] == '-' || text[0] >= '0' && text[0] <= '9') && text[len(text)-1] > ' ' && json.Valid([]byte(text))
}

func (d *decoder) float(token json.Token, bits int) float64 {
	switch x := token.(type) {
	case json.Number:
		f, err := strconv.ParseFloat(string(x), bits)
		if err != nil {
			d.fail("%s is out of range for a float%d", describe(token), bits)
		}
		return f
	case string:
		switch x {
		case "NaN":
			return math.NaN()
		case "+Inf", "Inf":
			return math.Inf(1)
		case "-Inf":
			return math.Inf(-1)
		}
	}
	d.fail("want a number, got %s", describe(token))
	return 0
}

func (d *decoder) bytes(v reflect.Value, token json.Token) {
	switch x := token.(type) {
	case nil:
		v.SetZero()
		return
	case string:
		b, err := base64.StdEncoding.Strict().DecodeString(x)
		if err == nil {
			d.memory.take(len(b))
			v.SetBytes(b)
			return
		}
	}
	d.fail("want bytes in base64, got %s", describe(token))
}

// ref decodes a reference: its key, or null.
func (d *decoder) ref(v reflect.Value) {
	ty := v.Interface().(runner.Ref).EntityType()
	token := d.token()
	if token == nil {
		v.SetZero()
		return
	}
	v.SetString(d.refKey(ty, token))
}

// refKey returns the key of a reference to an entity of type ty. The token is a string or, for integer keys, also a
// number.
func (d *decoder) refKey(ty *runner.EntityType, token json.Token) string {
	if d.named && ty.Internal { // the parameters of the function do not promise such references
		d.fail("no reference is possible here")
	}
	key, ok := token.(string)
	if n, isNumber := token.(json.Number); isNumber && ty.IntKey {
		key, ok = string(n), true
	}
	switch {
	case !ok && ty.IntKey:
		d.fail("want the key of %s, an integer, got %s", ty.Name, describe(token))
	case !ok:
		d.fail("want the key of %s, a string, got %s", ty.Name, describe(token))
	}
	if why := ty.KeyFault(key); why != "" {
		d.fail("%s: %s", ty.Name, why)
	}
	return key
}

var (
	jsonUnmarshaler = reflect.TypeFor[json.Unmarshaler]()
	textUnmarshaler = reflect.TypeFor[encoding.TextUnmarshaler]()
)

// unmarshalled decodes the next value with the UnmarshalJSON or UnmarshalText method of v's type. If the type has no such
// method or is a pointer type, unmarshalled reads nothing and returns false.
func (d *decoder) unmarshalled(v reflect.Value) bool {
	t := v.Type()
	if t.Kind() == reflect.Pointer { // pointer decodes the element, which may have the method
		return false
	}
	p := reflect.PointerTo(t)
	switch {
	case p.Implements(jsonUnmarshaler):
		raw := d.json.raw()
		d.memory.take(len(raw))
		if err := v.Addr().Interface().(json.Unmarshaler).UnmarshalJSON(raw); err != nil {
			d.fail("%v", err)
		}
	case p.Implements(textUnmarshaler):
		token := d.token()
		s, ok := token.(string)
		if !ok {
			d.fail("want a string, got %s", describe(token))
		}
		if err := v.Addr().Interface().(encoding.TextUnmarshaler).UnmarshalText([]byte(s)); err != nil {
			d.fail("%v", err)
		}
	default:
		return false
	}
	runner.InZones(nil, v.Addr().Interface())
	return true
}

func (d *decoder) pointer(v reflect.Value) {
	if d.json.peek() == 'n' {
		d.token()
		v.SetZero()
		return
	}
	if v.Type() == locationType {
		var name string
		d.value(reflect.ValueOf(&name).Elem())
		loc, err := runner.LoadLocation(nil, name)
		if err != nil {
			d.fail("%v", err)
		}
		v.Set(reflect.ValueOf(loc))
		return
	}
	d.memory.take(int(v.Type().Elem().Size()))
	p := reflect.New(v.Type().Elem())
	d.value(p.Elem())
	v.Set(p)
}

func (d *decoder) slice(v reflect.Value) {
	token := d.token()
	if token == nil {
		v.SetZero()
		return
	}
	d.open(token, '[', "an array")
	out := reflect.MakeSlice(v.Type(), 0, 0)
	for i := 0; d.json.more(); i++ {
		d.memory.take(2 * int(v.Type().Elem().Size())) // the list grows by more than one element at a time
		e := reflect.New(v.Type().Elem()).Elem()
		d.within(element(i), func() { d.value(e) })
		out = reflect.Append(out, e)
	}
	d.token()
	v.Set(out.Slice3(0, out.Len(), out.Len()))
}

func (d *decoder) array(v reflect.Value) {
	d.open(d.token(), '[', "an array")
	n := 0
	for ; d.json.more(); n++ {
		if n >= v.Len() {
			d.json.raw()
			continue
		}
		d.within(element(n), func() { d.value(v.Index(n)) })
	}
	d.token()
	if n != v.Len() {
		d.fail("want %s, got %d", plural(v.Len(), "element"), n)
	}
}

func (d *decoder) open(token json.Token, want json.Delim, what string) {
	if token != want {
		d.fail("want %s, got %s", what, describe(token))
	}
}

func (d *decoder) structure(v reflect.Value) {
	d.open(d.token(), '{', "an object")
	// An unexported embedded struct cannot be set. It is already zero, because the struct around it
	// has been cleared.
	if v.CanSet() {
		v.SetZero()
	}
	fields := d.c.fieldsOf(v.Type(), false)
	given := make([]bool, len(fields))
	for d.json.more() {
		name := d.name()
		i := slices.IndexFunc(fields, func(f field) bool { return f.name == name })
		switch {
		case i < 0:
			d.fail("unknown field %q (want %s)", name, listed(fieldNames(fields)))
		case given[i]:
			d.fail("field %q is given twice", name)
		}
		given[i] = true
		d.within(step{form: ".%s", name: name}, func() { d.fieldValue(d.settable(v, fields[i].index), fields[i].quoted) })
	}
	d.token()
	for i, f := range fields {
		if d.c.strict && !given[i] {
			d.absent(d.settable(v, f.index), f.absent, "field", f.name)
		}
	}
}

func fieldNames(fs []field) []string {
	var names []string
	for _, f := range fs {
		names = append(names, f.name)
	}
	return names
}

// settable returns the field of v at an index path. The path may lead through embedded pointers. If such a pointer is nil,
// settable allocates the struct for it.
func (d *decoder) settable(v reflect.Value, index []int) reflect.Value {
	for n, i := range index {
		if n > 0 && v.Kind() == reflect.Pointer {
			if v.IsNil() {
				if !v.CanSet() {
					d.fail("the field lies behind an unexported embedded pointer")
				}
				v.Set(reflect.New(v.Type().Elem()))
			}
			v = v.Elem()
		}
		v = v.Field(i)
	}
	if d.c.strict {
		return accessible(v)
	}
	return v
}

// fieldValue decodes a field. If quoted is set, the tag has the option "string", so the value is inside a string.
func (d *decoder) fieldValue(v reflect.Value, quoted bool) {
	if !quoted || d.json.peek() == 'n' && v.Kind() == reflect.Pointer {
		d.value(v)
		return
	}
	token := d.token()
	text, ok := token.(string)
	if !ok {
		d.fail("want a value inside a string, got %s", describe(token))
	}
	inner := &decoder{c: d.c, json: reader{text: []byte(text)}, path: d.path, memory: d.memory, client: d.client, named: d.named}
	if !json.Valid([]byte(text)) {
		if k := v.Kind(); k == reflect.Float32 || k == reflect.Float64 { // NaN and infinities are strings already
			v.SetFloat(d.float(text, v.Type().Bits()))
			return
		}
		d.fail("want a value inside a string, got %s", describe(token))
	}
	inner.value(v)
}

func (d *decoder) mapping(v reflect.Value) {
	token := d.token()
	if token == nil {
		v.SetZero()
		return
	}
	out := reflect.MakeMap(v.Type())
	if readableKey(v.Type().Key()) {
		d.object(token, out)
	} else {
		d.pairs(token, out)
	}
	v.Set(out)
}

// readableKey reports whether a map with keys of type t is decoded from an object. Other maps are decoded from pairs,
// even if they are encoded as an object, because their keys cannot be read from text.
func readableKey(t reflect.Type) bool {
	if !textKey(t) {
		return false
	}
	k := t.Kind()
	return k == reflect.String || k >= reflect.Int && k <= reflect.Uintptr || reflect.PointerTo(t).Implements(textUnmarshaler)
}

func (d *decoder) object(token json.Token, out reflect.Value) {
	d.open(token, '{', "an object")
	t := out.Type()
	for d.json.more() {
		name := d.name()
		d.memory.take(entrySize(t) + len(name))
		d.within(member(name), func() {
			k := reflect.New(t.Key()).Elem()
			d.key(k, name)
			if out.MapIndex(k).IsValid() {
				d.fail("the key is given twice")
			}
			e := reflect.New(t.Elem()).Elem()
			d.value(e)
			out.SetMapIndex(k, e)
		})
	}
	d.token()
}

// entrySize returns about how many bytes an entry of a map takes. Maps are up to half empty.
func entrySize(t reflect.Type) int { return 2 * int(t.Key().Size()+t.Elem().Size()+1) }

// key sets the map key k from name, the name of a member of a JSON object.
func (d *decoder) key(k reflect.Value, name string) {
	t := k.Type()
	switch {
	case t.Implements(refType):
		k.SetString(d.refKey(k.Interface().(runner.Ref).EntityType(), name))
	case reflect.PointerTo(t).Implements(textUnmarshaler):
		inner := &decoder{c: d.c, json: reader{text: quote(name)}, path: d.path, memory: d.memory} // UnmarshalJSON has priority here too
		inner.unmarshalled(k)
	default:
		d.scalar(k, name)
	}
}

// pairs decodes a map from [[key, value], …].
func (d *decoder) pairs(token json.Token, out reflect.Value) {
	d.open(token, '[', "an array of [key, value]")
	t := out.Type()
	for i := 0; d.json.more(); i++ {
		d.within(element(i), func() {
			d.memory.take(entrySize(t))
			d.open(d.token(), '[', "[key, value]")
			k, e := reflect.New(t.Key()).Elem(), reflect.New(t.Elem()).Elem()
			for _, x := range []reflect.Value{k, e} {
				if !d.json.more() {
					d.fail("want [key, value]")
				}
				d.value(x)
			}
			if d.json.more() {
				d.fail("want [key, value]")
			}
			d.token()
			if !k.Comparable() {
				d.fail("a value of this type cannot be a key")
			}
			if out.MapIndex(k).IsValid() {
				d.fail("the key is given twice")
			}
			out.SetMapIndex(k, e)
		})
	}
	d.token()
}

// inside decodes a value of interface type. Its JSON form is null, {"$type": name, "$value": value} or, for type error, a
// message. For type any, other JSON is decoded as encoding/json does.
func (d *decoder) inside(v reflect.Value) {
	if x, ok := d.json.typed(); ok {
		d.typed(v, x)
		return
	}
	if v.NumMethod() == 0 {
		if x := d.plain(); x != nil {
			v.Set(reflect.ValueOf(x))
		} else {
			v.SetZero()
		}
		return
	}
	switch x := d.token().(type) {
	case nil:
		v.SetZero()
	case string:
		if v.Type() != errorType {
			d.fail(`want {"$type": name, "$value": value}, got %s`, describe(x))
		}
		v.Set(reflect.ValueOf(errors.New(x)))
	default:
		d.fail(`want {"$type": name, "$value": value}, got %s`, describe(x))
	}
}

// plain decodes a value of type any without "$type", as encoding/json does. Values inside it may have a "$type".
func (d *decoder) plain() any {
	token := d.token()
	switch token {
	case json.Delim('['):
		list := []any{}
		for i := 0; d.json.more(); i++ {
			var x any
			d.memory.take(3 * int(reflect.TypeOf(&x).Elem().Size())) // in the list, which may be half empty, and the value
			d.within(element(i), func() { d.value(reflect.ValueOf(&x).Elem()) })
			list = append(list, x)
		}
		d.token()
		return slices.Clip(list)
	case json.Delim('{'):
		object := map[string]any{}
		for d.json.more() {
			name := d.name()
			var x any
			d.memory.take(entrySize(reflect.TypeOf(object)) + len(name))
			d.within(member(name), func() { d.value(reflect.ValueOf(&x).Elem()) })
			object[name] = x
		}
		d.token()
		return object
	}
	if _, isNumber := token.(json.Number); isNumber {
		return d.float(token, 64)
	}
	return token
}

// typed decodes {"$type": name, "$value": value}.
func (d *decoder) typed(v reflect.Value, at typedValue) {
	d.json.at = at.name
	token := d.token()
	name, _ := token.(string)
	t := d.c.typeFor(name, v.Type())
	switch {
	case t == nil, d.client && t.Implements(refType) && reflect.Zero(t).Interface().(runner.Ref).EntityType().Internal:
		d.fail(`"$type" names no type of the program: %s`, describe(token))
	case !t.AssignableTo(v.Type()):
		d.fail(`"$type": %s does not fit here`, name)
	}
	x := reflect.New(t).Elem()
	d.json.at = at.value
	named := d.named
	d.named = d.client
	d.value(x)
	d.named = named
	d.json.at = at.end
	v.Set(x)
}
