// This file manages the cells of a shard in memory, and drops those that have expired.
//
// A recorded answer is dropped after Options.Horizon. What remains of its cell is a trace: the log says that the id was
// used, so that a repeated request is refused rather than run again. Addresses of entities that do not exist leave
// traces, too. A trace is dropped when it has not been used for Shard.remember and no transaction is active there.

package shard

import (
	"time"

	"github.com/stateful-entities/sfc/runner/txn"
)

// cell returns the cell with the given name. If there is none, it creates an empty one.
func (s *Shard) cell(name string) *cell {
	c := s.cells[name]
	if c == nil {
		c = &cell{}
		s.cells[name] = c
	}
	return c
}

// set replaces the value and the log of a cell. It also updates the recorded size of the shard, and the lists of cells
// that expire.
func (s *Shard) set(name string, c *cell, next txn.Cell, now time.Time) {
	before := c.size()
	if !txn.Same(c.Value, next.Value) {
		c.written = now
		if s.expires(name) && next.Value != nil {
			s.answers = append(s.answers, name)
		}
	}
	c.Cell, c.touched = next, now
	if c.Value == nil && c.Log != nil && !c.aging {
		c.aging = true
		s.traces = append(s.traces, trace{name, now})
	}
	if _, ok := s.changed[name]; ok {
		s.pending += c.size() - before
	}
	s.size += c.size() - before
	s.Memory.Add(c.size() - before)
}

// A trace names a cell that has a log but no value, and says since when. The log of such a cell usually contains only
// the time of the last request to its address, or the fact that a request id was used. So the cell can be deleted after
// some time.
type trace struct {
	name  string
	since time.Time
}

// note must be called before a cell changes. It keeps a copy of the cell as it was at the last commit.
func (s *Shard) note(name string, c *cell) {
	if _, ok := s.changed[name]; !ok {
		s.changed[name] = c.Cell
		s.pending += c.size()
	}
}

// forget removes a cell from memory if it is empty.
func (s *Shard) forget(name string) {
	if c := s.cells[name]; c != nil && c.Value == nil && c.Log == nil {
		delete(s.cells, name)
	}
}

// size returns the approximate memory of a cell in bytes.
func (c *cell) size() int64 {
	if c.Value == nil && c.Log == nil {
		return 0 // forget removes it soon
	}
	return int64(len(c.Value)+len(c.Log)) + overhead
}

// overhead is the approximate memory of a cell in addition to its data, in bytes.
const overhead = 200

// expires reports whether the value of the cell with this name expires. Only recorded answers do, and their names begin
// with a slash.
func (s *Shard) expires(name string) bool { return name[0] == '/' }

// expire deletes recorded answers and traces that are too old. It deletes at most 1000 of each, so that it does not
// take long.
func (s *Shard) expire() error {
	for range 1000 {
		if len(s.answers) == 0 {
			break
		}
		name := s.answers[0]
		c := s.cells[name]
		if c != nil && c.Value != nil {
			if time.Since(c.written) <= s.Horizon {
				break
			}
			s.replace(name, c, txn.Cell{Log: c.Log})
		}
		s.answers = s.answers[1:]
	}
	for range 1000 {
		if len(s.traces) == 0 || time.Since(s.traces[0].since) <= s.remember() {
			break
		}
		name := s.traces[0].name
		s.traces = s.traces[1:]
		c := s.cells[name]
		if c == nil {
			continue
		}
		if c.aging = false; c.Value != nil || c.Log == nil {
			continue
		}
		idle, err := s.Topics.Machine.Idle(c.Log)
		if err != nil {
			return err
		}
		if idle && time.Since(c.touched) > s.remember() {
			s.replace(name, c, txn.Cell{})
		} else {
			s.replace(name, c, c.Cell) // start a new waiting period
		}
	}
	return nil
}

// remember returns how long a cell without a value keeps its log. During that time the shard refuses a repeated request
// whose recorded answer was deleted. Afterwards it runs such a request as a new one.
func (s *Shard) remember() time.Duration { return max(2*s.Horizon, time.Minute) }

// replace sets the value and the log of a cell to those of next, and makes the next commit write the change.
func (s *Shard) replace(name string, c *cell, next txn.Cell) {
	s.note(name, c)
	s.set(name, c, next, time.Now())
}
