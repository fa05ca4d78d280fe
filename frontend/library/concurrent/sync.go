// This file implements the types of the packages sync, sync/atomic, errgroup and semaphore.

package concurrent

import (
	"strconv"
	"time"
)

// A Mutex stands for a sync.Mutex or RWMutex.
type Mutex struct {
	busy    bool // it has a writer or readers
	closed  bool // it has a writer, or one waits
	readers int
	writers int // that wait
	// Readers that wait get the lock from the next Unlock, as in Go. Two flags are enough for them: those of one turn count as readers from
	// then on, so they have run before the next Unlock.
	late, turn int
	barred     [2]bool

	durable string // unless empty, the id of the durable lock that takes its place
}

// Lock is the method of sync.Mutex. It yields to those that wait already, so that a loop cannot starve them.
func (m *Mutex) Lock() {
	for turn := m.writers == 0; !turn || m.busy; turn = true {
		m.writers, m.closed = m.writers+1, true
		park(&m.busy, time.Time{})
		m.writers--
	}
	m.busy, m.closed = true, true
}

// TryLock is the method of sync.Mutex.
func (m *Mutex) TryLock() bool {
	if m.busy {
		return false
	}
	m.busy, m.closed = true, true
	return true
}

// Unlock is the method of sync.Mutex.
func (m *Mutex) Unlock() {
	if !m.busy || m.readers > 0 {
		panic("sync: unlock of unlocked mutex")
	}
	m.UnlockNow()
}

// RLock is the method of sync.RWMutex.
func (m *Mutex) RLock() {
	if m.TryRLock() {
		return
	}
	turn := m.turn
	m.late, m.barred[turn] = m.late+1, true
	park(&m.barred[turn], time.Time{})
}

// TryRLock is the method of sync.RWMutex.
func (m *Mutex) TryRLock() bool {
	if !m.closed {
		m.busy, m.readers = true, m.readers+1
	}
	return !m.closed
}

// RUnlock is the method of sync.RWMutex.
func (m *Mutex) RUnlock() {
	if m.readers == 0 {
		panic("sync: RUnlock of unlocked RWMutex")
	}
	m.RUnlockNow()
}

const contended = "sync: the mutex is held beyond a transaction, and a transaction cannot wait for it"

// LockNow is Lock in code that both requests and processes run.
func (m *Mutex) LockNow() {
	if !m.TryLock() {
		panic(contended)
	}
}

// RLockNow is like [Mutex.LockNow] for RLock.
func (m *Mutex) RLockNow() {
	if m.busy && m.readers == 0 {
		panic(contended)
	}
	m.busy, m.readers = true, m.readers+1
}

// UnlockNow is like [Mutex.LockNow] for Unlock. The Lock may have been skipped.
func (m *Mutex) UnlockNow() {
	if m.busy, m.closed = false, m.writers > 0; m.late > 0 {
		m.barred[m.turn] = false
		m.busy, m.readers, m.late, m.turn = true, m.late, 0, 1-m.turn
	}
}

// RUnlockNow is like [Mutex.UnlockNow] for RUnlock.
func (m *Mutex) RUnlockNow() {
	m.readers = max(m.readers-1, 0)
	m.busy = m.readers > 0
}

// A WaitGroup stands for a sync.WaitGroup.
type WaitGroup struct {
	count int
	busy  bool
}

// Add is the method of sync.WaitGroup.
func (g *WaitGroup) Add(delta int) {
	if g.count += delta; g.count < 0 {
		panic("sync: negative WaitGroup counter")
	}
	g.busy = g.count > 0
}

// Done is the method of sync.WaitGroup.
func (g *WaitGroup) Done() { g.Add(-1) }

// Wait is the method of sync.WaitGroup.
func (g *WaitGroup) Wait() {
	if g.busy {
		park(&g.busy, time.Time{})
	}
}

// Go is the method of sync.WaitGroup.
func (g *WaitGroup) Go(f func(Task)) {
	g.Add(1)
	detach()
	f(Task{})
	g.Done()
}

// A Once stands for a sync.Once.
type Once struct{ begun, running bool }

// Do is the method of sync.Once.
func (o *Once) Do(f func()) {
	if o.running {
		park(&o.running, time.Time{})
	}
	o.DoNow(f)
}

// DoNow is Do in code that requests run.
func (o *Once) DoNow(f func()) {
	if o.running {
		panic("sync: the function of a Once has not returned, and a function that requests call too cannot wait for it")
	}
	if o.begun {
		return
	}
	o.begun, o.running = true, true
	defer func() { o.running = false }()
	f()
}

// OnceFunc is sync.OnceFunc.
func OnceFunc(f func()) func() {
	c := &onceCall{f: f}
	return func() { c.once.Do(c.first); c.end() }
}

// OnceFuncNow is OnceFunc in code that requests run.
func OnceFuncNow(f func()) func() {
	c := &onceCall{f: f}
	return func() { c.once.DoNow(c.first); c.end() }
}

// A onceCall is the state of a function that [OnceFunc] returns.
type onceCall struct {
	once   Once
	f      func()
	thrown any
}

func (c *onceCall) first() {
	defer func() { c.thrown = recover() }()
	c.f()
}

