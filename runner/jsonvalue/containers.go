// This file encodes and decodes tuples, sets and ordered maps. The IR describes them by the forms
// tuple, member and entry; see docs/internals/ir.md.

package jsonvalue

import (
	"bytes"
	"cmp"
	"reflect"
	"slices"
)

// A formedType is a generated type that has a form in the IR.
type formedType interface{ SfcForm() string }

const (
	tupleForm  = "tuple"
	memberForm = "member" // the element of a set
	entryForm  = "entry"  // the element of an ordered map
)

// The fields of an entry.
const (
	entryPosition = iota // counts from 1; 0 if the entry exists only to hold entryLast
	entryLast            // only under the zero key: the highest position that the map has used
	entryValue
)

// containerForm returns tupleForm for a tuple, the form of the elements for a set or an ordered
// map, and "" for all other types.
func containerForm(t reflect.Type) string {
	isMap := t.Kind() == reflect.Map
	if isMap {
		t = t.Elem()
	}
	if t.Kind() == reflect.Pointer || !t.Implements(reflect.TypeFor[formedType]()) {
		return ""
	}
	formed, ok := reflect.TypeAssert[formedType](reflect.Zero(t))
	if !ok { // t is an interface
		return ""
	}
	form := formed.SfcForm()
	if isMap && (form == memberForm || form == entryForm) || !isMap && form == tupleForm {
		return form
	}
	return ""
}

// variableOf returns an addressable copy of v.
func variableOf(v reflect.Value) reflect.Value {
	at := reflect.New(v.Type()).Elem()
	at.Set(v)
	return at
}

// container encodes a tuple, a set or an ordered map.
func (e *encoder) container(v reflect.Value) {
	switch containerForm(v.Type()) {
	case tupleForm:
		v = variableOf(v)
		e.array(v.NumField(), func(i int) { e.value(accessible(v.Field(i)), true) })
	case memberForm:
		e.set(v)
	default:
		e.enclose(place{v.UnsafePointer(), 0, v.Type()}, func() { e.ordered(v) })
	}
}

// array writes an array of n elements, each by a call of element.
func (e *encoder) array(n int, element func(i int)) {
	e.begin('[')
	for i := range n {
		e.comma(i == 0)
		element(i)
	}
	e.end(']')
}

// set writes the keys of a map as an array. Integers and strings are in ascending order, and other
// keys in the order of their JSON.
func (e *encoder) set(v reflect.Value) {
	type member struct {
		key  reflect.Value
		text []byte
	}
	var members []member
	start := len(e.buf)
	for key := range v.Seq() {
		at := len(e.buf)
		e.value(key, false)
		members = append(members, member{key, slices.Clone(e.buf[at:])})
	}
	slices.SortFunc(members, func(a, b member) int {
		switch {
		case a.key.CanInt():
			return cmp.Compare(a.key.Int(), b.key.Int())
		case a.key.Kind() == reflect.String:
			return cmp.Compare(a.key.String(), b.key.String())
		}
		return bytes.Compare(a.text, b.text)
	})
	e.buf = e.buf[:start]
	e.array(len(members), func(i int) { e.buf = append(e.buf, members[i].text...) })
}

// ordered writes an ordered map in the order of its positions: as an object if its keys have a text
// form, and otherwise as [[key, value], …].
func (e *encoder) ordered(v reflect.Value) {
	type entry struct {
		position   int64
		key, value reflect.Value
	}
	var entries []entry
	for key, element := range v.Seq2() {
		if position := element.Field(entryPosition).Int(); position != 0 {
			entries = append(entries, entry{position, key, accessible(variableOf(element).Field(entryValue))})
		}
	}
	slices.SortFunc(entries, func(a, b entry) int { return cmp.Compare(a.position, b.position) })
	if !textKey(v.Type().Key()) {
		e.array(len(entries), func(i int) {
			pair := [2]reflect.Value{entries[i].key, entries[i].value}
			e.array(len(pair), func(j int) { e.value(pair[j], true) })
		})
		return
	}
	e.begin('{')
	for i, x := range entries {
		name, err := keyText(x.key)
		if err != nil {
			e.fail("MarshalText of %s: %v", x.key.Type(), err)
		}
		e.comma(i == 0)
		e.string(name)
		e.buf = append(e.buf, ':')
		e.value(x.value, true)
	}
	e.end('}')
}

// container decodes a tuple, a set or an ordered map.
func (d *decoder) container(v reflect.Value) {
	switch containerForm(v.Type()) {
	case tupleForm:
		var items []reflect.Value
		for i := range v.NumField() {
			items = append(items, accessible(v.Field(i)))
		}
		d.tuple(items...)
	case memberForm:
		d.set(v)
	default:
		d.ordered(v)
	}
}

// elements calls read for each element of an array, and returns their number.
func (d *decoder) elements(read func(i int)) (n int) {
	d.open(d.token(), '[', "an array")
	for ; d.json.more(); n++ {
		d.within(element(n), func() { read(n) })
	}
	d.token()
	return n
}

// tuple decodes an array with one element for each item.
func (d *decoder) tuple(items ...reflect.Value) {
	n := d.elements(func(i int) {
		if i < len(items) {
			d.value(items[i])
		} else {
			d.json.raw()
		}
	})
	if n != len(items) {
		d.fail("want %s, got %d", plural(len(items), "element"), n)
	}
}

func (d *decoder) set(v reflect.Value) {
	t := v.Type()
	v.Set(reflect.MakeMap(t))
	present := reflect.ValueOf(true).Convert(t.Elem())
	d.elements(func(int) {
		d.memory.take(entrySize(t))
		key := reflect.New(t.Key()).Elem()
		d.value(key)
		v.SetMapIndex(key, present)
	})
}

func (d *decoder) ordered(v reflect.Value) {
	t := v.Type()
	v.Set(reflect.MakeMap(t))
	add := func(read func(key, value reflect.Value)) {
		d.memory.take(entrySize(t))
		key, entry := reflect.New(t.Key()).Elem(), reflect.New(t.Elem()).Elem()
		read(key, accessible(entry.Field(entryValue)))
		if v.MapIndex(key).IsValid() {
			d.fail("the key is given twice")
		}
		accessible(entry.Field(entryPosition)).SetInt(int64(v.Len() + 1))
		v.SetMapIndex(key, entry)
	}
	if textKey(t.Key()) {
		d.open(d.token(), '{', "an object")
		for d.json.more() {
			name := d.name()
			d.within(member(name), func() {
				add(func(key, value reflect.Value) {
					d.from(quote(name)).value(key)
					d.value(value)
				})
			})
		}
		d.token()
	} else {
		d.elements(func(int) { add(func(key, value reflect.Value) { d.tuple(key, value) }) })
	}
	if v.Len() == 0 {
		return
	}
	zero, header := reflect.Zero(t.Key()), reflect.New(t.Elem()).Elem()
	if entry := v.MapIndex(zero); entry.IsValid() {
		header.Set(entry)
	}
	accessible(header.Field(entryLast)).SetInt(int64(v.Len()))
	v.SetMapIndex(zero, header)
}
