// This file converts the Go values of states to CEL values. Each result equals the value that
// json.go would read from the state's JSON, but only values with marshalers and values in
// interfaces are actually encoded as JSON and read back.

package query

import (
	"encoding/json"
	"errors"
	"reflect"
	"strconv"
	"time"
	"unicode/utf8"

	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"

	"github.com/stateful-entities/sfc/internal/query/refs"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/jsonvalue"
)

// A view says how values of coded types are converted to CEL values. An expression selects a view
// by using it as a prefix of a field's name. The prefixes are quotation marks, which no name
// contains, so only the rewriting in compare.go can select a view, and users cannot.
type view string

const (
	shownView view = ""  // what JSON shows
	goView    view = `"` // the Go value
	bothViews view = `'` // a list of these two
)

// cutView splits a name into its view and the name of a field.
func cutView(name string) (view, string) {
	if name != "" && (view(name[:1]) == goView || view(name[:1]) == bothViews) {
		return view(name[:1]), name[1:]
	}
	return shownView, name
}

const (
	maxJSON     = 64 << 20 // bytes of one value, as for a whole state
	maxElements = 16 << 20 // per entity; lists that share sublists can expand enormously
	maxCached   = 4096     // results of marshalers
)

var (
	codec   = jsonvalue.For(&runner.Program{}) // a program only matters for decoding interfaces
	refType = reflect.TypeFor[runner.Ref]()
)

// A reader converts the values of one entity after another. It is not safe for concurrent use.
type reader struct {
	*schema
	cache map[cached]ref.Val

	// For the current entity:
	elements, depth int
	unreadable      error // why a value has no JSON form
}

// A cached identifies a value of a coded type that is an integer or a string.
type cached struct {
	of    *coded
	value ref.Val
}

// reach returns the field of the addressable struct v at an index path, even if the field is
// unexported. A field behind a nil embedded pointer is zero.
func reach(v reflect.Value, index []int) reflect.Value {
	for _, i := range index {
		if v.Kind() == reflect.Pointer && v.IsNil() {
			v = reflect.New(v.Type().Elem())
		}
		v = reflect.Indirect(v).Field(i)
	}
	if !v.CanInterface() {
		return reflect.NewAt(v.Type(), v.Addr().UnsafePointer()).Elem()
	}
	return v
}

// variable returns an addressable copy of v.
func variable(v reflect.Value) reflect.Value {
	at := reflect.New(v.Type()).Elem()
	at.Set(v)
	return at
}

// follow dereferences v until it has the type of f. It returns false if it meets a nil pointer.
func follow(f *jsonvalue.Form, v reflect.Value) (reflect.Value, bool) {
	for v.Kind() == reflect.Pointer && v.Type() != f.Type {
		if v.IsNil() {
			return v, false
		}
		v = v.Elem()
	}
	return v, true
}

// marshal returns the JSON of an addressable value. byPointer says whether to use a marshaler that
// has a pointer receiver. As in encoding/json, such a marshaler is not used for the values of a
// map.
func marshal(v reflect.Value, byPointer bool) ([]byte, error) {
	if byPointer {
		v = variable(v.Addr())
	}
	return codec.Argument(v.Addr().Interface(), maxJSON)
}

// basic converts a boolean, a number or a string.
func basic(v reflect.Value) ref.Val {
	switch {
	case v.CanInt():
		return types.Int(v.Int())
	case v.CanUint():
		return types.Uint(v.Uint())
	case v.Kind() == reflect.Float32: // 0.1, and not 0.10000000149
		x, _ := strconv.ParseFloat(strconv.FormatFloat(v.Float(), 'g', -1, 32), 64)
		return types.Double(x)
	case v.CanFloat():
		return types.Double(v.Float())
	case v.Kind() == reflect.Bool:
		return types.Bool(v.Bool())
	case !utf8.ValidString(v.String()): // JSON has U+FFFD for each invalid byte
		return types.String([]rune(v.String()))
	}
	return types.String(v.String())
}

// timestamp converts t to the CEL value that its JSON would give. JSON omits the seconds of the
// zone's offset, so timestamp drops them too.
func timestamp(t time.Time) ref.Val {
	if _, offset := t.Zone(); offset%60 != 0 {
		t = t.Add(time.Duration(offset%60) * time.Second).In(time.FixedZone("", offset-offset%60))
	}
	return types.Timestamp{Time: t}
}

func reference(r runner.Ref) ref.Val {
	switch key := r.RefKey(); {
	case key == "":
		return types.NullValue
	case r.EntityType().IntKey:
		return types.DefaultTypeAdapter.NativeToValue(natural(json.Number(key)))
	default:
		return types.String(key)
	}
}

// field converts the value of a field.
func (r *reader) field(m *structField, v reflect.Value, as view, byPointer bool) ref.Val {
	before := r.unreadable
	x := r.convert(m.Form, v, as, byPointer)
	// JSON encoding does not call the marshaler for an omitted value, so ignore a marshaler that fails
	// for such a value.
	hasNoText := m.Omit && types.IsError(x) && v.IsZero()
	if hasNoText || m.Omit && v.Kind() == reflect.Slice && v.Len() == 0 {
		r.unreadable = before
		return r.zero(m.Form)
	}
	return x
}

