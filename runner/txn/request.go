// This file starts and answers requests, and records the answers under the ids that clients choose.

package txn

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/stateful-entities/sfc"
	"github.com/stateful-entities/sfc/internal/workflow/track"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
)

// Home returns the address to which a request must be delivered. For ReadState, this is the entity, for ReadRecorded and Erase
// the address of the recorded request, and for Turn and Replace that of the process. A call goes to the entity of its method. But if the
// client chose the id, or the function is not a method, the call goes to an address of its own. Home returns false if the program has no
// such function or entity type.
func (m *Machine) Home(r *Request) (runner.Address, bool) {
	switch r.Kind {
	case ReadRecorded:
		return runner.Address{Type: runner.RequestCell, Key: r.Key}, true
	case Erase:
		if _, request := track.ParseRecordID(r.Key); request != "" {
			return runner.Address{Type: runner.RequestCell, Key: track.Address(request)}, true
		}
		return runner.Address{Type: runner.RequestCell, Key: r.Key}, !IsProcess(r.Key)
	case Turn, Replace:
		return runner.Address{Type: runner.RequestCell, Key: r.Key}, IsProcess(r.Key)
	case ReadState, Report, Load, Collect:
		if r.Method == "" && r.Kind != ReadState {
			return runner.Address{Type: runner.RequestCell, Key: r.Key}, true
		}
		for _, ty := range m.Program.Types {
			if ty.Name == r.Method {
				return runner.Address{Type: ty.ID, Key: r.Key}, true
			}
		}
		return runner.Address{}, false
	}
	fn := m.function(r)
	if fn == nil || IsProcess(r.ID) {
		return runner.Address{}, false
	}
	if r.Client || fn.Entity == nil {
		return runner.Address{Type: runner.RequestCell, Key: r.ID}, true
	}
	return runner.Address{Type: fn.Entity.ID, Key: r.Key}, true
}

// root returns the address where the function of a request runs.
func (m *Machine) root(r *Request) runner.Address {
	if fn := m.function(r); fn != nil && fn.Entity != nil {
		return runner.Address{Type: fn.Entity.ID, Key: r.Key}
	}
	return runner.Address{Type: runner.RequestCell, Key: r.ID}
}

// function returns the function of a request. It returns nil if this version of the program does not have it.
func (m *Machine) function(r *Request) *runner.Func { return m.functions[r.Method] }

// Request processes the request r and changes the cell c. The parameter at must be the address that [Machine.Home] returns
// for r, and c the cell of this address. If Request returns an error, nothing has changed.
func (m *Machine) Request(at runner.Address, c *Cell, r *Request, now time.Time) (Effects, error) {
	if home, known := m.Home(r); !known || home != at {
		why := &sfc.Error{Code: "NotFound", Message: fmt.Sprintf("no function %q can be requested", r.Method)}
		if known {
			why.Message = fmt.Sprintf("%s of %q does not belong to the address that it was sent to, %q", r.Method, home.Key, at.Key)
		}
		return Effects{Answers: []Answer{{Reply: r.Reply, ID: r.ID, Error: why}}}, nil
	}
	if len(r.Key) > maxName || len(r.Caller) > maxName {
		why := &sfc.Error{Code: "InvalidArgument", Message: fmt.Sprintf("the key or the caller has more than %d bytes", maxName), Method: r.Method}
		return Effects{Answers: []Answer{{Reply: r.Reply, ID: r.ID, Error: why}}}, nil
	}
	return m.run(at, c, now, func(s *step) error {
		s.recall()
		switch {
		case r.Kind == ReadRecorded:
			s.answer(r.Reply, s.recorded(r))
			return nil
		case r.Kind == Erase:
			s.answer(r.Reply, s.erase(r))
			return nil
		case r.Kind == Collect:
			s.answer(r.Reply, s.collect(r))
			return nil
		case r.Kind == Load:
			s.answer(r.Reply, s.load(r))
			return nil
		case r.Kind == Turn || r.Kind == Replace:
			return s.compareAndSet(r)
		case r.Client && r.Kind == Call:
			return s.ask(r)
		case r.Kind == Call:
			return s.launch(r)
		}
		return s.begin(r)
	})
}

