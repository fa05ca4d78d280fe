// This file makes package json refuse func values. Generated code represents them as interfaces and structs, which
// package json would accept.

package runner

import (
	"bytes"
	"encoding"
	"encoding/json"
	"io"
	"math"
	"reflect"
	"slices"
	"strings"
)

// Marshal is like json.Marshal, but refuses func values.
func Marshal(t *Thread, v any) ([]byte, error) {
	if err := refusedFunc(v); err != nil {
		return nil, err
	}
	text, err := json.Marshal(v)
	return text, t.jsonErrorInSourceNames(err)
}

// MarshalIndent is like json.MarshalIndent, but refuses func values.
func MarshalIndent(t *Thread, v any, prefix, indent string) ([]byte, error) {
	text, err := Marshal(t, v)
	if err != nil {
		return nil, err
	}
	var out bytes.Buffer
	err = Indent(t, &out, text, prefix, indent)
	return out.Bytes(), err
}

// NewDecoder is like json.NewDecoder. The decoder charges for what it reads, before it decodes that.
func NewDecoder(t *Thread, r io.Reader) *json.Decoder {
	return json.NewDecoder(meteredReader{t, r, 20})
}

// Decode calls d.Decode(into) and then [InZones].
func Decode(t *Thread, d *json.Decoder, into any) error {
	err := d.Decode(into)
	InZones(t, into)
	return t.jsonErrorInSourceNames(err)
}

// NewEncoder is like json.NewEncoder.
func NewEncoder(t *Thread, w io.Writer) *json.Encoder {
	return json.NewEncoder(&jsonWriter{t: t, w: w})
}

// EncodeTo is like e.Encode(v), but refuses func values.
func EncodeTo(t *Thread, e *json.Encoder, v any) error {
	if err := refusedFunc(v); err != nil {
		return err
	}
	return t.jsonErrorInSourceNames(e.Encode(v))
}

// SetIndent is like e.SetIndent. It changes the writer of the encoder, which charges for the indentation.
func SetIndent(_ *Thread, e *json.Encoder, prefix, indent string) {
	w := (*jsonWriter)(reflect.ValueOf(e).Elem().FieldByName("w").Elem().UnsafePointer())
	w.prefix, w.indent = prefix, indent
}

// jsonWriter indents the texts of a json.Encoder, and writes them to w.
type jsonWriter struct {
	t              *Thread
	w              io.Writer
	prefix, indent string
}

func (w *jsonWriter) Write(text []byte) (int, error) {
	if w.prefix == "" && w.indent == "" {
		return w.w.Write(text)
	}
	var out bytes.Buffer
	if err := Indent(w.t, &out, text, w.prefix, w.indent); err != nil {
		return 0, err
	}
	return w.w.Write(out.Bytes())
}

// Indent does what json.Indent does. It first charges for the indentation, which may be much longer than the text.
func Indent(t *Thread, to *bytes.Buffer, text []byte, prefix, indent string) error {
	levels, added, quoted := 0, int64(0), false
	for i := 0; i < len(text); i++ {
		c := text[i]
		switch {
		case quoted && c == '\\':
			i++
		case c == '"':
			quoted = !quoted
		case quoted:
		case c == '{' || c == '[' || c == ',' || c == '}' || c == ']':
			if c == '{' || c == '[' {
				levels++
			}
			added = Sum(added, int64(1+len(prefix))+Product(int64(levels), int64(len(indent))))
			if c == '}' || c == ']' {
				levels = max(0, levels-1)
			}
		}
	}
	t.Spend(added / 64)
	t.Charge(Product(added, 2))
	return json.Indent(to, text, prefix, indent)
}

// refusedFunc returns the error that json.Marshal would return for v in the source program because v contains a func. In
// generated code, json.Marshal does not notice funcs, because they are represented by interfaces and structs. refusedFunc
// returns nil if v contains no func, or if json.Marshal finds another value without a JSON form first.
//
// A quick walk looks for funcs only. If there is one, an exact walk finds out whether another invalid value comes first.
func refusedFunc(v any) error {
	if v == nil {
		return nil
	}
	quick := jsonWalk{pass: true, open: map[target]bool{}}
	if quick.first(reflect.ValueOf(v)) == nil {
		return nil
	}
	exact := jsonWalk{open: map[target]bool{}}
	if found := exact.first(reflect.ValueOf(v)); found != notFunc {
		return &json.UnsupportedTypeError{Type: found}
	}
	return nil
}

// notFunc stands for a value without a JSON form that is not a func.
var notFunc = reflect.TypeFor[struct{}]()

// jsonWalk looks for values without a JSON form, in the order of package json.
type jsonWalk struct {
	pass bool            // look for funcs only, and skip types that hold none
	open map[target]bool // pointers, maps and slices around the current value
}

// marshalsItself reports whether package json calls a method for the values of a type.
func marshalsItself(ty reflect.Type) bool {
	return ty.Implements(reflect.TypeFor[json.Marshaler]()) ||
		ty.Implements(reflect.TypeFor[encoding.TextMarshaler]()) ||
		ty.Implements(reflect.TypeFor[encoding.TextAppender]())
}

