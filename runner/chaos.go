// This file holds what Chaos adds to the direct driver. It encodes and decodes everything at each suspension, and
// checks that functions which are declared to only read do not write.

package runner

import (
	"bytes"
	"fmt"
)

// shake encodes, drops and decodes all frames and states of the transaction, entity by entity.
func (t *Thread) shake() {
	if t.handed != nil {
		return // it is in no frame, and would lose what it shares with them
	}
	t.shakeAt(nil)
	for _, c := range t.entities.order {
		t.shakeAt(c)
	}
	if t.unshaken < 0 {
		t.mode = directly
	}
}

func (t *Thread) shakeAt(c *entry) {
	r := &record{cell: c}
	for _, s := range t.stack {
		if s.home == c {
			r.slots = append(r.slots, s)
		}
	}
	if len(r.slots) == 0 && (c == nil || c.obj == nil) {
		return
	}
	var committed any
	if c != nil && c.obj != nil {
		committed = c.obj.state
	}
	b, err := t.prog.encodeRecord(&t.enc, r)
	t.unshaken -= int64(len(b))
	if err == nil {
		r, err = t.prog.decodeRecord(b, c)
	}
	if c != nil && c.obj != nil && c.obj.state == nil {
		c.obj.state = committed
	}
	if err != nil {
		t.stop(asStop(fmt.Errorf("suspended frames at %s: %w", c.name(), err)))
	}
	i := 0
	for j := range t.stack {
		if s := &t.stack[j]; s.home == c {
			s.f, s.self = r.slots[i].f, r.slots[i].self
			i++
		}
	}
}

// watched holds the state of an entity, encoded before a step of a function that must not change it.
type watched struct {
	self *object
	fn   *Func
	b    []byte
}

// watchTop records the state of the top frame's receiver, unless the frame's function may change it or the transaction has
// already changed it.
func (t *Thread) watchTop(top *slot) {
	t.watch = watched{}
	if o := top.self; o != nil && !o.dirty && !o.created && !top.fn.Writes {
		if b, err := t.prog.EncodeState(o.entry.ty, o.state, maxDecoded); err == nil {
			t.watch = watched{o, top.fn, b}
		}
	}
}

// checkWatched stops the request if the last step changed a state that it may only read. The change would be lost. This
// happens only if the compiler's analysis is wrong.
func (t *Thread) checkWatched() {
	w := t.watch
	if w.self == nil || w.self.dirty {
		return
	}
	b, err := t.prog.EncodeState(w.self.entry.ty, w.self.state, maxDecoded)
	if err != nil || !bytes.Equal(b, w.b) {
		t.stop(Stop{Code: "Unavailable", Message: fmt.Sprintf("%s writes the state of %s, but is said not to", w.fn.Name, w.self.entry.name())})
	}
}
