// This file implements signals: channels that entities keep, or that pass between entities and processes.
//
// A signal's value only has the key of an entity, so its copies are the same channel. Operations on it are part of the transaction that makes them.

package concurrent

import (
	"time"

	"github.com/stateful-entities/sfc"
)

// MakeShared is make(chan T, size) for a signal.
func MakeShared[T any](size int) Chan[T] {
	if size < 0 {
		panic(errSize)
	}
	return Chan[T]{signal[T]{newID(), size}}
}

type signal[T any] struct {
	id   string
	size int
}

// A message is a value in a signal. It is a struct because interfaces cannot hold channels and contexts.
type message[T any] struct{ value T }

// A payload is a message of any type. If it were an empty interface, an upgrade would have to assume that signals hold each type that the program
// puts into any interface.
type payload interface{ isMessage() }

func (message[T]) isMessage() {}

func (s signal[T]) status(o *Op[T]) status {
	x := offer{id: s.id, size: s.size, send: o.send}
	if o.send {
		x.value, x.plain = message[T]{o.slot.Value}, o.slot.OK
	}
	return status{offers: []offer{x}}
}

func (s signal[T]) perform(o *Op[T], r outcome) {
	if o.send && !r.ok {
		panic(errSendClosed)
	}
	if !o.send {
		m, _ := r.value.(message[T])
		o.slot.Value, o.slot.OK = m.value, r.ok
	}
}

func (s signal[T]) close() {
	if !closeSignal(s.id, nil) {
		panic(errCloseClosed)
	}
}

func (s signal[T]) length() int {
	n, _, _ := inspect(s.id)
	return n
}

func (s signal[T]) capacity() int  { return s.size }
func (s signal[T]) enqueue(*Op[T]) {}
func (s signal[T]) dequeue(*Op[T]) {}

// An offer is a send or receive on a signal, as the case of a select with the given index.
type offer struct {
	id    string
	size  int
	send  bool
	value payload
	index int

	expires time.Time // when the select times out, or zero
	timer   lateTimer // the shared timer whose channel this is, or nil
	at      time.Time // when a timer was due to send it; zero means now
	behind  bool      // the select has timed out, and only takes what it has missed before that
	local   bool      // another goroutine of the process can complete the select
	plain   bool      // it is the plain send of a request, which may leave its value in any signal; see [sendAhead]
}

// A lateTimer is a shared timer whose process may be overdue. It is an interface so that programs without such timers have no code for them.
type lateTimer interface {
	// catchUp fires the timer if it was due before the given time, and reports whether it has.
	catchUp(to time.Time) bool
}

// A listener is an offer of a select that blocks.
type listener struct {
	offer
	token   string
	signals []string    // all that the select is registered at
	result  outcome     // kept until the select withdraws
	timers  []lateTimer // of all its offers
	lock    bool        // it holds a durable lock, or waits for it
}

// A mailbox is the state of a signal. It only exists while the signal is closed, or has values or listeners.
//
// A large signal has further mailboxes as its segments, pages and locators. Their keys are its own, "#", and a suffix.
//
//sfc:entity name=SfcSignal
//sfc:internal
type mailbox struct {
	id        string
	buffer    []payload
	closed    time.Time // zero while it is open
	cause     payload   // a message[error], if it belongs to a context that was canceled with a cause
	listeners []listener
	inUse     int // calls that still need it, though a timer may remove its last listener
	// missed has the times at which the values in the buffer, and then the close, came while a receiver was overdue. It is zero or missing for others.
	missed []time.Time

	backlog *backlog // nil if it has no segments
	pages   *pages   // nil if it has none
	rank    int      // among the unfinished closes, or 0
	page    *page    // only in a page
	places  []int    // only in a locator
}

func (m *mailbox) Key() string { return m.id }

func ensureMailbox(id string) {
	if !sfc.Exists(sfc.Get[mailbox](id)) {
		_ = &mailbox{id: id}
	}
}

