// This file hands calls to child processes, and replaces the children that have died.

// Package isolate runs calls that may hang or crash in child processes of the same executable.
//
// Go cannot stop a goroutine from the outside, and cannot recover from a stack overflow or from
// running out of memory. So each child runs one call at a time, and its death fails only that call.
// The child itself measures how long the call takes, in a way that excludes pauses of the machine;
// see watch.go.
//
//	if isolate.ChildOf() == "shop" {
//		isolate.Serve(handle) // never returns
//	}
//	call := isolate.Call{Body: b, Time: time.Second, Memory: 1 << 28}
//	reply := <-isolate.NewPool("shop").Start(ctx, call)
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
	Time   time.Duration // how long the call may compute or be blocked
	Memory int64         // the bytes that it may hold
}

// A Reply is the outcome of a call.
type Reply struct {
	Body []byte
	Time time.Duration // how much of Call.Time the call used
	Err  error         // is or wraps one of the errors below, unless no child could be started
}

// These errors are caused by the call itself, as opposed to a failure to start a child.
var (
	ErrTime    = errors.New("it has exceeded its time")
	ErrMemory  = errors.New("it has exceeded its memory")
	ErrCrashed = errors.New("it has crashed")
)

const (
	childrenPerProcessor = 4                    // more than 1, so hanging calls block no others
	growthDelay          = 2 * time.Millisecond // a call that waits this long adds a child
	idleTime             = 5 * time.Minute      // a child ends after this long without calls
	// grace is how long an abandoned call may go on before its child is killed. Starting a new child
	// would cost more than this wait.
	grace = 200 * time.Millisecond
)

// A Pool starts child processes on demand. The children end when their parent ends, if not before.
type Pool struct {
	name  string
	jobs  chan *job
	slots chan struct{} // a semaphore: one element for each goroutine that runs keep
}

type job struct {
	Call
	ctx   context.Context
	reply chan Reply
}

// NewPool returns a new pool. In the children of the pool, [ChildOf] returns name.
func NewPool(name string) *Pool {
	size := childrenPerProcessor * runtime.GOMAXPROCS(0)
	return &Pool{name: name, jobs: make(chan *job), slots: make(chan struct{}, size)}
}

// Start begins a call without blocking. The returned channel receives the reply, unless ctx ends
// first.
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

// keep runs jobs on one child, which is restarted whenever it dies. It returns when no job has
// arrived for idleTime.
func (p *Pool) keep() {
	c := &child{name: p.name}
	_ = c.start() // on failure, the first job tries again and reports the error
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

// runOn runs j on the child c. If the child crashes or runs out of memory, j need not be the cause:
// earlier calls may have left a cache or a goroutine behind, or the child may have received a
// signal. So runOn runs j once more in a new child, and returns that reply.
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
		r := Reply{Err: ErrCrashed} // the reply if handle calls runtime.Goexit
		defer func() { done <- r }()
		r = Reply{Body: handle(c.Body)}
	}()
	go func() {
		// Count ticks instead of reading the clock, so that a pause of the machine counts as one tick.
		for used := time.Duration(0); used <= c.Time; used += tick {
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
