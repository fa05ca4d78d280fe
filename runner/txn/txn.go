// This file defines the inputs and outputs of the protocol.

// Package txn implements transactions on engines that have none, such as Apache Flink StateFun and Apache Beam. Such
// an engine stores a [Cell] for each address, and processes the messages to one address one after another. It passes
// a request to [Machine.Request], at the address that [Machine.Home] returns, and a message to [Machine.Step]. Both
// change the cell and return the messages and answers to send.
//
// A request is one strictly serializable transaction. The protocol is distributed two-phase locking without timers or
// a separate coordinator: a single message, the token, travels with the calls of the transaction and acquires the lock
// of each entity that it reaches. The rules are in step.go. Short requests take a cheaper path (gather.go).
//
// Messages may arrive in any order. The engine must deliver each message exactly once, and must make the effects of a
// step atomic: the new cell, the messages and the answers. It also decides how long recorded answers and idle cells are
// kept (see [Cell] and [Machine.Idle]).
package txn

import (
	"bytes"
	"encoding/json"
	"log/slog"
	"time"

	"github.com/stateful-entities/sfc"
	"github.com/stateful-entities/sfc/internal/base/logging"
	"github.com/stateful-entities/sfc/internal/workflow/called"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
	"github.com/stateful-entities/sfc/runner/jsonvalue"
)

// A Machine runs the protocol for one program. It has no state of its own except a cache and statistics, and is safe for concurrent use.
type Machine struct {
	Options
	functions map[string]*runner.Func // functions that clients can request, by name
	arguments *jsonvalue.Codec

	cache      *recordCache
	statistics *statistics
	neighbor   func(runner.Address) *Cell // may be nil
	hold       logging.Sink               // takes the output of a step that may be discarded; may be nil

	// Tests change these.
	maxCarried, minJournaled, maxHeld, maxTrials int
	heat                                         func(runner.Address, time.Time) int
}

// New returns a machine.
func New(o Options) *Machine {
	s := &statistics{counts: map[uint64]accesses{}, debts: map[string]int{}}
	m := &Machine{o, map[string]*runner.Func{}, jsonvalue.For(o.Program), &recordCache{}, s, nil, nil, maxCarried, minJournaled, maxHeld, maxTrials, s.heat}
	for _, f := range o.Program.Funcs {
		if f.Exported || f.Consumer || f.Name == called.CancelFunc {
			m.functions[f.Name] = f
		}
	}
	return m
}

// Options tell a [Machine] which program to run, with which limits, and in which form to return results and states.
type Options struct {
	Program *runner.Program
	Limits  runner.Limits // limits of each request; zero fields mean the defaults
	// Result returns the results in a root frame in the form for clients. An error aborts the request.
	Result func(runner.Frame) (json.RawMessage, *sfc.Error)
	// State returns the state of an entity in the form for clients.
	State func(state any) (json.RawMessage, *sfc.Error)
	// Debug, if not nil, receives the debug output of entity code. Output may appear twice if a step is repeated.
	Debug func(text []byte)
	// Log, if not nil, receives the same output with its levels and attributes, and the stacks of panics.
	Log *slog.Logger
	// Deployment, if not nil, says whether steps write a feed.
	Deployment Deployment
}

// A Cell is what the engine stores for an address. A nil field means that nothing is stored, which differs from an
// empty one.
type Cell struct {
	// Value is the state of an entity or, at the address of a request, the recorded answer. The engine may delete a
	// recorded answer when its retention time has passed. The request id is then refused with code Expired.
	Value []byte
	// Log holds everything else: locks, suspended calls, waiting requests, times and processes. The engine must keep it until a
	// step removes it; see [Machine.Idle] for the exception.
	Log []byte
}

// Idle reports whether an address with the given log has no active transaction and no process. Such a log only holds the time of the last
// request there and, at the address of a request, whether the id was used. The engine may delete the log once no request
// with an earlier time or the same id can arrive.
func (m *Machine) Idle(log []byte) (bool, error) {
	var c cell
	if err := decodeVersioned(m.Program, log, func(d coder) { d.cell(&c) }); err != nil {
		return false, err
	}
	return len(c.holders)+len(c.queue)+len(c.running) == 0 && (c.asked == nil || c.asked.status != running) && c.process == nil, nil
}

// Same reports whether two values or logs of a cell are equal.
func Same(a, b []byte) bool { return (a == nil) == (b == nil) && bytes.Equal(a, b) }