func (m *mailbox) deleteIfIdle() {
	if m.closed.IsZero() && m.pages == nil && len(m.buffer)+len(m.listeners)+m.inUse == 0 {
		sfc.Delete(m)
	}
}

func signalsOf(offers []offer) (ids []string) {
	for _, o := range offers {
		ids = append(ids, o.id)
	}
	return ids
}

// exchange performs the first offer that can proceed. If none can, it registers them all under token, unless that is empty.
func exchange(offers []offer, token string) outcome {
	var timers []lateTimer
	for _, o := range offers {
		if o.timer != nil {
			timers = append(timers, o.timer)
			o.timer.catchUp(time.Now())
		}
		buffered := o.send && o.size > 0
		if buffered {
			ensureMailbox(o.id)
		}
		if m := sfc.Get[mailbox](o.id); buffered || sfc.Exists(m) {
			r := m.try(o)
			if r.done && r.at != 0 && o.local && token != "" { // the process is overdue, so its timers must run before the select settles
				ensureMailbox(o.id)
				m.enlist(listener{offer: o, token: token, signals: signalsOf(offers), result: r})
				go wake(token)
				return outcome{}
			}
			if r.done {
				return r
			}
		}
	}
	for _, o := range offers {
		if token != "" {
			ensureMailbox(o.id)
			sfc.Get[mailbox](o.id).enlist(listener{offer: o, token: token, signals: signalsOf(offers), timers: timers})
		}
	}
	return outcome{}
}

func (m *mailbox) register(l listener) { m.listeners = append(m.listeners, l) }

func orNow(t time.Time) time.Time {
	if t.IsZero() {
		return time.Now()
	}
	return t
}

// overdue returns the number of receivers that have timed out, and whose processes have yet to notice. Those in pages count once a search has passed them.
func (m *mailbox) overdue() (n int) {
	if m.pages != nil {
		n = m.pages.overdue
	}
	for i := range m.listeners {
		if !m.listeners[i].send && !m.listeners[i].result.done && passed(m.listeners[i].expires) {
			n++
		}
	}
	return n
}

// keep adds the value of a send that has found no receiver to the buffer.
func (m *mailbox) keep(o offer) {
	var missed time.Time
	if m.overdue() > 0 {
		missed = orNow(o.at)
	}
	m.push(o.value, missed)
}

// sendAhead keeps a value beyond the capacity of a signal if a receiver is overdue, and reports whether it has. In Go, the sender would block until
// that receiver selects again, which a punctual one may have done by now.
func sendAhead(offers []offer) bool {
	for _, o := range offers {
		if m := sfc.Get[mailbox](o.id); sfc.Exists(m) {
			return m.sendAhead(o)
		}
	}
	return false
}

func (m *mailbox) sendAhead(o offer) bool {
	room := m.length() < o.size+m.overdue()
	if room {
		m.keep(o)
	}
	return room
}

// loses reports whether the timeout of o's select goes first.
func (m *mailbox) loses(o offer) bool {
	if o.send || len(m.missed) == 0 || m.missed[0].IsZero() {
		return o.behind
	}
	return earlier(o.expires, m.missed[0])
}

func (m *mailbox) try(o offer) outcome {
	if m.loses(o) {
		m.deleteIfIdle()
		return outcome{}
	}
	m.inUse++
	r, peer := outcome{done: true, index: o.index}, m.next(!o.send, o.at)
	m.inUse--
	if !o.send && !peer.found && len(m.missed) > 0 && !m.missed[0].IsZero() {
		r.at = m.missed[0].UnixNano()
	}
	switch {
	case o.send && !m.closed.IsZero():
	case o.send && peer.found:
		r.ok = true
		sent := outcome{ok: true, value: o.value}
		if o.size > 0 || o.plain { // any other sender now knows that the value is received
			sent.at = orNow(o.at).UnixNano()
		}
		m.complete(peer, sent)
	case o.send && m.length() < o.size:
		r.ok = true
		m.keep(o)
	case !o.send && (peer.found || len(m.buffer) > 0):
		if peer.found {
			m.push(peer.listener.value, time.Time{})
			m.complete(peer, outcome{ok: true})
		}
		r.ok, r.value = true, m.pop()
	default:
		r.done = !m.closed.IsZero()
	}
	m.deleteIfIdle()
	return r
}

