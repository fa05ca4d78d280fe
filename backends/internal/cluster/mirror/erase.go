// This file erases what remains of a deleted entity. The mirror finds it, the engine erases it, and the feed tells all mirrors.

package mirror

import (
	"context"

	"github.com/stateful-entities/sfc/backends/storage"
	"github.com/stateful-entities/sfc/internal/data/archive"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
	"github.com/stateful-entities/sfc/runner/txn"
)

// Erase implements [execution.Eraser].
func (m *Mirror) Erase(ctx context.Context, ty *runner.EntityType, key string) (execution.Erasure, error) {
	find := func(r *execution.Remains) error {
		var found error // not limited by the timeout, which is for catching up
		err := m.read(ctx, func(db *storage.Engine) error {
			found = db.FindRemains(ctx, ty, key, r)
			return nil
		})
		if err != nil {
			return err
		}
		if why := m.o.Control.Last().Refusal(true); why != nil {
			return why
		}
		return found
	}
	return execution.Erase(ctx, ty.Name+"/"+key, m, find, func(ids []string) error {
		w := newWindow(ctx)
		for _, id := range ids {
			err := w.start(0, func(ctx context.Context) error {
				_, err := m.ask(ctx, txn.Request{Kind: txn.Erase, Key: id})
				return err
			})
			if err != nil {
				return w.wait(err)
			}
		}
		if err := w.wait(nil); err != nil {
			return err
		}
		// Even without records, the mirrors must learn that their files and archives may have old states.
		if _, err := m.ask(ctx, txn.Request{Kind: txn.Erase, Key: archive.DigestOf(ty.Name + "/" + key).RequestID()}); err != nil {
			return err
		}
		return m.read(ctx, func(*storage.Engine) error { return nil })
	})
}