func (c *onceCall) end() {
	if c.thrown != nil {
		panic(c.thrown)
	}
}

// A Group stands for an errgroup.Group.
type Group struct {
	running       WaitGroup
	limit         int
	limited, full bool
	scope         *scope
	err           error
}

// WithContext is errgroup.WithContext.
func WithContext(parent Context) (*Group, Context) {
	s := local(scope{parent: parent.scope})
	return &Group{scope: s}, derive(parent, s)
}

// WithContextShared is like [WithCancelShared] for errgroup.WithContext.
func WithContextShared(parent Context) (*Group, Context) {
	ctx, _ := WithCancelShared(parent)
	return &Group{scope: ctx.scope}, ctx
}

// SetLimit is the method of errgroup.Group.
func (g *Group) SetLimit(n int) {
	if n >= 0 && g.limited && g.running.busy {
		panic(runtimeError("errgroup: modify limit while " + strconv.Itoa(g.running.count) + " goroutines in the group are still active"))
	}
	g.limit, g.limited = g.running.count+n, n >= 0
	g.add(0)
}

func (g *Group) add(delta int) {
	g.running.Add(delta)
	g.full = g.limited && g.running.count >= g.limit
}

// Go is the method of errgroup.Group.
func (g *Group) Go(f func(Task) error) {
	if g.full {
		park(&g.full, time.Time{})
	}
	g.spawn(f)
}

// TryGo is the method of errgroup.Group.
func (g *Group) TryGo(f func(Task) error) bool {
	if g.full {
		return false
	}
	g.spawn(f)
	return true
}

func (g *Group) spawn(f func(Task) error) {
	g.add(1)
	detach()
	if err := f(Task{}); err != nil && g.err == nil {
		if g.err = err; g.scope != nil {
			g.scope.cancel(err)
		}
	}
	g.add(-1)
}

// Wait is the method of errgroup.Group.
func (g *Group) Wait() error {
	if g.running.Wait(); g.scope != nil {
		g.scope.cancel(g.err)
	}
	return g.err
}

// A Weighted stands for a semaphore.Weighted.
type Weighted struct {
	size, held int64
	claims     []*claim // in the order of arrival
}

// A claim is a call of [Weighted.Acquire] that waits.
type claim struct {
	n       int64
	granted Chan[struct{}]
}

// NewWeighted is semaphore.NewWeighted.
func NewWeighted(n int64) *Weighted {
	if n < 0 {
		panic("semaphore: size < 0")
	}
	return &Weighted{size: n}
}

func checkWeight(n int64) {
	if n < 0 {
		panic("semaphore: n < 0")
	}
}

// Acquire is the method of semaphore.Weighted.
func (w *Weighted) Acquire(ctx Context, n int64) error {
	if err := ctx.Err(); err != nil || w.TryAcquire(n) {
		return err
	}
	c := &claim{n, Make[struct{}](0)}
	if n <= w.size { // a greater one would bar all that follow
		w.claims = append(w.claims, c)
	}
	Select(Receiving(ctx.Done()), Receiving(c.granted))
	err := ctx.Err()
	if err != nil {
		waiting := len(w.claims)
		if w.claims = without(w.claims, c); n <= w.size && len(w.claims) == waiting {
			w.held -= n // it was granted in the meantime
		}
		w.Release(0)
	}
	return err
}

// TryAcquire is the method of semaphore.Weighted.
func (w *Weighted) TryAcquire(n int64) bool {
	checkWeight(n)
	if len(w.claims) > 0 || n > w.size-w.held {
		return false
	}
	w.held += n
	return true
}

// Release is the method of semaphore.Weighted.
func (w *Weighted) Release(n int64) {
	checkWeight(n)
	if w.held -= n; w.held < 0 {
		panic("semaphore: released more than held")
	}
	for ; len(w.claims) > 0 && w.claims[0].n <= w.size-w.held; w.claims = w.claims[1:] {
		w.held += w.claims[0].n
		if q, ok := w.claims[0].granted.is.(*queue[struct{}]); ok {
			q.close()
		}
	}
}

// An Atomic stands for the types of package atomic. T is the type of its value.
type Atomic[T comparable] struct{ v T }

// These name the instances of [Atomic].
type (
	Bool   = Atomic[bool]
	Int32  = Atomic[int32]
	Int64  = Atomic[int64]
	Uint32 = Atomic[uint32]
	Uint64 = Atomic[uint64]
)

// Load is the method of the types of package atomic.
func (a *Atomic[T]) Load() T { return a.v }

// Store is the method of the types of package atomic.
func (a *Atomic[T]) Store(v T) { a.v = v }

// Swap is the method of the types of package atomic.
func (a *Atomic[T]) Swap(v T) (old T) {
	old, a.v = a.v, v
	return old
}

// CompareAndSwap is the method of the types of package atomic.
func (a *Atomic[T]) CompareAndSwap(old, v T) bool {
	if a.v != old {
		return false
	}
	a.v = v
	return true
}

// Add is the method of the integers of package atomic.
func Add[T int32 | int64 | uint32 | uint64](a *Atomic[T], delta T) T {
	a.v += delta
	return a.v
}
