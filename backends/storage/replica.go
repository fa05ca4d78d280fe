// This file lets a data folder follow transactions that ran elsewhere, and exports what a folder contains.

package storage

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/cockroachdb/pebble/v2"

	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
)

// An Update contains the effects of whole transactions that another engine has run.
type Update struct {
	Writes    []Write        // at most one for each entity
	Processes []ProcessWrite // in order
	// Records get the next positions in the history. A record without a method only says that its id was used.
	Records []Record
	Erased  []string // ids of requests whose records are erased, even if they are in Records
	Cursor  []byte   // for [Engine.Cursor]; nil keeps the stored one
	// LastProcess, unless it is 0, is the id of the process that was started last, in any shard of a
	// mirror.
	LastProcess uint64
	// Wakes has the due times of wakes in other shards of a mirror, keyed by token. The data folder
	// keeps the first wake of a token for as long as one of its processes listens for that token.
	Wakes map[string]time.Time
}

// A Record is the record of a request in an [Update].
type Record struct {
	execution.Record
	Unordered bool // see [Entry]
}

// A Write replaces the state of an entity. Its type need not be one of the engine's program: only Name and IntKey must be set.
type Write struct {
	Type  *runner.EntityType
	Key   string
	State []byte // as [runner.Program.EncodeState] returns it; nil deletes the entity
}

var errNotPassive = errors.New("the data folder takes no updates of another engine: open it with Options.Passive")

// Apply stores an update atomically, and returns when it is on disk. It bypasses the cache, so the engine must be passive, and must
// not run requests. Calls must not be concurrent.
func (e *Engine) Apply(u Update) error {
	if !e.options.Passive {
		return errNotPassive
	}
	return e.onExecutor(func(x *executor) error {
		g := x.group
		for _, w := range u.Writes {
			if err := x.write(w); err != nil {
				return fmt.Errorf("%s/%s: %w", w.Type.Name, w.Key, err)
			}
		}
		if err := x.writeProcesses(u.Processes); err != nil {
			return err
		}
		if err := x.writeWakes(u.Wakes); err != nil {
			return err
		}
		if u.LastProcess > x.lastProcess {
			x.lastProcess = u.LastProcess
			g.puts = append(g.puts, keyValue{keyProcess, number(x.lastProcess)})
		}
		now := x.now()
		for i := range u.Records {
			if err := x.supersede(u.Records[i].ID, now); err != nil {
				return err
			}
			x.last++
			entry := x.entryOf(&u.Records[i])
			g.entries = append(g.entries, entry)
			if entry.Time.After(x.lastTime) && entry.Time.Sub(now) <= runner.MaxAhead {
				x.lastTime = entry.Time
			}
		}
		g.updated, g.cursor = true, u.Cursor
		if len(u.Erased) > 0 {
			return x.erase(u.Erased)
		}
		return nil
	})
}

// onExecutor calls f on the executor's goroutine, and waits until its group is on disk. An error of f stops the engine.
func (e *Engine) onExecutor(f func(*executor) error) error {
	return e.runTasks([]*task{{work: f, answer: make(chan execution.Response, 1)}})
}

// write adds a state to the group, with the changes of its indexes.
func (x *executor) write(w Write) error {
	g := x.group
	g.writes = append(g.writes, stateWrite{w.Type, w.Key, w.State, false})
	x.e.program.NoteState(w.Type.Name, w.Key, w.State, nil, x.store.maxState)
	ty := x.e.entityType(w.Type.Name)
	if ty == nil || len(ty.Indexes) == 0 {
		return nil
	}
	before, err := x.store.read(ty, w.Key)
	keysOf := func(b []byte) []string {
		if b == nil {
			return nil
		}
		state, _, err := decodeState(x.e.program, ty, w.Key, b, viewPages{x.e.db, ty, w.Key}, false)
		if err != nil { // another version of the program has written it: the next start builds the indexes again
			g.deletes = append(g.deletes, keyIndexes)
			at, err := entityKey(ty, w.Key)
			if err != nil {
				return nil // no entity of the type can have this key
			}
			return []string{string(unreadableKey(ty, at))}
		}
		return indexKeys(ty, w.Key, state)
	}
	g.indexes.index(&entity{stored: keysOf(before), indexed: keysOf(w.State)})
	return err
}

// entryOf returns the entry for a record, at the newest position.
func (x *executor) entryOf(r *Record) *Entry {
	_, key, _ := strings.Cut(r.Entity, "/")
	entry := &Entry{
		Position: x.last, ID: r.ID, Client: r.Method != "", Time: r.Time.UTC(), Function: r.Method, Key: key,
		Result: r.Result, Err: r.Err, Changed: r.Changed, Caller: r.Caller, Unordered: r.Unordered,
	}
	if f := x.e.program.Func(r.Method); f != nil { // otherwise Program stays 0, and the arguments are neither shown nor compared
		if frame, err := x.e.codec.Frame(r.Arguments, f); err == nil {
			if b, err := x.store.enc.Arguments(frame); err == nil {
				entry.Program, entry.Arguments = x.e.stored.Number, append([]byte{}, b...)
			}
		}
	}
	return entry
}

