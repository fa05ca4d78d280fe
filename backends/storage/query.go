// This file reads entities, the history and recorded responses from database snapshots, concurrently with the
// executor. It also writes backups.

package storage

import (
	"context"
	"encoding/json"
	"errors"
	"strings"

	"github.com/cockroachdb/pebble/v2"

	"github.com/stateful-entities/sfc"
	"github.com/stateful-entities/sfc/backends/storage/internal/database"
	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/internal/query"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
)

// Query returns the entities that each selection matches, all from one snapshot. The snapshot includes every request
// whose reply was sent before the call. Queries and requests do not block each other. The error is an *sfc.Error if a
// selection is invalid: its type does not exist, its key is not valid for the type, or its expression is wrong. If a
// selection names an entity that does not exist, its list in the result is empty.
func (e *Engine) Query(ctx context.Context, selections ...execution.Selection) (*execution.Snapshot, error) {
	cut := &execution.Snapshot{}
	var err error
	cut.Position, err = e.searchEach(ctx, selections, query.Work{}, func(p *query.Picker, stopped error) error {
		if stopped != nil {
			return stopped
		}
		found, err := p.Result(ctx)
		cut.Select = append(cut.Select, found)
		return err
	})
	if err != nil {
		return nil, err
	}
	api.SetFormerFields(cut)
	return cut, nil
}

// A searched is a callback that receives the picker of a finished search. stopped is the error that
// has ended the search, or nil.
type searched func(p *query.Picker, stopped error) error

// searchEach runs the selections on one snapshot, and calls done after each selection. It returns
// the position of the snapshot.
func (e *Engine) searchEach(ctx context.Context, selections []execution.Selection, work query.Work, done searched) (position uint64, err error) {
	err = e.view(ctx, func(s *view) error {
		select {
		case e.querying <- struct{}{}:
			defer func() { <-e.querying }()
		case <-ctx.Done():
			return ctx.Err()
		}
		position = s.position
		for _, sel := range selections {
			if err := s.search(ctx, sel, &work, done); err != nil {
				return err
			}
		}
		return nil
	})
	return position, err
}

// History returns at most limit entries of the history, the oldest first. It begins at position from or, if that entry
// was deleted, with the oldest one that is kept. All returned entries are on disk.
func (e *Engine) History(ctx context.Context, from uint64, limit int) ([]*Entry, error) {
	var list []*Entry
	err := e.view(ctx, func(s *view) error {
		from = max(from, s.first)
		return s.scan(historyKey(from), []byte{prefixHistory + 1}, func(key, value []byte) (bool, error) {
			if len(list) == limit || ctx.Err() != nil {
				return false, ctx.Err()
			}
			position, err := parseNumber(key, key[1:])
			if err != nil {
				return false, err
			}
			entry, err := decodeEntry(position, value)
			list = append(list, entry)
			return true, err
		})
	})
	return list, err
}

// stateCopies is how many times as long as its encoding a state is while it is read: decoded, and as JSON.
const stateCopies = 6

// State returns the committed state of an entity as JSON.
func (e *Engine) State(ctx context.Context, ty *runner.EntityType, key string) (json.RawMessage, error) {
	if value := e.subscribed.get(ty, key); value != nil && !e.hasFailed() && !e.isClosing() {
		return (&view{e: e}).stateText(ctx, ty, key, value)
	}
	var text json.RawMessage
	err := e.view(ctx, func(s *view) error {
		name := ty.Name + "/" + key
		at, err := entityKey(ty, key)
		if err != nil {
			return execution.Errorf("InvalidArgument", "key of a %s: %v", ty.Name, err)
		}
		value, err := get(s, at)
		if err != nil {
			return err
		}
		if value == nil {
			return &sfc.Error{Code: "NotFound", Message: name + " does not exist", Entity: name}
		}
		text, err = s.stateText(ctx, ty, key, value)
		return err
	})
	return text, err
}

// stateText is like state, but returns JSON.
func (s *view) stateText(ctx context.Context, ty *runner.EntityType, key string, root []byte) (json.RawMessage, error) {
	state, err := s.state(ctx, ty, key, root)
	if err != nil {
		return nil, err
	}
	text, fail := execution.StateOf(s.e.codec, state)
	if fail != nil {
		return nil, fail
	}
	return text, nil
}

// state decodes the state of an entity, whose root is given. It first takes memory for the request.
func (s *view) state(ctx context.Context, ty *runner.EntityType, key string, root []byte) (any, error) {
	pages := viewPages{s, ty, key}
	state, sets, err := decodeState(s.e.program, ty, key, root, pages, false)
	if err == nil {
		err = execution.Take(ctx, stateCopies*runner.SizeOfParts(len(root), sets))
	}
	if err == nil && len(sets) > 0 {
		state, _, err = decodeState(s.e.program, ty, key, root, pages, true)
	}
	return state, err
}

