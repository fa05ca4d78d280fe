// This file bounds the size of a cell and of the effects of a step, whatever the number of concurrent requests.
//
// A log contains suspended calls (Machine.suspendedLimit), one new state, and requests, tokens and clients that wait
// (maxWaitingBytes and one more entry of each). A step runs no further code when it has sent maxOutput bytes. Beyond
// that, it only sends what was in the queue, and a short message for each lock that it releases.

package txn

import (
	"encoding/json"
	"fmt"

	"github.com/stateful-entities/sfc"
	"github.com/stateful-entities/sfc/runner"
)

// Sizes in bytes.
const (
	maxName   = 64 << 10 // of the key and the caller of a request, which tokens repeat; valid keys are much shorter
	maxOutput = 4 << 20  // of messages and answers, after which a step leaves further work to later steps
	maxCopies = 24 << 20 // of all copies of an answer for clients that have sent the same id
	maxError  = 8 << 20  // of an error in JSON; no engine can deliver a longer one
	minShed   = 4 << 10  // of a message that is worth shedding
	entrySize = 32       // estimate for the numbers and lengths in an element of a list
)

// suspendedLimit returns the maximum size of the records at an address. A record contains the state if that has changed,
// so the limit grows with a limit for states above the default.
func (m *Machine) suspendedLimit() int {
	return maxSuspended + max(0, min(m.Limits.OrDefault().State, 1<<30)-4<<20)
}

// exhausted reports whether the step has done so much that it must not run further code.
func (s *step) exhausted() bool {
	if s.ran == 0 {
		return false // each step makes progress
	}
	size := 0
	for _, m := range s.out.Messages {
		size += len(m.Body)
	}
	for _, a := range s.out.Answers {
		size += a.size()
	}
	for i := range s.out.Parts {
		size += s.out.Parts[i].size()
	}
	return s.ran >= maxServed || size > maxOutput
}

// queueFull reports whether the queue has no room for the token x. There is always room for one token.
func (s *step) queueFull(x message) bool {
	size := 0
	for _, y := range s.cell.queue {
		if y.kind != ask {
			size += y.tokenSize()
		}
	}
	return size > 0 && size+x.tokenSize() > maxWaitingBytes
}

// Shed is for an engine that has no room to keep a message until it can pass it to [Machine.Step]. Shed returns effects
// that replace the message: they abort its request, which is refused with code Overloaded and may be repeated. They
// contain no arguments or results, and no cell changes.
//
// Shed returns false if the engine must keep the message. That is the case for a short message, for one that Step would
// refuse, and for the outcome of a request. Outcomes do not pile up: an address gets at most one for each request that
// runs there.
func (m *Machine) Shed(body []byte) (Effects, bool) {
	var x message
	if len(body) < minShed || decodeVersioned(m.Program, body, func(c coder) { c.message(&x) }) != nil || x.version > m.Program.Version {
		return Effects{}, false
	}
	s := &step{Machine: m, at: runner.Address{Type: Unknown}} // no message is for this address, so all are posted
	var err error
	switch x.kind {
	case ask:
		err = s.finish(*x.request, *s.refusal(x.request, "Overloaded", "too much waits for "+x.request.Method), true)
	case lock, start, call, reply:
		err = s.send(x.root, message{kind: stopped, tx: x.tx, root: x.root, held: x.held, packed: x.packed, answer: overload(), refused: true})
	default:
		return Effects{}, false
	}
	if err != nil {
		return Effects{}, false
	}
	return s.out, true
}

// overload returns the answer for a token for which an address has no room.
func overload() *Answer {
	return &Answer{Error: &sfc.Error{Code: "Overloaded", Message: "too much waits for an entity that the request needs"}}
}

// askAgain returns the answer for a client that is one too many for its request id. The code is not Overloaded, because
// that would promise that the request has no effect.
func askAgain(id string) Answer {
	return Answer{ID: id, Error: &sfc.Error{Code: "Unavailable", Message: "too many clients wait for this request: ask again with the same id"}}
}

// bounded returns e, or an error with code LimitExceeded if e is too long. Only the memory of a request limits the
// errors and panics of a program.
func bounded(e *sfc.Error) *sfc.Error {
	switch size := errorSize(e); {
	case size <= maxError/8: // JSON needs at most six bytes for each
		return e
	case size <= maxError:
		if text, err := json.Marshal(e); err == nil && len(text) <= maxError {
			return e
		}
	}
	return &sfc.Error{Code: "LimitExceeded", Message: fmt.Sprintf("the error of the request has more than %d bytes in JSON", maxError)}
}

func errorSize(e *sfc.Error) int {
	if e == nil {
		return 0
	}
	return len(e.Code) + len(e.Message) + len(e.Entity) + len(e.Method) + len(e.At) + len(e.Errors) + len(e.Fields)
}

func traceSize(t *runner.Trace) (size int) {
	if t != nil {
		for _, s := range t.Spans {
			size += entrySize + len(s.Name) + len(s.Type) + len(s.Key)
		}
	}
	return size
}

// size estimates the encoded size of an answer, without its id and reply.
func (a Answer) size() int {
	size := len(a.Result) + errorSize(a.Error) + traceSize(a.Trace)
	for _, name := range a.Changed {
		size += len(name)
	}
	return size
}

// size estimates the encoded size of a request.
func (r *Request) size() int {
	return entrySize + len(r.ID) + len(r.Key) + len(r.Arguments) + len(r.Caller) + len(r.Reply)
}

// tokenSize estimates the encoded size of a token.
func (x message) tokenSize() int {
	size := entrySize + len(x.tx.id) + len(x.root.Key) + len(x.caller) + x.carried.size() + len(x.packed)
	if x.request != nil {
		size += x.request.size()
	}
	for _, c := range x.copies {
		size += entrySize + len(c.at.Key) + len(c.value)
	}
	for _, t := range x.tails {
		size += 2*entrySize + len(t.at.Key) + len(t.entries)
	}
	for _, holds := range [][]hold{x.held, x.plan} {
		for _, h := range holds {
			size += entrySize + len(h.at.Key) + len(h.fault)
		}
	}
	if ev := x.event; ev != nil {
		size += entrySize + len(ev.To.Key) + len(ev.From.Key) + len(ev.Body) + startedSize(ev.Meter.Started) + traceSize(ev.Meter.Trace)
	}
	return size
}

// waitingSize estimates what the answers to the waiting clients contain besides the outcome.
func (a *asked) waitingSize() (size int) {
	for _, w := range a.waiting {
		size += entrySize + len(a.request.ID) + len(w.reply)
	}
	return size
}