// begin runs a request at its root, the address where its function runs. If the necessary lock is not available, the
// request waits in the queue. An overloaded address refuses the request, unless it can run and end in this step.
func (s *step) begin(r *Request) error {
	fn := s.function(r)
	alone := r.Kind == ReadState || r.Kind == Report || fn == nil || !fn.Suspends || fn.Entity != nil && fn.Entity.KeyFault(r.Key) != ""
	if alone && s.fits(s.alone(r)) {
		return s.runAlone(r)
	}
	if s.overloaded(r) {
		return s.finish(*r, *s.refusal(r, "Overloaded", "too many requests wait for "+r.Method), true)
	}
	if alone {
		s.cell.queue = append(s.cell.queue, message{kind: ask, version: s.Program.Version, request: r})
		s.out.Waits++
		return nil
	}
	if r.run == 0 {
		r = new(*r)
		r.run = s.uniqueRun(r)
	}
	s.cell.running = append(s.cell.running, *r)
	x := message{kind: start, version: s.Program.Version, tx: identity{id: r.ID, run: r.run}, root: s.at, fn: fn.ID, time: r.Time.UnixNano(), caller: r.Caller}
	if !r.Deadline.IsZero() {
		x.deadline = r.Deadline.UnixNano()
	}
	return s.acquire(x)
}

// uniqueRun returns a run for a request whose id is not checked. A Kafka producer may give that id to others, which must not share its locks.
func (s *step) uniqueRun(r *Request) int {
	tx := identity{id: r.ID, run: gathering - 1 - int(uint(s.hash(r))>>2)}
	for s.request(tx) != nil {
		tx.run--
	}
	return tx.run
}

// overloaded reports whether this address has so many unfinished requests, or such large ones, that it must refuse r.
func (s *step) overloaded(r *Request) bool {
	n, size := 0, r.size()
	for _, x := range s.cell.running {
		n, size = n+1, size+x.size()
	}
	for _, x := range s.cell.queue {
		if x.kind == ask || x.kind == gather && x.root == s.at {
			n, size = n+1, size+x.request.size()
		}
	}
	return n >= maxWaiting || size > maxWaitingBytes && n > 0
}

// request returns the request of a transaction that started at this address, or nil.
func (s *step) request(tx identity) *Request {
	for i := range s.cell.running {
		if r := &s.cell.running[i]; r.ID == tx.id && r.run == tx.run {
			return r
		}
	}
	return nil
}

// named returns an error that names the request's function and entity.
func (s *step) named(r *Request, code, message string) *sfc.Error {
	e := &sfc.Error{Code: code, Message: message, Method: r.Method}
	if fn := s.function(r); fn != nil {
		if e.At = fmt.Sprintf("%s:%d", fn.File, fn.Line); fn.File == "" {
			e.At = ""
		}
		if fn.Entity != nil {
			e.Entity = fn.Entity.Name + "/" + r.Key
		}
	}
	return e
}

// refusal returns an answer to the request r with an error of the given code and message.
func (s *step) refusal(r *Request, code, message string) *Answer {
	return &Answer{ID: r.ID, Error: s.named(r, code, message)}
}

// refuse returns an answer to the request r with the code and message of why.
func (s *step) refuse(r *Request, why *sfc.Error) *Answer { return s.refusal(r, why.Code, why.Message) }

// gone returns the answer for a request whose function was removed from the program while the request was under way.
func (s *step) gone(r *Request) *Answer {
	return s.refusal(r, "NotFound", fmt.Sprintf("this version of the program has no function %q", r.Method))
}

// answer sends an answer to a client.
func (s *step) answer(reply string, a Answer) {
	a.Reply = reply
	s.out.Answers = append(s.out.Answers, a)
}

// finish ends a request at its root, the address where its function runs. It sends the answer to the client or, if the
// client chose the id, to the request's own address, which forwards it.
func (s *step) finish(r Request, a Answer, refused bool) error {
	if r.Kind == Turn { // only a refused leg ends here
		s.endTurn(r, s.cell.process.turn, a.Error)
		return nil
	}
	s.forget(r)
	a.Error = bounded(a.Error)
	if r.run <= 0 {
		s.answer(r.Reply, a)
		return nil
	}
	tx := identity{id: r.ID, run: r.run}
	return s.send(runner.Address{Type: runner.RequestCell, Key: r.ID}, message{kind: done, tx: tx, time: r.Time.UnixNano(), answer: &a, refused: refused})
}

