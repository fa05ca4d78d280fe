// This file encodes values of types of the standard library.

package runner

import (
	"encoding"
	"encoding/json"
	"log/slog"
	"math/big"
	"net/mail"
	"reflect"
	"regexp"
	"sort"
	"strings"
	"time"
)

// Host writes the value that p points to, which is of a type of the standard library. The form depends on the type:
//
//   - strings.Builder: the content;
//   - bytes.Buffer, bytes.Reader and strings.Reader: their fields;
//   - strings.Replacer: the arguments of strings.NewReplacer;
//   - rand.Rand: its source;
//   - time.Location: a time in it;
//   - slog.Attr and slog.Value: the value in it;
//   - regexp.Regexp: the text of the expression;
//   - a basic kind, such as time.Month or json.Number: a value of that kind;
//   - a slice, such as json.RawMessage or sort.IntSlice: a slice, which may share memory with others;
//   - http.Header: an array with the map;
//   - http.Request: its request line and host;
//   - mail.Address, or an error that is a struct, such as strconv.NumError: its fields;
//   - any other type: what MarshalBinary or else MarshalText returns.
func (e *Enc) Host(p any) {
	if e.list(p) || e.stream(p) || e.generator(p) {
		return
	}
	if hasFields(p) {
		e.errorPart(reflect.ValueOf(p).Elem())
		return
	}
	switch p := p.(type) {
	case *slog.Attr:
		e.Any(*p)
		return
	case *slog.Value:
		e.Any(*p)
		return
	}
	if e.scanning() {
		return // its memory is not shared with values of the program
	}
	if e.kind(reflect.ValueOf(p).Elem()) {
		return
	}
	switch p := p.(type) {
	case *strings.Builder:
		e.String(p.String())
	case *time.Location:
		e.Location(p)
	case *regexp.Regexp:
		e.regexp(p)
	case encoding.BinaryMarshaler:
		b, err := p.MarshalBinary()
		if err != nil {
			e.fail("a value of type %T: %v", p, err)
		}
		e.head(majorBytes, uint64(len(b)))
		e.bytes(b...)
	case encoding.TextMarshaler:
		b, err := p.MarshalText()
		if err != nil {
			e.fail("a value of type %T: %v", p, err)
		}
		e.String(string(b))
	default:
		r, ok := httpRequest(p)
		if !ok {
			e.unknown(p)
		}
		e.httpRequest(r)
	}
}

// Host reads a value of a type of the standard library into the zero value that p points to.
func (d *Dec) Host(p any) {
	if d.made != nil {
		reflect.ValueOf(p).Elem().SetZero() // filled by an earlier reading
	}
	if n, ok := p.(*big.Int); ok {
		if read := d.shortInteger(n); read {
			return
		}
	}
	if d.list(p) || d.stream(p) || d.generator(p) || d.kind(reflect.ValueOf(p).Elem()) {
		return
	}
	if hasFields(p) {
		d.errorPart(reflect.ValueOf(p).Elem())
		return
	}
	var err error
	switch p := p.(type) {
	case *strings.Builder:
		p.WriteString(d.String())
	case *time.Location:
		*p = *d.Location()
	case *slog.Attr:
		*p, _ = d.Any().(slog.Attr)
	case *slog.Value:
		*p, _ = d.Any().(slog.Value)
	case *regexp.Regexp:
		err = d.regexp(p)
	case encoding.BinaryUnmarshaler:
		err = p.UnmarshalBinary(d.take(d.count(majorBytes, 1)))
	case encoding.TextUnmarshaler:
		err = p.UnmarshalText([]byte(d.String()))
	default:
		r, ok := httpRequest(p)
		if !ok {
			d.fail("no codec for %T", p)
		}
		d.httpRequest(r)
	}
	if err != nil {
		d.fail("%T: %v", p, err)
	}
}

// hasFields reports whether p points to a struct of the standard library that is encoded field by field.
func hasFields(p any) bool {
	_, isAddress := p.(*mail.Address)
	_, isError := p.(error)
	return isAddress || isError && hostErrorNames[reflect.TypeOf(p)] != ""
}

// regexp writes a regular expression as its text. If the expression prefers the longest match, regexp writes an array of
// two items instead: whether the expression was compiled with POSIX syntax, and the text.
func (e *Enc) regexp(re *regexp.Regexp) {
	if longest := reflect.ValueOf(re).Elem().FieldByName("longest"); longest.IsValid() && longest.Bool() {
		posix, err := regexp.CompilePOSIX(re.String())
		e.Array(2)
		e.Bool(err == nil && reflect.DeepEqual(re, posix))
	}
	e.String(re.String())
}