// convert converts an addressable value of the form f. byPointer is as for marshal.
func (r *reader) convert(f *jsonvalue.Form, v reflect.Value, as view, byPointer bool) ref.Val {
	c := r.coded[f]
	if c != nil && as == bothViews {
		return types.NewRefValList(r, []ref.Val{r.convert(f, v, shownView, byPointer), r.convert(f, v, goView, byPointer)})
	}
	byPointer = byPointer || v.Kind() == reflect.Pointer
	v, exists := follow(f, v)
	switch k := v.Kind(); {
	case !exists:
		return r.zero(f)
	case c != nil && as == goView:
		return c.value(v)
	case c != nil && byPointer && c.isDiscrete():
		return r.cachedJSON(f, v, c)
	case f.Is == jsonvalue.Object:
		return &object{reader: r, form: f, state: v, byPointer: byPointer}
	case f.Is == jsonvalue.List && k != reflect.Map, f.Is == jsonvalue.Map:
		return r.container(f, v, as, byPointer)
	case f.Is == jsonvalue.Time:
		return timestamp(*v.Addr().Interface().(*time.Time))
	case r.references[f] && k == reflect.Pointer && v.IsNil():
		return types.NullValue
	case r.references[f]:
		return reference(refs.Of(v))
	case f.Coded, f.Is == jsonvalue.Anything, k == reflect.Map, k == reflect.Interface, f.Type == reflect.TypeFor[json.Number]():
		return r.throughJSON(f, v, byPointer)
	}
	return basic(v)
}

// isDiscrete reports whether equal Go values of the type are always marshaled alike. That is not so
// for floats and decimals: 0.0 equals -0.0, but their texts differ.
func (c *coded) isDiscrete() bool { return c.kind != jsonvalue.Float && c.kind != decimalKind }

// cachedJSON is like throughJSON, but calls the marshaler of an enumeration once for each value.
func (r *reader) cachedJSON(f *jsonvalue.Form, v reflect.Value, c *coded) ref.Val {
	key := cached{c, c.value(v)}
	if x := r.cache[key]; x != nil {
		return x
	}
	x := r.throughJSON(f, v, true)
	if r.cache != nil && len(r.cache) < maxCached && !types.IsError(x) {
		r.cache[key] = x
	}
	return x
}

func (r *reader) throughJSON(f *jsonvalue.Form, v reflect.Value, byPointer bool) ref.Val {
	text, err := marshal(v, byPointer)
	if err != nil {
		return r.fail(err)
	}
	isQuoted := f.Type == nil && (text[0] != '"' || v.Kind() == reflect.String)
	if isQuoted {
		return types.String(text)
	}
	return r.value(f, text)
}

// fail records that the entity cannot be read.
func (r *reader) fail(err error) ref.Val {
	r.unreadable = err
	return types.WrapErr(err)
}

// container converts a slice, an array or a map.
func (r *reader) container(f *jsonvalue.Form, v reflect.Value, as view, byPointer bool) ref.Val {
	r.elements += v.Len()
	r.depth++
	defer func() { r.depth-- }()
	switch {
	case r.depth > jsonvalue.MaxDepth:
		return types.WrapErr(errCycle)
	case r.elements > maxElements:
		return r.fail(errors.New("its lists and maps have too many elements"))
	case f.Is == jsonvalue.Map:
		return r.entries(f, v, as)
	}
	values := make([]ref.Val, v.Len())
	for i := range values {
		values[i] = r.convert(f.Elem, v.Index(i), as, byPointer || v.Kind() == reflect.Slice)
		if types.IsError(values[i]) {
			return values[i]
		}
	}
	return types.NewRefValList(r, values)
}

func (r *reader) entries(f *jsonvalue.Form, v reflect.Value, as view) ref.Val {
	values := make(map[ref.Val]ref.Val, v.Len())
	for k, elem := range v.Seq2() {
		key, err := mapKey(f.Key, k)
		if err != nil {
			return r.fail(err)
		}
		values[key] = r.convert(f.Elem, variable(elem), as, false)
		if types.IsError(values[key]) {
			return values[key]
		}
	}
	return types.NewRefValMap(r, values)
}

func mapKey(f *jsonvalue.Form, k reflect.Value) (ref.Val, error) {
	switch {
	case refs.IsPlain(k.Type()):
		return readKey(f, refs.Of(k).RefKey())
	case k.Kind() == reflect.String && f.Is != jsonvalue.Text: // a reference
		return readKey(f, k.String())
	case !f.Coded:
		return basic(k), nil
	}
	// Map keys have their own marshaling rules, so encode a map with only this key, and cut the key
	// out of the JSON.
	one := reflect.MakeMap(reflect.MapOf(k.Type(), reflect.TypeFor[int]()))
	one.SetMapIndex(k, reflect.ValueOf(0))
	text, err := codec.Result(one.Interface(), maxJSON)
	if err != nil {
		return nil, err
	}
	return types.String(unquoted(text[len("{") : len(text)-len(":0}")])), nil
}
