// This file erases what remains of deleted entities. An erased entry keeps its position, id and time, and so is like an expired one.

package storage

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/stateful-entities/sfc/internal/data/archive"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
)

var _ execution.Eraser = (*Engine)(nil)

// eraseBatch is the number of entries that one task erases. Requests wait while it runs.
const eraseBatch = 256

// Erase implements [execution.Eraser].
func (e *Engine) Erase(ctx context.Context, ty *runner.EntityType, key string) (execution.Erasure, error) {
	find := func(r *execution.Remains) error { return e.FindRemains(ctx, ty, key, r) }
	return execution.Erase(ctx, ty.Name+"/"+key, e, find, func(ids []string) error {
		for first := true; first || len(ids) > 0; first = false { // even without records, files may have old states
			n, final := min(len(ids), eraseBatch), false
			err := e.onExecutor(func(x *executor) error {
				if final = e.final.Load(); final {
					return nil
				}
				if n == len(ids) {
					x.group.erasures = append(x.group.erasures, archive.DigestOf(ty.Name+"/"+key))
				}
				return x.erase(ids[:n])
			})
			if err != nil {
				return err
			}
			if final {
				return execution.Final()
			}
			ids = ids[n:]
		}
		return nil
	})
}

// FindRemains finds the remains of a deleted entity, for [execution.Erase]. It reads all processes and, if the entity has none, the whole history.
func (e *Engine) FindRemains(ctx context.Context, ty *runner.EntityType, key string, r *execution.Remains) error {
	at, err := entityKey(ty, key)
	if err != nil {
		return execution.Errorf("InvalidArgument", "key of a %s: %v", ty.Name, err)
	}
	return e.view(ctx, func(s *view) error {
		if state, err := get(s, at); err != nil {
			return err
		} else if state != nil {
			return r.Exists()
		}
		each := func(prefix byte, f func(number uint64, value []byte) error) error {
			return s.scan([]byte{prefix}, []byte{prefix + 1}, func(key, value []byte) (bool, error) {
				n, err := parseNumber(key, key[1:])
				if err == nil {
					err = f(n, value)
				}
				return true, errors.Join(err, ctx.Err())
			})
		}
		add := func(id uint64, text []byte) error {
			p, err := decodeProcess(id, text)
			if err == nil {
				r.AddProcess(e.program, p)
			}
			return err
		}
		if err := each(prefixProcess, add); err != nil || len(r.Processes) > 0 {
			return err
		}
		if err := each(prefixEnded, add); err != nil {
			return err
		}
		return each(prefixHistory, func(position uint64, value []byte) error {
			entry, err := decodeEntry(position, value)
			if err != nil {
				return err
			}
			f := e.program.Func(entry.Function)
			if !e.stored.reads(entry) {
				f = nil
			}
			ty, _, _ := strings.Cut(entry.Function, ".")
			r.AddRecord(e.program, ty+"/"+entry.Key, entry.response(), f, entry.Arguments)
			return nil
		})
	})
}

// erase adds the erasure of the entries with the given ids to the group. Each must be in the database or in the group, unless it is deleted.
func (x *executor) erase(ids []string) error {
	g := x.group
	g.erases = true
	for _, id := range ids {
		if d, ok := archive.DigestIn(id); ok {
			g.erasures = append(g.erasures, d)
		}
		x.eraseEnded(id)
		if err := x.eraseStored(id); err != nil {
			return err
		}
	}
	if g.updated {
		slices.Sort(ids)
		for i, entry := range g.entries {
			if _, found := slices.BinarySearch(ids, entry.ID); found {
				g.entries[i] = entry.erased()
			}
		}
	}
	return nil
}

// eraseStored adds the erasure of the entry that the database has for an id to the group, if there is one.
func (x *executor) eraseStored(id string) error {
	position, err := getNumber(x.e.db, requestKey(id))
	if err != nil || position < x.first { // if trim deletes the entry in this group, the deletion follows the write
		return err
	}
	entry, err := readEntry(x.e.db, position)
	if err == nil {
		x.group.erased = append(x.group.erased, entry.erased())
	}
	return err
}

// supersede must be called before a mirror adds an entry to the group. Engines forget ids after three horizons, and trim may lag that far
// behind. If the id is then used again, no id leads to the old entry any more, so it must be erased now.
func (x *executor) supersede(id string, now time.Time) error {
	if x.oldest != nil && now.Sub(x.oldest.Time)/2 < x.e.options.Horizon {
		return nil
	}
	return x.eraseStored(id)
}

// erased returns what remains of an entry when it is erased.
func (x *Entry) erased() *Entry {
	return &Entry{Position: x.Position, ID: x.ID, Client: x.Client, Time: x.Time, Unordered: x.Unordered}
}
