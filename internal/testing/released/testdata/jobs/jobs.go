// Package jobs has goroutines that wait in each of the possible ways, and entities that keep signals, contexts and timers.
package jobs

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"
)

var ErrWithdrawn = errors.New("withdrawn")

type Part struct {
	Name string
	N    int
}

//sfc:entity
type Job struct {
	id    string
	notes []string

	approval chan bool
	parts    chan Part
	done     chan struct{}

	parent, child context.Context
	cancelParent  context.CancelCauseFunc
	cancelChild   context.CancelFunc

	method, literal, bell *time.Timer
}

func NewJob(id string) *Job {
	return &Job{id: id, approval: make(chan bool), parts: make(chan Part, 2), done: make(chan struct{})}
}

func (j *Job) Key() string   { return j.id }
func (j *Job) Notes() string { return strings.Join(j.notes, ", ") }
func (j *Job) note(s string) { j.notes = append(j.notes, s) }

// Signals.

func (j *Job) Await()   { go j.await() }
func (j *Job) Produce() { go produce(j) }
func (j *Job) Consume() { go j.consume() }
func (j *Job) Close()   { close(j.done) }
func (j *Job) Len() int { return len(j.parts) }

func (j *Job) await() {
	select {
	case approved := <-j.approval:
		j.note(fmt.Sprint("approved ", approved))
	case <-j.done:
		j.note("closed")
	case <-time.After(2 * time.Hour):
		j.note("no decision")
	}
}

func (j *Job) Decide(approved bool) bool {
	select {
	case j.approval <- approved:
		return true
	default:
		return false
	}
}

func produce(j *Job) {
	time.Sleep(time.Millisecond)
	for i := range 4 {
		j.parts <- Part{"bolt", i + 1}
	}
	close(j.parts)
}

func (j *Job) consume() {
	for p := range j.parts {
		j.note(fmt.Sprint(p.Name, p.N))
	}
	j.note("empty")
}

func (j *Job) Take() int {
	select {
	case p := <-j.parts:
		return p.N
	default:
		return -1
	}
}

// Kept contexts.

type userKey struct{}

func (j *Job) Watch() {
	j.parent, j.cancelParent = context.WithCancelCause(context.WithValue(context.Background(), userKey{}, "ann"))
	j.child, j.cancelChild = context.WithTimeout(j.parent, 2*time.Hour)
	go j.watch(j.child)
}

func (j *Job) watch(ctx context.Context) {
	<-ctx.Done()
	j.note(fmt.Sprintf("%v: %v", ctx.Value(userKey{}), context.Cause(ctx)))
}

func (j *Job) CancelParent() { j.cancelParent(ErrWithdrawn) }
func (j *Job) CancelChild()  { j.cancelChild() }

func (j *Job) Errs() string {
	return fmt.Sprintf("%v, %v, %v", j.parent.Err(), j.child.Err(), errors.Is(context.Cause(j.parent), ErrWithdrawn))
}

// Kept timers.

func (j *Job) Arm(n int) {
	j.method = time.AfterFunc(time.Hour, j.expire)
	j.literal = time.AfterFunc(2*time.Hour, func() {
		j.note("literal")
		j.note(fmt.Sprint(n))
	})
	j.bell = time.NewTimer(3 * time.Hour)
	go j.listen()
}

func (j *Job) expire() { j.note("method") }

func (j *Job) listen() {
	<-j.bell.C
	j.note("bell")
}

func (j *Job) Stop() []bool { return []bool{j.method.Stop(), j.literal.Stop(), j.bell.Stop()} }

func (j *Job) Reverse() []bool {
	return []bool{j.method.Reset(3 * time.Hour), j.literal.Reset(2 * time.Hour), j.bell.Reset(time.Hour)}
}

// A Till has locks that only requests take. Its amount was in euros before later.go was added.
//
//sfc:entity
type Till struct {
	ID     string
	Amount int //sfc:index
	mu     sync.Mutex
	drawer drawer
}

type drawer struct {
	mu     sync.RWMutex
	opened int
}

func NewTill(id string, amount int) *Till { return &Till{ID: id, Amount: amount} }
func (t *Till) Key() string               { return t.ID }

func (t *Till) Add(n int) []int {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.drawer.mu.Lock()
	t.drawer.opened++
	t.drawer.mu.Unlock()
	t.Amount += n
	return []int{t.Amount, t.drawer.opened}
}

func (t *Till) AddLater(n int) {
	go func() {
		time.Sleep(time.Hour)
		t.Add(n)
	}()
}
