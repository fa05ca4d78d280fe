// This file decodes the values of strict programs, whose source language has no zero values.

package jsonvalue

import (
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"unsafe"

	"github.com/stateful-entities/sfc/runner"
)

// An enumeration is a generated type for which requests may only give the values that SfcValues
// lists.
type enumeration interface{ SfcValues() []string }

var initialValues = For(&runner.Program{Strict: true})

// Initial decodes the JSON text into the field that into points to. name is the field's name, for
// errors. Generated code calls Initial when it decodes a stored state that lacks the field.
func Initial(name, text string, into any) {
	if err := initialValues.Decode([]byte(text), name, into); err != nil {
		panic(&runner.DecodeError{Why: "the initial value of " + err.Error()})
	}
}

// strictValue decodes the next value into v if strict programs have a rule of their own for its
// type. Otherwise it reads nothing, and returns false.
func (d *decoder) strictValue(v reflect.Value) bool {
	t := v.Type()
	isOptional := t.Kind() == reflect.Pointer && t.Name() != ""
	switch {
	case isOptional:
		d.pointer(v)
	case d.json.peek() == 'n':
		d.fail("want a value, got null")
	case containerForm(t) != "":
		d.container(v)
	case t.Kind() != reflect.Pointer && t.Implements(reflect.TypeFor[enumeration]()):
		token := d.token()
		d.scalar(v, token)
		d.checkMember(v, token)
	default:
		return false
	}
	return true
}

// checkMember fails unless v, which was read from token, is a value of its enumeration.
func (d *decoder) checkMember(v reflect.Value, token json.Token) {
	members, _ := reflect.TypeAssert[enumeration](v)
	text := fmt.Sprint(token)
	if v.CanInt() {
		text = strconv.FormatInt(v.Int(), 10)
	}
	if values := members.SfcValues(); !slices.Contains(values, text) {
		d.fail("want one of %s, got %s", listed(values), describe(token))
	}
}

// absent handles a field or argument that a request lacks. It decodes text, the JSON of the
// default, into v, and fails if text is empty. what and name describe v in errors.
func (d *decoder) absent(v reflect.Value, text, what, name string) {
	if text == "" {
		d.fail("%s %q is missing", what, name)
	}
	d.within(step{form: ".%s", name: name}, func() { d.from([]byte(text)).value(v) })
}

// from returns a decoder like d for another text, which must be valid JSON.
func (d *decoder) from(text []byte) *decoder {
	inner := *d
	inner.json = reader{text: text}
	return &inner
}

// accessible returns the addressable value v in a form that can be set, even if v is an unexported
// field.
func accessible(v reflect.Value) reflect.Value {
	return reflect.NewAt(v.Type(), unsafe.Pointer(v.UnsafeAddr())).Elem()
}

// IsStrict reports whether the codec is that of a strict program.
func (c *Codec) IsStrict() bool { return c.strict }
