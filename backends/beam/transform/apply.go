// This file runs one request on the entities of its group.

package transform

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"log/slog"
	"time"

	"github.com/apache/beam/sdks/v2/go/pkg/beam"

	"github.com/stateful-entities/sfc"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
)

// Namespace is that of the transform's metrics. They are the counters requests, failed, repeated and rejected.
const Namespace = "sfc"

var (
	requested = beam.NewCounter(Namespace, "requests")
	failed    = beam.NewCounter(Namespace, "failed")
	repeated  = beam.NewCounter(Namespace, "repeated")
	rejected  = beam.NewCounter(Namespace, "rejected")
)

// A table holds the data of one group: the encoded state of each entity under the name Type/key, and a [record] for each request id under
// idPrefix and the id. A nil value means that there is none.
type table interface {
	get(name string) []byte
	put(name string, value []byte)
	// next returns the Sequence of a request that has changed entities.
	next() int64
}

const idPrefix = "/"

// A record is what is stored for a request id. Its fields are part of the format of the state;
// see [version] and [stateFileFormat].
type record struct {
	Expires int64  // event time in Unix milliseconds
	Hash    []byte // of the request
	Result  []byte
	Error   *Error
}

// An applier runs requests, one at a time. It is the [runner.Store] of the running request.
type applier struct {
	job
	program    *Program
	transactor *execution.Transactor

	table   table
	group   string
	loaded  bool // the request has touched an entity
	changes []runner.Change
}

func newApplier(j job) (*applier, error) {
	p, err := j.program()
	if err != nil {
		return nil, err
	}
	execution.LogLargeStates(p.code, slog.Default())
	return &applier{job: j, program: p, transactor: execution.NewTransactor(p.code, p.limits, slog.Default())}, nil
}

// enter makes group, whose data is in t, the group on which the applier works.
func (a *applier) enter(t table, group string) {
	a.table, a.group, a.loaded, a.changes = t, group, false, nil
}

// apply runs a request that [route] has accepted, unless its id is recorded. A new record expires at the given time.
func (a *applier) apply(ctx context.Context, t table, group string, r Request, expires int64) (out Response, changes []Change, err error) {
	a.enter(t, group)
	out = Response{ID: r.ID, Method: r.Method, Key: r.Key, Time: timeOf(r), Place: r.Place}
	c, err := a.program.prepare(r)
	if err != nil {
		return out, nil, err
	}
	defer func() {
		if requested.Inc(ctx, 1); out.Repeated {
			repeated.Inc(ctx, 1)
		} else if out.Error != nil {
			failed.Inc(ctx, 1)
		}
	}()
	if c.fn == nil {
		out.Result, out.Error = a.state(c.entity, r.Key)
		return out, nil, nil
	}
	var hash []byte
	if r.ID != "" {
		arguments, err := a.program.code.EncodeFrame(c.frame)
		if err != nil {
			out.Error = &Error{Code: "InvalidArgument", Message: fmt.Sprintf("arguments of %s: %v", r.Method, err), Method: r.Method}
			return out, nil, nil
		}
		sum := sha256.Sum256(append(fmt.Appendf(nil, "%q %q %q ", r.Caller, r.Method, r.Key), arguments...))
		hash = sum[:16]
		if stored := t.get(idPrefix + r.ID); stored != nil {
			return repeat(out, stored, hash)
		}
	}
	response := c.run(a.transactor, a, r)
	out.Result, out.Error = response.Result, errorOf(response.Err)
	if r.ID != "" && c.fn.IsRecorded(response.Err) {
		t.put(idPrefix+r.ID, encode(record{expires, hash, out.Result, out.Error}))
	}
	return out, a.describe(out), nil
}

// repeat completes the response to a request with the given hash whose id has a record.
func repeat(out Response, stored, hash []byte) (Response, []Change, error) {
	var first record
	err := decode(stored, &first)
	if out.Repeated = bytes.Equal(first.Hash, hash); out.Repeated {
		out.Result, out.Error = first.Result, first.Error
	} else {
		out.Error = &Error{Code: "InvalidArgument", Message: fmt.Sprintf("request id %q was used for another request", out.ID), Method: out.Method}
	}
	return out, nil, err
}

