// This file is the executor of the target local: a map of entities and one goroutine.

// Package server is the runtime of the target local. Generated programs link with it.
package server

import (
	"bytes"
	"context"
	"encoding/json"
	"flag"
	"log/slog"
	"time"

	"github.com/stateful-entities/sfc"
	"github.com/stateful-entities/sfc/backends/gateway"
	"github.com/stateful-entities/sfc/backends/internal/collect"
	"github.com/stateful-entities/sfc/backends/internal/tracker"
	"github.com/stateful-entities/sfc/backends/process"
	"github.com/stateful-entities/sfc/internal/deploy/option"
	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/internal/query"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/jsonvalue"
)

// Horizon is the default time for which responses are kept. If a client repeats a request after that, the request is
// refused as Expired.
const Horizon = option.DefaultHorizon

// Waiting is the default number of requests that may wait. Further requests are refused as Overloaded.
const Waiting = option.DefaultLocalQueue

// maxKept is how long the arguments and results of all records may be together, in bytes.
const maxKept = 256 << 20

// Target returns the description of a program on the target local. text is the program's IR as JSON, and limits apply to each request.
func Target(p *runner.Program, text []byte, limits runner.Limits) gateway.Target {
	var chaos bool
	horizon, waiting, history := Horizon, Waiting, true
	return gateway.Target{
		Name: "local", Program: p, IR: text, Limits: limits,
		Flags: func(fs *flag.FlagSet) {
			option.Chaos.Flag(fs, &chaos)
			option.Horizon.Flag(fs, &horizon)
			option.ProcessHistory.Flag(fs, &history)
			option.LocalQueue.Flag(fs, &waiting)
		},
		Open: func(o gateway.Options) (gateway.Executor, error) {
			if o.Data != "" {
				o.Log.Warn("the target local keeps nothing: --data is not used", "data", o.Data)
			}
			w := newEngine(p, o.Limits, o.Log, waiting)
			w.transactor.Chaos, w.horizon, w.tracks.history = chaos, horizon, history
			if w.virtual = o.Clock; w.virtual != nil {
				w.clock = w.virtual.Now
			}
			w.outside.Packages, w.outside.Metrics = o.Outside, process.NewMetrics(w.countProcesses, w.clock, o.Outside)
			if o.Metrics != nil {
				o.Metrics.MustRegister(w.outside.Metrics)
			}
			w.start()
			if o.Metrics != nil {
				o.Metrics.MustRegister(w.collector.Metrics()...)
			}
			return w, nil
		},
	}
}

// An Engine runs requests on entities in memory. One goroutine owns the entities and runs the requests one after
// another.
type Engine struct {
	gateway.Changes

	program    *runner.Program
	codec      *jsonvalue.Codec
	memory     *memory
	records    map[string]*record
	order      []*record // records that are not expired, oldest first
	kept       int       // length of the arguments and results in order, in bytes
	deleted    time.Time // the latest time of a record that was deleted with its id
	last       uint64    // position of the newest record
	transactor *gateway.Transactor
	horizon    time.Duration // how long responses are kept
	clock      func() time.Time
	processes  process.Memory
	started    uint64 // number of processes so far
	tracks     tracks
	scheduler  *process.Scheduler
	collector  *collect.Collector
	virtual    *gateway.Clock // what clock reads; nil: the clock of the machine
	outside    process.Outside
	turns      chan func()   // functions to run on the goroutine
	ended      chan struct{} // closed when the goroutine has ended
}

// A record is what the engine keeps of a request after the request has run.
type record struct {
	gateway.Record // its Arguments are set when a client asks for them

	request   gateway.Request
	arguments []byte // the frame before the request ran, encoded
	gone      bool   // the record has expired and only its id is left
}

func (r *record) size() int { return len(r.arguments) + len(r.Result) }

// memory is a runner.Memory that also lists the entities that a transaction has changed.
type memory struct {
	*runner.Memory
	changed []string // by the last committed transaction, as Type/key
	watched *gateway.Changes
}

// Commit stores the changes of a transaction, and adds the changed entities to the list.
func (m *memory) Commit(changes []runner.Change, maxState int) error {
	if err := m.Memory.Commit(changes, maxState); err != nil {
		return err
	}
	for _, c := range changes {
		m.changed = append(m.changed, c.Type.Name+"/"+c.Key)
		m.watched.Changed(c.Type, c.Key)
	}
	return nil
}

