// This file turns the parts in a feed into a serial order of whole transactions.

package txn

import "slices"

// An Order receives the parts of a feed, and returns whole transactions in a serial order that respects real time. The order depends
// only on the sequence of parts, so all readers of a feed compute the same one. The zero value is ready to use.
//
// The next transaction is the one whose first part is the oldest. Before it come, recursively, those with an earlier conflicting part at
// one of its addresses. Two reads do not conflict. A complete transaction must not overtake an older incomplete one: the older one may
// have been answered before the newer one was sent. This needs a feed with a single partition.
type Order struct {
	pending []*Transaction // by their first parts; the first is not done
	byID    map[int64]*Transaction
	queues  map[address][]access // the parts of pending transactions, by address
	size    int
}

type address struct{ ty, key string }

// An access is an element of an address's queue.
type access struct {
	tx     *Transaction
	writes bool
}

// A Transaction is a transaction in a feed.
type Transaction struct {
	Parts   []*Part
	Offsets [][]int64 // for each part, of the records that contained it

	done, entered bool
}

// Add adds the next part of the feed, which was in the records with the given offsets. A part whose field Of is at most 1 is a
// transaction of its own.
func (o *Order) Add(p *Part, offsets ...int64) {
	if o.byID == nil {
		o.byID, o.queues = map[int64]*Transaction{}, map[address][]access{}
	}
	t := o.byID[p.Tx]
	if t == nil || p.Of <= 1 {
		t = &Transaction{}
		if o.pending = append(o.pending, t); p.Of > 1 {
			o.byID[p.Tx] = t
		}
	}
	t.Parts, t.Offsets = append(t.Parts, p), append(t.Offsets, offsets)
	at := address{p.Type, p.Key}
	o.queues[at] = append(o.queues[at], access{t, p.Access != Read})
	o.size += p.size()
}

// Drain calls apply for each transaction whose turn has come.
func (o *Order) Drain(apply func(*Transaction)) {
	for len(o.pending) > 0 && o.apply(o.pending[0], apply) {
		o.pending[0], o.pending = nil, o.pending[1:]
	}
}

// apply calls f for t, after the transactions that must precede it. It returns false if one of them lacks a part.
func (o *Order) apply(t *Transaction, f func(*Transaction)) bool {
	if t.done {
		return true
	}
	if len(t.Parts) < t.Parts[0].Of || t.entered { // two-phase locking excludes cycles, but a damaged feed may have one
		return false
	}
	t.entered = true
	defer func() { t.entered = false }()
	for _, p := range t.Parts {
		for before := o.conflict(t, p); before != nil; before = o.conflict(t, p) {
			if !o.apply(before, f) {
				return false
			}
		}
	}
	for _, p := range t.Parts {
		at := address{p.Type, p.Key}
		switch queue := o.queues[at]; {
		case len(queue) <= 1:
			delete(o.queues, at)
		case queue[0].tx == t:
			o.queues[at] = queue[1:]
		default:
			o.queues[at] = slices.DeleteFunc(queue, func(a access) bool { return a.tx == t })
		}
		o.size -= p.size()
	}
	if t.done = true; o.byID[t.Parts[0].Tx] == t {
		delete(o.byID, t.Parts[0].Tx)
	}
	f(t)
	return true
}

// conflict returns the first transaction with a part that precedes p, a part of t, and conflicts with it. It returns nil if there is none.
func (o *Order) conflict(t *Transaction, p *Part) *Transaction {
	for _, a := range o.queues[address{p.Type, p.Key}] {
		if a.tx == t {
			break
		}
		if a.writes || p.Access != Read {
			return a.tx
		}
	}
	return nil
}

// Pending returns the transactions that wait, the oldest first.
func (o *Order) Pending() []*Transaction {
	return slices.DeleteFunc(slices.Clone(o.pending), func(t *Transaction) bool { return t.done })
}

// Oldest returns the first of [Order.Pending], or nil. It must be called after [Order.Drain].
func (o *Order) Oldest() *Transaction {
	if len(o.pending) == 0 {
		return nil
	}
	return o.pending[0]
}

// Size estimates the memory of the pending parts, in bytes.
func (o *Order) Size() int { return o.size }
