// This file runs processes that wait. Such a process is not a request, but it makes requests.

package world

import (
	"fmt"
	"iter"
	"reflect"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// A thread is a goroutine of a process that waits.
type thread struct {
	of     *queue
	sleep  func(time.Duration)
	tested []string    // the errors that its workflow tests for; see Workflow
	begun  atomic.Bool // it has called Workflow
}

// threads contains the threads, by the numbers of their goroutines.
var threads sync.Map

// self returns the calling thread, or nil if the caller is none.
func self() *thread {
	v, _ := threads.Load(goroutine())
	t, _ := v.(*thread)
	return t
}

// run makes a call of a process that waits, in the calling goroutine.
func (t *thread) run(call func()) {
	id := goroutine()
	threads.Store(id, t)
	defer threads.Delete(id)
	call()
}

// spawn runs f in a new goroutine, which [InBubble] allows to stay blocked unless t is nil.
func spawn(t *thread, f func()) {
	if t == nil {
		go f()
		return
	}
	t.of.goroutines.Add(1)
	go func() {
		defer t.of.goroutines.Add(-1)
		f()
	}()
}

// Task returns the function to pass to the method Go of a sync.WaitGroup or errgroup.Group in place of f. If a process calls Task, the
// goroutine belongs to it. If f panics there, the process has stopped, so the goroutine never ends.
func Task[F ~func() | ~func() error](f F) F {
	t, fn := self(), reflect.ValueOf(f)
	if t == nil {
		return f
	}
	return reflect.MakeFunc(fn.Type(), func([]reflect.Value) (results []reflect.Value) {
		t.of.goroutines.Add(1)
		defer func() {
			if recover() != nil {
				select {}
			}
			t.of.goroutines.Add(-1)
		}()
		t.run(func() { results = fn.Call(nil) })
		return results
	}).Interface().(F)
}

// Sleep replaces time.Sleep.
func Sleep(d time.Duration) {
	if t := self(); t != nil {
		t.sleep(max(d, 0))
	} else {
		time.Sleep(d)
	}
}

// Bubble does nothing.
//
// Deprecated: Use [InBubble].
func Bubble() (end func()) { return func() {} }

// InBubble returns the function to call in place of test, which is testing/synctest.Test. The processes that begin in the bubble stop with it,
// where they are. They may wait forever, so the panic of test for goroutines that remain blocked is dropped if some belong to processes.
func InBubble[T interface {
	Failed() bool
	FailNow()
}](test func(T, func(T))) func(T, func(T)) {
	return func(t T, f func(T)) {
		release := hold()
		in, outer, q := w, w.processes, &queue{}
		in.processes = q
		release()
		defer func() {
			defer hold()()
			in.processes = outer
			if q.goroutines.Load() == 0 {
				return
			}
			switch p := recover(); {
			case p == nil:
			case !strings.Contains(fmt.Sprint(p), "main bubble goroutine has exited"):
				panic(p)
			case t.Failed():
				t.FailNow()
			}
		}()
		test(t, f)
	}
}

// turn lets a process go on until it sleeps or ends, for Serve. If the program is reset meanwhile, the process sleeps forever.
func (q *queue) turn(p process) {
	if p.next == nil {
		p.next, _ = iter.Pull(func(yield func(time.Duration) bool) {
			(&thread{of: q, sleep: func(d time.Duration) { yield(d) }}).run(p.call)
		})
	}
	if d, slept := p.next(); slept {
		p.due, p.claim = p.due.Add(d), nil
		q.add(p)
	}
}

// Transact begins a request if a process that waits calls it outside of one. Functions that do not wait call it first, and defer end.
// results has a pointer to the last result if this is an error.
func Transact(results ...any) (end func()) {
	if Inside() || self() == nil {
		return func() {}
	}
	return Requested(results...)
}

// Requested is like [Transact], but also begins a request if a test makes the call.
func Requested(results ...any) (end func()) {
	if Inside() || inAttempt() {
		return func() {}
	}
	c := EnterFunc()
	return func() {
		p := recover()
		if p == nil && !current.stopped {
			c.Return()
		}
		c.Leave(results...)
		if p != nil {
			panic(p)
		}
	}
}