// New returns an engine without entities. Its queue has room for the given number of requests. The caller must call Close.
func New(p *runner.Program, limits runner.Limits, log *slog.Logger, waiting int) *Engine {
	w := newEngine(p, limits, log, waiting)
	w.start()
	return w
}

func newEngine(p *runner.Program, limits runner.Limits, log *slog.Logger, waiting int) *Engine {
	w := &Engine{
		program: p, codec: jsonvalue.For(p), records: map[string]*record{},
		transactor: gateway.NewTransactor(p, limits, log), horizon: Horizon, clock: time.Now, turns: make(chan func(), waiting), ended: make(chan struct{}), outside: process.Outside{Program: p, Log: log, Limits: limits},
		tracks: tracks{history: true, called: map[string]uint64{}, ended: map[uint64]*process.Process{}},
	}
	w.memory = &memory{Memory: runner.NewMemory(p), watched: &w.Changes}
	return w
}

// start starts the engine's goroutine, and the scheduler.
func (w *Engine) start() {
	go func() {
		defer close(w.ended)
		for turn := range w.turns {
			turn()
		}
	}()
	w.scheduler = process.Start(w, w.clock, w.outside, w.virtual != nil)
	w.collector = w.newCollector()
	w.collector.Start()
}

// Close runs the requests that are waiting, and then ends the engine's goroutine.
func (w *Engine) Close() error {
	w.collector.Close()
	w.scheduler.Close()
	close(w.turns)
	<-w.ended
	return nil
}

// turn runs f on the engine's goroutine and waits for it. If too many functions are waiting, turn returns the error
// Overloaded and does not run f. If ctx ends first, turn returns an error although f may still run.
func (w *Engine) turn(ctx context.Context, f func()) *sfc.Error {
	done := make(chan struct{})
	select {
	case w.turns <- func() { defer close(done); f() }:
	default:
		return gateway.Errorf("Overloaded", "%d requests are waiting", cap(w.turns))
	}
	select {
	case <-done:
		return nil
	case <-ctx.Done():
	}
	select { // both channels may have been ready
	case <-done:
		return nil
	default:
		return gateway.Errorf("Unavailable", "no answer in time: ask again with the same id")
	}
}

// Call runs a request, or returns the recorded response if one with the same id has run.
func (w *Engine) Call(ctx context.Context, r gateway.Request) gateway.Response {
	if r.Func.Process && !r.StartOnly {
		c := tracker.Attach(w.Tracker(), r.ID)
		defer c.Close()
		r.StartOnly = true
		return c.Follow(ctx, ctx, w.program, w.codec, new(r), w.Call(ctx, r))
	}
	var resp gateway.Response
	if fail := w.turn(ctx, func() { resp = w.admit(r) }); fail != nil {
		return r.Refuse(fail)
	}
	return resp
}

// admit runs a request and records its outcome. If an earlier request had the same id, admit does not run the request,
// but returns the recorded response or an error.
func (w *Engine) admit(r gateway.Request) gateway.Response {
	now := w.memory.Time(w.clock())
	w.forget(now)
	arguments, err := w.program.EncodeFrame(r.Frame)
	if err != nil {
		return r.Refuse(gateway.Errorf("InvalidArgument", "arguments of %s: %v", r.Func.Name, err))
	}
	if resp, runs := r.Admit(w.earlier(r, arguments, now), now); !runs {
		return resp
	}
	return w.run(r, arguments, now)
}

// run runs a request and records its outcome.
func (w *Engine) run(r gateway.Request, arguments []byte, now time.Time) gateway.Response {
	w.memory.changed = []string{}
	resp := w.transactor.Run(w.memory, &r, now)
	resp.Changed = w.memory.changed
	w.record(r, arguments, resp, now)
	return resp
}

// record notes the outcome of a request, and the processes that it has started.
func (w *Engine) record(r gateway.Request, arguments []byte, resp gateway.Response, now time.Time) {
	w.startProcesses(&r, 0, resp.Started, now)
	if r.Func.IsRecorded(resp.Err) {
		w.last++
		rec := &record{request: r, arguments: arguments, Record: gateway.Record{
			Response: resp, Position: w.last, Time: now, Method: r.Func.Name, Entity: r.Entity(), Caller: r.Caller,
		}}
		rec.request.Frame, rec.request.Body, rec.Trace, rec.Started = nil, nil, nil, nil // a repeat starts nothing
		w.kept += rec.size()
		w.records[r.ID] = rec
		w.order = append(w.order, rec)
	}
}

