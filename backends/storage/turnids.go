// This file gives each run of a turn the same request ids.
//
// The ids seed package math/rand. With new ones, a discarded run would bias the numbers: those that make a turn long, or lead it to a contended
// entity, would be drawn again.

package storage

import (
	"time"

	"github.com/stateful-entities/sfc/internal/api"
)

// turnIDs are the ids of a turn and of its requests, as far as its runs have needed them.
type turnIDs struct {
	all  []string
	used int // by the current run
}

// NextID returns the next id of the current run; see process.RunTurn.
func (s *turnIDs) NextID(now time.Time) string {
	if s.used == len(s.all) {
		s.all = append(s.all, api.NewID(now))
	}
	s.used++
	return s.all[s.used-1]
}

// A repeatStore is the executor's store for a turn that runs in place after discarded runs.
type repeatStore struct {
	*store
	*turnIDs
}

// keepIDs must be called when a run of a turn is discarded. The ids belong to the process, because the scheduler makes a new task for a first
// turn that could not share the commit of its request. [executor.changeProcess] forgets them.
func (x *executor) keepIDs(a *attempt) {
	if p := a.task.process; p != nil {
		x.keptIDs[p.ID] = a.turnIDs.all
	}
}
