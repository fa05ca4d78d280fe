// This file sends the requests of a job, several at a time, and reports their outcomes in order.

package bulk

import (
	"bufio"
	"cmp"
	"context"
	"encoding/gob"
	"fmt"
	"io"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/stateful-entities/sfc/internal/http/api"
)

// Options say how a job runs.
type Options struct {
	Parallel int              // maximum number of requests that are under way; at least 1
	Rate     float64          // maximum number of requests a second, besides those that are known to be done; 0 for no limit
	Retry    bool             // whether requests that have failed in an earlier run get another attempt
	Now      func() time.Time // the clock of the journal
}

// Codes of outcomes, in addition to those of the HTTP API.
const (
	NotSent       = "NotSent"       // the request has a Problem
	InDoubt       = "InDoubt"       // the request may have taken effect, and nobody knows any more
	FailedEarlier = "FailedEarlier" // the request has failed in an earlier run, and the error is no longer recorded
)

// An Outcome says how a request has ended.
type Outcome struct {
	Place   string
	Code    string // empty if the request has taken effect
	Detail  string
	Earlier bool // whether an earlier run had this outcome
}

// grace is how long a run that is stopped waits for the answers to requests that it has sent.
const grace = 3 * time.Second

// A run is one attempt to send all requests of a job.
type run struct {
	*Job
	Options
	stream  *api.Stream
	limiter *rate.Limiter
	stop    context.CancelCauseFunc
	sending context.Context // ends some time after the run is stopped

	mu   sync.Mutex
	last map[string]*task // the newest task that has not ended, by the keys that it names
}

// A task is a request that is under way.
type task struct {
	item
	outcome *Outcome      // nil if the run was stopped first
	ended   chan struct{} // closed when outcome is final
}

// Run sends the requests, and calls report with their outcomes, in the order of the list. Requests that name the same key run in that order.
// Run stops with an error if ctx ends, or if the server does not answer or accepts no requests.
func (j *Job) Run(ctx context.Context, o Options, report func(Outcome)) error {
	if err := j.journal.begin(j.digest, j.method.retention); err != nil {
		return fmt.Errorf("journal: %w", err)
	}
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	sending, giveUp := context.WithCancel(context.WithoutCancel(ctx))
	defer giveUp()
	defer context.AfterFunc(ctx, func() { time.AfterFunc(grace, giveUp) })()
	r := &run{Job: j, Options: o, stream: j.method.client.Stream(), stop: stop, sending: sending, last: map[string]*task{}}
	defer r.stream.Close()
	r.limiter = rate.NewLimiter(cmp.Or(rate.Limit(o.Rate), rate.Inf), 1)

	tasks := make(chan *task, o.Parallel-1) // the loop below holds one more
	go func() {
		defer close(tasks)
		if err := r.start(ctx, tasks); err != nil {
			stop(fmt.Errorf("the list of requests: %w", err))
		}
	}()
	ended := 0
	for t := range tasks {
		if <-t.ended; t.outcome != nil {
			ended++
			report(*t.outcome)
		}
	}
	if ended == j.Total {
		return nil
	}
	return context.Cause(ctx)
}

// start starts a task for each request, as soon as there is room for it in tasks.
func (r *run) start(ctx context.Context, tasks chan<- *task) error {
	if _, err := r.list.Seek(0, io.SeekStart); err != nil {
		return err
	}
	list := gob.NewDecoder(bufio.NewReader(r.list))
	for i := 0; i < r.Total && ctx.Err() == nil; i++ {
		t := &task{ended: make(chan struct{})}
		if err := list.Decode(&t.item); err != nil {
			return err
		}
		tasks <- t
		keys := r.method.keysOf(t.Request)
		before := r.enqueue(t, keys)
		go func() {
			defer r.dequeue(t, keys)
			for _, b := range before {
				<-b.ended
			}
			if ctx.Err() != nil { // an earlier request for the same entity may not have run
				return
			}
			outcome, err := r.settle(ctx, t.item)
			if err != nil {
				r.stop(fmt.Errorf("%s: %w", t.Place, err))
				return
			}
			outcome.Place, t.outcome = t.Place, &outcome
		}()
	}
	return nil
}

// enqueue returns the tasks that must end before t.
func (r *run) enqueue(t *task, keys []string) (before []*task) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, key := range keys {
		if b := r.last[key]; b != nil && b != t {
			before = append(before, b)
		}
		r.last[key] = t
	}
	return before
}

// dequeue ends a task.
func (r *run) dequeue(t *task, keys []string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, key := range keys {
		if r.last[key] == t {
			delete(r.last, key)
		}
	}
	close(t.ended)
}
