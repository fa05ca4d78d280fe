// This file implements contexts, and ends outside calls with them.

package concurrent

import (
	"context"
	"time"
)

// A Context stands for a context.Context. Its zero value is nil.
//
// Its methods only read: a context asks its ancestors and the clock whether it has ended. So an entity can work with a copy during a call.
type Context struct {
	valid  bool
	scope  *scope // nil if it never ends
	values *entry
	// origin tells contexts apart that have the same scope and values. It is 0 for Background and
	// 1 for TODO, and each WithoutCancel adds 2.
	origin int
}

type entry struct {
	key, value any
	next       *entry
}

// A scope is the part of a context that ends.
type scope struct {
	parent   *scope
	deadline time.Time // its own, or zero
	late     error     // the cause if the deadline passes, or nil
	signal   string    // the id of a signal that cancels it, or empty
	canceled ending
	waiters  []parked // for it or for a descendant
	// own is the scope itself, or nil if it is shared. Writes go through it, so that the points-to analysis finds none to the copies of a shared one.
	own *scope
}

// local returns a scope like s that belongs to one process or request.
func local(s scope) *scope {
	s.own = &s
	return &s
}

// An ending says when and why a context has ended. err is nil if it has not.
type ending struct {
	at         time.Time
	err, cause error
}

// ended returns the first ending of s and its ancestors, without their signals.
func (s *scope) ended() (e ending) {
	if s == nil {
		return e
	}
	if s.canceled.err != nil { // only recorded if nothing had ended
		return s.canceled
	}
	if e = s.parent.ended(); passed(s.deadline) && (e.err == nil || s.deadline.Before(e.at) || s.deadline.Equal(e.at) && e.err == context.Canceled) {
		e = ending{s.deadline, context.DeadlineExceeded, s.late}
	}
	return e
}

func (s *scope) status() (all status) {
	all.ready = s.ended().err != nil
	for ; s != nil; s = s.parent {
		all.local = all.local || s.own != nil
		if earlier(s.deadline, all.due) {
			all.due = s.deadline
		}
		if s.signal != "" {
			all.offers = append(all.offers, offer{id: s.signal})
		}
	}
	return all
}

func (s *scope) enqueue(at parked) {
	for ; s != nil; s = s.parent {
		if own := s.own; own != nil {
			own.waiters = append(own.waiters, at)
		}
	}
}

func (s *scope) dequeue(at parked) {
	for ; s != nil; s = s.parent {
		if own := s.own; own != nil {
			own.waiters = without(own.waiters, at)
		}
	}
}

func (s *scope) cancel(cause error) {
	if s.signal != "" { // It is the shared scope of a Group.
		s.parent.sharedCancel(s.signal).closeOwn(cause)
		return
	}
	if s.ended().err != nil {
		return
	}
	s.canceled = s.first(ending{time.Now(), context.Canceled, cause})
	for _, p := range s.waiters {
		p.resume()
	}
}

// signaled is like ended, but also asks the signals.
func (s *scope) signaled() ending {
	e := s.ended()
	for ; s != nil; s = s.parent {
		if s.signal == "" {
			continue
		}
		if _, at, cause := inspect(s.signal); earlier(at, e.at) {
			m, _ := cause.(message[error])
			e = ending{at, context.Canceled, m.value}
		}
	}
	return e
}

// first returns the ending of s, or else now, which happens now. Their times could not tell later which was first, since they may be equal.
func (s *scope) first(now ending) ending {
	if e := s.signaled(); e.err != nil {
		return e
	}
	return now
}

// use returns c. It panics if c is nil, as a method of a nil interface does.
func (c Context) use() Context {
	if !c.valid {
		_ = *c.scope
	}
	return c
}

// Err is the method of context.Context.
func (c Context) Err() error { return c.use().scope.signaled().err }

// Cause is context.Cause.
func Cause(c Context) error {
	e := c.use().scope.signaled()
	if e.cause != nil {
		return e.cause
	}
	return e.err
}

// Deadline is the method of context.Context.
func (c Context) Deadline() (time.Time, bool) {
	first := c.use().scope.status().due
	if d := requestDeadline(context.Background()); earlier(d, first) {
		first = d
	}
	return first, !first.IsZero()
}

func requestDeadline(ctx context.Context) time.Time {
	d, _ := ctx.Deadline()
	return d
}

