// This file keeps track of running requests. Most isolation faults have an effect only if several requests overlap.

package broken

import (
	"context"
	"sync"
	"time"

	"github.com/stateful-entities/sfc/backends/gateway"
	"github.com/stateful-entities/sfc/runner"
)

// traffic describes the requests that have arrived and not returned yet.
type traffic struct {
	program   *runner.Program
	guard     sync.Mutex
	waiting   int               // number of these requests
	committed uint64            // number of commits so far
	arrived   map[string]uint64 // by request id: the value of committed when the request arrived
	partners  chan struct{}     // see meet
}

// counted records each request in traffic.
type counted struct {
	gateway.Executor
	traffic *traffic
	overlap bool // see Fault
}

func (x counted) Call(ctx context.Context, r gateway.Request) gateway.Response {
	x.traffic.begin(r.ID)
	defer x.traffic.end(r.ID)
	if x.overlap {
		x.traffic.meet()
	}
	return x.Executor.Call(ctx, r)
}

// meet waits until another request calls it too, so that both have arrived before either runs, whatever the scheduler does. It gives up
// after a while, because a client may be the only one.
func (t *traffic) meet() {
	select {
	case t.partners <- struct{}{}:
	case <-t.partners:
	case <-time.After(10 * time.Millisecond):
	}
	time.Sleep(time.Millisecond) // lets further requests join the two
}

func (t *traffic) begin(id string) {
	t.guard.Lock()
	defer t.guard.Unlock()
	t.waiting++
	if _, twice := t.arrived[id]; !twice {
		t.arrived[id] = t.committed
	}
}

func (t *traffic) end(id string) {
	t.guard.Lock()
	defer t.guard.Unlock()
	t.waiting--
	delete(t.arrived, id)
}

// commit counts a commit and returns its number.
func (t *traffic) commit() uint64 {
	t.guard.Lock()
	defer t.guard.Unlock()
	t.committed++
	return t.committed
}

// since returns the number of commits that had happened when the request with the given id arrived.
func (t *traffic) since(id string) uint64 {
	t.guard.Lock()
	defer t.guard.Unlock()
	return t.arrived[id]
}

// busy reports whether several requests are running.
func (t *traffic) busy() bool {
	t.guard.Lock()
	defer t.guard.Unlock()
	return t.waiting > 1
}

// copier returns a function that returns a new copy of state at each call. If state is nil, the function returns nil.
func (t *traffic) copier(ty *runner.EntityType, state any) func() any {
	if state == nil {
		return func() any { return nil }
	}
	text, err := t.program.EncodeState(ty, state, maxState)
	if err != nil {
		panic(err) // cannot happen: the state was decoded
	}
	return func() any {
		fresh, err := t.program.DecodeState(ty, text)
		if err != nil {
			panic(err)
		}
		return fresh
	}
}
