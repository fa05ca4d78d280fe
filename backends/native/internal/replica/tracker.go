// This file reads processes from the engine of the present term.

package replica

import (
	"context"

	"github.com/stateful-entities/sfc/backends/internal/standby"
	"github.com/stateful-entities/sfc/backends/internal/tracker"
	"github.com/stateful-entities/sfc/backends/process"
)

func (n *node) Tracker() tracker.Tracker { return tracked{n} }

type tracked struct{ *node }

func (n tracked) Waiters() *tracker.Waiters {
	if l, _ := n.leading(); l != nil {
		return l.engine.Tracker().Waiters()
	}
	return nil
}

func (n tracked) Attempts() []process.Attempts {
	if l, _ := n.leading(); l != nil {
		return l.engine.Tracker().Attempts()
	}
	return nil
}

func (n tracked) Called(ctx context.Context, request string) (p *process.Process, err error) {
	err = n.confirmed(ctx, func(e standby.Engine) error { p, err = e.Tracker().Called(ctx, request); return err })
	return p, err
}

func (n tracked) Each(ctx context.Context, ended bool, after uint64, f func(*process.Process, error) bool) error {
	return n.confirmed(ctx, func(e standby.Engine) error { return e.Tracker().Each(ctx, ended, after, f) })
}

func (n tracked) Hasten(ctx context.Context, id uint64) error {
	return n.confirmed(ctx, func(e standby.Engine) error { return e.Tracker().Hasten(ctx, id) })
}
