// This file offers the database to the garbage collector of signals.

package storage

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/stateful-entities/sfc/backends/internal/collect"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
	"github.com/stateful-entities/sfc/runner/txn"
)

// SignalStore is for the mirrors in the servers that sfc generates. An engine that is not passive collects its signals itself.
func SignalStore(e *Engine) collect.Store { return signalStore{e} }

type signalStore struct{ e *Engine }

func (s signalStore) Revision() any {
	if s.e.hasFailed() || s.e.Held() && !s.e.options.Passive {
		return nil
	}
	return s.e.revision.Load()
}

func (s signalStore) View(ctx context.Context, _ *collect.Marks, f func(collect.Snapshot) error) error {
	return s.e.view(ctx, func(v *view) error { return f(signalView{v, ctx, collect.SignalType(s.e.program).Name + "\x00"}) })
}

// collectBatch is the number of records that one task deletes. Requests wait while it runs.
const collectBatch = 256

func (s signalStore) Delete(ctx context.Context, records []collect.Record) (deleted int, err error) {
	ty := collect.SignalType(s.e.program)
	for part := range slices.Chunk(records, collectBatch) {
		n := 0
		err := s.e.onExecutor(func(x *executor) error {
			for _, r := range part {
				if !s.e.final.Load() && x.store.deleteUnchanged(ty, r) {
					n++
				}
				x.boundCache()
			}
			return nil
		})
		if err != nil {
			return deleted, err
		}
		if deleted += n; ctx.Err() != nil {
			break
		}
	}
	return deleted, ctx.Err()
}

// deleteUnchanged adds the deletion of a record and its pages to the group, and reports whether it has.
func (w *store) deleteUnchanged(ty *runner.EntityType, r collect.Record) bool {
	state, err := w.Load(ty, r.Key) // also finds the pages
	if state == nil || err != nil {
		return false
	}
	if x := w.cache.get(ty, r.Key); x.stale || txn.Checksum(x.bytes) != r.Checksum {
		return false
	}
	w.changed = nil
	w.put(runner.Change{Type: ty, Key: r.Key}, nil)
	return true
}

// signalView implements [collect.Snapshot].
type signalView struct {
	*view
	ctx     context.Context
	signals string // what the keys of signals and their pages have after the first byte
}

// each calls f for the keys of the given kind that continue with prefix. It passes them without the kind.
func (s signalView) each(kind byte, prefix string, f func(key, value []byte) error) error {
	from := append([]byte{kind}, prefix...)
	end := bytes.Clone(from)
	end[len(end)-1]++ // UTF-8 has no byte 0xff
	return s.scan(from, end, func(key, value []byte) (bool, error) {
		if err := s.Settle(); err != nil {
			return false, err
		}
		return true, f(key[1:], value)
	})
}

// Settle has nothing to wait for, because a turn is stored as a whole. It returns an error if the snapshot must be released.
func (s signalView) Settle() error {
	if s.e.isClosing() {
		return context.Canceled
	}
	return s.ctx.Err()
}

func (s signalView) Signals(prefix string, f func(key string, value []byte, page bool)) error {
	visit := func(key, value []byte) error {
		key, _, page := bytes.Cut(key[len(s.signals):], []byte{pageMark})
		f(string(key), value, page)
		return nil
	}
	return errors.Join(s.each(prefixEntity, s.signals+prefix, visit), s.each(prefixPage, s.signals+prefix, visit))
}

func (s signalView) States(f func([]byte)) error {
	visit := func(key, value []byte) error {
		if !bytes.HasPrefix(key, []byte(s.signals)) {
			f(value)
		}
		return nil
	}
	return errors.Join(s.each(prefixEntity, "", visit), s.each(prefixPage, "", visit))
}

func (s signalView) Processes(f func(*execution.Process)) error {
	return s.each(prefixProcess, "", func(key, text []byte) error {
		id, err := parseNumber(key, key)
		if err != nil {
			return err
		}
		p, err := decodeProcess(id, text)
		if err == nil {
			f(p)
		}
		return err
	})
}

func (s signalView) Check() error {
	return s.each(prefixEntity, "", func(k, root []byte) error {
		name, rest, _ := bytes.Cut(k, []byte{0})
		ty := s.e.entityType(string(name))
		if ty == nil {
			return fmt.Errorf("another version of the program has stored entities of the type %q", name)
		}
		key, err := keyText(ty, rest)
		if err == nil { // this runs no migration
			err = s.e.program.UnknownFields(ty, root, viewPages{s, ty, key}, func(string, []byte) {})
		}
		if err != nil {
			return fmt.Errorf("stored entity %q cannot be read: %w", ty.Name+"/"+key, err)
		}
		return nil
	})
}
