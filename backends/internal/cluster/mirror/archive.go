// This file decides when a mirror is archived.

package mirror

import (
	"cmp"
	"context"
	"strconv"

	"github.com/stateful-entities/sfc/backends/internal/feed"
)

// identify gives a deployment whose feed has begun late a first epoch, which only serves as its name in archives.
func (m *Mirror) identify(ctx context.Context, state *feed.State) error {
	if m.o.Archiver == nil || state.First != 0 || state.Later <= 0 {
		return nil
	}
	return m.o.Control.Begin(ctx)
}

// archive starts the archiver if the replica has no gap, and has caught up once. The caller must hold m.mu.
func (m *Mirror) archive(r *replica) error {
	r.backlog = cmp.Or(r.backlog, r.end)
	state := m.o.Control.Last()
	if r.fault() != nil || r.from < r.backlog || state.Loading() || state.First == 0 {
		return nil
	}
	m.o.Archiver.Follow(r.Next)
	return m.o.Archiver.Start(strconv.FormatInt(state.First, 10))
}
