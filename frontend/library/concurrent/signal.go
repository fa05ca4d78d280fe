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
		x.value = message[T]{o.slot.Value}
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
}

func (m *mailbox) Key() string { return m.id }

func ensureMailbox(id string) {
	if !sfc.Exists(sfc.Get[mailbox](id)) {
		_ = &mailbox{id: id}
	}
}

func (m *mailbox) deleteIfIdle() {
	if m.closed.IsZero() && len(m.buffer)+len(m.listeners)+m.inUse == 0 {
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
		if o.send && o.size > 0 {
			ensureMailbox(o.id)
		}
		if m := sfc.Get[mailbox](o.id); sfc.Exists(m) {
			if r := m.try(o); r.done {
				return r
			}
		}
	}
	for _, o := range offers {
		if token != "" {
			ensureMailbox(o.id)
			sfc.Get[mailbox](o.id).register(listener{offer: o, token: token, signals: signalsOf(offers), timers: timers})
		}
	}
	return outcome{}
}

func (m *mailbox) register(l listener) { m.listeners = append(m.listeners, l) }

// next returns the index of the first listener from i on that sends, or else receives, and is still blocked at the given time. It returns -1 if there
// is none. A select whose timeout has come is not blocked, even if its process has not had a turn since.
func (m *mailbox) next(i int, send bool, at time.Time) int {
listeners:
	for ; i < len(m.listeners); i++ {
		l := m.listeners[i]
		if l.result.done || l.send != send || !l.expires.IsZero() && l.expires.Before(orNow(at)) {
			continue
		}
		for _, t := range l.timers {
			if t.catchUp(orNow(at)) { // it may have removed any listener
				i = -1
				continue listeners
			}
		}
		return i
	}
	return -1
}

func orNow(t time.Time) time.Time {
	if t.IsZero() {
		return time.Now()
	}
	return t
}

// overdue returns the number of receivers that have timed out, and whose processes have yet to notice.
func (m *mailbox) overdue() (n int) {
	for i := range m.listeners {
		if !m.listeners[i].send && !m.listeners[i].result.done && passed(m.listeners[i].expires) {
			n++
		}
	}
	return n
}

// noteMissed must precede each addition to the buffer that no receiver takes.
func (m *mailbox) noteMissed(at time.Time) {
	if m.overdue() > 0 {
		m.missed = append(append(m.missed, make([]time.Time, len(m.buffer)-len(m.missed))...), orNow(at))
	}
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
	room := len(m.buffer) < o.size+m.overdue()
	if room {
		m.noteMissed(o.at)
		m.buffer = append(m.buffer, o.value)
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
	r, peer := outcome{done: true, index: o.index}, m.next(0, !o.send, o.at)
	m.inUse--
	switch {
	case o.send && !m.closed.IsZero():
	case o.send && peer >= 0:
		r.ok = true
		m.complete(peer, o.value, true)
	case o.send && len(m.buffer) < o.size:
		m.noteMissed(o.at)
		r.ok, m.buffer = true, append(m.buffer, o.value)
	case !o.send && (peer >= 0 || len(m.buffer) > 0):
		if peer >= 0 {
			m.buffer = append(m.buffer, m.listeners[peer].value)
			m.complete(peer, nil, true)
		}
		r.ok, r.value, m.buffer = true, m.buffer[0], m.buffer[1:]
		m.missed = m.missed[min(1, len(m.missed)):]
	default:
		r.done = !m.closed.IsZero()
	}
	m.deleteIfIdle()
	return r
}

// complete sets the result of a listener, and wakes its process. It removes the other offers of the same select in the same transaction, so
// that no second value is handed to it.
func (m *mailbox) complete(i int, value payload, ok bool) {
	token, signals := m.listeners[i].token, m.listeners[i].signals
	m.listeners[i].result = outcome{done: true, ok: ok, index: m.listeners[i].index, value: value}
	for _, id := range signals {
		if other := sfc.Get[mailbox](id); sfc.Exists(other) {
			other.remove(token, false)
		}
	}
	go wake(token)
}

// remove removes the listeners with the given token that have no result. If all is set, it also removes the one that has, and returns that.
func (m *mailbox) remove(token string, all bool) (r outcome) {
	var rest []listener
	for _, l := range m.listeners {
		if l.token != token || l.result.done && !all {
			rest = append(rest, l)
		} else if l.result.done {
			r = l.result
		}
	}
	m.listeners = rest
	m.deleteIfIdle()
	return r
}

// withdraw removes a select from the signals with the given ids, and returns the result that one of them has for it.
func withdraw(token string, ids []string) (result outcome) {
	for _, id := range ids {
		if m := sfc.Get[mailbox](id); sfc.Exists(m) {
			if r := m.remove(token, true); r.done {
				result = r
			}
		}
	}
	return result
}

// closeSignal closes a signal, and reports whether it was open.
func closeSignal(id string, cause payload) bool {
	ensureMailbox(id)
	return sfc.Get[mailbox](id).close(cause)
}

func (m *mailbox) close(cause payload) bool {
	if !m.closed.IsZero() {
		return false
	}
	m.closed, m.cause = time.Now(), cause
	m.noteMissed(m.closed)
	for _, send := range [...]bool{false, true} {
		for i := m.next(0, send, m.closed); i >= 0; i = m.next(i, send, m.closed) {
			before := len(m.listeners)
			m.complete(i, nil, false)
			i = max(0, i-(before-len(m.listeners)))
		}
	}
	return true
}

// inspect returns the number of values in a signal, and when and why it was closed.
func inspect(id string) (int, time.Time, payload) {
	if m := sfc.Get[mailbox](id); sfc.Exists(m) {
		return m.inspect()
	}
	return 0, time.Time{}, nil
}

func (m *mailbox) inspect() (int, time.Time, payload) { return len(m.buffer), m.closed, m.cause }
