// This file encodes elements and stored records.
//
// The encoding of a struct is that of its fields in order, without names. It keeps text that is not UTF-8 or not JSON, which a rejected
// request may have.

package transform

import (
	"encoding/binary"
	"errors"
	"reflect"
	"time"
)

// An element is a value that has the coder of this file. Runners treat it as opaque bytes.
type element interface{ isElement() }

func (Line) isElement()      {}
func (Request) isElement()   {}
func (Response) isElement()  {}
func (Change) isElement()    {}
func (Rejection) isElement() {}

func encodeElement(_ reflect.Type, e element) []byte { return encode(e) }

func decodeElement(t reflect.Type, b []byte) (element, error) {
	p := reflect.New(t)
	err := decode(b, p.Interface())
	return p.Elem().Interface().(element), err
}

func encode(x any) []byte { return appendValue(make([]byte, 0, 256), reflect.ValueOf(x)) }

func appendValue(b []byte, v reflect.Value) []byte {
	switch v.Kind() {
	case reflect.Bool:
		return appendBool(b, v.Bool())
	case reflect.Int64:
		return binary.AppendVarint(b, v.Int())
	case reflect.String:
		return append(binary.AppendVarint(b, int64(v.Len())), v.String()...)
	case reflect.Pointer:
		if b = appendBool(b, !v.IsNil()); v.IsNil() {
			return b
		}
		return appendValue(b, v.Elem())
	case reflect.Slice:
		if b = binary.AppendVarint(b, int64(v.Len())); v.Type().Elem().Kind() == reflect.Uint8 {
			return append(b, v.Bytes()...)
		}
		for i := range v.Len() {
			b = appendValue(b, v.Index(i))
		}
		return b
	}
	if t, ok := reflect.TypeAssert[time.Time](v); ok {
		return binary.AppendVarint(binary.AppendVarint(b, t.Unix()), int64(t.Nanosecond()))
	}
	for i := range v.NumField() {
		b = appendValue(b, v.Field(i))
	}
	return b
}

func appendBool(b []byte, yes bool) []byte {
	if yes {
		return binary.AppendVarint(b, 1)
	}
	return binary.AppendVarint(b, 0)
}

// decode decodes what encode returns into the zero variable that p points to. An empty slice becomes nil, and byte slices share memory with b.
func decode(b []byte, p any) error {
	d := decoder{rest: b}
	if d.value(reflect.ValueOf(p).Elem()); d.bad || len(d.rest) > 0 {
		return errors.New("the encoding of a " + reflect.TypeOf(p).Elem().Name() + " is damaged")
	}
	return nil
}

type decoder struct {
	rest []byte
	bad  bool
}

func (d *decoder) number() int64 {
	x, n := binary.Varint(d.rest)
	d.rest, d.bad = d.rest[max(n, 0):], d.bad || n <= 0
	return x
}

// length reads the length of a string or slice. Each element takes at least a byte.
func (d *decoder) length() int {
	n := d.number()
	if d.bad = d.bad || n < 0 || n > int64(len(d.rest)); d.bad {
		return 0
	}
	return int(n)
}

func (d *decoder) bytes() (b []byte) {
	if n := d.length(); n > 0 {
		b, d.rest = d.rest[:n:n], d.rest[n:]
	}
	return b
}

func (d *decoder) value(v reflect.Value) {
	switch t := v.Type(); {
	case t.Kind() == reflect.Bool:
		v.SetBool(d.number() != 0)
	case t.Kind() == reflect.Int64:
		v.SetInt(d.number())
	case t.Kind() == reflect.String:
		v.SetString(string(d.bytes()))
	case t.Kind() == reflect.Pointer:
		if d.number() != 0 {
			v.Set(reflect.New(t.Elem()))
			d.value(v.Elem())
		}
	case t.Kind() == reflect.Slice && t.Elem().Kind() == reflect.Uint8:
		v.SetBytes(d.bytes())
	case t.Kind() == reflect.Slice:
		for range d.length() {
			v.Set(reflect.Append(v, reflect.Zero(t.Elem())))
			d.value(v.Index(v.Len() - 1))
		}
	case t == reflect.TypeFor[time.Time]():
		seconds := d.number()
		v.Set(reflect.ValueOf(time.Unix(seconds, d.number()).UTC()))
	default:
		for i := range v.NumField() {
			d.value(v.Field(i))
		}
	}
}