// Value is the method of context.Context.
func (c Context) Value(key any) any {
	for e := c.use().values; e != nil; e = e.next {
		if e.key == key {
			return e.value
		}
	}
	return nil
}

// Done is the method of context.Context.
func (c Context) Done() Chan[struct{}] {
	if c.use().scope == nil {
		return Chan[struct{}]{}
	}
	return Chan[struct{}]{done{c.scope}}
}

type done struct{ of *scope }

func (d done) status(*Op[struct{}]) status    { return d.of.status() }
func (d done) perform(*Op[struct{}], outcome) {}
func (d done) enqueue(o *Op[struct{}])        { d.of.enqueue(o.slot.at) }
func (d done) dequeue(o *Op[struct{}])        { d.of.dequeue(o.slot.at) }
func (d done) close()                         {}
func (d done) length() int                    { return 0 }
func (d done) capacity() int                  { return 0 }

// A CancelFunc stands for a context.CancelFunc or CancelCauseFunc. It is no function, so entities can keep it. Its zero value is nil.
type CancelFunc struct {
	scope  *scope
	signal string // in place of scope
	above  string // with signal: those of the ancestors, each followed by a space. A list would not be comparable
}

// sharedCancel returns the function that cancels a child of s through a signal.
func (s *scope) sharedCancel(signal string) CancelFunc {
	f := CancelFunc{signal: signal}
	for ; s != nil; s = s.parent {
		if s.signal != "" {
			f.above += s.signal + " "
		}
	}
	return f
}

// canceledAbove reports whether the signal of an ancestor is closed. The child's then stays open, since equal times could not tell which was first.
func (f CancelFunc) canceledAbove() bool {
	from := 0
	for i := range len(f.above) {
		if f.above[i] != ' ' {
			continue
		}
		if _, at, _ := inspect(f.above[from:i]); !at.IsZero() {
			return true
		}
		from = i + 1
	}
	return false
}

// closeOwn cancels a context that has a signal of its own.
func (f CancelFunc) closeOwn(cause error) {
	if !f.canceledAbove() {
		closeSignal(f.signal, message[error]{cause})
	}
}

// NoCancel returns a function that does nothing. Its scope has ended, so nothing writes to it.
func NoCancel() CancelFunc { return CancelFunc{scope: &scope{canceled: ending{err: context.Canceled}}} }

// Cancel calls a context.CancelFunc.
func Cancel(f CancelFunc) { CancelCause(f, nil) }

// CancelCause calls a context.CancelCauseFunc.
func CancelCause(f CancelFunc, cause error) {
	if f.signal != "" {
		f.closeOwn(cause)
		return
	}
	_ = *f.scope // a nil dereference, as for a nil function
	f.scope.cancel(cause)
}

// CancelLocal is [CancelCause] for a context that has no signal of its own.
func CancelLocal(f CancelFunc, cause error) { f.scope.cancel(cause) }

// AsFunc converts a context.CancelFunc to a function.
func AsFunc(f CancelFunc) func() {
	if f == (CancelFunc{}) {
		return nil
	}
	return func() { Cancel(f) }
}

// AsCauseFunc converts a context.CancelCauseFunc to a function.
func AsCauseFunc(f CancelFunc) func(error) {
	if f == (CancelFunc{}) {
		return nil
	}
	return func(cause error) { CancelCause(f, cause) }
}

func check(parent Context) {
	if !parent.valid {
		panic("cannot create context from nil parent")
	}
}

// Background is context.Background and the context of a request. It is also context.TODO, unless
// the program compares contexts.
func Background() Context { return Context{valid: true} }

// TODO is context.TODO in a program that compares contexts.
func TODO() Context { return Context{valid: true, origin: 1} }

// WithValue is context.WithValue.
func WithValue(parent Context, key, value any) Context {
	if check(parent); key == nil {
		panic("nil key")
	}
	checkComparable(key)
	parent.values = &entry{key, value, parent.values}
	return parent
}

func checkComparable(key any) {
	defer func() {
		if recover() != nil {
			panic("key is not comparable")
		}
	}()
	_ = map[any]bool{key: true}
}

// WithoutCancel is context.WithoutCancel.
func WithoutCancel(parent Context) Context {
	check(parent)
	return Context{valid: true, values: parent.values, origin: parent.origin + 2}
}

// derive returns a context that ends with s.
func derive(parent Context, s *scope) Context {
	check(parent)
	return Context{valid: true, scope: s, values: parent.values}
}

