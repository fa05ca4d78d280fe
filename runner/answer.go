// This file encodes the answer to an outside call.
//
// An answer is the frame with the results. If the function has written through its arguments or returns their memory, the originals and the
// writes follow in the same graph; see cross_writes.go. Only the version of the program that has made an answer reads it.

package runner

import (
	"fmt"
	"reflect"
	"slices"
)

// writesFormat is the version of what follows the results.
const writesFormat = 1

// A writeBack is a decoded answer.
type writeBack struct {
	results Frame
	call    Frame // the original arguments; nil if there are only results
	values  []any // those of the context
	writes  []write
	roomy   bool // the originals are encoded with their spare capacity, which a result may have, or which may lead to a target

	lost       string // why a value that the function has written to an interface is missing
	incomplete bool   // all writes are missing for that reason
}

// A write is the change behind one pointer, slice or map.
type write struct {
	target  reflect.Value // the original
	image   reflect.Value // one of the same type, with the new leaves or entries
	changed []byte        // a bit for each leaf
	deleted reflect.Value // a map with the deleted keys
}

func (w *write) mark(leaf int) {
	for len(w.changed) <= leaf/8 {
		w.changed = append(w.changed, 0)
	}
	w.changed[leaf/8] |= 1 << (leaf % 8)
}

func (w *write) isMarked(leaf int) bool {
	return leaf/8 < len(w.changed) && w.changed[leaf/8]&(1<<(leaf%8)) != 0
}

// encode returns the answer. It only has the results unless whole is set.
func (w *writeBack) encode(p *Program, whole bool) ([]byte, error) {
	if !whole {
		return p.EncodeFrame(w.results)
	}
	codecs, indexes := w.results.(*Head).of.codecs, map[reflect.Type]int{}
	put := func(e *Enc, v reflect.Value) {
		i, known := indexes[v.Type()]
		if !known {
			i = slices.IndexFunc(codecs, func(c Codec) bool { return c.Type != nil && c.described() == v.Type() })
			indexes[v.Type()] = i
		}
		e.Int(int64(i))
		if i < 0 { // the runner knows the type itself
			e.Any(v.Interface())
		} else {
			codecs[i].Put(e, v.Addr().UnsafePointer())
		}
	}
	return p.encodeWithConstants(!w.roomy, func(e *Enc) {
		w.results.Enc(e)
		e.Uint(writesFormat)
		e.String(w.lost)
		e.Bool(w.incomplete)
		w.call.Enc(e)
		EncList(e, w.values, (*Enc).Any)
		e.Uint(uint64(len(w.writes)))
		for _, x := range w.writes {
			put(e, x.target)
			put(e, x.image)
			if x.target.Kind() == reflect.Map {
				put(e, x.deleted)
			} else {
				e.Bytes(x.changed)
			}
		}
	})
}

// decodeAnswer decodes the answer to a call of fn. It stops the process on an error.
func (t *Thread) decodeAnswer(fn *Func, answer []byte) (w writeBack) {
	w.results = t.New(fn)
	if err := w.decode(t.prog, answer); err != nil {
		t.stop(Stop{Code: "Unavailable", Message: fmt.Sprintf("frame of %s: %v", fn.Name, err)})
	}
	return w
}

// decode reads an answer. w.results must be a new frame.
func (w *writeBack) decode(p *Program, answer []byte) error {
	return p.Decode(answer, func(d *Dec) {
		*w = writeBack{results: w.results, call: w.call}
		w.results.Dec(d)
		if d.i < len(d.b) {
			w.decodeWrites(d)
		}
	})
}

func (w *writeBack) decodeWrites(d *Dec) {
	if v := d.Uint(); v != writesFormat {
		d.fail("its writes have format %d, which needs a newer release of sfc", v)
	}
	codecs := w.results.(*Head).of.codecs
	get := func() reflect.Value {
		i := d.Int()
		if i < 0 {
			return addressable(reflect.ValueOf(d.Any()))
		}
		v := reflect.New(codecs[i].described())
		codecs[i].Fill(d, v.UnsafePointer())
		return v.Elem()
	}
	w.lost, w.incomplete = d.String(), d.Bool()
	if w.call == nil { // a further reading must fill the same variables
		w.call = w.results.Func().New()
	}
	w.call.Dec(d)
	w.values = DecList(d, (*Dec).Any)
	for range d.Uint() {
		x := write{target: get(), image: get()}
		if x.target.Kind() == reflect.Map {
			x.deleted = get()
		} else {
			x.changed = d.Bytes()
		}
		w.writes = append(w.writes, x)
	}
}
