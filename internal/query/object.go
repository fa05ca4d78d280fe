// This file implements structs as CEL values, whose fields are converted on demand.

package query

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"

	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
	"cel.dev/cel-go/interpreter"

	"github.com/stateful-entities/sfc/runner/jsonvalue"
)

// An object is the CEL value of a struct. It has the Go value, or the JSON, or both.
type object struct {
	reader *reader
	form   *jsonvalue.Form

	state     reflect.Value
	byPointer bool // see marshal

	text   json.RawMessage
	fields map[string]json.RawMessage

	used []usedField
}

// A usedField caches the value of a field that an expression has read. name includes the prefix of
// the [view].
type usedField struct {
	name  string
	value ref.Val
}

var errCycle = errors.New("it follows a pointer back to what encloses it, which states do not show")

// variables resolves the names in an expression.
type variables object

// ResolveName returns a field of the state or, if name is "state", the whole state.
func (v *variables) ResolveName(name string) (any, bool) {
	o := (*object)(v)
	if _, field := cutView(name); o.reader.structs[o.form.Name][field] != nil {
		return o.field(name), true
	}
	return o, name == rootName
}

// Parent returns nil: there is no outer scope.
func (v *variables) Parent() interpreter.Activation { return nil }

// reset makes the object stand for another state.
func (o *object) reset(state any) {
	o.state = reflect.Indirect(reflect.ValueOf(state))
	o.text, o.fields, o.used = nil, nil, o.used[:0]
}

// encode sets o.text and o.fields to the JSON of the object, unless they are already set.
func (o *object) encode() (err error) {
	switch {
	case o.fields != nil:
		return nil
	case o.text != nil:
	case o.byPointer:
		o.text, err = codec.State(o.state.Addr().Interface(), maxJSON)
	default:
		o.text, err = marshal(o.state, false)
	}
	if err != nil {
		o.reader.fail(err)
		return err
	}
	return json.Unmarshal(o.text, &o.fields)
}

// has reports whether JSON shows a field.
func (o *object) has(name string) bool {
	if o.state.IsValid() && !o.reader.structs[o.form.Name][name].Omit {
		return true
	}
	err := o.encode() // encode records a marshaling error in o.reader
	return err == nil && o.fields[name] != nil
}

// field returns the value of a field, or a CEL error. name may begin with the prefix of a [view].
func (o *object) field(name string) ref.Val {
	for _, u := range o.used {
		if u.name == name {
			return u.value
		}
	}
	value := o.convert(cutView(name))
	o.used = append(o.used, usedField{name, value})
	return value
}

func (o *object) convert(as view, name string) ref.Val {
	m := o.reader.structs[o.form.Name][name]
	if o.state.IsValid() {
		return o.reader.field(m, reach(o.state, m.index), as, o.byPointer || m.behindPointer)
	}
	text := o.fields[name]
	switch {
	case text == nil && o.fields["$cycle"] != nil:
		return types.WrapErr(errCycle)
	case text != nil && as == shownView:
		return o.reader.value(m.Form, text)
	}
	v := reflect.New(o.form.Type.FieldByIndex(m.index).Type)
	if text != nil {
		if err := codec.Decode(text, name, v.Interface()); err != nil {
			return types.WrapErr(err)
		}
	}
	return o.reader.field(m, v.Elem(), as, true)
}

// ConvertToNative returns an error: objects have no native form.
func (o *object) ConvertToNative(t reflect.Type) (any, error) {
	return nil, fmt.Errorf("%s cannot become %s", o.form.Name, t)
}

// ConvertToType returns the type of the object if t is CEL's type "type", and else an error.
func (o *object) ConvertToType(t ref.Type) ref.Val {
	if t == types.TypeType {
		return types.NewObjectType(o.form.Name)
	}
	return types.NewErr("%s cannot become %s", o.form.Name, t.TypeName())
}

// Equal reports whether two objects have the same type and JSON.
func (o *object) Equal(other ref.Val) ref.Val {
	p, ok := other.(*object)
	if !ok || o.form.Name != p.form.Name {
		return types.False
	}
	if err := errors.Join(o.encode(), p.encode()); err != nil {
		return types.WrapErr(err)
	}
	return types.Bool(bytes.Equal(o.text, p.text))
}

// Type returns the type of the struct.
func (o *object) Type() ref.Type { return types.NewObjectType(o.form.Name) }

// Value returns the object itself, for the getters of FindStructFieldType.
func (o *object) Value() any { return o }
