// This file keeps processes, and runs their turns. The life cycle itself is in package execution.
//
// A process lives in the log of an address of its own. The transaction that starts it sends a spawn message there when it commits. The
// address has no timer. A scheduler learns of the process from the feed, and sends a request of kind Turn when it is due. That request, and
// one of kind Replace, is a compare-and-set on the field Turns, which every change of the process increments. So a request that is repeated,
// late or from a second scheduler changes nothing, and an ended process needs no tombstone.
//
// A turn is a chain of legs (runner.Leg). Each leg is a transaction whose root is the process's address. If it has an effect, the step that
// decides it also stores the new process, so the effect happens exactly once. Otherwise its frames are only kept for the next leg: after a
// failure or a refusal the process continues from what is stored, as it does on engines that run a turn in one piece.

package txn

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/stateful-entities/sfc"
	"github.com/stateful-entities/sfc/internal/base/funcname"
	"github.com/stateful-entities/sfc/internal/workflow/track"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
)

// processPrefix begins the keys of the addresses of processes. No valid request id begins with it.
const processPrefix = " process "

// IsProcess reports whether the key of an address of type runner.RequestCell is that of a process.
func IsProcess(key string) bool { return strings.HasPrefix(key, processPrefix) }

// ProcessKey returns a key for the address of a process. seed must be unique. Keys with the same seed are ordered by n.
func ProcessKey(seed string, n int) string {
	sum := sha256.Sum256([]byte(seed))
	return fmt.Sprintf("%s%x-%05d", processPrefix, sum[:16], n)
}

// Revision returns the value of Part.Before for a process, which may be nil.
func Revision(p *execution.Process) int64 {
	if p == nil {
		return 0
	}
	return int64(p.Turns) + 1
}

// Codes of errors for requests of the kinds Turn and Replace.
const (
	Stale        = "Stale"        // it has lost its comparison, or has found a turn running
	OtherVersion = "OtherVersion" // its process is in the form of another version of the program
)

// Sizes in bytes.
const (
	MaxProcess = 7 << 20 // of a process in JSON; a request must be able to carry it
	maxStarted = 4 << 20 // of the processes that a transaction starts; its token carries them
	spawnSize  = 400     // of the message that starts a process, without its arguments
)

// resident is what an address stores about its process.
type resident struct {
	stored   []byte // the process, as JSON
	revision int64
	legs     int   // number of legs that have begun here; never reset, so that each has its own identity
	turn     *turn // nil unless one is running
}

// turn is the state of a running turn.
type turn struct {
	id     string // of the scheduler's request
	during []byte // the process, as JSON; its field Stack is where a retry continues
	ahead  []byte // see runner.BeginLeg
	legs   int    // that have begun
}

func (s *step) atProcess() bool { return s.at.Type == runner.RequestCell && IsProcess(s.at.Key) }

// tooManyStarts returns an error if a transaction of the given caller cannot start these processes.
func tooManyStarts(started []runner.Start, caller string) *sfc.Error {
	if startedSize(started)+len(started)*(len(caller)+spawnSize) <= maxStarted {
		return nil
	}
	return execution.Errorf("LimitExceeded", "the processes that it starts have more than %d bytes", maxStarted)
}

func startedSize(started []runner.Start) (size int) {
	for _, x := range started {
		size += entrySize + len(x.Key) + len(x.Arguments)
	}
	return size
}

