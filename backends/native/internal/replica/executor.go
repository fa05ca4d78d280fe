// This file passes the gateway's calls to the engine of the present term.

package replica

import (
	"context"
	"encoding/json"
	"time"

	"github.com/stateful-entities/sfc/backends/internal/standby"
	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/internal/workflow/upgrade"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
)

var _ interface {
	execution.ProcessExecutor
	execution.Queuer
	execution.Watcher
	execution.Finalizer
	execution.Eraser
	execution.Backuper
	standby.Upgrader
} = (*node)(nil)

// confirmed calls f once the log has confirmed that this server leads. Requests need no such step, because their group waits for the log.
func (n *node) confirmed(ctx context.Context, f func(standby.Engine) error) error {
	l, err := n.leading()
	if err == nil {
		err = l.Confirm(ctx)
	}
	if err != nil {
		return execution.Errorf("Unavailable", "%v", err)
	}
	return f(l.engine)
}

func (n *node) Call(ctx context.Context, r execution.Request) execution.Response {
	queued, refusal := n.Enqueue(r)
	if queued == nil {
		return refusal
	}
	return queued.Wait(ctx)
}

func (n *node) CanEnqueue(execution.Executor) bool {
	l, _ := n.leading()
	return l != nil && l.engine.CanEnqueue(l.engine)
}

func (n *node) Enqueue(r execution.Request) (execution.Queued, execution.Response) {
	l, err := n.leading()
	if err != nil {
		return nil, r.Refuse(execution.Errorf("Unavailable", "%v", err))
	}
	return l.engine.Enqueue(r)
}

func (n *node) Watch(ty *runner.EntityType, key string) (<-chan struct{}, func()) {
	if l, _ := n.leading(); l != nil {
		return l.engine.Watch(ty, key)
	}
	return nil, func() {}
}

func (n *node) Held() bool {
	l, _ := n.leading()
	return l != nil && l.engine.Held()
}

// OnErasure has f called when a term begins, because another leader may have erased what the gateway remembers.
func (n *node) OnErasure(f func()) { n.publish(func() { n.onTerm = f }) }

func (n *node) State(ctx context.Context, ty *runner.EntityType, key string) (state json.RawMessage, err error) {
	err = n.confirmed(ctx, func(e standby.Engine) error { state, err = e.State(ctx, ty, key); return err })
	return state, err
}

func (n *node) Query(ctx context.Context, selections ...execution.Selection) (found *execution.Snapshot, err error) {
	err = n.confirmed(ctx, func(e standby.Engine) error { found, err = e.Query(ctx, selections...); return err })
	return found, err
}

func (n *node) Recorded(ctx context.Context, id string) (r *execution.Record, err error) {
	err = n.confirmed(ctx, func(e standby.Engine) error { r, err = e.Recorded(ctx, id); return err })
	return r, err
}

func (n *node) Processes(ctx context.Context, after uint64, limit int, failed bool) (list []api.Process, next uint64, err error) {
	err = n.confirmed(ctx, func(e standby.Engine) error { list, next, err = e.Processes(ctx, after, limit, failed); return err })
	return list, next, err
}

func (n *node) Erase(ctx context.Context, ty *runner.EntityType, key string) (done execution.Erasure, err error) {
	err = n.confirmed(ctx, func(e standby.Engine) error { done, err = e.Erase(ctx, ty, key); return err })
	return done, err
}

func (n *node) Retry(ctx context.Context, id uint64) error {
	return n.confirmed(ctx, func(e standby.Engine) error { return e.Retry(ctx, id) })
}

func (n *node) Restart(ctx context.Context, id uint64) error {
	return n.confirmed(ctx, func(e standby.Engine) error { return e.Restart(ctx, id) })
}

func (n *node) Drop(ctx context.Context, id uint64) error {
	return n.confirmed(ctx, func(e standby.Engine) error { return e.Drop(ctx, id) })
}

func (n *node) Move(ctx context.Context, id uint64, dry bool) (m api.Move, err error) {
	err = n.confirmed(ctx, func(e standby.Engine) error { m, err = e.Move(ctx, id, dry); return err })
	return m, err
}

func (n *node) Census(ctx context.Context) (c *upgrade.Census, err error) {
	err = n.confirmed(ctx, func(e standby.Engine) error { c, err = e.Census(ctx); return err })
	return c, err
}

func (n *node) Resume(ctx context.Context) error {
	return n.confirmed(ctx, func(e standby.Engine) error { return e.Resume(ctx) })
}

func (n *node) Advance(ctx context.Context, d time.Duration) error {
	return n.confirmed(ctx, func(e standby.Engine) error { return e.Advance(ctx, d) })
}

func (n *node) Answer(ctx context.Context, function string, results []json.RawMessage, err string) error {
	return n.confirmed(ctx, func(e standby.Engine) error { return e.Answer(ctx, function, results, err) })
}

func (n *node) SetFinal(ctx context.Context, final bool) error {
	return n.confirmed(ctx, func(e standby.Engine) error { return e.SetFinal(ctx, final) })
}

func (n *node) Backup(dir string) error {
	return n.confirmed(n.ctx, func(e standby.Engine) error { return e.Backup(dir) })
}
