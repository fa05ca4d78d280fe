// This file runs requests one after another.

// Package journal is the runtime of the example target journal. It keeps states in memory. For each request that ran,
// it appends a line with the response and all changes to a file, and syncs the file before it replies. At the start
// it reads the file.
//
// This is the shortest way to keep all promises. A lock makes requests serial, and a single line makes each of them
// atomic, durable and recognizable by its id. The price is a sync per request, and memory for all states and all
// responses.
package journal

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"log/slog"
	"path/filepath"
	"time"

	"github.com/stateful-entities/sfc"
	"github.com/stateful-entities/sfc/backends/gateway"
	"github.com/stateful-entities/sfc/backends/gateway/where"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/jsonvalue"
)

// Target describes a program to package gateway, which implements the command line, HTTP and JSON. text is the program's IR as
// JSON, and limits apply to each request.
func Target(p *runner.Program, text []byte, limits runner.Limits) gateway.Target {
	var queue int
	return gateway.Target{
		Name: "journal", Program: p, IR: text, Limits: limits,
		Flags: func(fs *flag.FlagSet) {
			fs.IntVar(&queue, "queue", 1024, "how many requests may wait: more are refused as Overloaded")
		},
		Open: func(o gateway.Options) (gateway.Executor, error) {
			if o.Data == "" {
				return nil, errors.New("the target journal keeps its state in a folder: add --data FOLDER")
			}
			return Open(filepath.Join(o.Data, "journal"), p, o, queue)
		},
	}
}

// An Executor runs requests. It implements gateway.Executor.
type Executor struct {
	// Store returns the store in which a request runs, given the executor's own. The conformance suite uses it to
	// create faulty targets. If it is nil, requests run in the executor's own store.
	Store func(r gateway.Request, own runner.Store) runner.Store
	// Deprecated: Use Store.
	World func(r gateway.Request, own runner.World) runner.World

	program    *runner.Program
	log        *slog.Logger
	waiting    chan struct{} // semaphore for waiting requests
	turn       chan struct{} // lock for the fields below
	transactor *gateway.Transactor
	store      *store
	file       *file
	entries    map[string]*entry // all requests that ran, by id
	last       time.Time         // time of the newest request
}

var _ gateway.Executor = (*Executor)(nil)

// Open reads a journal or creates it. At most queue requests may wait.
func Open(path string, p *runner.Program, o gateway.Options, queue int) (*Executor, error) {
	o.Limits = o.Limits.OrDefault()
	x := &Executor{
		program: p, log: o.Log, transactor: gateway.NewTransactor(p, o.Limits, o.Log),
		waiting: make(chan struct{}, queue), turn: make(chan struct{}, 1),
		store: &store{Memory: runner.NewMemory(p), program: p}, entries: map[string]*entry{},
	}
	var err error
	x.file, err = openFile(path, p, func(e *entry) error {
		x.keep(e)
		return x.store.redo(e.Changes, o.Limits.State)
	})
	return x, err
}

// keep records a request that ran.
func (x *Executor) keep(e *entry) {
	x.entries[e.ID], x.last = e, e.Time
	e.position = uint64(len(x.entries))
}

// take waits for the lock. The caller must call done to release it.
func (x *Executor) take(ctx context.Context) (done func(), fail *sfc.Error) {
	select {
	case x.waiting <- struct{}{}:
		defer func() { <-x.waiting }()
	default:
		return nil, gateway.Errorf("Overloaded", "%d requests are waiting", cap(x.waiting))
	}
	select {
	case x.turn <- struct{}{}:
	case <-ctx.Done():
		return nil, gateway.Errorf("DeadlineExceeded", "the request's time ended before its turn came")
	}
	done = func() { <-x.turn }
	if x.file.broken != nil {
		// It is unknown whether the last line is in the file, so no request may run. A restart reads what is there.
		done()
		return nil, gateway.Errorf("Unavailable", "the journal cannot be written: start the program again, and ask with the same id")
	}
	return done, nil
}

