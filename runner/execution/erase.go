// This file decides what belongs to a deleted entity, and erases it. The rules are the same on all targets.

package execution

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"math"
	"reflect"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc"
	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/internal/workflow/called"
	"github.com/stateful-entities/sfc/internal/workflow/track"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/jsonvalue"
)

// An Erasure says what [Eraser.Erase] has removed.
type Erasure = api.Erasure

// An Eraser is an executor that can remove what remains of a deleted entity.
type Eraser interface {
	// Erase drops the timers of an entity, and erases the records of its requests. Their ids stay used, as if the records had
	// expired. The error is Conflict if the entity exists. After any other error, another call completes the work.
	Erase(ctx context.Context, ty *runner.EntityType, key string) (Erasure, error)
}

// Remains collects what a target has of a deleted entity.
type Remains struct {
	Entity    string   // Type/key
	Processes []uint64 // that are to be dropped
	Kept      []uint64 // see [Erasure]
	Requests  []string // ids of its records
}

// Exists returns the error for erasing an entity that has not been deleted.
func (r *Remains) Exists() *sfc.Error {
	fail := Errorf("Conflict", "%q exists: delete it first, with a method that calls sfc.Delete", r.Entity)
	fail.Entity = r.Entity
	return fail
}

// AddRecord adds a request if it was addressed to the entity, has changed it, has failed at it, or has a reference to it in its arguments.
// For a constructor of the entity's type that has failed, the key as a string is enough.
// entity is that of [Record]. f is nil if the program cannot decode the arguments.
func (r *Remains) AddRecord(program *runner.Program, entity string, resp Response, f *runner.Func, arguments []byte) {
	found := entity == r.Entity || slices.Contains(resp.Changed, r.Entity) || resp.Err != nil && resp.Err.Entity == r.Entity
	if !found && f != nil {
		if frame, err := program.DecodeFrame(f, arguments); err == nil {
			ty, key, _ := strings.Cut(r.Entity, "/")
			m := called.InArguments(frame)
			found = m.HasEntity(r.Entity) || resp.Err != nil && f.Creates != nil && f.Creates.Name == ty && m.HasString(key)
		}
	}
	if found {
		r.Requests = append(r.Requests, resp.ID)
	}
}

// AddProcess adds p to Processes if it belongs to the entity and has had no effect. A process that has had one may be half-way through
// a payment, so an operator must decide. It is added to Kept, as is every other process that has touched the entity, or names it.
// Such a process that has ended is added to Requests.
func (r *Remains) AddProcess(program *runner.Program, p *Process) {
	request, unreadable := p.Request(program, p.Due)
	owned := unreadable == nil && cmp.Or(request.receiver(), request.owner()) == r.Entity
	concerned := owned || r.isIn(&p.Track) || r.isInArguments(program, p, request.Frame) || r.isInResult(program, p)
	switch {
	case p.Track.HasEnded():
		if concerned {
			r.Requests = append(r.Requests, track.RecordID(p.ID, p.Track))
		}
	case owned && (p.Stack == nil || p.Idle), unreadable == nil && request.timerOwner() == r.Entity:
		r.Processes = append(r.Processes, p.ID)
	case concerned, r.isInVariables(program, p), unreadable != nil, p.Failure != nil && p.Failure.Entity == r.Entity:
		r.Kept = append(r.Kept, p.ID)
	}
}

// isInArguments reports whether the arguments of p have a reference to the entity, or its key as a string. frame has them, or is nil if the program
// cannot decode them.
func (r *Remains) isInArguments(program *runner.Program, p *Process, frame runner.Frame) bool {
	ty, key, _ := strings.Cut(r.Entity, "/")
	if slices.Contains(p.Track.Labels, key) { // if that is a reference to the entity, the track has it
		return false
	}
	if frame == nil {
		isOfOther := func(other *runner.EntityType) bool {
			return other.Name != ty && strings.HasPrefix(p.Function, other.Name+".")
		}
		return p.Key == key && !slices.ContainsFunc(program.Types, isOfOther) || hasText(p.Arguments, key, true)
	}
	m := called.InArguments(frame)
	mayBeLost := p.Track.HasEnded() && !m.HasLabel(key) // in a field that the program no longer has
	return m.HasEntity(r.Entity) || m.HasString(key) || mayBeLost && hasText(p.Arguments, key, false)
}

// isInVariables reports whether the variables of a waiting process have a reference to the entity.
// For example, a process that loops over a query has references to the remaining entities of the
// current page.
func (r *Remains) isInVariables(program *runner.Program, p *Process) bool {
	_, key, _ := strings.Cut(r.Entity, "/")
	if !bytes.Contains(p.Stack, []byte(key)) { // a quick test, since decoding takes much longer
		return false
	}
	m, unreadable := called.InVariables(program, p.Stack)
	return unreadable != nil || m.HasEntity(r.Entity)
}

// isInResult is like isInArguments for the result of p.
func (r *Remains) isInResult(program *runner.Program, p *Process) bool {
	_, key, _ := strings.Cut(r.Entity, "/")
	x := p.Track.Response
	if x == nil || !hasString(x.Result, key) {
		return false
	}
	if x.Labels != nil {
		return !slices.Contains(x.Labels, key)
	}
	frame := decodeResult(program, program.Func(p.Function), x.Result) // earlier releases have recorded no labels
	if frame == nil {
		return true
	}
	m := called.InResults(frame)
	return m.HasEntity(r.Entity) || !m.HasLabel(key)
}