// Recorded returns the record of the request with the given id. The error is NotFound if no such request was recorded,
// and Expired if the record has been deleted or is older than Options.Horizon.
func (e *Engine) Recorded(ctx context.Context, id string) (*execution.Record, error) {
	var entry *Entry
	err := e.view(ctx, func(s *view) (err error) {
		entry, err = find(s, id, s.first)
		return err
	})
	switch {
	case err != nil:
		return nil, err
	case entry == nil:
		return nil, execution.NotRecorded(id)
	case entry.Position == 0 || e.options.Clock().Sub(entry.Time) > e.options.Horizon:
		return nil, execution.Expired(id)
	}
	if err := execution.Take(ctx, stateCopies*(len(entry.Arguments)+len(entry.Result))); err != nil {
		return nil, err
	}
	return e.record(entry), nil
}

// record converts an entry of the history to the record that clients see.
func (e *Engine) record(x *Entry) *execution.Record {
	rec := &execution.Record{Response: x.response(), Position: x.Position, Time: x.Time, Method: x.Function, Caller: x.Caller}
	if x.Unordered {
		rec.Position = 0
	}
	if ty, _, isMethod := strings.Cut(x.Function, "."); isMethod {
		rec.Entity = ty + "/" + x.Key
	}
	for _, f := range e.program.Funcs {
		if f.Name == x.Function && e.stored.reads(x) {
			rec.Arguments = execution.ArgumentsOf(e.program, e.codec, f, x.Arguments)
		}
	}
	return rec
}

// Backup writes a consistent copy of the database to dir, which must not exist. dir is then a data folder itself. The
// engine continues to run requests during the backup.
func (e *Engine) Backup(dir string) error {
	err := e.db.Backup(dir)
	if errors.Is(err, database.ErrClosed) {
		return e.gone()
	}
	return err
}

// A view is a snapshot of the database.
type view struct {
	*pebble.Snapshot
	e        *Engine
	position uint64
	first    uint64
}

// view takes a snapshot of the database, waits until everything in the snapshot is on disk, and
// calls f with it. If ctx carries a pin of this engine, view uses the pin's snapshot instead.
func (e *Engine) view(ctx context.Context, f func(*view) error) error {
	var err error
	if e.db.Do(func() error { err = e.viewHere(ctx, f); return nil }) != nil {
		return e.gone()
	}
	return err
}

func (e *Engine) viewHere(ctx context.Context, f func(*view) error) error {
	e.reading.RLock()
	defer e.reading.RUnlock()
	if e.closed || e.hasFailed() {
		return e.gone()
	}
	s := &view{e: e}
	if p, isPinned := ctx.Value(pinKey{e}).(*pin); isPinned {
		s.Snapshot = p.snapshot
	} else {
		s.Snapshot = e.db.NewSnapshot()
		defer s.Close()
	}
	err := s.begin(ctx)
	if err == nil {
		err = f(s)
	}
	if err != nil && pebble.IsCorruptionError(err) {
		e.fail(err)
	}
	return err
}

func (s *view) begin(ctx context.Context) (err error) {
	if s.position, err = getNumber(s, keyLast); err != nil {
		return err
	}
	if s.first, err = getNumber(s, keyFirst); err != nil {
		return err
	}
	return s.e.wait(ctx, s.position)
}

// bounds returns the range [from, end) of database keys that a selection covers.
func bounds(ty *runner.EntityType, sel execution.Selection) (from, end []byte, fail *sfc.Error) {
	key := sel.Key
	if key == "" {
		if key = sel.After; key == "" || sel.Order != "" { // with an order, the picker applies After
			return typePrefix(ty.Name), typeEnd(ty.Name), nil
		}
	}
	if why := ty.KeyFault(key); why != "" {
		return nil, nil, execution.Errorf("InvalidArgument", "%s: %s", ty.Name, why)
	}
	at, err := entityKey(ty, key)
	if err != nil {
		return nil, nil, execution.Errorf("InvalidArgument", "key of a %s: %v", ty.Name, err)
	}
	next := append(at[:len(at):len(at)], 0) // the next possible key
	if sel.Key != "" {
		return at, next, nil
	}
	return next, typeEnd(ty.Name), nil
}

// scan calls f for the keys in [from, end) in order, until f returns false or an error.
func (s *view) scan(from, end []byte, f func(key, value []byte) (bool, error)) error {
	it, err := s.NewIter(&pebble.IterOptions{LowerBound: from, UpperBound: end})
	if err != nil {
		return err
	}
	for ok := it.First(); ok && err == nil; {
		if ok, err = f(it.Key(), it.Value()); ok {
			ok = it.Next()
		}
	}
	return errors.Join(err, it.Error(), it.Close())
}

func (e *Engine) entityType(name string) *runner.EntityType {
	for _, ty := range e.program.Types {
		if ty.Name == name {
			return ty
		}
	}
	return nil
}