func (d *Dec) regexp(re *regexp.Regexp) error {
	compile, longest := regexp.Compile, d.peek()&0xe0 == majorArray
	if longest {
		d.ArrayOf(2)
		if d.Bool() {
			compile = regexp.CompilePOSIX
		}
	}
	made, err := compile(d.String())
	if err != nil {
		return err
	}
	*re = *made
	if longest {
		re.Longest()
	}
	return nil
}

// Boxed must be called before reading the slice that a pointer such as *sort.IntSlice points to. The slice is written as the
// only element of an array, so that a pointer to a nil slice differs from a nil pointer. Boxed reads the head of that array.
//
// Older states contain the slice without this array. Boxed then reads nothing. An older slice with one element has the
// same head as this array, so Boxed also looks at the item after the head: a slice begins with nil, an array, bytes or a
// tag, but an element of such a slice never does.
func (d *Dec) Boxed() {
	if d.peek() != majorArray|1 || d.i+1 >= len(d.b) {
		return
	}
	switch next := d.b[d.i+1]; next & 0xe0 {
	case majorArray, majorBytes, majorTag:
		d.i++
	default:
		if next == simpleNull {
			d.i++
		}
	}
}

// list writes the value that p points to if it is a slice or a map. It reports whether it did.
func (e *Enc) list(p any) bool {
	switch p := p.(type) {
	case *json.RawMessage:
		e.Bytes(*p)
	case *sort.IntSlice:
		EncList(e, *p, EncInt[int])
	case *sort.Float64Slice:
		EncList(e, *p, (*Enc).Float)
	case *sort.StringSlice:
		EncList(e, *p, (*Enc).String)
	default:
		h := header(p)
		if h == nil {
			return false
		}
		e.Array(1) // so that a pointer to a nil map differs from a nil pointer
		EncMap(e, *h, (*Enc).String, encList((*Enc).String))
	}
	return true
}

// list reads the value that p points to if it is a slice or a map. It reports whether it did.
func (d *Dec) list(p any) bool {
	switch p := p.(type) {
	case *json.RawMessage:
		*p = d.Bytes()
	case *sort.IntSlice:
		*p = DecList(d, DecInt[int])
	case *sort.Float64Slice:
		*p = DecList(d, (*Dec).Float)
	case *sort.StringSlice:
		*p = DecList(d, (*Dec).String)
	default:
		h := header(p)
		if h == nil {
			return false
		}
		d.ArrayOf(1)
		*h = DecMap(d, (*Dec).String, decList((*Dec).String))
	}
	return true
}

// header returns p if it is an *http.Header, or else nil. Programs without one need not link its package.
func header(p any) *map[string][]string {
	if v := reflect.ValueOf(p); v.Type().String() == "*http.Header" {
		return (*map[string][]string)(v.UnsafePointer())
	}
	return nil
}

// kind writes v if it is of a basic kind, and reports whether it did. Host calls kind before it looks for a marshaler,
// because a marshaler may refuse some values.
func (e *Enc) kind(v reflect.Value) bool {
	switch k := v.Kind(); {
	case k == reflect.Bool:
		e.Bool(v.Bool())
	case v.CanInt():
		e.Int(v.Int())
	case v.CanUint():
		e.Uint(v.Uint())
	case k == reflect.Float32:
		e.Float32(float32(v.Float()))
	case k == reflect.Float64:
		e.Float(v.Float())
	case v.CanComplex():
		e.Complex(v.Complex())
	case k == reflect.String:
		e.String(v.String())
	default:
		return false
	}
	return true
}

// kind reads v if it is of a basic kind. It reports whether it did.
func (d *Dec) kind(v reflect.Value) bool {
	switch k := v.Kind(); {
	case k == reflect.Bool:
		v.SetBool(d.Bool())
	case v.CanInt():
		n := d.Int()
		if v.OverflowInt(n) {
			d.fail("%d does not fit %s", n, v.Type())
		}
		v.SetInt(n)
	case v.CanUint():
		n := d.Uint()
		if v.OverflowUint(n) {
			d.fail("%d does not fit %s", n, v.Type())
		}
		v.SetUint(n)
	case k == reflect.Float32:
		v.SetFloat(float64(d.Float32()))
	case k == reflect.Float64:
		v.SetFloat(d.Float())
	case v.CanComplex():
		c := d.Complex()
		if v.OverflowComplex(c) {
			d.fail("%v does not fit %s", c, v.Type())
		}
		v.SetComplex(c)
	case k == reflect.String:
		v.SetString(d.String())
	default:
		return false
	}
	return true
}
