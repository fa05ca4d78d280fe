// This file implements select. A send or receive is a select with one case.

package concurrent

import (
	"math/rand/v2"
	"time"
)

// A Case is a send or receive in a select. Only [Op] implements it.
type Case interface {
	status() status
	perform(r outcome)
	enqueue(at parked)
	dequeue()
}

// A status says whether an operation can proceed.
type status struct {
	ready  bool
	peer   *waiter   // the select that it would complete, or nil
	due    time.Time // when it becomes ready by itself, or zero
	offers []offer   // what signals must be asked
	ticks  bool      // due is that of a ticker, which is no timeout
	local  bool      // another goroutine of the process can make it ready
}

// An outcome is the result of the case with the given index, if done is set.
type outcome struct {
	done, ok bool // ok is false if the channel is closed
	index    int
	value    payload // only from a signal
	at       int64   // when it was sent or closed, in nanoseconds since 1970; 0 if it cannot be given back
}

// A waiter is a select that blocks. Whoever clears blocked decides how it continues.
//
// runner.Claims finds token and signals in stored frames by the names of the fields.
type waiter struct {
	blocked   bool
	first     int  // the case to try first
	performed bool // a peer has performed that case
	token     string
	signals   []string // at which it is registered under token
	signaled  outcome
	// Now is the time at which the running timer of the process was due, like outcome.at, or 0. The runner sets it by its name while blocked is
	// set. So it tells when a punctual process would have completed the select.
	Now int64
}

// parked is a case of a waiter.
type parked struct {
	waiter *waiter
	index  int
}

// resume lets the select try its cases again, this one first.
func (p parked) resume() {
	if p.waiter.blocked {
		p.waiter.blocked, p.waiter.first = false, p.index
	}
}

// settle withdraws w from its signals, and reports whether one of them has completed it before. A select completes only once, so this must
// precede any other completion. A peer's transaction may fail afterwards, so w keeps its signals, and withdraws again when it continues.
func (w *waiter) settle() bool {
	if r := withdraw(w.token, w.signals, w.Now); r.done {
		w.signaled, w.blocked = r, false
	}
	return w.signaled.done
}

// survey returns the index of the first case that is ready, in the given order, and its status with the offers of the cases before it. If none is
// ready, the index is that of the case to try first when time has passed, and the offers expire with the first timeout.
//
// If the ready case is a timeout from the past, the offers of the later cases are added too. A process that is overdue thus takes the signals that it has
// missed and its timeouts in the order of their times. After a wait, which the order is a mere index for, the signals have been asked already.
func survey(cases []Case, order int) (index int, all status) {
	var expires time.Time
	timeout, local := 0, false
	for _, i := range permutation(len(cases), order) {
		s := cases[i].status()
		local = local || s.local
		if !s.ticks && earlier(s.due, expires) {
			timeout, expires = i, s.due
		}
		if s.ready && !all.ready {
			if index, all.ready, all.peer = i, true, s.peer; order < len(cases) || s.ticks || s.due.IsZero() || !s.due.Before(time.Now()) {
				return index, all
			}
		} else if !all.ready && earlier(s.due, all.due) {
			index, all.due = i, s.due
		}
		for _, o := range s.offers {
			o.index, o.behind = i, all.ready
			all.offers = append(all.offers, o)
		}
	}
	for i := range all.offers {
		all.offers[i].expires, all.offers[i].local = expires, local
	}
	if !all.ready && len(all.offers) > 0 && !expires.IsZero() {
		index = timeout
	}
	return index, all
}

// anyOf returns a random order of the cases, for [permutation].
func anyOf(cases []Case) int {
	if len(cases) < 2 {
		return 0
	}
	return rand.Int()
}

// permutation returns the numbers below n, beginning with order%n. The rest is shuffled with order as the seed, so that an idle case does not
// pass its chance on to its neighbor, and two surveys of one select agree.
func permutation(n, order int) []int {
	list := make([]int, n)
	for i := range list {
		list[i] = (order%n + i) % n
	}
	for i, x := n-1, uint64(order); i > 1; i-- {
		x = x*6364136223846793005 + 1442695040888963407 // a linear congruential generator
		j := 1 + int(x>>33)%i
		list[i], list[j] = list[j], list[i]
	}
	return list
}

func conclude(cases []Case, r outcome) int {
	cases[r.index].perform(r)
	return r.index
}

// Poll is a select with a default case. It returns the index of the case that it has performed, or -1.
func Poll(cases ...Case) int { return poll(cases, anyOf(cases)) }

func poll(cases []Case, first int) int {
	for {
		i, s := survey(cases, first)
		if r := exchange(s.offers, ""); r.done {
			return conclude(cases, r)
		}
		if !s.ready {
			return -1
		}
		if s.peer == nil || !s.peer.settle() {
			return conclude(cases, outcome{index: i})
		}
	}
}

// Select is a select without a default case. It returns the index of the case that it has performed.
//
// Each call of a function that may reach a signal is a transaction. Select makes none unless a signal is involved.
func Select(cases ...Case) int {
	first := anyOf(cases)
	for {
		i, s := survey(cases, first)
		if s.ready && len(s.offers) == 0 && (s.peer == nil || len(s.peer.signals) == 0) {
			return conclude(cases, outcome{index: i})
		}
		if s.ready {
			if i = poll(cases, first); i >= 0 {
				return i
			}
			continue
		}
		w := &waiter{blocked: true, first: i}
		if len(s.offers) > 0 {
			w.token, w.signals = newID(), signalsOf(s.offers)
			listen(w.token) // first, so that the registration is not stored without it
			if r := exchange(s.offers, w.token); r.done {
				listen("")
				return conclude(cases, r)
			}
		}
		enqueue(cases, w)
		park(&w.blocked, s.due)
		dequeue(cases, w)
		if len(w.signals) > 0 {
			w.settle()
		}
		if w.signaled.done {
			return conclude(cases, w.signaled)
		}
		if first = w.first; w.performed {
			return first
		}
	}
}

// enqueue adds the cases to their channels. A peer takes the first case that it finds, so the order
// is random, as in Go.
func enqueue(cases []Case, w *waiter) {
	for _, i := range permutation(len(cases), anyOf(cases)) {
		cases[i].enqueue(parked{w, i})
	}
}

func dequeue(cases []Case, w *waiter) {
	w.blocked = false
	for _, c := range cases {
		c.dequeue()
	}
}

// without removes the first x from a list.
func without[T comparable](list []T, x T) []T {
	for i := range list {
		if list[i] == x && i == 0 {
			return list[1:]
		} else if list[i] == x {
			return append(list[:i], list[i+1:]...)
		}
	}
	return list
}
