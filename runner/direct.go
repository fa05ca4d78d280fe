// This file defines the direct driver, which runs a whole request over a Store, and Chaos, its variant for tests.

package runner

import (
	"cmp"
	"io"
	"math"

	"github.com/stateful-entities/sfc/internal/workflow/track"
)

// A Call describes a request: the function, its arguments, and the entity if the function is a method.
type Call struct {
	Func    *Func
	Key     string // key of the entity; "" for functions that are not methods
	Frame   Frame  // a frame of Func with its arguments set
	Request Request
	Debug   io.Writer // writer for debug output; nil: none
	// Answer, if not nil, is called with the root frame after it has returned without an error and before the commit.
	// An error aborts the transaction. The failure has the code of an [*Error], and the code Application for other
	// errors.
	Answer func(Frame) error
	// JSON, if not nil, encodes a value in at most limit bytes, for Error.Fields.
	JSON  func(v any, limit int) ([]byte, error)
	Trace *Trace // receives the trace of the request; nil: none
	// NilReference is set if Func is a method that a process calls on a nil reference. It then has a nil receiver, as in Go.
	NilReference bool
	// ChaosBytes is the number of bytes after whose encoding [Chaos] goes on like [Direct]. 0 means that it never does.
	ChaosBytes int64
	// Track, if not nil, receives the steps of a process and the entities that it touches. If Answer is set too, it also receives an error that the process returns.
	Track *track.Track

	within *Thread       // the process that makes the request, if arguments and results belong to its memory; they are not copied then
	nested bool          // a frame of a process makes the request, and may recover its panic
	do     func(*Thread) // what a process does in place of a call; nil: run Frame
}

// Direct runs the request c as one transaction on the store w. A request that fails leaves w as it was.
func Direct(p *Program, w Store, l Limits, c Call) Outcome { return runDirect(p, w, l, c, directly) }

// Chaos is like [Direct], but whenever a frame suspends, it encodes, drops and decodes all frames and states of the
// transaction. Its outcomes must equal those of Direct; they differ if a frame's codec misses a variable.
func Chaos(p *Program, w Store, l Limits, c Call) Outcome { return runDirect(p, w, l, c, chaotic) }

func runDirect(p *Program, w Store, l Limits, c Call, m mode) Outcome {
	if fail := refuse(&c); fail != nil {
		return Outcome{Err: fail}
	}
	threads := &p.tables().threads
	t := threads.Get().(*Thread)
	t.begin(l, &c, m)
	t.entities.store = w
	t.attachMeter(w)
	t.trace, t.unshaken = c.Trace, cmp.Or(c.ChaosBytes, math.MaxInt64)
	if c.within != nil {
		t.handed = c.within.handed
	}
	t.attempt(func() { t.start(&c) })
	t.run()
	if c.within != nil {
		c.within.handed = t.handed
	}
	if c.Track != nil {
		for _, x := range t.entities.order {
			touch(c.Track, x.ty, x.key)
		}
	}
	t.trace.endAll(true) // of requests that were stopped
	out := t.outcome(&c)
	t.report(0, 0)
	if out.Err == nil {
		if changes := t.entities.changes(); len(changes) > 0 {
			out.changed = true
			out = committed(w, changes, t.limits.State, &c, out)
		}
	}
	if out.Err == nil {
		out.Started = t.started
	} else {
		w.Abort()
	}
	out.Clock = t.clock
	t.end()
	threads.Put(t)
	return out
}

// refuse returns a failure if the request must not start, because its key is invalid or its deadline has passed. Otherwise
// it returns nil.
func refuse(c *Call) *Failure {
	if d := c.Request.Deadline; !d.IsZero() && c.Request.Time.After(d) {
		return newFailure(c, "DeadlineExceeded", "the deadline passed before the request started")
	}
	if c.Func.Outside != "" && c.do == nil {
		return newFailure(c, "Unavailable", c.Func.Name+" runs outside of the program: only a process can wait for it")
	}
	if c.Func.Entity != nil && !c.NilReference {
		if why := c.Func.Entity.KeyFault(c.Key); why != "" {
			return newFailure(c, "InvalidArgument", why)
		}
	}
	return nil
}

// start puts the root frame on the stack. It panics if the request's entity does not exist.
func (t *Thread) start(c *Call) {
	if c.do != nil {
		c.do(t)
		return
	}
	fn := c.Func
	t.trace.begin(c.span())
	f := c.Frame
	if c.within == nil {
		f = t.handIn(f, fn)
	}
	var home *entry
	var self *object
	if fn.Entity != nil && !c.NilReference {
		home = t.entry(fn.Entity, c.Key)
		if self = home.obj; self == nil {
			panic(notFound(home.name(), fn.Name, ""))
		}
		if fn.Writes {
			t.beforeWrite(self)
		}
	}
	t.push(f, fn, self, home, c.within == nil)
}

// span returns what identifies the first span of the request.
func (c *Call) span() (name, typ, key string) {
	if c.Func.Entity != nil {
		typ = c.Func.Entity.Name
	}
	return c.Func.Name, typ, c.Key
}

// outcome returns the outcome that the request has if the commit succeeds.
func (t *Thread) outcome(c *Call) Outcome {
	switch {
	case t.stopped != nil:
		if t.stopped.Method == "" { // before the root frame ran
			at := newFailure(c, t.stopped.Code, t.stopped.Message)
			t.stopped.Method, t.stopped.Entity, t.stopped.At = at.Method, at.Entity, at.At
		}
		return Outcome{Err: t.stopped}
	case t.panicked != nil:
		return Outcome{Err: panicFailure(t.prog, c, t.panicked), panicked: t.panicked}
	case c.do != nil:
		return Outcome{}
	}
	return c.answered(t.prog, t.Ret)
}

// answered returns the outcome of a request whose root frame f has returned. Unless the root function returned an error,
// answered calls c.Answer, which may still make the request fail.
func (c *Call) answered(p *Program, f Frame) Outcome {
	if fail := rootError(p, c, f); fail != nil {
		return Outcome{Err: fail, returned: f}
	}
	if c.Answer != nil {
		var err error
		var why Failure // the position is computed only on a failure
		hostCall(&why, func() { err = c.Answer(f) })
		if why.Code != "" {
			return Outcome{Err: newFailure(c, why.Code, why.Message)}
		}
		if err != nil {
			return Outcome{Err: answerFailure(c, err)}
		}
	}
	return Outcome{Frame: f, returned: f}
}

// committed commits the changes. It returns the given outcome, or a failure if the commit fails.
func committed(w Store, changes []Change, maxState int, c *Call, out Outcome) Outcome {
	err := w.Commit(changes, maxState)
	if err == nil {
		return out
	}
	return Outcome{Err: errorFailure(c, err)}
}
