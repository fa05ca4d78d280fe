// This file deletes the records of signals that a mirror has found to be unreachable.

package txn

import (
	"encoding/json"

	"github.com/stateful-entities/sfc/runner/execution"
)

// collect answers a request of kind Collect. Its part has no request id, so it leaves nothing in the history of a mirror.
func (s *step) collect(r *Request) Answer {
	var want [2]int64
	if r.Method != "SfcSignal" || !s.Program.Types[s.at.Type].Internal || json.Unmarshal(r.Arguments, &want) != nil {
		return Answer{ID: r.ID, Error: execution.Errorf("InvalidArgument", "a request of kind collect needs a signal, an epoch and a checksum")}
	}
	before := s.c.Value
	if before == nil || want != [2]int64{s.epoch(), Checksum(before)} || len(s.cell.holders) > 0 || execution.Late(r.Deadline, s.now) {
		return Answer{ID: r.ID, Result: []byte("0")}
	}
	s.store(nil)
	s.cell.last = 0 // no request follows
	s.emit(s.part(s.newTag(r, nil, 0), before, true))
	return Answer{ID: r.ID, Result: []byte("1")}
}
