// This file erases what remains of a deleted entity. The shards find the remains, the engine erases
// them, and the feed tells all replicas.

package mirror

import (
	"context"
	"slices"

	"github.com/stateful-entities/sfc/backends/internal/feed"
	"github.com/stateful-entities/sfc/internal/data/archive"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
	"github.com/stateful-entities/sfc/runner/txn"
)

// An entity is named by its type and its key.
type entity struct {
	Type string `json:"type"`
	Key  string `json:"key"`
}

var remainsOp = define(handler{name: "remains"}, func(ctx context.Context, at site, x entity) (execution.Remains, error) {
	r, ty := execution.Remains{Entity: x.Type + "/" + x.Key}, at.m.types[x.Type]
	if ty == nil {
		return r, declined{errOtherVersion}
	}
	err := at.db.FindRemains(ctx, ty, x.Key, &r)
	return r, err
})

// Erase implements [execution.Eraser].
func (m *Mirror) Erase(ctx context.Context, ty *runner.EntityType, key string) (execution.Erasure, error) {
	find := func(r *execution.Remains) error {
		shards, err := remainsOp.read(ctx, m, entity{ty.Name, key})
		if m != nil {
			if why := m.o.Control.Last().Refusal(true); why != nil {
				return why
			}
		}
		for _, x := range shards {
			r.Processes, r.Kept, r.Requests = append(r.Processes, x.Processes...), append(r.Kept, x.Kept...), append(r.Requests, x.Requests...)
		}
		slices.Sort(r.Kept)
		return err
	}
	return execution.Erase(ctx, ty.Name+"/"+key, m, find, func(ids []string) error {
		w := newWindow(ctx)
		for _, id := range ids {
			err := w.start(0, func(ctx context.Context) error {
				_, err := m.askEngine(ctx, txn.Request{Kind: txn.Erase, Key: id})
				return err
			})
			if err != nil {
				return w.wait(err)
			}
		}
		if err := w.wait(nil); err != nil {
			return err
		}
		// Even if there were no records to erase, the replicas must learn that their files and archives
		// may contain old states of the entity.
		if _, err := m.askEngine(ctx, txn.Request{Kind: txn.Erase, Key: archive.DigestOf(ty.Name + "/" + key).RequestID()}); err != nil {
			return err
		}
		if !m.isAlone() {
			if err := m.o.Control.NoteErasure(ctx); err != nil {
				return err
			}
		}
		return m.CatchUp(ctx)
	})
}

// watchErasures calls Options.Erased after each erasure, until ctx ends. It is for a gateway
// without replicas, which does not see the erasures in the feed.
func (m *Mirror) watchErasures(ctx context.Context) {
	for known := m.o.Control.Last().Erasure; ctx.Err() == nil; feed.Sleep(ctx, feed.Lease) {
		state, err := m.o.Control.Get(ctx)
		if err == nil && state.Erasure != known {
			known = state.Erasure
			m.o.Erased()
		}
	}
}
