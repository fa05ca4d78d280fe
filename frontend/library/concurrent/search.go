// This file finds the listener that an operation on a signal completes.

package concurrent

import (
	"time"

	"github.com/stateful-entities/sfc"
)

// A search looks for the first listener that sends, or else receives, and is blocked. A select is not blocked if its timeout has come or another of its
// signals is closed, even if its process has had no turn since.
type search struct {
	send   bool
	at     time.Time // zero means now
	token  string    // unless it is empty, only this select counts
	closed []string  // signals whose close is known to go first
}

// A match is the result of a search. It is valid until the signal changes.
type match struct {
	found    bool
	page     int // 0 for the signal's own record
	position int
	listener listener
}

// next returns the first listener of an open signal that sends, or else receives, and is blocked at the given time.
func (m *mailbox) next(send bool, at time.Time) (x match) {
	s := search{send: send, at: at}
	for more := m.closed.IsZero(); more && !x.found; {
		x, more = m.advance(&s)
	}
	return x
}

// advance takes one step of a search: it examines a listener, or retires a page. It reports false if there is neither.
func (m *mailbox) advance(s *search) (match, bool) {
	x := m.candidate(*s, 0)
	if n := m.firstPage(s.send); !x.found && n == 0 {
		return x, false
	} else if !x.found {
		if x = sfc.Get[mailbox](pageKey(m.id, n)).candidate(*s, n); !x.found {
			m.retire(n)
		}
	}
	x.found = x.found && m.confirm(x.listener, s)
	return x, true
}

// candidate returns the first listener in this record, the page n, that is blocked as far as s knows.
func (m *mailbox) candidate(s search, n int) match {
listeners:
	for i, l := range m.listeners {
		if l.result.done || l.send != s.send || earlier(l.expires, orNow(s.at)) || s.token != "" && l.token != s.token {
			continue
		}
		for _, id := range s.closed {
			if occurrences(l.signals, id) > 0 {
				continue listeners
			}
		}
		return match{true, n, i, l}
	}
	return match{}
}

// confirm reports whether a candidate is certain to be blocked. If not, it has added to s.closed, or fired a timer, which may have removed any listener.
func (m *mailbox) confirm(l listener, s *search) bool {
	for _, id := range l.signals {
		if other := sfc.Get[mailbox](id); id != m.id && sfc.Exists(other) {
			if rank, closed := other.closing(); m.yields(rank, closed, s.at) {
				s.closed = append(s.closed, id)
				return false
			}
		}
	}
	for _, t := range l.timers {
		if t.catchUp(orNow(s.at)) {
			return false
		}
	}
	return true
}

func (m *mailbox) closing() (rank int, closed time.Time) { return m.rank, m.closed }

// yields reports whether an unfinished close of another signal goes before what happens to m at the given time.
func (m *mailbox) yields(rank int, closed, at time.Time) bool {
	if m.closed.IsZero() {
		return rank > 0 && !earlier(at, closed)
	}
	return rank > 0 && (m.rank == 0 || rank < m.rank)
}