// hasJSONKeys reports whether package json can write all keys of the map m. It finds out by
// marshaling the keys. If the key type has a marshaler, it returns true without trying, because the
// marshaler must not run twice.
func hasJSONKeys(m reflect.Value) bool {
	if marshalsItself(m.Type().Key()) || !m.CanInterface() {
		return true
	}
	keys := reflect.MakeMap(reflect.MapOf(m.Type().Key(), reflect.TypeFor[bool]()))
	for key := range m.Seq() {
		keys.SetMapIndex(key, reflect.ValueOf(true))
	}
	_, err := json.Marshal(keys.Interface())
	return err == nil
}

// first looks for the first value in v without a JSON form. If that is a func, first returns its type; otherwise it
// returns notFunc. It returns nil if there is no such value.
func (w *jsonWalk) first(v reflect.Value) reflect.Type {
	ty := v.Type()
	if f := funcType(ty); f != nil {
		return f
	}
	if marshalsItself(ty) || w.pass && !mayHoldFunc(ty) {
		return nil
	}
	switch ty.Kind() {
	case reflect.Float32, reflect.Float64:
		if f := v.Float(); math.IsNaN(f) || math.IsInf(f, 0) {
			return w.other()
		}
	case reflect.Interface:
		if !v.IsNil() {
			return w.first(v.Elem())
		}
	case reflect.Pointer:
		if !v.IsNil() {
			return w.inside(v, func() reflect.Type { return w.first(v.Elem()) })
		}
	case reflect.Slice:
		if v.Len() > 0 {
			return w.inside(v, func() reflect.Type { return w.elements(v) })
		}
	case reflect.Array:
		return w.elements(v)
	case reflect.Map:
		if !w.pass && !hasJSONKeys(v) {
			return notFunc
		}
		return w.inside(v, func() reflect.Type { return w.entries(v) })
	case reflect.Struct:
		return w.fields(v)
	}
	return nil
}

// other returns the result of first for an invalid value that is not a func: notFunc, or nil if w looks for funcs only.
func (w *jsonWalk) other() reflect.Type {
	if w.pass {
		return nil
	}
	return notFunc
}

// inside calls look to visit what the pointer, slice or map v refers to. If v contains itself, it has no JSON form, and
// inside does not call look again.
func (w *jsonWalk) inside(v reflect.Value, look func() reflect.Type) reflect.Type {
	to := target{v.UnsafePointer(), v.Type()}
	if w.open[to] {
		return w.other()
	}
	w.open[to] = true
	found := look()
	delete(w.open, to)
	return found
}

func (w *jsonWalk) elements(v reflect.Value) reflect.Type {
	for i := range v.Len() {
		if found := w.first(v.Index(i)); found != nil {
			return found
		}
	}
	return nil
}

func (w *jsonWalk) entries(m reflect.Value) reflect.Type {
	keys := m.MapKeys()
	slices.SortFunc(keys, comparison{}.of)
	for _, k := range keys {
		if found := w.first(m.MapIndex(k)); found != nil {
			return found
		}
	}
	return nil
}

// fields is like first, but looks only at the fields of the struct v that package json writes.
func (w *jsonWalk) fields(v reflect.Value) reflect.Type {
	for i := range v.NumField() {
		f := v.Type().Field(i)
		tag := f.Tag.Get("json")
		if !written(f) || tag == "-" || strings.Contains(tag, ",omitzero") && v.Field(i).IsZero() {
			continue
		}
		if found := w.first(v.Field(i)); found != nil {
			return found
		}
	}
	return nil
}

// funcType returns the func type of the source program that the generated type ty represents, or nil if ty represents none.
// If this func type is a declared one, funcType returns ty itself.
//
// A func value is represented by an interface with a method Call whose first parameter is a thread. A struct with the field
// F surrounds this interface if the func type is declared, or if the func value is in an interface value. The tag of F
// tells which of the two is the case.
func funcType(ty reflect.Type) reflect.Type {
	switch ty.Kind() {
	case reflect.Struct:
		if f, ok := ty.FieldByName("F"); ok && f.Tag.Get("sfc") == "type" {
			return ty
		} else if ok && f.Tag.Get("sfc") == "func" {
			return funcType(f.Type)
		}
	case reflect.Interface:
		call, ok := ty.MethodByName("Call")
		if !ok || call.Type.NumIn() == 0 || call.Type.In(0) != reflect.TypeFor[*Thread]() {
			return nil
		}
		var in, out []reflect.Type
		for i := 1; i < call.Type.NumIn(); i++ {
			in = append(in, hostType(call.Type.In(i)))
		}
		for i := range call.Type.NumOut() {
			out = append(out, hostType(call.Type.Out(i)))
		}
		return reflect.FuncOf(in, out, strings.HasPrefix(ty.Name(), "variadic_"))
	}
	return nil
}

// hostType returns the type that a parameter or result has in the source program.
func hostType(ty reflect.Type) reflect.Type {
	if f := funcType(ty); f != nil {
		return f
	}
	return ty
}

// mayHoldFunc reports whether a value of a type may contain or refer to a func.
func mayHoldFunc(ty reflect.Type) bool {
	return holds(ty, func(ty reflect.Type) bool { return ty.Kind() == reflect.Interface }, map[reflect.Type]bool{})
}
