// This file keeps the listeners of a signal in pages, so that adding or removing one costs the same however many wait.
//
// The signal's own record has the oldest listeners. The others are in two doubly linked lists of pages, for receivers and for senders. A select
// only knows its token, so a locator, whose key has the token, lists its pages. Only the signal calls its pages and locators, and these call nothing.

package concurrent

import (
	"strconv"
	"time"

	"github.com/stateful-entities/sfc"
)

// pages describes the pages of a signal. Their numbers begin at 1.
type pages struct {
	count, made int
	first, last [2]int    // by direction
	overdue     int       // the sum over the pages
	soonest     time.Time // no receiver times out before it
}

// A page is the position of a record in its list. It is retired from the list when a search finds none of its listeners blocked, and deleted when
// all have withdrawn.
type page struct {
	direction  int
	prev, next int
	retired    bool
	overdue    int // receivers that were overdue when it was retired, and still are
}

func direction(send bool) int {
	if send {
		return 1
	}
	return 0
}

func pageKey(id string, n int) string    { return id + "#w" + strconv.Itoa(n) }
func locatorKey(id, token string) string { return id + "#t" + token }

// firstPage returns the number of the first page in a list, or 0.
func (m *mailbox) firstPage(send bool) int {
	if m.pages == nil {
		return 0
	}
	return m.pages.first[direction(send)]
}

// enlist adds a listener to the signal, behind all others of its direction.
func (m *mailbox) enlist(l listener) {
	if m.firstPage(l.send) == 0 && m.registerIfRoom(l) {
		return
	}
	if m.pages == nil {
		m.pages = &pages{}
	}
	p, d := m.pages, direction(l.send)
	if !l.send && earlier(l.expires, p.soonest) {
		p.soonest = l.expires
	}
	for p.last[d] == 0 || !sfc.Get[mailbox](pageKey(m.id, p.last[d])).registerIfRoom(l) {
		p.count++
		p.made++
		_ = &mailbox{id: pageKey(m.id, p.made), page: &page{direction: d}}
		m.link(d, p.last[d], p.made)
		p.last[d] = p.made
	}
	if key := locatorKey(m.id, l.token); occurrences(l.signals, m.id) > 1 && sfc.Exists(sfc.Get[mailbox](key)) {
		sfc.Get[mailbox](key).addPlace(p.last[d])
	} else {
		_ = &mailbox{id: key, places: []int{p.last[d]}}
	}
}

func (m *mailbox) registerIfRoom(l listener) bool {
	room := len(m.listeners) < recordSize
	if room {
		m.register(l)
	}
	return room
}

// link makes two pages neighbors. 0 stands for an end of the list.
func (m *mailbox) link(d, prev, next int) {
	if prev == 0 {
		m.pages.first[d] = next
	} else {
		sfc.Get[mailbox](pageKey(m.id, prev)).setNext(next)
	}
	if next == 0 {
		m.pages.last[d] = prev
	} else {
		sfc.Get[mailbox](pageKey(m.id, next)).setPrev(prev)
	}
}

func (m *mailbox) setNext(n int) { m.page.next = n }
func (m *mailbox) setPrev(n int) { m.page.prev = n }

// retire takes a page out of its list.
func (m *mailbox) retire(n int) {
	p := sfc.Get[mailbox](pageKey(m.id, n)).retireHere()
	m.pages.overdue += p.overdue
	m.link(p.direction, p.prev, p.next)
}

func (m *mailbox) retireHere() page {
	m.page.retired, m.page.overdue = true, m.overdue()
	return *m.page
}

func (m *mailbox) addPlace(n int) {
	if occurrences(m.places, n) == 0 {
		m.places = append(m.places, n)
	}
}

func (m *mailbox) placesHere() []int { return append([]int(nil), m.places...) }

// keepPlace makes n the only page of a locator. If n is 0, it deletes the locator.
func (m *mailbox) keepPlace(n int) {
	if m.places = []int{n}; n == 0 {
		sfc.Delete(m)
	}
}

// locate returns the numbers of the pages that have listeners with the given token.
func (m *mailbox) locate(token string) []int {
	if m.pages != nil {
		if locator := sfc.Get[mailbox](locatorKey(m.id, token)); sfc.Exists(locator) {
			return locator.placesHere()
		}
	}
	return nil
}

// A removal is what [mailbox.remove] has done to a page.
type removal struct {
	result  outcome // of the select, if the page has or had it
	page    page
	overdue int // the change of page.overdue
	deleted bool
}

// removeFromPages is the part of [mailbox.remove] for the pages.
func (m *mailbox) removeFromPages(token string, all bool) (result outcome) {
	places, kept := m.locate(token), 0
	if len(places) == 0 {
		return result
	}
	for _, n := range places {
		r := sfc.Get[mailbox](pageKey(m.id, n)).removeFromPage(token, all)
		if r.result.done && all {
			result = r.result
		} else if r.result.done {
			kept = n
		}
		if m.pages.overdue += r.overdue; r.deleted {
			m.pages.count--
		}
		if r.deleted && !r.page.retired {
			m.link(r.page.direction, r.page.prev, r.page.next)
		}
	}
	sfc.Get[mailbox](locatorKey(m.id, token)).keepPlace(kept)
	if m.pages.count == 0 {
		m.pages = nil
	}
	return result
}

func (m *mailbox) removeFromPage(token string, all bool) removal {
	r := removal{result: m.removeHere(token, all), page: *m.page}
	r.overdue, r.deleted = min(0, m.overdue()-m.page.overdue), len(m.listeners) == 0
	m.page.overdue += r.overdue
	m.deleteIfIdle()
	return r
}

func occurrences[T comparable](list []T, x T) (n int) {
	for _, y := range list {
		if y == x {
			n++
		}
	}
	return n
}