// complete decides a select, and wakes its process.
func (m *mailbox) complete(x match, r outcome) {
	m.decide(x, r)
	go wake(x.listener.token)
}

// decide sets the result of a listener. It removes the other offers of the same select in the same transaction, so that no second value is handed to it.
func (m *mailbox) decide(x match, r outcome) {
	l := x.listener
	if r.done, r.index = true, l.index; x.page == 0 {
		m.setResult(x.position, r)
	} else {
		sfc.Get[mailbox](pageKey(m.id, x.page)).setResult(x.position, r)
	}
	for _, id := range l.signals {
		if other := sfc.Get[mailbox](id); (id != m.id || occurrences(l.signals, id) > 1) && sfc.Exists(other) {
			other.remove(l.token, false)
		}
	}
}

func (m *mailbox) setResult(i int, r outcome) { m.listeners[i].result = r }

// remove removes the listeners with the given token that have no result. If all is set, it also removes the one that has, and returns that.
func (m *mailbox) remove(token string, all bool) outcome {
	r := m.removeFromPages(token, all)
	if own := m.removeHere(token, all); own.done && all {
		r = own
	}
	m.deleteIfIdle()
	return r
}

// removeHere is like remove for this record alone. It also returns a result that stays.
func (m *mailbox) removeHere(token string, all bool) (r outcome) {
	n := 0
	for _, l := range m.listeners {
		if l.token == token && l.result.done {
			r = l.result
		}
		if l.token != token || l.result.done && !all {
			m.listeners[n] = l
			n++
		}
	}
	if m.listeners = m.listeners[:n:n]; n == 0 {
		m.listeners = nil
	}
	return r
}

// withdraw removes a select from the signals with the given ids, and returns the result that one of them has for it. now is
// waiter.Now: a result from a later time is given back, because a punctual select would have ended before it.
func withdraw(token string, ids []string, now int64) (result outcome) {
	for i := 1; i < len(ids); i++ { // before any removal, since an overdue timer may still go before a close
		if m := sfc.Get[mailbox](ids[i]); sfc.Exists(m) {
			m.completeEarly(token)
		}
	}
	for _, id := range ids {
		if m := sfc.Get[mailbox](id); sfc.Exists(m) {
			if r := m.withdraw(token, now); r.done {
				result = r
			}
		}
	}
	return result
}

func (m *mailbox) withdraw(token string, now int64) outcome {
	m.inUse++
	m.completeEarly(token)
	r := m.remove(token, true)
	switch {
	case now == 0 || r.at <= now:
	case !r.ok:
		r = outcome{}
	case m.closed.IsZero(): // otherwise the other receivers may have ended, and the value would be lost
		m.giveBack(r)
		r = outcome{}
	}
	m.inUse--
	m.deleteIfIdle()
	return r
}

// giveBack passes a value that a select has not taken to the next receiver, even if the buffer is full.
func (m *mailbox) giveBack(r outcome) {
	if peer := m.next(false, time.Time{}); peer.found {
		m.complete(peer, r)
		return
	}
	m.buffer = append([]payload{r.value}, m.buffer...)
	if r.at == 0 {
		m.missed = nil
	} else {
		m.missed = append([]time.Time{time.Unix(0, r.at).UTC()}, m.missed...)
	}
}

// inspect returns the number of values in a signal, and when and why it was closed.
func inspect(id string) (int, time.Time, payload) {
	if m := sfc.Get[mailbox](id); sfc.Exists(m) {
		return m.inspect()
	}
	return 0, time.Time{}, nil
}

func (m *mailbox) inspect() (int, time.Time, payload) { return m.length(), m.closed, m.cause }
