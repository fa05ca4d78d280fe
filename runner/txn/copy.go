// This file copies the values of cells into the feed, and loads them from a backup.

package txn

import (
	"encoding/json"
	"slices"
	"strconv"

	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
)

// report answers a request of kind Report. It must be called while no transaction has an exclusive lock here. Then no write that was
// decided before the request was sent can follow its part.
func (s *step) report(r *Request) Answer {
	t := s.newTag(r, nil, 0)
	p := s.part(t, s.c.Value, true)
	if p.Access = Reported; s.cell.process != nil {
		p.Value, p.Before = s.cell.process.stored, s.cell.process.revision
		if s.cell.process.turn != nil {
			p.Time = s.now
		}
	} else if s.atProcess() {
		if s.hasRecord() {
			p.Record = &Record{Arguments: s.c.Value}
		}
	} else if s.at.Type == runner.RequestCell {
		if a := s.cell.asked; a != nil && a.status == answered {
			p.ID, p.Time = s.at.Key, s.now
		}
		if record := new(Record); json.Unmarshal(s.c.Value, record) == nil {
			p.Record = record
		}
	}
	if t.epoch != 0 {
		s.out.Parts = append(s.out.Parts, p)
	}
	return Answer{ID: r.ID, Result: strconv.AppendInt(nil, t.epoch, 10)}
}

// A Piece is a part of the value that a request of kind Load stores. The pieces of a value must be sent one after another.
type Piece struct {
	Offset int    `json:"offset,omitempty"`
	Data   []byte `json:"data,omitempty"` // nil for a request id whose answer has expired
	More   bool   `json:"more,omitempty"` // whether another piece follows
}

// load answers a request of kind Load. All loads of one backup have the same time, and the last piece sets the time of the address to
// it. So a load that is repeated or late changes nothing, and requests get no earlier time than those before the backup.
func (s *step) load(r *Request) Answer {
	p, a := r.Piece, s.cell.asked
	switch {
	case p == nil || p.Offset < 0:
		return Answer{ID: r.ID, Error: execution.Errorf("InvalidArgument", "a request of kind load needs a piece")}
	case len(s.cell.holders) > 0 || a != nil && a.status == running:
		return Answer{ID: r.ID, Error: execution.Errorf("Overloaded", "a request is running at %s/%s", r.Method, r.Key)}
	case s.cell.last < r.Time.UnixNano():
		if s.c.Value = slices.Concat(s.c.Value[:min(p.Offset, len(s.c.Value))], p.Data); p.More {
			break
		}
		if s.cell.last = r.Time.UnixNano(); s.atProcess() {
			s.loadProcess()
		} else if s.at.Type == runner.RequestCell {
			s.cell.asked = &asked{status: answered, print: s.printOfRecord()}
		}
	}
	return Answer{ID: r.ID, Result: strconv.AppendInt(nil, Checksum(s.c.Value), 10)}
}
