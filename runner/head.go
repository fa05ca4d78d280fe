// This file implements frames from their descriptions, so that a generated frame needs no methods.

package runner

import (
	"reflect"
	"strings"
	"unsafe"
)

// A FrameType describes the frames of a function. They are structs that begin with a [Head] and the field pc.
type FrameType struct {
	Func   *Func
	Type   any // a nil pointer to the struct
	Step   func(frame unsafe.Pointer, t *Thread) Op
	Unwind func(frame unsafe.Pointer, p *Panic) bool // nil if the function has no unwind edges
	Pooled bool                                      // generated code makes such frames

	// Live has the fields that are stored at each continuation, and then the results, separated by semicolons; see [Codec].
	// A leading number is the value of the field unw there. The fields clo and draft, if any, precede the variables.
	Live string

	codecs  []Codec
	points  []continuation
	args    []codedField
	results continuation
	unw     uintptr // offset
}

type continuation struct {
	fields []codedField
	unw    int
}

func (ft *FrameType) link(codecs []Codec) {
	ft.codecs, ft.points = codecs, nil
	t := reflect.TypeOf(ft.Type).Elem()
	for text := range strings.SplitSeq(ft.Live, ";") {
		words, unw := strings.Fields(text), 0
		if len(words) > 0 && !strings.Contains(words[0], ":") {
			field, _ := t.FieldByName("unw")
			ft.unw, unw, words = field.Offset, numberIn(words[0]), words[1:]
		}
		ft.points = append(ft.points, continuation{parseFields(t, words, codecs), unw})
	}
	first, last := ft.points[0].fields, len(ft.points)-1
	ft.args, ft.results, ft.points = first[len(first)-len(ft.Func.Params):], ft.points[last], ft.points[:last]
	ft.Func.New = func() Frame {
		h := (*Head)(reflect.New(t).UnsafePointer())
		h.of = ft
		return h
	}
	if ft.Pooled {
		ft.Func.Zero = func(f Frame) {
			structOf(f).SetZero()
			f.(*Head).of = ft
		}
	}
}

// A Head is the first field of a generated frame. A pointer to it implements [Frame] and [Unwinder] for the whole struct, so only Func.New can make one.
type Head struct {
	_  [0]func() // a type that cannot be compared needs no code for ==
	of *FrameType
}

// structOf returns the struct with the fields of a frame. In the code of earlier releases, this struct implements Frame itself.
func structOf(f Frame) reflect.Value {
	if h, ok := f.(*Head); ok {
		return reflect.ValueOf(typed(h.of.Type, unsafe.Pointer(h))).Elem()
	}
	return reflect.Indirect(reflect.ValueOf(f))
}

func (h *Head) pc() *int { return (*int)(unsafe.Add(unsafe.Pointer(h), unsafe.Sizeof(*h))) }

// tag returns the tag of the field pc.
func (h *Head) tag() reflect.StructTag { return reflect.TypeOf(h.of.Type).Elem().Field(1).Tag }

// Func returns the function of the frame.
func (h *Head) Func() *Func { return h.of.Func }

// Step runs the function from its continuation to the next split point.
func (h *Head) Step(t *Thread) Op { return h.of.Step(unsafe.Pointer(h), t) }

// Unwind implements [Unwinder].
func (h *Head) Unwind(p *Panic) bool { return h.of.Unwind != nil && h.of.Unwind(unsafe.Pointer(h), p) }

// Args returns pointers to the arguments.
func (h *Head) Args() []any { return h.pointers(h.of.args) }

// Results returns pointers to the results.
func (h *Head) Results() []any { return h.pointers(h.of.results.fields) }

func (h *Head) pointers(fields []codedField) []any {
	if len(fields) == 0 {
		return nil
	}
	list := make([]any, len(fields))
	for i := range fields {
		list[i] = fields[i].in(unsafe.Pointer(h))
	}
	return list
}

// at returns what is stored at a continuation.
func (ft *FrameType) at(pc int) continuation {
	switch {
	case pc == Done:
		return ft.results
	case pc < len(ft.points):
		return ft.points[pc]
	}
	return continuation{}
}

// Enc writes pc and the fields that are live there.
func (h *Head) Enc(e *Enc) {
	e.Pc(*h.pc())
	fields := h.of.at(*h.pc()).fields
	for i := range fields {
		fields[i].put(e, unsafe.Pointer(h))
	}
}

// Dec reads what Enc has written.
func (h *Head) Dec(d *Dec) {
	pc := d.Pc()
	*h.pc() = pc
	at := h.of.at(pc)
	remapped := d.remap != nil && pc > 0 && h.of.Func.Waits // other code may have stored the frame
	for i := range at.fields {
		f, stored := &at.fields[i], true
		if remapped && f.name != "clo" && f.name != "draft" {
			stored = d.Variable()
		}
		if stored {
			f.fill(d, unsafe.Pointer(h))
		}
	}
	if at.unw != 0 {
		*(*int)(unsafe.Add(unsafe.Pointer(h), h.of.unw)) = at.unw
	}
}

// Make is like [Thread.New] for a function with a [FrameType], and returns the address of the struct.
func (t *Thread) Make(fn *Func) unsafe.Pointer { return unsafe.Pointer(t.New(fn).(*Head)) }

// Result returns a pointer to the i-th result in t.Ret, whose function must have a [FrameType].
//
//go:noinline
func (t *Thread) Result(i int) any {
	h := t.Ret.(*Head)
	return h.of.results.fields[i].in(unsafe.Pointer(h))
}
