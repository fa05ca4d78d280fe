// This file gives each run of a request or turn the same random numbers.
//
// With new ones, a discarded run would bias the numbers: those that make a run long, or lead it to a contended entity, would be drawn again.

package storage

import (
	crand "crypto/rand"
	"io"
	"math/rand/v2"
	"time"

	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/runner"
)

// draws are the sources of the random numbers of a task, as far as its runs have needed them.
type draws struct {
	ids  []string  // of a turn and of its requests; they seed math/rand
	seed *[32]byte // for crypto/rand; it never leaves the memory
}

// A drawer is the position of one run in the draws.
type drawer struct {
	draws
	used   int
	stream *rand.ChaCha8
}

// NextID returns the next id of the run; see process.RunTurn.
func (d *drawer) NextID(now time.Time) string {
	if d.used == len(d.ids) {
		d.ids = append(d.ids, api.NewID(now))
	}
	d.used++
	return d.ids[d.used-1]
}

// Entropy implements [meter.Repeater].
func (d *drawer) Entropy() io.Reader {
	if d.seed == nil {
		d.seed = new([32]byte)
		_, _ = crand.Read(d.seed[:]) // it never fails
	}
	if d.stream == nil {
		d.stream = rand.NewChaCha8(*d.seed)
	}
	return d.stream
}

// drawerOf returns the drawer for a new run of a task.
func (x *executor) drawerOf(t *task) drawer {
	switch {
	case t.process != nil:
		return drawer{draws: x.turnDraws[t.process.ID]}
	case t.job != nil:
		return drawer{draws: t.job.draws}
	}
	return drawer{}
}

// keepDraws must be called when a run is discarded. The draws of a turn belong to the process, because the scheduler makes a new task for a first
// turn that could not share the commit of its request. [executor.changeProcess] forgets them.
func (x *executor) keepDraws(t *task, w *workspace) {
	if t.process != nil {
		x.turnDraws[t.process.ID] = w.draws
	} else {
		x.jobOf(t).draws = w.draws
	}
}

// A repeatStore is the executor's store for a task that runs in place after discarded runs.
type repeatStore struct {
	*store
	*drawer
}

// storeFor returns the store on which a task runs in place.
func (x *executor) storeFor(t *task) runner.Store {
	if d := x.drawerOf(t); d.ids != nil || d.seed != nil {
		return repeatStore{x.store, new(d)}
	}
	return x.store
}
