// This file implements [tracker.Tracker].

package mirror

import (
	"context"
	"encoding/json"
	"errors"

	"github.com/stateful-entities/sfc/backends/internal/feed"
	"github.com/stateful-entities/sfc/backends/internal/tracker"
	"github.com/stateful-entities/sfc/backends/process"
	"github.com/stateful-entities/sfc/backends/storage"
	"github.com/stateful-entities/sfc/internal/workflow/track"
)

// Waiters implements [tracker.Tracker].
func (m *Mirror) Waiters() *tracker.Waiters { return &m.waiters }

// Called implements [tracker.Tracker].
func (m *Mirror) Called(ctx context.Context, request string) (p *process.Process, err error) {
	err = m.read(ctx, func(db *storage.Engine) error { p, err = db.Tracker().Called(ctx, request); return err })
	return p, err
}

// Each implements [tracker.Tracker].
func (m *Mirror) Each(ctx context.Context, ended bool, after uint64, f func(*process.Process, error) bool) error {
	return m.read(ctx, func(db *storage.Engine) error { return db.Tracker().Each(ctx, ended, after, f) })
}

// Attempts implements [tracker.Tracker]. It does not lock m.mu, because Each may call it while the replica waits to be closed.
func (m *Mirror) Attempts() []process.Attempts { return m.attempts.all() }

// hasten is the value of Attempts.Count in a record of the feed that asks the leader for the next attempts of a process.
const hasten = -1

// Hasten implements [tracker.Tracker].
func (m *Mirror) Hasten(ctx context.Context, id uint64) error {
	if m.o.Clock != nil {
		return m.leader.Hasten(ctx, id)
	}
	return feed.AppendAttempts(m.o.Feed, process.Attempts{Process: id, Count: hasten})
}

// sweep deletes the ended processes that have expired.
func (m *Mirror) sweep(ctx context.Context) error {
	if r := m.current(); r != nil {
		if err := r.db.Tracker().(interface{ Sweep(context.Context) error }).Sweep(ctx); r == m.current() {
			return err
		}
	}
	return nil
}

// eachResponse calls f with the address and the JSON of each ended process in db that a client has called.
func eachResponse(ctx context.Context, db *storage.Engine, f func(address string, text []byte) error) (err error) {
	failed := db.Tracker().Each(ctx, true, 0, func(p *process.Process, _ error) bool {
		if p.Track.Called != "" {
			var text []byte
			if text, err = json.Marshal(p); err == nil {
				err = f(track.Address(p.Track.Request), text)
			}
		}
		return err == nil
	})
	return errors.Join(failed, err)
}