// Cursor returns the newest Update.Cursor, or nil if there is none.
func (e *Engine) Cursor() ([]byte, error) { return e.value(keyCursor) }

// Stored returns what the newest [Write] for an entity has stored, or nil.
func (e *Engine) Stored(ty *runner.EntityType, key string) ([]byte, error) {
	k, err := entityKey(ty, key)
	if err != nil {
		return nil, nil // no entity of the type can have this key
	}
	return e.value(k)
}

// Used reports whether the history knows a request id, even if its entry is deleted.
func (e *Engine) Used(id string) (bool, error) {
	b, err := e.value(requestKey(id))
	return b != nil, err
}

func (e *Engine) value(key []byte) ([]byte, error) {
	e.reading.RLock()
	defer e.reading.RUnlock()
	if e.closed || e.hasFailed() {
		return nil, e.gone()
	}
	return get(e.db, key)
}

// A Summary describes a data folder.
type Summary struct {
	Position  uint64    // of the newest request
	Clock     time.Time // no request has been given a later time
	Forgotten time.Time // generated ids up to this time may have run although the history does not know them
	Entities  bool      // whether there are any
	Processes bool      // likewise
}

// Summary returns the summary of the engine's data folder.
func (e *Engine) Summary(ctx context.Context) (sum Summary, err error) {
	err = e.view(ctx, func(s *view) error {
		clock, err1 := getNumber(s, keyClock)
		deleted, err2 := getNumber(s, keyDeleted)
		entities, err3 := hasKeys(e.db, []byte{prefixEntity}, []byte{prefixEntity + 1})
		processes, err4 := hasKeys(e.db, []byte{prefixProcess}, []byte{prefixProcess + 1})
		sum = Summary{s.position, time.Unix(0, int64(clock)).UTC(), time.Unix(0, int64(deleted)).UTC(), entities, processes}
		return errors.Join(err1, err2, err3, err4)
	})
	return sum, err
}

// EachKey calls f with the key of each entity, from one snapshot, until f returns an error.
func (e *Engine) EachKey(ctx context.Context, f func(ty *runner.EntityType, key string) error) error {
	return e.eachEntity(ctx, func(_ *view, ty *runner.EntityType, key string, _ []byte) error { return f(ty, key) })
}

// EachState is like [Engine.EachKey], and also passes the state, in one piece and in the form of the engine's program. It returns
// an error if a state cannot be decoded. A state without pages whose migration fails is passed as it is stored.
func (e *Engine) EachState(ctx context.Context, f func(Write) error) error {
	return e.eachEntity(ctx, func(s *view, ty *runner.EntityType, key string, root []byte) error {
		state, _, err := decodeState(e.program, ty, key, root, viewPages{s, ty, key}, true)
		if errors.As(err, new(*runner.MigrationError)) && e.program.UnknownFields(ty, root, nil, func(string, []byte) {}) == nil {
			return f(Write{ty, key, slices.Clone(root)})
		}
		if err != nil {
			return err
		}
		whole, err := e.program.EncodeState(ty, state, math.MaxInt)
		if err != nil {
			return fmt.Errorf("%s/%s: %w", ty.Name, key, err)
		}
		return f(Write{ty, key, whole})
	})
}

func (e *Engine) eachEntity(ctx context.Context, f func(s *view, ty *runner.EntityType, key string, root []byte) error) error {
	return e.view(ctx, func(s *view) error {
		for _, ty := range e.program.Types {
			prefix := typePrefix(ty.Name)
			err := s.scan(prefix, typeEnd(ty.Name), func(k, root []byte) (bool, error) {
				key, err := keyText(ty, k[len(prefix):])
				if err == nil {
					err = f(s, ty, key, root)
				}
				return true, errors.Join(err, ctx.Err())
			})
			if err != nil {
				return err
			}
		}
		return nil
	})
}

// DropPages deletes all pages of large lists and maps. Every state must have been replaced by [Engine.Apply] before, so the engine must be passive.
func (e *Engine) DropPages() error {
	if !e.options.Passive {
		return errNotPassive
	}
	b := e.db.NewBatch()
	err := b.DeleteRange([]byte{prefixPage}, []byte{prefixPage + 1}, nil)
	if err == nil {
		err = e.commitBatch(b, pebble.Sync)
	}
	return errors.Join(err, b.Close())
}

// EachID calls f for each request id that a client may repeat, from one snapshot, until f returns an error. The record is nil if it
// has expired.
func (e *Engine) EachID(ctx context.Context, f func(id string, r *execution.Record) error) error {
	return e.view(ctx, func(s *view) error {
		return s.scan([]byte{prefixRequest}, []byte{prefixRequest + 1}, func(k, _ []byte) (bool, error) {
			id := string(k[1:])
			entry, err := find(s, id, s.first)
			switch {
			case err != nil:
			case entry.Position == 0 || e.options.Clock().Sub(entry.Time) > e.options.Horizon:
				err = f(id, nil)
			default:
				err = f(id, e.record(entry))
			}
			return true, errors.Join(err, ctx.Err())
		})
	})
}