// run runs the call of the request r as a transaction on a store.
func (c call) run(t *execution.Transactor, store runner.Store, r Request) execution.Response {
	return t.Run(store, &execution.Request{ID: seed(r), Func: c.fn, Key: r.Key, Frame: c.frame, Caller: r.Caller}, timeOf(r))
}

// timeOf returns what time.Now returns to a request.
func timeOf(r Request) time.Time {
	if r.Time.IsZero() {
		return time.Unix(0, 0).UTC()
	}
	return r.Time.UTC()
}

// seed returns the id of a request or, if it has none, a hash that is the same in each run. It seeds the request's random numbers.
func seed(r Request) string {
	if r.ID != "" {
		return r.ID
	}
	if r.File = ""; r.Line > 0 {
		r.Time = time.Time{} // a request from a file may get its time after it was routed
	}
	return fmt.Sprintf("%.12x", sha256.Sum256(encode(r)))
}

// describe returns the changes of the request that has just run.
func (a *applier) describe(out Response) (changes []Change) {
	if len(a.changes) == 0 {
		return nil
	}
	sequence := a.table.next()
	for _, c := range a.changes {
		change := Change{Type: c.Type.Name, Key: c.Key, Deleted: c.State == nil, Sequence: sequence, Time: out.Time, ID: out.ID}
		if !a.NoChanges && c.State != nil {
			change.setState(execution.StateOf(a.program.codec, c.State))
		}
		changes = append(changes, change)
	}
	return changes
}

func (c *Change) setState(state []byte, fail *sfc.Error) {
	if c.State = state; fail != nil {
		c.State, c.Error = nil, fail.Message
	}
}

// state returns the state of an entity of the current group as JSON.
func (a *applier) state(ty *runner.EntityType, key string) ([]byte, *Error) {
	name := ty.Name + "/" + key
	state, err := a.Load(ty, key)
	switch {
	case err != nil:
		return nil, &Error{Code: "Unavailable", Message: err.Error(), Entity: name}
	case state == nil:
		return nil, &Error{Code: "NotFound", Message: name + " does not exist", Entity: name}
	}
	text, fail := execution.StateOf(a.program.codec, state)
	return text, errorOf(fail)
}

// Load returns the state of an entity. It stops the request if the entity is in another group, so that the entity does not seem to be missing.
func (a *applier) Load(ty *runner.EntityType, key string) (any, error) {
	name, first := ty.Name+"/"+key, !a.loaded
	a.loaded = true
	if other := a.groupOf(ty, key); other != a.group {
		why := fmt.Sprintf("%s is in the group %q, and the request runs in the group %q: give both keys the same prefix before the option group-separator, or set the option group to all", name, other, a.group)
		if first {
			why = fmt.Sprintf("the first entity of the request, %s, depends on uuid.New, crypto/rand or a time that the request lacks, so its group is not known in advance: pass its key as an argument", name)
		}
		return nil, runner.Stop{Code: OutsideGroup, Message: why}
	}
	stored := a.table.get(name)
	if stored == nil {
		return nil, nil
	}
	state, err := a.program.code.DecodeState(ty, stored)
	if err != nil {
		return nil, fmt.Errorf("state of %s: %w", name, err)
	}
	return state, nil
}

// Commit stores all changes or none.
func (a *applier) Commit(changes []runner.Change, maxState int) (err error) {
	values := make([][]byte, len(changes))
	for i, c := range changes {
		if c.State == nil {
			continue
		}
		if values[i], err = a.program.code.EncodeState(c.Type, c.State, maxState); err != nil {
			return fmt.Errorf("state of %s/%s: %w", c.Type.Name, c.Key, err)
		}
	}
	for i, c := range changes {
		a.table.put(c.Type.Name+"/"+c.Key, values[i])
		a.program.code.NoteState(c.Type.Name, c.Key, values[i], nil, maxState)
	}
	a.changes = changes
	return nil
}

// SaveUndo and Abort have nothing to do, because each request decodes its own copy of the states.
func (*applier) SaveUndo(*runner.EntityType, string, any) {}
func (*applier) Abort()                                   {}

// errorOf returns the element for an error, or nil.
func errorOf(e *sfc.Error) *Error {
	if e == nil {
		return nil
	}
	return &Error{Code: e.Code, Message: e.Message, Entity: e.Entity, Method: e.Method, At: e.At, Errors: e.Errors}
}
