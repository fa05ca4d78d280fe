// This file encodes interface values, as [name of the dynamic type, value].

package runner

import (
	"bytes"
	"fmt"
	"reflect"
	"strings"
	"time"
)

// Any writes an interface value. These values are allowed: nil, values whose type is in knownTypes or Program.Dyn, errors
// of the standard library (errors.go, hosterrors.go), and the values that hosthidden.go describes.
func (e *Enc) Any(v any) {
	if v == nil {
		e.Nil()
		return
	}
	e.enter()
	// Declared types come before those that are recognized by their methods.
	if !e.known(v) && !e.sentinel(v) && !e.heldConstant(v) && !e.knownError(v) && !e.dynamic(v) && !e.runtimeError(v) && !e.textError(v) && !e.hidden(v) {
		e.unknown(v)
	}
	e.leave()
}

func (e *Enc) named(name string) {
	e.Array(2)
	e.String(name)
}

// MayHold reports whether an encoding may contain an interface value whose dynamic type has the given name. It can return true
// without reason, if a string contains the same bytes.
func MayHold(encoding []byte, name string) bool {
	e := &Enc{limit: maxEncoded}
	e.named(name)
	return bytes.Contains(encoding, e.buf)
}

// knownType describes a type that the runner can encode in an interface value although Program.Dyn does not list it, such as
// int or time.Time.
type knownType struct {
	name string
	enc  func(*Enc, any)
	dec  func(*Dec) any
}

// knownTypes returns the known types in two maps: by type, and by name in encodings.
func knownTypes() (map[reflect.Type]knownType, map[string]knownType) {
	byType, byName := map[reflect.Type]knownType{}, map[string]knownType{}
	add := func(ty reflect.Type, k knownType) { byType[ty], byName[k.name] = k, k }
	addKnown(add, "bool", (*Enc).Bool, (*Dec).Bool)
	addKnown(add, "int", EncInt[int], DecInt[int])
	addKnown(add, "i8", EncInt[int8], DecInt[int8])
	addKnown(add, "i16", EncInt[int16], DecInt[int16])
	addKnown(add, "i32", EncInt[int32], DecInt[int32])
	addKnown(add, "i64", EncInt[int64], DecInt[int64])
	addKnown(add, "uint", EncUint[uint], DecUint[uint])
	addKnown(add, "u8", EncUint[uint8], DecUint[uint8])
	addKnown(add, "u16", EncUint[uint16], DecUint[uint16])
	addKnown(add, "u32", EncUint[uint32], DecUint[uint32])
	addKnown(add, "u64", EncUint[uint64], DecUint[uint64])
	addKnown(add, "f32", (*Enc).Float32, (*Dec).Float32)
	addKnown(add, "f64", (*Enc).Float, (*Dec).Float)
	addKnown(add, "c64", func(e *Enc, c complex64) { e.Complex(complex128(c)) }, func(d *Dec) complex64 { return complex64(d.Complex()) })
	addKnown(add, "c128", (*Enc).Complex, (*Dec).Complex)
	addKnown(add, "string", (*Enc).String, (*Dec).String)
	addKnown(add, "time", (*Enc).Time, (*Dec).Time)
	addKnown(add, "duration", EncInt[time.Duration], DecInt[time.Duration])
	addKnown(add, "list u8", (*Enc).Bytes, (*Dec).Bytes)
	addKnown(add, "list int", encList(EncInt[int]), decList(DecInt[int]))
	addKnown(add, "list f64", encList((*Enc).Float), decList((*Dec).Float))
	addKnown(add, "list string", encList((*Enc).String), decList((*Dec).String))
	addKnown(add, "list any", encList((*Enc).Any), decList((*Dec).Any))
	addKnown(add, "map string any",
		func(e *Enc, m map[string]any) { EncMap(e, m, (*Enc).String, (*Enc).Any) },
		func(d *Dec) map[string]any { return DecMap(d, (*Dec).String, (*Dec).Any) })
	return byType, byName
}