// decodeResult is the inverse of [Result]. It returns nil if f is nil, or the text does not fit its results.
func decodeResult(program *runner.Program, f *runner.Func, text []byte) runner.Frame {
	if f == nil {
		return nil
	}
	frame := f.New()
	results, texts := frame.Results(), []json.RawMessage{text}
	if f.HasError {
		results = results[:len(results)-1]
	}
	if len(results) != 1 {
		texts = nil
		if json.Unmarshal(text, &texts) != nil || len(texts) != len(results) {
			return nil
		}
	}
	codec := jsonvalue.For(program)
	for i, into := range results {
		if codec.Decode(texts[i], "result", into) != nil {
			return nil
		}
	}
	return frame
}

// isIn reports whether a process has touched the entity, or names it in its history or its error.
func (r *Remains) isIn(t *track.Track) bool {
	if x := t.Response; t.HasTouched(r.Entity) || x != nil && x.Err != nil && x.Err.Entity == r.Entity {
		return true
	}
	steps, _ := t.Steps()
	return slices.ContainsFunc(steps, func(s track.Step) bool {
		return s.Entity == r.Entity || strings.Contains(" "+s.Error+" ", " "+r.Entity+" ")
	})
}

// hasString reports whether a JSON text has the given string, however that is escaped.
func hasString(value []byte, text string) bool {
	for {
		start := bytes.IndexByte(value, '"')
		if start < 0 {
			return false
		}
		end, escaped := start+1, false
		for ; end < len(value) && value[end] != '"'; end++ {
			if value[end] == '\\' {
				end, escaped = end+1, true
			}
		}
		if end >= len(value) {
			return false
		}
		var s string
		if !escaped && string(value[start+1:end]) == text || escaped && json.Unmarshal(value[start:end+1], &s) == nil && s == text {
			return true
		}
		value = value[end+1:]
	}
}

// hasText reports whether an encoded frame, of any version of the program, has a string with the given text. The keys of maps cannot be told from
// the names of fields, and only count if keys is set.
func hasText(frame []byte, text string, keys bool) bool {
	const cborBytes, cborText, cborArray, cborMap, cborTag = 2, 3, 4, 5, 6
	type container struct {
		left  uint64 // items
		isMap bool
	}
	for open := []container{{left: math.MaxUint64}}; len(frame) > 0 && len(open) > 0; {
		major, n, head := frame[0]>>5, uint64(frame[0]&31), 1
		if n >= 24 {
			head, n = min(1+1<<(n-24), len(frame)), 0
			for _, b := range frame[1:head] {
				n = n<<8 | uint64(b)
			}
		}
		if frame = frame[head:]; major == cborTag {
			continue
		}
		in := &open[len(open)-1]
		isKey := in.isMap && in.left%2 == 0
		switch in.left--; major {
		case cborBytes, cborText:
			n = min(n, uint64(len(frame)))
			if major == cborText && string(frame[:n]) == text && (keys || !isKey) {
				return true
			}
			frame = frame[n:]
		case cborArray:
			open = append(open, container{left: n})
		case cborMap:
			open = append(open, container{left: 2 * n, isMap: true})
		}
		for len(open) > 0 && open[len(open)-1].left == 0 {
			open = open[:len(open)-1]
		}
	}
	return false
}

// timerOwner returns the entity that a timer which an entity keeps belongs to, as Type/key. It returns "" if r is no such timer, or its function
// has several entities, or none, among its operands.
func (r *Request) timerOwner() (owner string) {
	if declared(r.Func.Name) != timerFunc {
		return ""
	}
	action := reflect.ValueOf(r.Frame.Args()[0]).Elem().Elem()
	for i := 0; action.Kind() == reflect.Struct && i < action.NumField(); i++ {
		e := entityIn(action.Field(i))
		if owner = cmp.Or(owner, e); e != "" && e != owner {
			return ""
		}
	}
	return owner
}

// withStarters returns ids after the requests that have called the ended processes among them. The record of such a request has the same arguments
// as its process, but has changed no entity.
func withStarters(ids []string) (all []string) {
	listed := map[string]bool{"": true}
	for _, id := range ids {
		listed[id] = true
	}
	for _, id := range ids {
		if _, request := track.ParseRecordID(id); !listed[request] {
			all = append(all, request)
		}
	}
	return append(all, ids...)
}

// Erase implements [Eraser] for a target whose processes x drops. find fills in the remains from one snapshot, or returns
// [Remains.Exists]; it may omit the requests if there are processes. forget erases the records with the given ids.
//
// The records come last, because a process may leave more of them, or start another process, until it is dropped.
func Erase(ctx context.Context, entity string, x interface {
	Drop(context.Context, uint64) error
}, find func(*Remains) error, forget func(ids []string) error,
) (done Erasure, err error) {
	for ctx.Err() == nil {
		r := &Remains{Entity: entity}
		if err := find(r); err != nil {
			return done, err
		}
		if len(r.Processes) == 0 {
			done.Requests, done.Kept = len(r.Requests), r.Kept
			return done, forget(withStarters(r.Requests))
		}
		for _, id := range r.Processes {
			var fail *sfc.Error
			if err := x.Drop(ctx, id); err == nil {
				done.Processes++
			} else if !errors.As(err, &fail) || fail.Code != "NotFound" { // otherwise it has just ended
				return done, err
			}
		}
	}
	return done, ctx.Err()
}