// spawn starts the processes of the request r, which commits at the time now. Each is one more part of the transaction t.
func (s *step) spawn(t tag, r *Request, started []runner.Start, now time.Time) error {
	if len(started) == 0 {
		return nil
	}
	by, err := s.origin(r)
	if err != nil {
		return err
	}
	for i, x := range started {
		p, key := execution.NewProcess(x, r.Caller, now), ProcessKey(s.seed(r), i)
		p.Past.Changed = by.ChangedPast
		if p.Hash, p.Version, p.Track = s.Program.Hash, s.Program.Version, by.Track(s.Program, x, now); p.Track.Called != "" {
			key = track.Address(r.ID)
		}
		text, err := json.Marshal(p)
		if err == nil {
			err = s.send(runner.Address{Type: runner.RequestCell, Key: key}, message{kind: spawn, tag: t, process: text})
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// replaceProcess stores a process here, or removes the present one if text is nil. It returns the part that tells this.
func (s *step) replaceProcess(t tag, text []byte) Part {
	p := Part{Epoch: t.epoch, Tx: t.tx, Of: t.parts, Key: s.at.Key, Access: Written, Value: text}
	if s.cell.process == nil {
		s.cell.process = &resident{}
	}
	p.Before = s.cell.process.revision
	s.cell.process.stored = text
	s.cell.process.revision++
	if text == nil {
		s.cell.process, s.cell.last = nil, 0
	}
	return p
}

// emit adds a part to the effects, if there is a feed.
func (s *step) emit(p Part) {
	if p.Epoch != 0 || s.epoch() != 0 {
		s.out.Parts = append(s.out.Parts, p)
	}
}

// successor returns the JSON of p as the next revision of the process here. It returns nil for nil.
func (s *step) successor(p *execution.Process) ([]byte, error) {
	if p == nil {
		return nil, nil
	}
	next := *p
	next.Turns, next.ID, next.Program, next.Address = uint64(s.cell.process.revision), 0, 0, "" // the last three belong to mirrors
	return json.Marshal(&next)
}

// compareAndSet processes a request of kind Turn or Replace.
func (s *step) compareAndSet(r *Request) error {
	here := s.cell.process
	var why *sfc.Error
	switch {
	case here == nil || here.turn != nil || r.Process != nil && r.Revision != here.revision:
		why = execution.Errorf(Stale, "the process has changed, or a turn is running")
	case r.Kind == Replace:
		text, err := s.successor(r.Process)
		if err != nil {
			return err
		}
		s.emit(s.succeed(s.newTag(r, nil, 0), r.Process, text, "", time.Time{}))
	case r.Process == nil:
		why = execution.Errorf("InvalidArgument", "a request of kind turn needs a process")
	default:
		during, err := json.Marshal(r.Process)
		if err != nil {
			return err
		}
		here.turn = &turn{id: r.ID, during: during}
		first := Request{Kind: Turn, Method: r.Process.Function, Time: r.Time, Caller: r.Process.Caller, Reply: r.Reply}
		early := len(r.Process.Answers)+len(r.Process.Woken)+len(r.Process.GivenUp) > 0 || r.Process.Refused != nil
		if !early && first.Time.Before(r.Process.Due) { // the scheduler's clock may have been set back
			first.Time = r.Process.Due
		}
		return s.nextLeg(first)
	}
	s.answer(r.Reply, Answer{ID: r.ID, Error: why})
	return nil
}

// nextLeg starts a leg of the turn that r describes.
func (s *step) nextLeg(r Request) error {
	here := s.cell.process
	here.legs++
	here.turn.legs++
	r.ID = execution.DerivedID(r.Time, fmt.Sprint(here.turn.id, " ", here.legs))
	s.cell.running = append(s.cell.running, r)
	return s.send(s.at, message{kind: start, tx: identity{id: r.ID}, root: s.at, time: r.Time.UnixNano(), caller: r.Caller})
}

// during returns the process as it is in the running turn.
func (s *step) during() (*execution.Process, error) {
	if s.cell.process == nil || s.cell.process.turn == nil {
		return nil, fmt.Errorf("no turn is running at %v", s.at)
	}
	p := &execution.Process{}
	return p, json.Unmarshal(s.cell.process.turn.during, p)
}

// proceed runs the process for a token that holds its address: from the beginning of a leg, or with the answer to its request.
func (s *step) proceed(x message) error {
	if err := s.unpackHeld(&x); err != nil {
		return err
	}
	p, err := s.during()
	if err != nil {
		return err
	}
	if p.Hash != s.Program.Hash {
		return s.refuseTurn(x)
	}
	s.ran++
	var leg runner.Leg
	if x.kind == reply {
		ev := *x.event
		x.meter(&ev)
		c := s.callOf(p, ev.Meter.Request)
		if leg, err = runner.ResumeLeg(s.Program, s.Limits, c, s.holder(x.tx).record, ev); err != nil {
			return err
		}
		if leg.Record != nil && leg.Next.Meter.Clock {
			x.floor = ev.Meter.Request.Time.UnixNano()
		}
	} else {
		x.floor = max(x.time, x.floor)
		var t runner.Turn
		now, running := time.Unix(0, x.floor).UTC(), s.cell.process.turn
		if p, _, t = p.BeginTurn(s.Program, now); p.Failure != nil {
			return s.endLeg(x, p, false, nil)
		}
		// The process and each of its requests have their own ids, and so their own random numbers. Other addresses know the first request by the
		// id of the token. There are more only if one has panicked without leaving this address.
		n, id := 0, x.tx.id
		t.NewID = func() (next string) {
			n++
			next, id = id, execution.DerivedID(now, fmt.Sprint(x.tx.id, " ", n))
			return next
		}
		t.Call = s.callOf(p, runner.Request{ID: execution.DerivedID(now, x.tx.id), Time: now, Caller: p.Caller})
		leg = runner.BeginLeg(s.Program, s.Limits, s.at, &t, running.ahead)
		if !bytes.Equal(p.Stack, leg.Saved) { // otherwise a fault has become a panic, which a restart must raise again
			p.Stack, p.Fault = leg.Saved, nil
		}
		if running.during, err = json.Marshal(p); err != nil {
			return err
		}
	}
	if len(leg.Record)+len(leg.Ahead) > s.suspendedLimit() {
		return s.tooLarge(x, s.holder(x.tx), true)
	}
	if leg.Record == nil {
		return s.decideLeg(x, p, leg)
	}
	if why := tooManyStarts(leg.Next.Meter.Started, x.caller); why != nil {
		return s.giveUp(x, &Answer{Error: why}, false)
	}
	s.holder(x.tx).record = leg.Record
	x.kind, x.fn, x.event = call, leg.Func.ID, &leg.Next
	return s.send(leg.Next.To, x)
}

// refuseTurn ends the turn of a process that is encoded for another version of the program. The
// stored process stays unchanged.
func (s *step) refuseTurn(x message) error {
	why := execution.Errorf(OtherVersion, "the engine runs another version of the program than the gateway")
	return s.giveUp(x, &Answer{Error: why}, true)
}

// decideLeg decides the transaction of a leg that has ended. p is the process during the turn.
func (s *step) decideLeg(x message, p *execution.Process, leg runner.Leg) error {
	running := s.cell.process.turn
	touched := s.touch(p, x.held)
	changed := leg.Commit && slices.ContainsFunc(x.held, func(h hold) bool { return h.changed })
	if end := leg.End; end != nil && (changed || leg.Ahead == nil || running.legs >= runner.MaxTurn) {
		if end.Failure != nil {
			return s.stopLeg(x, end.Failure.Error)
		}
		if why := tooManyStarts(end.Started, x.caller); why != nil {
			return s.stopLeg(x, *why)
		}
		if i := slices.IndexFunc(x.held, func(h hold) bool { return h.fault != "" }); changed && i >= 0 {
			return s.stopRequest(x, sfc.Error{Code: "LimitExceeded", Message: x.held[i].fault})
		}
		return s.endLeg(x, p.EndTurn(s.Program, *end, changed, x.now()), leg.Commit, end.Started)
	}
	r, t, err := s.resolve(x, false, nil)
	if err != nil {
		return err
	}
	if t.parts > 1 {
		s.emit(s.part(t, nil, false))
	}
	if running.ahead = leg.Ahead; touched || len(p.Track.Pending) > 0 {
		p.Track.Commit(x.now())
		if running.during, err = json.Marshal(p); err != nil {
			return err
		}
	}
	s.forget(r)
	return s.nextLeg(r)
}

// stopRequest is like stopLeg, for a failure in the request that the leg makes. If a workflow's
// request has exceeded a limit, stopRequest adds the name of the requested function to the message.
func (s *step) stopRequest(x message, why sfc.Error) error {
	p, err := s.during()
	if err != nil {
		return err
	}
	if p.Hash != s.Program.Hash {
		return s.refuseTurn(x)
	}
	knowsFunc := x.kind != start && x.version == s.Program.Version // IDs differ between versions
	isWorkflow := p.Stack != nil
	if why.Code == "LimitExceeded" && knowsFunc && isWorkflow {
		if fn := s.Program.Funcs[x.fn]; fn.File != "" && fn.Name != p.Function {
			why.Message = track.InTransaction(why.Message, funcname.Declared(fn.Name))
		}
	}
	return s.stopLeg(x, why)
}

// stopLeg aborts the transaction of a leg in which the process has failed.
func (s *step) stopLeg(x message, why sfc.Error) error {
	p, err := s.during()
	if err != nil {
		return err
	}
	s.touch(p, x.held)
	why = *bounded(&why)
	why.Method, why.Message = cmp.Or(why.Method, p.Function), why.Message[:min(len(why.Message), maxName)]
	return s.endLeg(x, p.EndTurn(s.Program, runner.TurnEnd{Failure: &runner.Failure{Error: why}, Stack: p.Stack}, false, x.now()), false, nil)
}

// endLeg decides the transaction of a leg, and replaces the process by after. It starts the next leg, or ends the turn.
func (s *step) endLeg(x message, after *execution.Process, commit bool, started []runner.Start) error {
	text, err := s.successor(after)
	if err != nil {
		return err
	}
	if len(text) > MaxProcess && after.Failure == nil {
		return s.stopLeg(x, *execution.Errorf("LimitExceeded", "the process has more than %d bytes", MaxProcess))
	}
	r, t, err := s.resolve(x, commit, started)
	if err != nil {
		return err
	}
	running := s.cell.process.turn
	s.emit(s.succeed(t, after, text, r.ID, x.now()))
	if after == nil || after.Stack == nil || !after.IsDue() || after.Waits != "" || running.legs >= runner.MaxTurn {
		s.endTurn(r, running, nil)
		return nil
	}
	running.during, running.ahead = text, nil
	s.forget(r)
	return s.nextLeg(r)
}

// endTurn answers the scheduler. r is the request of the last leg, and why is the reason if that was refused.
func (s *step) endTurn(r Request, running *turn, why *sfc.Error) {
	if s.forget(r); s.cell.process != nil {
		s.cell.process.turn = nil
	}
	s.answer(r.Reply, Answer{ID: running.id, Error: why})
}

// loadProcess makes the value that a request of kind Load has stored the process of this address.
func (s *step) loadProcess() {
	var p execution.Process
	if err := json.Unmarshal(s.c.Value, &p); p.Track.HasEnded() {
		s.cell.asked = &asked{status: answered}
		return
	} else if err == nil {
		s.cell.process = &resident{stored: slices.Clone(s.c.Value), revision: Revision(&p)}
	}
	s.c.Value = nil
}
