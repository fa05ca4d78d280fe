// This file defines what a target must provide.

// Package tracker serves the results, dumps and histories of processes, on top of any target that implements [Tracker].
package tracker

import (
	"context"
	"sync"

	"github.com/stateful-entities/sfc/backends/process"
)

// A Tracker reads the processes of an executor, including those that have ended within the horizon. Its reads include all requests that were
// answered before.
type Tracker interface {
	// Called returns the process that a request has called, or nil. What it returns is durable.
	Called(ctx context.Context, request string) (*process.Process, error)
	// Waiters returns nil if callers must poll. Called may then also miss a process that has only just been started.
	Waiters() *Waiters
	// Each calls f with the live processes, or else the ended ones, whose ids are above after, in order, until f returns false. A live process
	// is in the form of the present program, unless unfit says why not.
	Each(ctx context.Context, ended bool, after uint64, f func(p *process.Process, unfit error) bool) error
	// Attempts returns the failed attempts that are only known in memory.
	Attempts() []process.Attempts
	// Hasten is like [process.Scheduler.Hasten].
	Hasten(ctx context.Context, id uint64) error
}

// A Provider is an executor with a [Tracker].
type Provider interface{ Tracker() Tracker }

// Waiters passes processes to the callers that wait for them. The zero value is ready to use.
type Waiters struct {
	mu sync.Mutex
	of map[string]map[chan *process.Process]bool // by request id
}

// Stored must be called when a change of a process is durable. p may be nil.
func (w *Waiters) Stored(p *process.Process) {
	if p == nil || p.Track.Called == "" || p.Track.Response == nil && p.Failure == nil {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	for c := range w.of[p.Track.Request] {
		select {
		case <-c: // p is newer
		default:
		}
		c <- p
	}
}

// IsEmpty reports whether no caller waits.
func (w *Waiters) IsEmpty() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return len(w.of) == 0
}

// subscribe returns a channel that receives the process of a request when it has a response or has failed. w may be nil.
func (w *Waiters) subscribe(request string) (c chan *process.Process, stop func()) {
	if w == nil {
		return nil, func() {}
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if c = make(chan *process.Process, 1); w.of == nil {
		w.of = map[string]map[chan *process.Process]bool{}
	}
	if w.of[request] == nil {
		w.of[request] = map[chan *process.Process]bool{}
	}
	w.of[request][c] = true
	return c, func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		if delete(w.of[request], c); len(w.of[request]) == 0 {
			delete(w.of, request)
		}
	}
}