// earlier describes the request that has already run with the id of r. It returns nil if there was none. If a client
// repeats a generated id that is older than the horizon or than a deleted record, the request's record may have been deleted,
// so earlier reports it as expired. (A clock that is ahead for a while deletes records that are younger than the horizon.)
func (w *Engine) earlier(r gateway.Request, arguments []byte, now time.Time) *gateway.Earlier {
	if rec := w.records[r.ID]; rec != nil {
		same := rec.request.Func == r.Func && rec.request.Key == r.Key && bytes.Equal(rec.arguments, arguments)
		return &gateway.Earlier{Response: rec.Response, Same: same, Caller: rec.Caller, Expired: rec.gone}
	}
	if made, ok := api.MadeAt(r.ID); ok && r.Client && w.virtual == nil && (now.Sub(made) > w.horizon || !made.After(w.deleted)) {
		return &gateway.Earlier{Expired: true}
	}
	return nil
}

// forget deletes the records that are older than the horizon, and the oldest ones while all of them take more than maxKept. It keeps the
// ids that clients chose, so that these requests never run again. Ids with a time in them show that themselves, except under a
// virtual clock: their time is that of a machine, and says nothing about their age by that clock.
func (w *Engine) forget(now time.Time) {
	w.tracks.expire(now, w.horizon)
	for len(w.order) > 0 && (now.Sub(w.order[0].Time) > w.horizon || w.kept > maxKept) {
		rec := w.order[0]
		w.order = w.order[1:]
		w.kept -= rec.size()
		if at, made := api.MadeAt(rec.ID); w.virtual == nil && (!rec.request.Client || made && !at.After(now)) {
			delete(w.records, rec.ID)
			for _, t := range []time.Time{rec.Time, at} {
				if t.After(w.deleted) && !t.After(now) {
					w.deleted = t
				}
			}
		}
		*rec = record{gone: true, Record: gateway.Record{Response: gateway.Response{ID: rec.ID}}}
	}
}

// State returns the committed state of an entity.
func (w *Engine) State(ctx context.Context, ty *runner.EntityType, key string) (json.RawMessage, error) {
	var text json.RawMessage
	var fail *sfc.Error
	late := w.turn(ctx, func() {
		state, ok := w.memory.State(ty, key)
		if !ok {
			fail = &sfc.Error{Code: "NotFound", Message: ty.Name + "/" + key + " does not exist", Entity: ty.Name + "/" + key}
			return
		}
		text, fail = gateway.StateOf(w.codec, state)
	})
	if late != nil { // the function may still run and write text
		return nil, late
	}
	return text, failure(fail)
}

// failure converts e to an error. It returns a nil interface for a nil pointer.
func failure(e *sfc.Error) error {
	if e == nil {
		return nil
	}
	return e
}

// Query returns the entities that the selections match, as they are between two requests.
func (w *Engine) Query(ctx context.Context, selections ...gateway.Selection) (*gateway.Snapshot, error) {
	var cut *gateway.Snapshot
	var err error
	if late := w.turn(ctx, func() { cut, err = query.Memory(ctx, w.program, w.memory.Memory, w.last, selections) }); late != nil {
		return nil, late
	}
	return cut, err
}

// Recorded returns the record of a request that ran before.
func (w *Engine) Recorded(ctx context.Context, id string) (*gateway.Record, error) {
	var found record
	var fail *sfc.Error
	late := w.turn(ctx, func() {
		w.forget(w.memory.Time(w.clock()))
		switch rec := w.records[id]; {
		case rec == nil:
			fail = gateway.Errorf("NotFound", "no request %q is recorded", id)
		case rec.gone:
			fail = gateway.Expired(id)
		default:
			found = *rec
		}
	})
	switch {
	case late != nil:
		return nil, late
	case fail != nil:
		return nil, fail
	}
	found.Arguments = gateway.ArgumentsOf(w.program, w.codec, found.request.Func, found.arguments)
	return &found.Record, nil
}