// forget removes a request from those that have a token.
func (s *step) forget(r Request) {
	s.cell.running = slices.DeleteFunc(slices.Clone(s.cell.running), func(x Request) bool { return x.ID == r.ID && x.run == r.run })
}

// ask processes a request with an id that the client chose, at the request's own address. It starts a run, unless a
// request with this id is running or its answer is recorded. In these cases the client gets the same answer, or an error
// if the two requests differ.
func (s *step) ask(r *Request) error {
	if s.cell.asked == nil {
		s.cell.asked = &asked{}
	}
	a := s.cell.asked
	print, fail := s.print(r)
	if fail != nil {
		s.answer(r.Reply, Answer{ID: r.ID, Error: &fail.Error})
		return nil
	}
	if before := s.earlier(r, print); before != nil {
		if why := before.Refusal(r.ID, r.Caller); why != nil {
			s.answer(r.Reply, *s.refuse(r, why))
			return nil
		}
	}
	switch a.status {
	case running:
		if a.waitingSize() > maxWaitingBytes {
			s.answer(r.Reply, askAgain(r.ID))
			return nil
		}
		a.waiting = append(a.waiting, waiter{r.Reply, r.Deadline})
		return nil
	case answered:
		s.answer(r.Reply, s.kept(r.ID))
		return nil
	}
	a.status, a.print, a.request, a.waiting = running, print, r, []waiter{{r.Reply, r.Deadline}}
	return s.start(a)
}

// earlier describes the earlier request with the id of r, whose hash is print. It returns nil if there was none.
func (s *step) earlier(r *Request, print []byte) *execution.Earlier {
	a := s.cell.asked
	if a.status == fresh {
		if s.Deployment != nil && s.Deployment.Forgot(r.ID) {
			return &execution.Earlier{Expired: true}
		}
		return nil
	}
	return &execution.Earlier{
		Expired: a.status == answered && !s.hasRecord(),
		Same:    bytes.Equal(a.print, print) || bytes.Equal(a.print, hashOf(r, nil)),
		Caller:  r.Caller, // the hash covers it
	}
}

// start starts a run of the request that the address stores.
func (s *step) start(a *asked) error {
	a.run++
	r := *a.request
	r.run = a.run
	return s.launch(&r)
}

// print returns a hash of the caller, the function, the key and the arguments of a request. If a second request has the same id
// but another hash, it is refused.
func (s *step) print(r *Request) ([]byte, *runner.Failure) {
	c, fail := s.call(r, r.Time)
	if fail != nil {
		return nil, fail
	}
	arguments, err := s.Program.EncodeFrame(c.Frame)
	if err != nil {
		return nil, &runner.Failure{Error: *s.named(r, "InvalidArgument", err.Error())}
	}
	return hashOf(r, arguments), nil
}

// hashOf returns the hash of a request with the given encoded arguments. If they are nil, the hash matches any arguments.
func hashOf(r *Request, arguments []byte) []byte {
	h := sha256.New()
	fmt.Fprintf(h, "%q %q %q ", r.Caller, r.Method, r.Key)
	h.Write(arguments)
	return h.Sum(nil)[:16]
}

// A Record is the JSON form of what the address of a request stores after the request has been answered.
type Record struct {
	Outcome
	Time      time.Time       `json:"time"`
	Method    string          `json:"method"`
	Entity    string          `json:"entity,omitempty"`
	Caller    string          `json:"caller,omitempty"`
	Arguments json.RawMessage `json:"arguments,omitempty"`
}

// recall marks the id of a request as used if its answer is recorded, but the engine has deleted the idle log. That can
// happen if the retention time has changed. The request must not run again while its answer is recorded.
func (s *step) recall() {
	if s.at.Type != runner.RequestCell || s.atProcess() || s.c.Value == nil || s.cell.asked != nil {
		return
	}
	s.cell.asked = &asked{status: answered, print: s.printOfRecord()}
}