func addKnown[T any](add func(reflect.Type, knownType), name string, enc func(*Enc, T), dec func(*Dec) T) {
	add(reflect.TypeFor[T](), knownType{name, func(e *Enc, v any) { enc(e, v.(T)) }, func(d *Dec) any { return dec(d) }})
}

func encList[T any](elem func(*Enc, T)) func(*Enc, []T) {
	return func(e *Enc, xs []T) { EncList(e, xs, elem) }
}

func decList[T any](elem func(*Dec) T) func(*Dec) []T {
	return func(d *Dec) []T { return DecList(d, elem) }
}

// known writes v if its type is in knownTypes, and reports whether it did. [Enc.Any] tries several such methods in turn.
func (e *Enc) known(v any) bool {
	k, ok := e.p.tables().known[reflect.TypeOf(v)]
	if ok {
		e.named(k.name)
		k.enc(e, v)
	}
	return ok
}

// dynamic writes v if its type is in Program.Dyn, and reports whether it did.
func (e *Enc) dynamic(v any) bool {
	d := e.p.tables().byType[reflect.TypeOf(v)]
	if d == nil {
		return false
	}
	e.named(d.Name)
	d.Enc(e, v)
	return true
}

// Any reads an interface value.
func (d *Dec) Any() any {
	if d.Nil() {
		return nil
	}
	d.enter()
	d.ArrayOf(2)
	v := d.value(d.String())
	d.leave()
	return v
}

// DecFace reads a value of interface type T. It fails if the value does not implement T, which can happen if an
// earlier version of the program stored it.
func DecFace[T any](d *Dec) T {
	v := d.Any()
	t, ok := v.(T)
	if !ok && v != nil {
		d.fail("a value of type %T where one of type %s is wanted", v, reflect.TypeFor[T]())
	}
	return t
}

func (d *Dec) value(name string) any {
	if k, ok := d.p.tables().knownNames[name]; ok {
		return k.dec(d)
	}
	if d.remap != nil {
		var err error
		if name, err = d.remap.Dynamic(name); err != nil {
			d.fail("%v", err)
		}
	}
	if i := strings.LastIndexByte(name, ' '); d.nameOf != nil && strings.HasPrefix(name, "closure ") && i > len("closure ") {
		name = "closure " + d.nameOf(name[len("closure "):i]) + name[i:] // the last word is the hash of the body
	}
	if dyn := d.p.tables().dyn[name]; dyn != nil {
		return dyn.Dec(d)
	}
	switch name { // the first release took these types from the library; a program that declares them must get its own
	case "go:hex.InvalidByteError", "go:base64.CorruptInputError", "go:url.EscapeError", "go:url.InvalidHostError":
		if dyn := d.p.tables().dyn[strings.TrimPrefix(name, "go:")]; dyn != nil {
			return dyn.Dec(d)
		}
	}
	if v, ok := d.hidden(name); ok {
		return v
	}
	if literal, ok := strings.CutPrefix(name, "closure "); ok {
		around, _, _ := strings.Cut(literal, "$")
		d.fail("a function literal in %s has changed", around)
	}
	return d.knownError(name)
}

// EncInt writes a signed integer.
func EncInt[T ~int | ~int8 | ~int16 | ~int32 | ~int64](e *Enc, v T) { e.Int(int64(v)) }

// EncUint writes an unsigned integer.
func EncUint[T ~uint | ~uint8 | ~uint16 | ~uint32 | ~uint64 | ~uintptr](e *Enc, v T) {
	e.Uint(uint64(v))
}

// DecInt reads a signed integer, which must fit in T.
func DecInt[T ~int | ~int8 | ~int16 | ~int32 | ~int64](d *Dec) T {
	n := d.Int()
	if int64(T(n)) != n {
		d.fail("%d does not fit %s", n, fmt.Sprintf("%T", T(0)))
	}
	return T(n)
}

// DecUint reads an unsigned integer, which must fit in T.
func DecUint[T ~uint | ~uint8 | ~uint16 | ~uint32 | ~uint64 | ~uintptr](d *Dec) T {
	n := d.Uint()
	if uint64(T(n)) != n {
		d.fail("%d does not fit %s", n, fmt.Sprintf("%T", T(0)))
	}
	return T(n)
}
