// This file offers a passive engine to the mirrors of a cluster.

package storage

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/cockroachdb/pebble/v2"

	"github.com/stateful-entities/sfc/backends/internal/mirrordb"
	"github.com/stateful-entities/sfc/backends/process"
	"github.com/stateful-entities/sfc/backends/storage/internal/database"
	"github.com/stateful-entities/sfc/internal/query"
	"github.com/stateful-entities/sfc/runner/execution"
)

// ForMirror returns e as the database of a mirror. It is meant only for the servers that sfc
// generates.
func ForMirror(e *Engine) mirrordb.DB { return mirrorDB{e} }

type mirrorDB struct{ e *Engine }

func (m mirrorDB) DueExcept(now time.Time, skip func(uint64) bool, isFull func(int) bool) ([]*process.Process, time.Time, error) {
	return m.e.dueExcept(now, skip, isFull)
}

func (m mirrorDB) Listens(token string) (bool, error) {
	id, err := m.e.value(tokenKey(token))
	return id != nil, err
}

func (m mirrorDB) Counts() (lastProcess, trimmed uint64, err error) {
	err = m.e.view(context.Background(), func(s *view) (err error) {
		trimmed = max(s.first, 1) - 1
		lastProcess, err = getNumber(s, keyProcess)
		return err
	})
	return lastProcess, trimmed, err
}

func (m mirrorDB) Select(ctx context.Context, selections []execution.Selection, work query.Work) (position uint64, parts []query.Partial, err error) {
	position, err = m.e.searchEach(ctx, selections, work, func(p *query.Picker, stopped error) error {
		part, err := p.Partial(ctx, stopped)
		parts = append(parts, part)
		return err
	})
	return position, parts, err
}

func (m mirrorDB) CopyTo(dir string, share mirrordb.Share) error {
	return m.e.view(context.Background(), func(s *view) error { return copyShare(s, dir, share) })
}

func (m mirrorDB) Pin() (mirrordb.Pin, error) {
	e := m.e
	e.reading.RLock()
	defer e.reading.RUnlock()
	if e.closed || e.hasFailed() {
		return nil, e.gone()
	}
	p := &pin{e: e, snapshot: e.db.NewSnapshot()}
	e.pins.Store(p, nil)
	return p, nil
}

// A pin implements [mirrordb.Pin]. Its snapshot is used only while Engine.reading is held.
type pin struct {
	e        *Engine
	snapshot *pebble.Snapshot
	closing  sync.Once
}

// pinKey is the key of an engine's pin in a context.
type pinKey struct{ e *Engine }

func (p *pin) In(ctx context.Context) context.Context { return context.WithValue(ctx, pinKey{p.e}, p) }

func (p *pin) Backup(dir string) error {
	return p.e.view(p.In(context.Background()), func(s *view) error { return database.Rewrite(s, dir, database.Options{}) })
}

func (p *pin) Release() {
	p.e.reading.RLock()
	defer p.e.reading.RUnlock()
	_ = p.close() // Closing fails only if the database has failed.
}

func (p *pin) close() (err error) {
	p.e.pins.Delete(p)
	p.closing.Do(func() { err = p.snapshot.Close() })
	return err
}

// closePins closes the snapshots of all pins. The caller must have locked e.reading.
func (e *Engine) closePins() (err error) {
	for p := range e.pins.Range {
		err = errors.Join(err, p.(*pin).close())
	}
	return err
}