// printOfRecord returns the hash of the request that is recorded here, or nil, which matches no request. If the program cannot decode
// the recorded arguments, it cannot compare them either.
func (s *step) printOfRecord() []byte {
	var record Record
	if json.Unmarshal(s.c.Value, &record) != nil {
		return nil
	}
	_, key, _ := strings.Cut(record.Entity, "/")
	r := &Request{Method: record.Method, Key: key, Caller: record.Caller, Arguments: record.Arguments}
	if print, fail := s.print(r); fail == nil {
		return print
	}
	return hashOf(r, nil)
}

// isRecorded reports whether the answer to a request with a client's id is recorded, unless the request was refused.
func (s *step) isRecorded(r *Request, a Answer) bool {
	fn := s.function(r)
	return fn == nil || fn.IsRecorded(a.Error)
}

// record returns the record of a request that was sent at the given time.
func (s *step) record(r *Request, a Answer, at time.Time) *Record {
	a.Trace = nil
	record := &Record{Outcome: a.Outcome(), Time: at.UTC(), Method: r.Method, Caller: r.Caller, Arguments: r.Arguments}
	if root := s.root(r); root.Type >= 0 {
		record.Entity = s.Program.Types[root.Type].Name + "/" + r.Key
	}
	return record
}

// Encode returns the record as the value of a cell.
func (r *Record) Encode() ([]byte, error) {
	var value bytes.Buffer
	e := json.NewEncoder(&value)
	e.SetEscapeHTML(false) // escaping could make the arguments six times as long
	err := e.Encode(r)
	return bytes.TrimSuffix(value.Bytes(), []byte("\n")), err
}

// kept returns the recorded answer, or an error if it has expired.
func (s *step) kept(id string) Answer {
	var r Record
	if !s.hasRecord() {
		return Answer{ID: id, Error: execution.Expired(id)}
	}
	if err := json.Unmarshal(s.c.Value, &r); err != nil {
		return Answer{ID: id, Error: &sfc.Error{Code: "Unavailable", Message: err.Error()}}
	}
	a := r.Answer()
	a.Changed = nil // the repeated request changes nothing
	return a
}

// recorded answers a request of kind ReadRecorded. The result is the [Record] of the request whose id is in r.Key, or the process at that address.
func (s *step) recorded(r *Request) Answer {
	if s.cell.process != nil {
		return s.withoutFrames(r)
	}
	a := s.cell.asked
	if a == nil || a.status != answered {
		return Answer{ID: r.ID, Error: execution.NotRecorded(r.Key)}
	}
	if !s.hasRecord() {
		return s.kept(r.Key)
	}
	return Answer{ID: r.ID, Result: s.c.Value}
}

// done handles the answer of a run, at the request's own address. It forwards the answer to all waiting clients and
// records it. It does not record the answer if the request may run again: because it was refused, or because
// [runner.Func.IsRecorded] returns false. If the run was refused because of its deadline, the request runs again for the
// clients whose own deadline has not passed.
func (s *step) done(x message) error {
	a := s.cell.asked
	if a == nil || a.status != running || a.run != x.tx.run {
		return s.broken(x, "is answered where nobody waits for it")
	}
	r, waiting := a.request, a.waiting
	// Send the refusal only to clients whose deadline has passed. For the others the request runs again.
	if x.refused && x.answer.Error.Code == "DeadlineExceeded" {
		a.waiting = nil
		waiting = slices.DeleteFunc(slices.Clone(waiting), func(w waiter) bool {
			if execution.Late(w.deadline, s.now) {
				return false
			}
			a.waiting = append(a.waiting, w)
			return true
		})
	}
	// Each client gets a copy of the answer. The oldest clients are the most likely to have gone.
	for size := x.answer.size(); len(waiting) > 1 && len(waiting)*size > maxCopies; waiting = waiting[1:] {
		s.answer(waiting[0].reply, askAgain(r.ID))
	}
	for _, w := range waiting {
		s.answer(w.reply, *x.answer)
	}
	switch {
	case x.refused && x.answer.Error.Code == "DeadlineExceeded" && len(a.waiting) > 0:
		a.request.Deadline = a.waiting[0].deadline
		return s.start(a)
	case x.refused || !s.isRecorded(r, *x.answer):
		*a = asked{run: a.run}
		return nil
	}
	var err error
	if s.c.Value, err = s.record(r, *x.answer, time.Unix(0, x.time)).Encode(); err != nil {
		return err
	}
	*a = asked{status: answered, run: a.run, print: a.print}
	return nil
}
