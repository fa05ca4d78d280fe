// This file hands calls to child processes, and replaces the children that have died.

// Package isolate runs calls that may hang or crash in child processes of the same executable.
//
// Go can stop no goroutine, and cannot recover from a stack overflow or a lack of memory. So each
// child runs one call at a time, and its death fails only that call. The child measures the time
// of the call itself, so a pause of the machine does not count; see watch.go.
//
//	if isolate.ChildOf() == "shop" {
//		isolate.Serve(handle) // never returns
//	}
//	reply := <-isolate.NewPool("shop").Start(ctx, isolate.Call{Body: b, Time: time.Second, Memory: 1 << 28})
package isolate

import (
	"context"
	"errors"
	"runtime"
	"time"
)

// A Call is a request with its limits.
type Call struct {
	Body   []byte
	Time   time.Duration // for which it may compute or be blocked
	Memory int64         // the bytes that it may hold
}

// A Reply is the outcome of a call.
type Reply struct {
	Body []byte
	Time time.Duration // what the call has used of its limit
	Err  error         // is or wraps one of the errors below, unless no child could be started
}

// The errors that a call itself has caused.
var (
	ErrTime    = errors.New("it has exceeded its time")
	ErrMemory  = errors.New("it has exceeded its memory")
	ErrCrashed = errors.New("it has crashed")
)

const (
	childrenPerProcessor = 4                      // more than one, so that calls pass those that hang
	growthDelay          = 2 * time.Millisecond   // a call that has waited so long adds a child
	idleTime             = 5 * time.Minute        // after which a child without calls ends
	grace                = 200 * time.Millisecond // for an abandoned call: a new child costs more
)

// A Pool starts children on demand. They end with their parent at the latest.
type Pool struct {
	name  string
	jobs  chan *job
	slots chan struct{} // has an element for each goroutine that keeps a child
}

type job struct {
	Call
	ctx   context.Context
	reply chan Reply
}

// NewPool returns a pool in whose children [ChildOf] returns name.
func NewPool(name string) *Pool {
	size := childrenPerProcessor * runtime.GOMAXPROCS(0)
	return &Pool{name: name, jobs: make(chan *job), slots: make(chan struct{}, size)}
}

// Start begins a call without blocking. The channel gets the reply, unless ctx ends before.
func (p *Pool) Start(ctx context.Context, c Call) <-chan Reply {
	j := &job{Call: c, ctx: ctx, reply: make(chan Reply, 1)}
	select {
	case p.jobs <- j:
	default:
		go p.enqueue(j)
	}
	return j.reply
}

// enqueue waits until a child takes j. It adds at most one child to the pool.
func (p *Pool) enqueue(j *job) {
	var slots chan struct{}
	delay := time.After(growthDelay)
	for {
		select {
		case <-delay:
			slots = p.slots
		case slots <- struct{}{}:
			slots = nil
			go p.keep()
		case p.jobs <- j:
			return
		case <-j.ctx.Done():
			return
		}
	}
}

// keep runs jobs on one child and its successors, until none arrives for idleTime.
func (p *Pool) keep() {
	c := &child{name: p.name}
	_ = c.start() // the first job tries again, and reports the error
	idle := time.NewTimer(idleTime)
	for {
		select {
		case j := <-p.jobs:
			j.reply <- j.runOn(c)
			idle.Reset(idleTime)
		case <-idle.C:
			c.stop()
			<-p.slots
			return
		}
	}
}

// runOn runs j. A child may also die of what earlier calls have left behind, such as a cache or a
// goroutine, or of a signal. So a death only counts if the call also kills a new child.
func (j *job) runOn(c *child) Reply {
	r := c.call(j.ctx, j.Call)
	hasDied := errors.Is(r.Err, ErrCrashed) || errors.Is(r.Err, ErrMemory)
	if hasDied && j.ctx.Err() == nil {
		return c.call(j.ctx, j.Call)
	}
	return r
}

// Here is like [Pool.Start], but runs handle on a goroutine of this process. It does not limit the
// memory, and a call that has exceeded its time keeps running.
func Here(ctx context.Context, c Call, handle Handler) <-chan Reply {
	done, reply := make(chan Reply, 1), make(chan Reply, 1)
	go func() {
		r := Reply{Err: ErrCrashed} // for runtime.Goexit
		defer func() { done <- r }()
		r = Reply{Body: handle(c.Body)}
	}()
	go func() {
		for used := time.Duration(0); used <= c.Time; used += tick { // a pause counts as one tick
			select {
			case r := <-done:
				r.Time = used
				reply <- r
				return
			case <-ctx.Done():
				return
			case <-time.After(tick):
			}
		}
		reply <- Reply{Err: ErrTime}
	}()
	return reply
}