// WithCancel is context.WithCancel and WithCancelCause.
func WithCancel(parent Context) (Context, CancelFunc) {
	s := local(scope{parent: parent.scope})
	return derive(parent, s), CancelFunc{scope: s}
}

// until returns a child of s with a deadline. One that has passed ends the child now, and not before it was made.
func (s *scope) until(d time.Time, cause error, signal string) scope {
	if d.IsZero() {
		d = d.Add(1)
	}
	var e ending
	if passed(d) {
		e = s.first(ending{time.Now(), context.DeadlineExceeded, cause})
	}
	return scope{parent: s, deadline: d, late: cause, signal: signal, canceled: e}
}

// WithDeadlineCause is context.WithDeadlineCause.
func WithDeadlineCause(parent Context, d time.Time, cause error) (Context, CancelFunc) {
	s := local(parent.scope.until(d, cause, ""))
	return derive(parent, s), CancelFunc{scope: s}
}

// WithDeadline is context.WithDeadline.
func WithDeadline(parent Context, d time.Time) (Context, CancelFunc) {
	return WithDeadlineCause(parent, d, nil)
}

// WithTimeout is context.WithTimeout.
func WithTimeout(parent Context, d time.Duration) (Context, CancelFunc) {
	return WithDeadlineCause(parent, time.Now().Add(d), nil)
}

// WithTimeoutCause is context.WithTimeoutCause.
func WithTimeoutCause(parent Context, d time.Duration, cause error) (Context, CancelFunc) {
	return WithDeadlineCause(parent, time.Now().Add(d), cause)
}

// WithDeadlineCauseShared is context.WithDeadlineCause for a context that leaves the process or request. It is never written to.
func WithDeadlineCauseShared(parent Context, d time.Time, cause error) (Context, CancelFunc) {
	s := parent.scope.until(d, cause, newID())
	return derive(parent, &s), parent.scope.sharedCancel(s.signal)
}

// WithDeadlineShared is like [WithDeadlineCauseShared] for context.WithDeadline.
func WithDeadlineShared(parent Context, d time.Time) (Context, CancelFunc) {
	return WithDeadlineCauseShared(parent, d, nil)
}

// WithTimeoutCauseShared is like [WithDeadlineShared] for context.WithTimeoutCause.
func WithTimeoutCauseShared(parent Context, d time.Duration, cause error) (Context, CancelFunc) {
	return WithDeadlineCauseShared(parent, time.Now().Add(d), cause)
}

// WithTimeoutShared is like [WithDeadlineShared] for context.WithTimeout.
func WithTimeoutShared(parent Context, d time.Duration) (Context, CancelFunc) {
	return WithDeadlineShared(parent, time.Now().Add(d))
}

// WithCancelShared is like [WithDeadlineShared] for context.WithCancel and WithCancelCause.
func WithCancelShared(parent Context) (Context, CancelFunc) {
	id := newID()
	return derive(parent, &scope{parent: parent.scope, signal: id}), parent.scope.sharedCancel(id)
}

// A Call is an outside call that ends with a context.
type Call struct {
	ctx     Context
	at      parked
	expired bool
	over    Chan[struct{}] // nil unless a goroutine watches the signals of ctx
}

// BeginCall must precede an outside call that has the context ctx. [EndCall] must follow it.
func BeginCall(ctx Context) *Call {
	s := ctx.scope.status()
	c := &Call{ctx: ctx, at: parked{waiter: &waiter{blocked: !s.ready}}}
	if len(s.offers) > 0 && ctx.Err() != nil {
		c.at.resume()
	} else if len(s.offers) > 0 {
		c.over = Make[struct{}](0)
		c.watch()
	}
	ctx.scope.enqueue(c.at)
	if ctx.scope != nil {
		limit(&c.at.waiter.blocked, s.due, &c.expired)
	}
	return c
}

func (c *Call) watch() {
	detach()
	Select(Receiving(c.ctx.Done()), Receiving(c.over))
	c.at.resume()
}

// EndCall returns the error of the call c, which has returned err unless its context has ended first.
func EndCall(c *Call, err error) error {
	c.ctx.scope.dequeue(c.at)
	if q, ok := c.over.is.(*queue[struct{}]); ok {
		q.close()
	}
	if !c.expired {
		return err
	}
	return c.ctx.Err()
}
