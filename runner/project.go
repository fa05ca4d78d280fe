// This file decodes some fields of a state, for queries.
//
// The encodings of the wanted fields are copied into a smaller CBOR map, which the type's own
// decoder then reads.
//
// A wanted field may refer to shared memory that is encoded within an unwanted field, as Balance
// does after `l.Balance = l.Terms.Principal`. In that case the decoder's input is a copy of the
// state followed by the smaller map. All shareable values in the copy are marked as skipped, so the
// decoder reads them only when the smaller map refers to them.

package runner

import (
	"reflect"
	"slices"
)

// Projection returns a function that decodes the given fields of a state, and may leave the other
// fields zero. The decoded state must not be modified. The function returns nil if the state must
// be decoded whole, for example because it needs a migration or may be damaged. The function is not
// safe for concurrent use.
func (p *Program) Projection(ty *EntityType, fields []string) func(root []byte, pages Pages) any {
	x := &projection{p: p, ty: ty, wanted: fields, input: Enc{limit: maxEncoded}}
	for f := range reflect.TypeOf(ty.New()).Elem().Fields() {
		if !slices.Contains(fields, f.Name) {
			x.unwanted = append(x.unwanted, f.Name)
		}
	}
	return x.decode
}

type projection struct {
	p  *Program
	ty *EntityType
	// A stored field that is in neither list is kept, since its name may be the former name of a
	// wanted field.
	wanted, unwanted []string

	// Memory that is used again for each state.
	dec    Dec
	stored []storedField // of the previous state, in their order
	pairs  []byte
	input  Enc
	// shareable has the offset of each shareable value in the state. For a value that was copied to
	// the offset n in pairs, it has ^n.
	shareable []int
}

type storedField struct {
	name                 string
	isWanted, isUnwanted bool
}

// field returns the description of the stored field with the given name, which is at the index at
// in the state. Most states of a type have the same fields in the same order, so the description
// from the previous state can usually be reused.
func (x *projection) field(at int, name []byte) storedField {
	if at < len(x.stored) && x.stored[at].name == string(name) {
		return x.stored[at]
	}
	f := storedField{name: string(name)}
	f.isWanted, f.isUnwanted = slices.Contains(x.wanted, f.name), slices.Contains(x.unwanted, f.name)
	x.stored = append(x.stored[:at], f)
	return f
}

func (x *projection) decode(root []byte, pages Pages) (state any) {
	x.dec = Dec{p: x.p, b: root, pages: pages, entire: true, projected: true}
	err := x.dec.run(func(d *Dec) {
		x.narrow(d)
		state = x.ty.Dec(d)
	})
	if err != nil {
		return nil
	}
	return state
}

// narrow replaces the input of d with the smaller map. It stops reading the state after the last
// wanted field.
func (x *projection) narrow(d *Dec) {
	x.pairs, x.shareable, x.input.buf = x.pairs[:0], x.shareable[:0], x.input.buf[:0]
	kept, refers := 0, false
	missing := len(x.wanted)
	for at, n := 0, d.Map(); at < n && missing > 0; at++ {
		start, known := d.i, len(x.shareable)
		field := x.field(at, d.take(d.count(majorText, 1)))
		hasReference := x.skip(d)
		if field.isUnwanted {
			continue
		}
		if field.isWanted {
			missing--
		}
		for i := known; i < len(x.shareable); i++ {
			x.shareable[i] = ^(x.shareable[i] - start + len(x.pairs))
		}
		x.pairs = append(x.pairs, d.b[start:d.i]...)
		refers = refers || hasReference
		kept++
	}
	if refers {
		x.input.buf = append(x.input.buf, d.b[:d.i]...)
	}
	head := len(x.input.buf)
	x.input.Map(kept)
	x.input.buf = append(x.input.buf, x.pairs...)
	d.b = x.input.buf
	if refers {
		x.number(d)
	}
	d.i = head
}

// number registers the shareable values with d, so that each has the same number as in the whole
// state. A value in a kept field is registered only at its place in the smaller map, so it is
// decoded only once.
func (x *projection) number(d *Dec) {
	for _, start := range x.shareable {
		if start < 0 {
			start = len(d.b) - len(x.pairs) + ^start
		}
		d.i = start
		d.skipTag(start)
	}
}

// skip is like [Dec.Skip], but validates nothing, which makes it several times as fast. It reports
// whether the skipped value refers to a shareable value. On truncated input it panics with an index
// out of range, which [Dec.run] recovers.
func (x *projection) skip(d *Dec) (refers bool) {
	b, i := d.b, d.i
	for left := 1; left > 0; left-- {
		start := i
		major, n := b[i]&0xe0, uint64(b[i]&0x1f)
		i++
		if n >= 24 {
			end := i + 1<<(n-24)
			for n = 0; i < end; i++ {
				n = n<<8 | uint64(b[i])
			}
		}
		length := int(min(n, uint64(len(b))))
		switch major {
		case majorBytes, majorText:
			i += length
		case majorArray:
			left += length
		case majorMap:
			left += 2 * length
		case majorTag:
			left++
			refers = refers || n == tagShared
			if n == tagShareable {
				x.shareable = append(x.shareable, start)
			}
		}
	}
	d.take(i - d.i)
	return refers
}
