// This file erases what remains of deleted entities.

package server

import (
	"context"

	"github.com/stateful-entities/sfc/backends/gateway"
	"github.com/stateful-entities/sfc/internal/workflow/track"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
)

// Erase implements [execution.Eraser].
func (w *Engine) Erase(ctx context.Context, ty *runner.EntityType, key string) (execution.Erasure, error) {
	find := func(r *execution.Remains) (err error) {
		w.wait(func() {
			if _, exists := w.memory.State(ty, key); exists {
				err = r.Exists()
				return
			}
			for _, p := range w.processes.After(0) {
				r.AddProcess(w.program, p)
			}
			for _, p := range w.tracks.ended {
				r.AddProcess(w.program, p)
			}
			for _, rec := range w.order {
				r.AddRecord(w.program, rec.Entity, rec.Response, rec.request.Func, rec.arguments)
			}
		})
		return err
	}
	return execution.Erase(ctx, ty.Name+"/"+key, w, find, func(ids []string) error {
		w.wait(func() {
			for _, id := range ids {
				ended, _ := track.ParseRecordID(id)
				w.tracks.remove(ended)
				if rec := w.records[id]; rec != nil { // it keeps what forget needs
					w.kept -= rec.size()
					*rec = record{gone: true, request: gateway.Request{Client: rec.request.Client}, Record: gateway.Record{Time: rec.Time, Response: gateway.Response{ID: id}}}
				}
			}
		})
		return nil
	})
}