// A Request asks for a function call or for stored data. Clients send it in this JSON form:
//
//	{"id":"r-1","client":true,"method":"User.BuyItem","key":"alice","arguments":[2,"pen"],
//	 "time":"2026-04-01T10:00:00Z","reply":"3"}
//
// It must be delivered to the address that [Machine.Home] returns.
type Request struct {
	ID        string          `json:"id"`
	Client    bool            `json:"client,omitempty"`    // the client chose the id; if it arrives again, it has no further effect
	Kind      Kind            `json:"kind,omitempty"`      // Call if absent
	Method    string          `json:"method,omitempty"`    // User.BuyItem, or the name of a function; for ReadState the entity type
	Key       string          `json:"key,omitempty"`       // key of the entity; for ReadRecorded the request id
	Arguments json.RawMessage `json:"arguments,omitempty"` // an array, or an object by parameter name
	Time      time.Time       `json:"time"`                // what time.Now returns, unless a request with a later time came first
	Deadline  time.Time       `json:"deadline,omitzero"`   // the request does not start after it; zero: none
	Caller    string          `json:"caller,omitempty"`    // what sfc.Caller returns to the program
	Trace     bool            `json:"trace,omitempty"`     // whether the answer contains a trace
	Reply     string          `json:"reply"`               // where to send the answer; copied to Answer.Reply
	Piece     *Piece          `json:"piece,omitempty"`     // for Load
	// Verified says that a gateway has checked that the caller may act as a webhook or topic.
	Verified bool `json:"verified,omitempty"`

	Process  *execution.Process `json:"process,omitempty"`  // for Turn and Replace
	Revision int64              `json:"revision,omitempty"` // the Revision that the stored process must have

	run int // number of the run, set at the address of the request; if the id is not the client's, 0 or the negative step.uniqueRun
}

// A Kind is what a request asks for.
type Kind string

// The kinds of requests.
const (
	Call         Kind = ""
	ReadState    Kind = "state"    // the state of the entity; waits for a transaction that holds an exclusive lock
	ReadRecorded Kind = "recorded" // the record of the request whose id is in Key

	// The following kinds name an entity as ReadState does or, if Method is empty, the request id or the key of a process in Key.

	Report Kind = "report" // copy the state or record into the feed; the result is the feed's epoch
	Load   Kind = "load"   // store a state or Record from a backup; the result is the Checksum of what the address has then

	// The following kinds have the key of a process in Key. They fail with the code Stale unless the process has the given revision.

	Turn    Kind = "turn"    // run a turn of Process, in place of the stored one
	Replace Kind = "replace" // store Process; if it is nil, remove the process, whatever its revision

	Erase Kind = "erase" // erase the record of the request whose id is in Key; the id stays used, and the result is 0

	// Collect deletes the record of a signal, which it names as ReadState does, unless that is locked or the deadline has passed. Arguments has
	// the epoch that the feed must have, and the Checksum that the record must have. The result is the number of deleted records.
	Collect Kind = "collect"
)

// An Answer is the result of a request.
type Answer struct {
	Reply  string // Request.Reply
	ID     string
	Result json.RawMessage
	Error  *sfc.Error
	// Changed contains the entities that the request has created, changed or deleted, as Type/key, but at most [MaxChanged].
	Changed []string
	Trace   *runner.Trace // nil if the request did not ask for one, or did not run now
}

// MaxChanged is the maximum length of Answer.Changed.
const MaxChanged = 100

// An Outcome is the JSON form of an [Answer].
type Outcome struct {
	ID      string          `json:"id"`
	Result  json.RawMessage `json:"result,omitempty"`
	Error   *Fault          `json:"error,omitempty"`
	Changed []string        `json:"changed,omitempty"`
	Trace   *runner.Trace   `json:"trace,omitempty"`
}

// A Fault is the JSON form of an error.
type Fault struct {
	Code    string `json:"code"`
	Message string `json:"detail,omitempty"`
	Entity  string `json:"entity,omitempty"`
	Method  string `json:"method,omitempty"`
	At      string `json:"at,omitempty"`
	Errors  string `json:"errors,omitempty"`
	Fields  string `json:"fields,omitempty"`
}

// Outcome returns the JSON form of a, without Reply.
func (a Answer) Outcome() Outcome {
	return Outcome{a.ID, a.Result, (*Fault)(a.Error), a.Changed, a.Trace}
}

// Answer returns o as an [Answer], without Reply.
func (o Outcome) Answer() Answer {
	return Answer{ID: o.ID, Result: o.Result, Error: (*sfc.Error)(o.Error), Changed: o.Changed, Trace: o.Trace}
}

// A Message is sent from one step to another. Only this package can read its body.
type Message struct {
	To   runner.Address
	Body []byte
}

// Effects are the messages and answers of a step. The engine must apply them atomically with the change of the cell.
type Effects struct {
	Messages []Message
	Answers  []Answer
	Parts    []Part // for the feed
	Waits    int    // number of tokens and requests that the step has queued for a lock
	Restarts int    // number of transactions that the step has restarted
}
