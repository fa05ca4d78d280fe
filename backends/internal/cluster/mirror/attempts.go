// This file keeps the failed attempts that the leader has told in the feed.

package mirror

import (
	"slices"
	"sync"

	"github.com/stateful-entities/sfc/backends/process"
	"github.com/stateful-entities/sfc/runner/execution"
)

type attempts struct {
	mu sync.Mutex
	of map[uint64][]process.Attempts // by process
}

// update adds what was told of the process p with the given id, and forgets the calls for which it does not wait. p is nil if it has ended.
func (x *attempts) update(id uint64, p *process.Process, told ...process.Attempts) {
	x.mu.Lock()
	defer x.mu.Unlock()
	list := x.of[id]
	for _, a := range told {
		list = append(slices.DeleteFunc(list, func(old process.Attempts) bool { return old.Call == a.Call }), a)
	}
	x.of[id] = slices.DeleteFunc(list, func(a process.Attempts) bool {
		isListed := func(c execution.Call) bool { return c.Number == a.Call && c.Turn == a.Turns }
		return p == nil || (a.Call != 0 || a.Turns != p.CallTurn()) && !slices.ContainsFunc(p.Calls, isListed)
	})
	if len(x.of[id]) == 0 {
		delete(x.of, id)
	}
}

// addTo adds the failed attempts that were reported for the outside calls of p to p, which must be
// a copy of the stored process.
func (x *attempts) addTo(p *process.Process) {
	x.mu.Lock()
	defer x.mu.Unlock()
	add := func(failed *execution.FailedAttempts, a process.Attempts) {
		if a.Count >= failed.Count {
			*failed = execution.FailedAttempts{Count: a.Count, Last: a.Last}
		}
	}
	for _, a := range x.of[p.ID] {
		if a.Call == 0 && a.Turns == p.CallTurn() && p.IsOutside() {
			add(&p.Failed, a)
		}
		for i, c := range p.Calls {
			if c.Number == a.Call && c.Turn == a.Turns {
				add(&p.Calls[i].Failed, a)
			}
		}
	}
}
