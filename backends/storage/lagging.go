// This file lets the scheduler go on while the turns of some processes are long, or wait for a reserved entity.

package storage

import (
	"context"
	"maps"
	"sync"

	"github.com/stateful-entities/sfc/backends/process"
	"github.com/stateful-entities/sfc/runner/execution"
)

// maxLagging is the number of lagging turns from which the scheduler waits for further ones.
const maxLagging = 1024

// lagging has the turns that the executor has set aside, and for which the scheduler does not wait.
//
// Each revision of a process must take one turn only. A turn stays here until the scheduler is about to read the database again. So
// whenever the scheduler has read a revision whose turn has begun, that turn is still here.
type lagging struct {
	mu   sync.Mutex
	byID map[uint64]*task
}

// get returns the turn of a process, or nil.
func (l *lagging) get(id uint64) *task {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.byID[id]
}

// add adds a turn, and reports whether there was room.
func (l *lagging) add(t *task) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.byID) >= maxLagging {
		return false
	}
	if l.byID == nil {
		l.byID = map[uint64]*task{}
	}
	l.byID[t.process.ID] = t
	return true
}

// collect removes the turns that are on disk.
func (l *lagging) collect() {
	l.mu.Lock()
	defer l.mu.Unlock()
	maps.DeleteFunc(l.byID, func(_ uint64, t *task) bool { return t.Ready() })
}

// settle waits until the lagging turns of the selected processes are on disk. It must be called on the scheduler's goroutine.
func (e *Engine) settle(selected func(id uint64) bool) error {
	var turns []*task
	e.lagging.mu.Lock()
	for id, t := range e.lagging.byID {
		if selected(id) {
			turns = append(turns, t)
			delete(e.lagging.byID, id)
		}
	}
	e.lagging.mu.Unlock()
	return e.awaitAll(turns...)
}

func turnOf(p *process.Process) *task {
	return &task{Request: execution.Request{Caller: p.Caller}, process: p, answer: make(chan execution.Response, 1)}
}

// Run makes the calls of processes; see process.Store. Unless the clock is virtual, they run in no fixed order, and Run does not wait
// for those that are set aside.
func (e *Engine) Run(list []*process.Process) error {
	tasks := make([]*task, 0, len(list))
	for _, p := range list {
		if t := e.lagging.get(p.ID); t == nil || p.Turns > t.process.Turns {
			tasks = append(tasks, turnOf(p))
		}
	}
	if e.options.VirtualClock != nil {
		inOrder(tasks)
		return e.runTasks(tasks)
	}
	err := e.submit(tasks)
	for _, t := range tasks {
		if err == nil && (!t.lags(context.Background(), e) || !e.lagging.add(t)) {
			err = e.awaitAll(t)
		}
	}
	return err
}
