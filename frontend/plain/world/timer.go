// This file makes Stop and Reset of a timer a part of the request that calls them.

package world

import (
	"reflect"
	"time"
	"unsafe"
)

// A timer is what package time does not tell about a *time.Timer of the program.
type timer struct {
	call    *process  // what AfterFunc has started; nil for a timer with a channel
	run     *int      // identifies the one start of call that may still run; nil if there is none
	due     time.Time // of a timer with a channel
	pending bool      // such a timer starts when the request commits

	owner    identity // the entity that it belongs to, or zero
	orphaned bool     // the owner was deleted while its state held the running timer
}

// AfterFunc replaces time.AfterFunc. In a request or process, it starts a process, and the result only stands for it in calls of [Timer].
// See [Go] for the other parameters.
func AfterFunc(waits, copies bool, d time.Duration, f func(), captured ...any) *time.Timer {
	defer Transact()()
	if !Inside() {
		return time.AfterFunc(d, f)
	}
	t, p := &time.Timer{}, newProcess(waits, copies, reflect.ValueOf(f), nil, captured)
	w.timers[t] = &timer{call: &p}
	w.timers[t].start(d)
	return t
}

// Owned records that t, a timer from [AfterFunc], belongs to the first of the candidates that is an
// entity. It returns t.
func Owned(candidates []any, t *time.Timer) *time.Timer {
	defer hold()()
	state := w.timers[t]
	for _, x := range candidates {
		if state != nil && state.owner == (identity{}) && reflect.ValueOf(x).Kind() == reflect.Pointer {
			state.owner = w.ids[x]
		}
	}
	return t
}

// orphanTimers is called before an entity is deleted. It marks the running timers that the entity
// owns and holds in its state, so that they do not fire on a later entity with the same key.
func orphanTimers(object any) {
	state := &snapshot{seen: map[place]bool{}}
	state.target(reflect.ValueOf(object))
	for handle, t := range w.timers {
		isKept := state.seen[place{at: unsafe.Pointer(handle)}]
		if !isKept || t.owner != w.ids[object] || t.run == nil || t.orphaned {
			continue
		}
		t.orphaned = true
		if Inside() {
			current.undo.back = append(current.undo.back, func() { t.orphaned = false })
		}
	}
}

// start starts the process of t. Starts from before stay in the queue, and do nothing when they are due.
func (t *timer) start(d time.Duration) {
	p, run := *t.call, new(int)
	p.after, t.run = max(d, 0), run
	p.claim = func() bool {
		if t.run != run {
			return false
		}
		_, exists := w.live[t.owner]
		isReplaced := t.orphaned && exists
		t.run, t.orphaned = nil, false
		return !isReplaced
	}
	current.started = append(current.started, p)
}

// NewTimer replaces time.NewTimer.
func NewTimer(d time.Duration) *time.Timer {
	defer hold()()
	t := time.NewTimer(d)
	w.timers[t] = &timer{due: time.Now().Add(d)}
	return t
}

// TimerMethods has the methods that replace those of a time.Timer.
type TimerMethods struct{ of *time.Timer }

// Timer returns the receiver for the methods of t.
func Timer(t *time.Timer) TimerMethods { return TimerMethods{t} }

// Stop replaces the method of time.Timer.
func (m TimerMethods) Stop() bool { return m.set(false, 0) }

// Reset replaces the method of time.Timer.
func (m TimerMethods) Reset(d time.Duration) bool { return m.set(true, d) }

// set stops the timer, and starts it again if start is set. It reports whether the timer was running.
func (m TimerMethods) set(start bool, d time.Duration) (running bool) {
	defer hold()()
	t := w.timers[m.of]
	if t == nil || t.call == nil && !kept(unsafe.Pointer(m.of)) {
		if !start {
			return m.of.Stop()
		}
		if t != nil {
			t.due = time.Now().Add(d)
		}
		return m.of.Reset(d)
	}
	c := EnterFunc()
	defer c.Leave()
	defer c.Return()
	before, stopped := *t, t.call == nil && m.of.Stop()
	current.undo.back = append(current.undo.back, func() {
		if *t = before; stopped {
			m.of.Reset(time.Until(t.due))
		}
	})
	running, t.run = stopped || t.pending || t.run != nil, nil
	t.orphaned = t.orphaned && start
	if t.call == nil {
		t.pending, t.due = start, time.Now().Add(d)
		current.commits = append(current.commits, func() {
			if t.pending {
				t.pending = false
				m.of.Reset(time.Until(t.due))
			}
		})
	} else if start {
		t.start(d)
	}
	return running
}
