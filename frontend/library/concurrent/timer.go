// This file implements timers and tickers.

package concurrent

import (
	"time"

	"github.com/stateful-entities/sfc"
)

// A clock is the channel of a timer or ticker in the memory of one process. Nothing sends to it: it is ready when its time has come.
type clock struct {
	when    time.Time     // zero if it is stopped
	period  time.Duration // 0 for a timer
	changes int
	waiters []parked
}

// set starts or stops c, and reports whether it was running.
func (c *clock) set(when time.Time) bool {
	running := !c.when.IsZero()
	c.when = when
	c.changes++
	for _, p := range c.waiters {
		p.resume()
	}
	return running
}

func (c *clock) perform(o *Op[time.Time], _ outcome) {
	o.slot.Value, o.slot.OK = c.when, true
	if c.period == 0 {
		c.when = time.Time{}
	} else { // ticks that nobody has received are dropped
		c.when = c.when.Add(time.Since(c.when) / c.period * c.period).Add(c.period)
	}
}

func (c *clock) status(*Op[time.Time]) status {
	return status{ready: passed(c.when), due: c.when, ticks: c.period > 0}
}

func (c *clock) enqueue(o *Op[time.Time]) { c.waiters = append(c.waiters, o.slot.at) }
func (c *clock) dequeue(o *Op[time.Time]) { c.waiters = without(c.waiters, o.slot.at) }
func (c *clock) close()                   {}
func (c *clock) length() int              { return 0 }
func (c *clock) capacity() int            { return 0 }

func later(d time.Duration) time.Time { return time.Now().Add(max(d, 0)) }

// A Timer stands for a time.Timer. It has either a clock or an alarm.
type Timer struct {
	C      Chan[time.Time]
	clock  *clock
	run    spawner // for AfterFunc with a clock
	alarm  string
	action Action // of the alarm
	bound  bool   // the deletion of its owner can orphan it; false if 971087c0 or an earlier release made it
}

// NewTimer is time.NewTimer.
func NewTimer(d time.Duration) *Timer {
	c := &clock{when: later(d)}
	return &Timer{C: Chan[time.Time]{c}, clock: c}
}

// After is time.After.
func After(d time.Duration) Chan[time.Time] { return Chan[time.Time]{&clock{when: later(d)}} }

// AfterFunc is time.AfterFunc for a function that runs as a goroutine of the same process.
func AfterFunc(d time.Duration, f func(Task)) *Timer {
	t := &Timer{clock: &clock{}, run: delayed{f}}
	t.Reset(d)
	return t
}

// A spawner starts the goroutine of [AfterFunc]. It is an interface because entities keep timers, and their fields cannot be functions.
type spawner interface{ spawn(c *clock) }

type delayed struct{ f func(Task) }

func (d delayed) spawn(c *clock) {
	changes, at := c.changes, parked{waiter: &waiter{blocked: true}}
	c.waiters = append(c.waiters, at)
	detach()
	park(&at.waiter.blocked, c.when)
	if c.waiters = without(c.waiters, at); c.changes == changes {
		c.when = time.Time{}
		d.f(Task{})
	}
}

// Stop is the method of time.Timer.
func (t *Timer) Stop() bool { return t.set(time.Time{}, "Stop") }

// Reset is the method of time.Timer.
func (t *Timer) Reset(d time.Duration) bool {
	running := t.set(later(d), "Reset")
	if t.run != nil {
		t.run.spawn(t.clock)
	}
	return running
}

// ResetNow is Reset in code that requests run.
func (t *Timer) ResetNow(d time.Duration) bool {
	if t.run != nil {
		panic("time: Reset of a timer of a process, in a function that requests call too")
	}
	return t.set(later(d), "Reset")
}

func (t *Timer) set(when time.Time, method string) bool {
	if t.clock != nil {
		return t.clock.set(when)
	}
	if t.alarm == "" {
		panic("time: " + method + " called on uninitialized Timer")
	}
	alarmID(t.alarm).catchUp(time.Now())
	unread := t.action.revoke()
	if a := sfc.Get[alarm](t.alarm); sfc.Exists(a) {
		a.set(when)
		return true
	}
	if !when.IsZero() {
		run := newID()
		_ = &alarm{id: t.alarm, run: run, when: when, action: t.action}
		go timer(t.action, t.alarm, run)
	}
	return unread
}

// An Action is what an alarm does. Package lower declares a type for each function that such a timer runs, with the arguments as its fields.
type Action interface {
	start()
	revoke() bool // undoes start if nobody has noticed it, and reports whether it has
}

// NewAlarm is time.AfterFunc for a timer that an entity keeps.
func NewAlarm(d time.Duration, a Action) *Timer {
	t := &Timer{alarm: newID(), action: a, bound: true}
	t.set(later(d), "")
	return t
}

