// This file defines the tables with which a generated package describes its types and frames.
//
// A line in a table costs Go's compiler almost nothing. Functions for the same purpose would be more than half of the package.

package runner

import (
	"fmt"
	"reflect"
	"strconv"
	"strings"
	"unsafe"
)

// A Codec describes the encoding of a type. Its Form is one of these, where E, L and S are the indexes of other codecs:
//
//	basic                      a boolean, number or string
//	bytes, time, location      a []byte, time.Time or *time.Location
//	host, panic, nil           another value of the standard library; a [*Panic]; a value that is written as nil
//	interface                  an interface value, or a struct around one
//	list E, vars E             as by [EncList] and [EncVars]
//	array E, sliced E          an array; one that begins as by [EncArray]
//	box E, hostbox E           E in an array of one element; the same as read by [Dec.Boxed]
//	pointer E                  as by [EncPtr]
//	pointer E L                the same, but read as by [DecInner], with the list L
//	inner E L, inherited E L   as by [EncInner]; the same if [Enc.Inherited] says so
//	named FIELD…               a struct as a map by field name
//	ordered FIELD…             a struct as an array; a field "|" marks where an earlier release has ended it
//	ordered S FIELD…           the same, but as by S if Enc.ByName is set
//
// A FIELD is NAME:E, or NAME:E:EARLIER if it has been renamed. With a leading & it begins as by [EncField], and with ? only if [Enc.Inherited] says so.
type Codec struct {
	Type any    // a nil pointer to the type
	Form string // empty if Put and Fill are generated

	// Put writes a variable of the type, and Fill reads one. [Link] sets them if there is a Form.
	Put  func(e *Enc, p unsafe.Pointer)
	Fill func(d *Dec, p unsafe.Pointer)
}

// Link completes the tables of a generated package, and returns the descriptors of the frames' functions. It sets the functions of the codecs, those of
// the descriptors, and those of the dynamic types that have none. It panics if a table is malformed.
func Link(codecs []Codec, frames []FrameType, dynamic []*DynType) (funcs []*Func) {
	for i := range codecs {
		if codecs[i].Form != "" {
			codecs[i].link(codecs)
		}
	}
	for i := range frames {
		frames[i].link(codecs)
		funcs = append(funcs, frames[i].Func)
	}
	for _, d := range dynamic {
		if d.Enc == nil {
			d.link(&codecs[d.Codec])
		}
	}
	return funcs
}

// link sets Put and Fill. Types may be recursive, so these look up the functions of other codecs only when they run.
func (c *Codec) link(all []Codec) {
	words := strings.Fields(c.Form)
	kind, rest := words[0], words[1:]
	var parts [2]*Codec
	for i := 0; len(rest) > 0 && !strings.Contains(rest[0], ":"); i++ {
		parts[i], rest = &all[numberIn(rest[0])], rest[1:]
	}
	switch kind {
	case "basic":
		c.linkBasic()
	case "bytes":
		linkAs(c, (*Enc).Bytes, (*Dec).Bytes)
	case "time":
		linkAs(c, (*Enc).Time, (*Dec).Time)
	case "location":
		linkAs(c, (*Enc).Location, (*Dec).Location)
	case "panic":
		linkAs(c, (*Enc).Panic, (*Dec).Panic)
	case "host":
		c.Put = func(e *Enc, p unsafe.Pointer) { e.Host(typed(c.Type, p)) }
		c.Fill = func(d *Dec, p unsafe.Pointer) { d.Host(typed(c.Type, p)) }
	case "nil":
		c.Put = func(e *Enc, _ unsafe.Pointer) { e.Nil() }
		c.Fill = func(d *Dec, _ unsafe.Pointer) { d.Nil() }
	case "interface":
		c.linkInterface()
	case "list", "vars":
		c.linkList(parts[0], kind == "vars")
	case "array", "sliced":
		c.linkArray(parts[0], kind == "sliced")
	case "box", "hostbox":
		c.linkBox(parts[0], kind == "hostbox")
	case "pointer", "inner", "inherited":
		c.linkPointer(parts[0], parts[1], kind == "inner", kind == "inherited")
	case "named":
		c.linkNamed(parseFields(c.described(), rest, all))
	case "ordered":
		c.linkOrdered(parts[0], parseFields(c.described(), rest, all))
	default:
		panic(fmt.Sprintf("the codec %q is from a later release of sfc: require that release in go.mod", c.Form))
	}
}

func (c *Codec) described() reflect.Type { return reflect.TypeOf(c.Type).Elem() }

func numberIn(word string) int {
	n, err := strconv.Atoi(word)
	if err != nil {
		panic(err)
	}
	return n
}

// typed returns p with the type of zero, which is a nil pointer. Unlike [reflect.NewAt], it need not look up that type.
func typed(zero any, p unsafe.Pointer) any {
	(*[2]unsafe.Pointer)(unsafe.Pointer(&zero))[1] = p
	return zero
}

// nilPointerTo returns a first argument for [typed].
func nilPointerTo(t reflect.Type) any { return reflect.Zero(reflect.PointerTo(t)).Interface() }

// A codedField is a field of a struct or frame.
type codedField struct {
	name, was string
	offset    uintptr
	size      uintptr
	pointer   any // a nil pointer to its type
	codec     *Codec
	home      bool // see EncField
	inherited bool // it is a home only if Enc.Inherited says so
	added     bool // it is the first that an earlier release lacks
}

// parseFields returns the fields of the struct type t that words describe; see [Codec].
func parseFields(t reflect.Type, words []string, all []Codec) (fields []codedField) {
	for i, word := range words {
		if word == "|" {
			continue
		}
		name, rest, _ := strings.Cut(strings.TrimLeft(word, "&?"), ":")
		codec, was, _ := strings.Cut(rest, ":")
		f, ok := t.FieldByName(name)
		if !ok || len(f.Index) > 1 {
			panic(fmt.Sprintf("type %s has no field %q", t, name))
		}
		fields = append(fields, codedField{
			name: name, was: was, offset: f.Offset, size: f.Type.Size(), pointer: nilPointerTo(f.Type), codec: &all[numberIn(codec)],
			home: word[0] == '&' || word[0] == '?', inherited: word[0] == '?', added: i > 0 && words[i-1] == "|",
		})
	}
	return fields
}

// in returns a pointer to the field of the struct at p.
func (f *codedField) in(p unsafe.Pointer) any { return typed(f.pointer, unsafe.Add(p, f.offset)) }

func (f *codedField) put(e *Enc, p unsafe.Pointer) {
	if f.home && e.Graph && f.size > 0 && (!f.inherited || e.inherited) {
		e.home(e.windowAt(f.in(p)), f.size, tagField)
	}
	f.codec.Put(e, unsafe.Add(p, f.offset))
}

func (f *codedField) fill(d *Dec, p unsafe.Pointer) { f.codec.Fill(d, unsafe.Add(p, f.offset)) }

func (t *DynType) link(c *Codec) {
	of := c.described()
	if t.Zero != nil { // it is declared as a type of the standard library, which c describes
		of = reflect.TypeOf(t.Zero)
	}
	t.Zero = reflect.Zero(of).Interface()
	t.Enc = func(e *Enc, v any) {
		p := reflect.New(of)
		p.Elem().Set(reflect.ValueOf(v))
		c.Put(e, p.UnsafePointer())
	}
	t.Dec = func(d *Dec) any {
		p := reflect.New(of)
		c.Fill(d, p.UnsafePointer())
		return p.Elem().Interface()
	}
}
