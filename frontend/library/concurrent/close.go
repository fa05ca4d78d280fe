// This file closes signals.
//
// A close decides all selects that are blocked on the signal. If they are too many for one transaction, the close is unfinished until a process has
// completed them in batches. Meanwhile searches at other signals skip them, and one that withdraws completes itself.

package concurrent

import (
	"time"

	"github.com/stateful-entities/sfc"
)

// closingKey is the key of the mailbox that ranks the unfinished closes, whose times may be equal. Each holds it like the reader of a durable lock.
const closingKey = "closing"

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
	if missed := m.overdue() > 0 || m.pages != nil && passed(m.pages.soonest); m.backlog != nil {
		m.backlog.missedClose = missed
	} else if missed {
		m.noteMissed(m.closed)
	}
	if m.pages != nil || !m.completeBatch() {
		ensureMailbox(closingKey)
		m.rank = sfc.Get[mailbox](closingKey).nextRank(m.id)
		go finishClose(m.id)
	}
	return true
}

func (m *mailbox) nextRank(id string) int {
	rank := 1
	if n := len(m.listeners); n > 0 {
		rank += m.listeners[n-1].index
	}
	m.register(listener{offer: offer{index: rank}, token: id, result: outcome{done: true}, lock: true})
	return rank
}

// finishClose is the process of an unfinished close.
func finishClose(id string) {
	if m := sfc.Get[mailbox](id); sfc.Exists(m) && !m.completeBatch() {
		go finishClose(id)
	} else if ranks := sfc.Get[mailbox](closingKey); sfc.Exists(ranks) {
		ranks.remove(id, true)
	}
}

// completeBatch completes some of the selects that the close has decided, and reports whether the close is finished.
func (m *mailbox) completeBatch() bool {
	work := 0
	for _, send := range [...]bool{false, true} {
		for s := (search{send: send, at: m.closed}); ; {
			known := len(s.closed)
			x, more := m.advance(&s)
			if !more {
				break
			}
			if x.found {
				m.complete(x, outcome{at: m.closed.UnixNano()})
			}
			// The next batch does not know s.closed, so this one must end with a step that lasts.
			if work += max(1, len(x.listener.signals)); work >= batch && len(s.closed) == known {
				return false
			}
		}
	}
	m.rank = 0
	return true
}

// completeEarly gives a select its result ahead of its batch, if an unfinished close of m has decided it.
func (m *mailbox) completeEarly(token string) {
	for d := 0; d < 2 && m.rank > 0; d++ {
		s := search{send: d == 1, at: m.closed, token: token}
		for x := m.candidateByToken(s); x.found; x = m.candidateByToken(s) {
			if m.confirm(x.listener, &s) {
				m.decide(x, outcome{at: m.closed.UnixNano()})
				return
			}
		}
	}
}

func (m *mailbox) candidateByToken(s search) match {
	x := m.candidate(s, 0)
	for _, n := range m.locate(s.token) {
		if !x.found {
			x = sfc.Get[mailbox](pageKey(m.id, n)).candidate(s, n)
		}
	}
	return x
}