// NewTimerShared is time.NewTimer for a timer that an entity keeps.
func NewTimerShared(d time.Duration) *Timer {
	id := newID()
	c := Chan[time.Time]{ticks{signal[time.Time]{id, 1}}}
	t := &Timer{C: c, alarm: id, action: tick{c}}
	t.set(later(d), "")
	return t
}

// AfterShared is time.After for a channel that an entity keeps.
func AfterShared(d time.Duration) Chan[time.Time] { return NewTimerShared(d).C }

// ticks is the channel of a shared timer. As in Go, it hides its buffer. It has the id of its alarm.
type ticks struct{ signal[time.Time] }

func (ticks) length() int   { return 0 }
func (ticks) capacity() int { return 0 }

func (t ticks) status(*Op[time.Time]) status {
	return status{offers: []offer{{id: t.id, size: t.size, timer: alarmID(t.id)}}}
}

type tick struct{ c Chan[time.Time] }

// sendAt sends the time at which the timer was due, to a select that was blocked then.
func (t tick) sendAt(when time.Time) {
	id := t.c.is.(ticks).id
	ensureMailbox(id)
	sfc.Get[mailbox](id).try(offer{id: id, size: 1, send: true, value: message[time.Time]{when}, at: when})
}

// A timedAction is an [Action] that needs the time at which it was due.
type timedAction interface{ sendAt(when time.Time) }

func (t tick) start()       { t.sendAt(time.Now()) }
func (t tick) revoke() bool { return Poll(Receiving(t.c)) >= 0 }

// An alarm is the state of a shared timer. It only exists while the timer runs, and one process waits for it.
//
//sfc:entity name=SfcTimer
//sfc:internal
type alarm struct {
	id     string
	run    string // identifies the process; after Stop and Reset, an older one may not have ended yet
	token  string // wakes the process; empty if it is awake
	when   time.Time
	action Action

	orphaned bool // see orphan.go
}

func (a *alarm) Key() string { return a.id }

// set changes the time of a, or stops it. A later time does not wake the process, which asks again before it fires.
func (a *alarm) set(when time.Time) {
	if a.token != "" && when.Before(a.when) {
		go wake(a.token)
		a.token = ""
	}
	if a.when = when; when.IsZero() {
		sfc.Delete(a)
	}
}

// timer is the process of an alarm. It only has the action so that operators see it.
func timer(action Action, id, run string) {
	_ = action
	for {
		token := newID()
		listen(token)
		when := fireIfDue(id, run, token)
		if when.IsZero() {
			return
		}
		blocked := true
		park(&blocked, when)
	}
}

// fireIfDue returns the time until which the process run must wait for its alarm, or zero if it must end.
func fireIfDue(id, run, token string) time.Time {
	if a := sfc.Get[alarm](id); sfc.Exists(a) {
		return a.fireIfDue(run, token)
	}
	return time.Time{}
}

func (a *alarm) fireIfDue(run, token string) time.Time {
	if a.run != run {
		return time.Time{}
	}
	if a.token = token; !passed(a.when) {
		return a.when
	}
	a.fire()
	return time.Time{}
}

func (a *alarm) fire() {
	if t, ok := a.action.(timedAction); ok {
		t.sendAt(a.when)
	} else if !a.isReplaced() {
		a.action.start()
	}
	sfc.Delete(a)
}

// An alarmID is the key of an alarm. Whoever could notice that its process is overdue fires it in that one's place.
type alarmID string

func (id alarmID) catchUp(to time.Time) bool {
	a := sfc.Get[alarm](string(id))
	return sfc.Exists(a) && a.catchUp(to)
}

// catchUp need not wake the process, which is due. It cannot fire a twice: fire only catches up to the time of a.
func (a *alarm) catchUp(to time.Time) bool {
	late := a.when.Before(to)
	if late {
		a.fire()
	}
	return late
}

// A Ticker stands for a time.Ticker.
type Ticker struct {
	C     Chan[time.Time]
	clock *clock
}

// NewTicker is time.NewTicker.
func NewTicker(d time.Duration) *Ticker {
	if d <= 0 {
		panic("non-positive interval for NewTicker")
	}
	c := &clock{when: later(d), period: d}
	return &Ticker{Chan[time.Time]{c}, c}
}

// Tick is time.Tick.
func Tick(d time.Duration) Chan[time.Time] {
	if d <= 0 {
		return Chan[time.Time]{}
	}
	return NewTicker(d).C
}

// Stop is the method of time.Ticker.
func (t *Ticker) Stop() {
	if t.clock != nil {
		t.clock.set(time.Time{})
	}
}

// Reset is the method of time.Ticker.
func (t *Ticker) Reset(d time.Duration) {
	if d <= 0 {
		panic("non-positive interval for Ticker.Reset")
	}
	if t.clock == nil {
		panic("time: Reset called on uninitialized Ticker")
	}
	t.clock.period = d
	t.clock.set(later(d))
}
