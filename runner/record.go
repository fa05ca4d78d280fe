// This file encodes a record: the states and frames that one transaction has at one address.

package runner

import "slices"

// record holds the states and frames that one transaction has at one address. Frames may share memory with states and
// with each other, so all of them are encoded together as one graph. Slices keep their capacity.
type record struct {
	cell  *entry // nil at a request's own address
	waits []waiting
	slots []slot // the frames of all activations, oldest first
}

// waiting is an activation that waits for an answer. When the activation returns, its results are sent to the address in the
// field from.
type waiting struct {
	from   Address
	frames int
}

// encodeRecord encodes a record. This includes the entity's present state, unless that can be taken from the store (see
// committedServes). If the entity was deleted and frames still run on its old state, this state is included too.
func (p *Program) encodeRecord(e *Enc, r *record) ([]byte, error) {
	objects := r.objects()
	omit, err := p.committedServes(r)
	if err != nil {
		return nil, err
	}
	return e.encodeStates(true, false, maxEncoded, func(e *Enc) {
		e.Bool(r.cell != nil && r.cell.existed)
		e.Bool(r.cell != nil && r.cell.obj != nil)
		e.Array(len(objects))
		for _, o := range objects {
			if omit && o == r.cell.obj {
				e.Nil()
				continue
			}
			e.Array(3)
			e.Bool(o.dirty)
			e.Bool(o.created)
			o.entry.ty.Enc(e, o.state)
		}
		e.activations(r, objects)
	})
}

// activations writes the frames of a record. objects are the states on which they run.
func (e *Enc) activations(r *record, objects []*object) {
	e.Array(len(r.waits))
	for _, w := range r.waits {
		e.Array(3)
		e.Int(int64(w.from.Type))
		e.String(w.from.Key)
		e.Int(int64(w.frames))
	}
	e.Uint(uint64(len(r.slots)))
	for _, s := range r.slots {
		e.Uint(uint64(s.fn.ID))
		e.Bool(s.entry)
		e.Int(int64(slices.Index(objects, s.self)))
		s.f.Enc(e)
	}
}

// committedServes reports whether the record can omit the entity's present state: the transaction has not changed it,
// and no frame shares memory with it.
func (p *Program) committedServes(r *record) (bool, error) {
	if r.cell == nil || r.cell.obj == nil || r.cell.obj.dirty || r.cell.obj.created {
		return false, nil
	}
	if len(r.slots) == 0 {
		return true, nil
	}
	frames, object := newEnc(p), newEnc(p)
	frames.Graph, object.Graph = true, true
	err := frames.attempt(func() {
		frames.learn(func(e *Enc) {
			for _, s := range r.slots {
				s.f.Enc(e)
			}
		})
		object.learn(func(e *Enc) { r.cell.ty.Enc(e, r.cell.obj.state) })
	})
	return err == nil && frames.inherited == object.inherited && !frames.share.meets(&object.share), err
}

// objects returns the states that a record refers to: first the entity's present state, then old states on which frames
// still run.
func (r *record) objects() (list []*object) {
	if r.cell != nil && r.cell.obj != nil {
		list = append(list, r.cell.obj)
	}
	for _, s := range r.slots {
		if s.self != nil && slices.Index(list, s.self) < 0 {
			list = append(list, s.self)
		}
	}
	return list
}

// decodeRecord decodes a record of the entity c, and sets c.existed and c.obj. If the record omits the entity's present
// state, c.obj.state is nil.
func (p *Program) decodeRecord(b []byte, c *entry) (*record, error) {
	r := &record{}
	err := p.Decode(b, func(d *Dec) {
		*r = record{cell: c} // Decode may call this several times
		existed, lives := d.Bool(), d.Bool()
		objects := make([]*object, d.Array())
		if c == nil && len(objects) > 0 || lives && len(objects) == 0 {
			d.fail("%d objects", len(objects))
		}
		for i := range objects {
			objects[i] = &object{entry: c}
			if i == 0 && lives && d.Nil() {
				continue
			}
			d.ArrayOf(3)
			*objects[i] = object{entry: c, dirty: d.Bool(), created: d.Bool(), state: c.ty.Dec(d)}
		}
		if c != nil {
			c.existed, c.obj = existed, nil
			if lives {
				c.obj = objects[0]
			}
		}
		d.activations(r, objects)
	})
	return r, err
}

func (d *Dec) activations(r *record, objects []*object) {
	for range d.Array() {
		d.ArrayOf(3)
		w := waiting{from: Address{Type: DecInt[int](d), Key: d.String()}}
		w.frames = DecInt[int](d)
		if w.frames < 1 {
			d.fail("an activation of %d frames", w.frames)
		}
		r.waits = append(r.waits, w)
	}
	for range d.Uint() {
		s := slot{fn: d.function(), home: r.cell, entry: d.Bool()}
		switch i := d.Int(); {
		case i >= int64(len(objects)):
			d.fail("no object %d", i)
		case i >= 0:
			s.self = objects[i]
		}
		s.f = s.fn.New()
		s.f.Dec(d)
		r.slots = append(r.slots, s)
	}
}

// function reads the ID of a function.
func (d *Dec) function() *Func {
	id := d.Uint()
	if id >= uint64(len(d.p.Funcs)) {
		d.fail("no function %d", id)
	}
	return d.p.Funcs[id]
}
