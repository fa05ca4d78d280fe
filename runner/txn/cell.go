// This file defines the messages between addresses, and what Cell.Log contains: the locks, suspended calls and waiting
// requests of an address.

package txn

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/stateful-entities/sfc/runner"
)

// mode is the mode of a lock.
type mode uint8

const (
	free      mode = iota
	shared         // several transactions may hold it
	exclusive      // one transaction holds it alone
)

// identity identifies an attempt of a transaction. No other transaction ever has the same id and run. A restart
// increments the attempt.
type identity struct {
	id      string
	run     int
	attempt int
}

// sameTransaction reports whether x and y are attempts of the same transaction.
func (x identity) sameTransaction(y identity) bool { return x.id == y.id && x.run == y.run }

// hold is a lock in the list that a transaction's token carries.
type hold struct {
	at      runner.Address
	mode    mode
	changed bool   // the transaction has changed the entity
	fault   string // reason why the entity's present state cannot be stored; "": none
}

// holder is a lock in the list that the locked address stores. It includes what the transaction has stored at the
// address.
type holder struct {
	tx      identity
	mode    mode
	record  []byte // suspended frames and the state that they see: runner.Participant.Record, or a journal
	visited bool   // runner.Participant.Visited
	changed bool   // value is valid
	value   []byte // the state that a commit will store; nil: the entity is deleted
}

// cell is the decoded form of Cell.Log.
type cell struct {
	last    int64 // minimum time of requests that touch the address later, in nanoseconds
	holders []holder
	queue   []message // what waits for the lock: tokens, and requests that touch no other address
	running []Request // requests that started here and have a token
	asked   *asked    // at the address of a request
	process *resident // at the address of a process
}

// asked is what a request's own address stores about the request.
type asked struct {
	status  status
	run     int      // number of the latest run; never reset, so that messages of an earlier run can be recognized
	print   []byte   // hash of the function, entity and arguments, to detect an id that is used for another request
	request *Request // while the request runs
	waiting []waiter // who gets the answer
}

// waiter is a client that waits for the answer.
type waiter struct {
	reply    string
	deadline time.Time
}

type status uint8

const (
	fresh status = iota
	running
	answered // the answer is in Cell.Value, unless it has expired
)

// kind is the kind of a message.
type kind uint8

const (
	ask     kind = iota // start a request at its root
	lock                // token: acquire the locks in plan, one after another
	start               // token: run the request's function at its root
	call                // token: deliver a call to another address
	reply               // token: return an answer to the caller
	commit              // commit and release the lock; sent to an address whose lock the transaction holds
	abort               // release the lock without a change; sent to an address whose lock the transaction may hold
	done                // the root reports the answer to the address of the request
	stopped             // token: end the request at its root because it cannot continue
	spawn               // create a process; sent by a transaction that has committed
	gather              // token: run the whole request (gather.go)
)

// message is a message between two addresses. Messages of the kinds lock, start, call, reply, stopped and gather are the
// token of a transaction, of which there is only one at a time.
type message struct {
	kind     kind
	tx       identity
	version  int            // version of the program that sent the message
	root     runner.Address // the address where the request started, and which decides about commit or abort
	fn       int            // Func.ID of the request's function
	time     int64          // time of the request, in nanoseconds
	deadline int64          // deadline of the request, in nanoseconds; 0: none
	caller   string         // who sent the request
	floor    int64          // minimum time that the locked addresses allow; the transaction's own time once it has read the clock
	held     []hold         // locks held, in lock order
	plan     []hold         // locks to acquire before the start, in lock order
	next     int            // index in plan; for gather, the number of trials
	event    *runner.Event  // for call and reply
	request  *Request       // for ask and gather
	answer   *Answer        // for done and stopped, and the decision of a proxy
	refused  bool           // for done and stopped: the request was refused before it had an effect, and may be repeated
	tag      tag            // for commit, abort and spawn
	process  []byte         // for spawn: the process, as JSON
	carried  *carried       // for call and reply, and for the commit or abort that a proxy sends to the root (carry.go)
	packed   []byte         // further locks held (packed.go)
	tails    []tail         // for call and reply (journal.go)
	copies   []copied       // for gather; in its commit, the new state if there is one
	last     bool           // for gather, in a queue: it expects to decide there
}

// now returns the time of a token's transaction.
func (x *message) now() time.Time { return time.Unix(0, max(x.time, x.floor)).UTC() }

// order compares addresses in the lock order: addresses of requests first, then entities by rank and key.
func (m *Machine) order(a, b runner.Address) int {
	rank := func(a runner.Address) int {
		if a.Type < 0 {
			return -1
		}
		return m.Program.Types[a.Type].Rank
	}
	return cmp.Or(cmp.Compare(rank(a), rank(b)), cmp.Compare(a.Type, b.Type), strings.Compare(a.Key, b.Key))
}

// with returns a copy of the given locks, with h added in lock order. If there is a lock for the same address already,
// that lock gets the stronger of the two modes instead.
func (m *Machine) with(all []hold, h hold) []hold {
	i, found := slices.BinarySearchFunc(all, h, func(a, b hold) int { return m.order(a.at, b.at) })
	if !found {
		return slices.Insert(slices.Clip(all), i, h)
	}
	all = slices.Clone(all)
	all[i].mode = max(all[i].mode, h.mode)
	return all
}
