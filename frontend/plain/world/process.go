// This file starts processes. A process is a call that runs as a request of its own, after the request that started it.

package world

import (
	"cmp"
	"fmt"
	"iter"
	"reflect"
	"slices"
	"sync/atomic"
	"time"
)

// A process is a call that waits for its time.
type process struct {
	id    int           // number of the process
	after time.Duration // from the time of the request that started it
	due   time.Time
	call  func()
	claim func() bool                  // for a timer: reports whether it fires, because it has not been stopped or reset
	waits bool                         // it may sleep, so it is not a request
	next  func() (time.Duration, bool) // lets it go on until it sleeps, or ends; nil if it has not begun; see turn

	tested []string // the errors that the workflow which has started it tests for
}

// A queue holds the processes that are still to run, in this order.
type queue struct {
	waiting []process
	started int                // number of processes that were started
	ran     int                // number of processes that Serve has run
	called  map[string]*called // by the ids of their requests, for Serve

	goroutines atomic.Int64 // number of the goroutines of processes that have not ended, in tests
	over       atomic.Bool  // the test has ended
}

// Go replaces go statements: `go f(x)` becomes `Go(waits, copies, f)(x)`, so that the Go compiler still converts the arguments to the types
// of the parameters. waits tells whether f may sleep. If neither a request nor a process is running, the statement has its usual meaning.
// Otherwise it starts a process. If copies is set, the process gets copies of the arguments and of the captured variables. These must belong
// to f alone; captured contains pointers to them.
func Go[F any](waits, copies bool, f F, captured ...any) F {
	fn := reflect.ValueOf(f)
	return reflect.MakeFunc(fn.Type(), func(args []reflect.Value) []reflect.Value {
		defer Transact()()
		if Inside() {
			current.started = append(current.started, newProcess(waits, copies, fn, args, captured))
		} else if inAttempt() {
			go func() {
				defer beginAttempt()()
				invoke(fn, args)
			}()
		} else {
			go runStarted(fn, args)
		}
		return zeroResults(fn.Type())
	}).Interface().(F)
}

func zeroResults(fn reflect.Type) []reflect.Value {
	results := make([]reflect.Value, fn.NumOut())
	for i := range results {
		results[i] = reflect.Zero(fn.Out(i))
	}
	return results
}

func invoke(fn reflect.Value, args []reflect.Value) []reflect.Value {
	if fn.Type().IsVariadic() {
		return fn.CallSlice(args)
	}
	return fn.Call(args)
}

// runStarted calls the function of a go statement. An error that it returns fails the process.
func runStarted(fn reflect.Value, args []reflect.Value) {
	if results := invoke(fn, args); returnsError(fn.Type()) && !results[len(results)-1].IsNil() {
		panic(results[len(results)-1].Interface())
	}
}

// newProcess returns a process that calls fn. See [Go] for the parameters.
func newProcess(waits, copies bool, fn reflect.Value, args []reflect.Value, captured []any) process {
	if copies || current.copyAll {
		pointers := captured
		for i, v := range args {
			p := reflect.New(v.Type())
			p.Elem().Set(v)
			args[i], pointers = p.Elem(), append(pointers, p.Interface())
		}
		copyAll(pointers)
	}
	return process{waits: waits, tested: testedNames(), call: func() { runStarted(fn, args) }}
}

// launch commits a request that has succeeded, and puts its processes into the queue. In tests, a goroutine or a timer wakes the queue for each.
func (r *request) launch() {
	for _, commit := range r.commits {
		commit()
	}
	q := w.processes
	for _, p := range r.started {
		q.started++
		p.id, p.due = q.started, r.time.Add(p.after)
		q.add(p)
		switch {
		case r.next != nil:
		case p.after == 0:
			go q.wake(p.due)
		default:
			time.AfterFunc(p.after, func() { q.wake(p.due) })
		}
	}
}

func (q *queue) add(p process) {
	q.waiting = append(q.waiting, p)
	slices.SortFunc(q.waiting, func(a, b process) int { return cmp.Or(a.due.Compare(b.due), a.id-b.id) })
}

// until takes the processes that are due at a time from the queue, one after another. These may add others.
func (q *queue) until(at time.Time) iter.Seq[process] {
	return func(yield func(process) bool) {
		for len(q.waiting) > 0 && !q.waiting[0].due.After(at) {
			p := q.waiting[0]
			q.waiting = q.waiting[1:]
			if (p.claim == nil || p.claim()) && !yield(p) {
				return
			}
		}
	}
}

// wake runs the processes that are due at a time, in tests. Goroutines begin in any order, so it may run those of others, or find that its
// own has run.
func (q *queue) wake(at time.Time) {
	defer hold()()
	run := func(call func()) {
		defer func() { _ = recover() }() // a process that panics is undone, and nobody waits for it
		call()
	}
	for p := range q.until(at) {
		if p.waits { // others must be able to make requests while it sleeps
			t := &thread{of: q, sleep: time.Sleep, tested: p.tested}
			spawn(t, func() { run(func() { t.run(p.call) }) })
		} else {
			run(p.run)
		}
	}
}

// advance runs the processes that are due at a time, for Serve.
func (q *queue) advance(to time.Time) {
	for p := range q.until(to) {
		q.ran++
		current.next = func() (string, time.Time) { return fmt.Sprintf("process-%d", q.ran), p.due }
		if p.waits {
			run(reflect.ValueOf(func() { q.turn(p) }), nil)
		} else {
			run(reflect.ValueOf(p.run), nil)
		}
	}
}

// run runs the process as a request.
func (p process) run() {
	c := EnterFunc()
	defer c.Leave()
	p.call()
	c.Return()
}
