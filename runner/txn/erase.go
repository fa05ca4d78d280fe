// This file erases recorded answers.

package txn

import (
	"bytes"

	"github.com/stateful-entities/sfc/runner/execution"
)

// erased is the value that replaces an erased record. It is not nil, so that engines remember the id at least as long as they would have.
var erased = []byte("erased")

// hasRecord reports whether the address of a request has a record that has neither expired nor been erased.
func (s *step) hasRecord() bool { return s.c.Value != nil && !bytes.Equal(s.c.Value, erased) }

// erase answers a request of kind Erase. It emits a part even if there is no record here, because mirrors keep records longer.
func (s *step) erase(r *Request) Answer {
	if a := s.cell.asked; a != nil {
		if a.status == running { // the root has put the record into the feed, and the answer is on its way here
			return Answer{ID: r.ID, Error: execution.Errorf("Overloaded", "request %q is running", r.Key)}
		}
		a.print = nil
	}
	if s.hasRecord() {
		s.c.Value = bytes.Clone(erased)
	}
	p := s.part(s.newTag(r, nil, 0), nil, false)
	p.Access, p.Key = Erased, r.Key
	s.emit(p)
	return Answer{ID: r.ID, Result: []byte("0")}
}