// Call runs a request, or returns the recorded response if one with the same id has run.
func (x *Executor) Call(ctx context.Context, r gateway.Request) gateway.Response {
	done, fail := x.take(ctx)
	if fail != nil {
		return r.Refuse(fail)
	}
	defer done()
	now := time.Now().UTC().Round(0)
	if now.Before(x.last) { // the clock was set back
		now = x.last
	}
	arguments, err := x.program.EncodeFrame(r.Frame)
	if err != nil {
		return r.Refuse(gateway.Errorf("InvalidArgument", "arguments of %s: %v", r.Func.Name, err))
	}
	var before *gateway.Earlier
	if old := x.entries[r.ID]; old != nil {
		same := old.Method == r.Func.Name && old.Key == r.Key && bytes.Equal(old.Arguments, arguments)
		before = &gateway.Earlier{Response: old.response(), Same: same, Caller: old.Caller}
	}
	if resp, runs := r.Admit(before, now); !runs {
		return resp
	}
	x.store.changes = nil
	w := runner.Store(x.store)
	if x.World != nil {
		w = x.World(r, x.store)
	}
	if x.Store != nil {
		w = x.Store(r, w)
	}
	resp := x.transactor.Run(w, &r, now)
	if !r.Func.IsRecorded(resp.Err) {
		return resp
	}
	e := &entry{
		ID: r.ID, Time: now, Method: r.Func.Name, Entity: r.Entity(), Key: r.Key, Caller: r.Caller, Arguments: arguments,
		Result: resp.Result, Err: resp.Err, Changes: x.store.changes, // none if the request failed
	}
	if err := x.file.append(e); err != nil {
		x.log.Error("the journal cannot be written: no request is answered any more", "error", err)
		return r.Refuse(gateway.Errorf("Unavailable", "the journal cannot be written: ask again with the same id"))
	}
	x.keep(e)
	return resp
}

// State returns the committed state of an entity.
func (x *Executor) State(ctx context.Context, ty *runner.EntityType, key string) (text json.RawMessage, err error) {
	done, fail := x.take(ctx)
	if fail != nil {
		return nil, fail
	}
	defer done()
	state, found := x.store.State(ty, key)
	if !found {
		name := ty.Name + "/" + key
		return nil, &sfc.Error{Code: "NotFound", Message: name + " does not exist", Entity: name}
	}
	if text, fail = gateway.StateOf(jsonvalue.For(x.program), state); fail != nil {
		return nil, fail
	}
	return text, nil
}

// Query returns entities from one moment between two requests.
func (x *Executor) Query(ctx context.Context, selections ...gateway.Selection) (*gateway.Snapshot, error) {
	done, fail := x.take(ctx)
	if fail != nil {
		return nil, fail
	}
	defer done()
	return where.Memory(ctx, x.program, x.store.Memory, uint64(len(x.entries)), selections)
}

// Recorded returns the record of a request that ran.
func (x *Executor) Recorded(ctx context.Context, id string) (*gateway.Record, error) {
	done, fail := x.take(ctx)
	if fail != nil {
		return nil, fail
	}
	defer done()
	e := x.entries[id]
	if e == nil {
		return nil, gateway.Errorf("NotFound", "no request %q is recorded", id)
	}
	rec := &gateway.Record{Response: e.response(), Position: e.position, Time: e.Time, Method: e.Method, Entity: e.Entity, Caller: e.Caller}
	for _, c := range e.Changes {
		rec.Changed = append(rec.Changed, c.Type+"/"+c.Key)
	}
	for _, f := range x.program.Funcs {
		if f.Name == e.Method {
			rec.Arguments = gateway.ArgumentsOf(x.program, jsonvalue.For(x.program), f, e.Arguments)
		}
	}
	return rec, nil
}

// Close closes the file.
func (x *Executor) Close() error { return x.file.close() }
