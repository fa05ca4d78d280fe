// This file runs processes. All functions that touch them run on the engine's goroutine.

package server

import (
	"context"
	"encoding/json"
	"time"

	"github.com/stateful-entities/sfc/backends/gateway"
	"github.com/stateful-entities/sfc/backends/internal/tracker"
	"github.com/stateful-entities/sfc/backends/process"
	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/internal/workflow/called"
	"github.com/stateful-entities/sfc/runner"
)

var (
	_ gateway.ProcessExecutor = (*Engine)(nil)
	_ process.Store           = (*Engine)(nil)
)

// wait runs f on the engine's goroutine and waits for it, however many requests are waiting.
func (w *Engine) wait(f func()) {
	done := make(chan struct{})
	w.turns <- func() { defer close(done); f() }
	<-done
}

// Due returns the processes whose calls are due; see process.Store.
func (w *Engine) Due(now time.Time, limit int) (list []*process.Process, next time.Time, err error) {
	w.wait(func() { list, next = w.processes.Due(now, limit) })
	return list, next, nil
}

// Run makes the calls of processes; see process.Store. Requests of clients may run between them.
func (w *Engine) Run(list []*process.Process) error {
	for _, p := range list {
		w.wait(func() { w.runProcess(p) })
	}
	return nil
}

// startProcesses adds the processes that the request r, or else the process parent, has started at the time now.
func (w *Engine) startProcesses(r *gateway.Request, parent uint64, started []runner.Start, now time.Time) {
	if len(started) == 0 {
		return
	}
	w.processes.Start(r, started, now)
	for i, p := range w.processes.After(w.started) {
		if p.Track = (called.Origin{Request: r.ID, Func: r.Func, Process: parent}).Track(w.program, started[i], now); p.Track.Called != "" {
			w.tracks.called[r.ID] = p.ID
		}
	}
	w.started += uint64(len(started))
	w.scheduler.Wake()
}

func (w *Engine) runProcess(p *process.Process) {
	p = new(*p)
	p.Track.On = w.tracks.history
	now := w.memory.Time(w.clock())
	w.memory.changed = []string{}
	after, started := process.RunTurn(w.transactor, w.memory, p, now, func(m process.Made) {
		if m.Response.Changed = w.memory.changed; m.Recorded {
			w.record(m.Request, m.Arguments, m.Response, now)
		}
		w.memory.changed = []string{}
	})
	w.startProcesses(&gateway.Request{Caller: p.Caller}, p.ID, started, now)
	w.store(p, after)
}

// Processes returns a part of the list of processes; see gateway.ProcessExecutor.
func (w *Engine) Processes(ctx context.Context, after uint64, limit int, failed bool) (list []api.Process, next uint64, err error) {
	return tracker.NewDescriber(w.Tracker(), w.program, w.codec, w.clock()).Page(ctx, after, limit, failed)
}

func (w *Engine) countProcesses(now time.Time) (c process.Counts, err error) {
	w.wait(func() {
		for _, p := range w.processes.After(0) {
			c.Add(p, now)
		}
	})
	return c, nil
}

// Process returns a process; see process.Store.
func (w *Engine) Process(id uint64) (p *process.Process, err error) {
	w.wait(func() { p, err = w.processes.Process(id) })
	return p, err
}

// Listener returns the process that listens for a token; see process.ListenerStore.
func (w *Engine) Listener(token string) (p *process.Process, err error) {
	w.wait(func() { p = w.processes.Listener(token) })
	return p, nil
}

// Retry makes the failed call of a process again.
func (w *Engine) Retry(ctx context.Context, id uint64) error {
	return w.replace(ctx, id, (*process.Process).Retry)
}

// Restart makes a process begin again.
func (w *Engine) Restart(ctx context.Context, id uint64) error { return w.abandon(ctx, id, true) }

func (w *Engine) abandon(ctx context.Context, id uint64, restart bool) error {
	return w.change(ctx, func() error {
		p, err := w.processes.Process(id)
		if err != nil {
			return err
		}
		after := p.Abandon(w.transactor.Program(), restart, w.memory.Time(w.clock()))
		if w.store(p, after); after != nil && after.Abandoned != nil {
			w.runProcess(after)
		}
		return nil
	})
}

// replace calls f with a process and the time, and stores the process as f leaves it.
func (w *Engine) replace(ctx context.Context, id uint64, f func(p *process.Process, now time.Time) error) error {
	return w.change(ctx, func() error {
		p, err := w.processes.Process(id)
		if err != nil {
			return err
		}
		before := *p
		if err := f(p, w.memory.Time(w.clock())); err != nil {
			return err
		}
		w.processes.Replace(&before, p)
		w.scheduler.Stored(p)
		return nil
	})
}

// Drain lets the running outside calls finish; see [process.Scheduler.Drain].
func (w *Engine) Drain(ctx context.Context) { w.scheduler.Drain(ctx) }

// Held returns false: a program of this target never has processes from before.
func (w *Engine) Held() bool { return false }

// Resume does nothing, since no process is held.
func (w *Engine) Resume(context.Context) error { return nil }

// Drop removes a process.
func (w *Engine) Drop(ctx context.Context, id uint64) error { return w.abandon(ctx, id, false) }

// change calls f on the engine's goroutine while no call of a process is made.
func (w *Engine) change(ctx context.Context, f func() error) error {
	return w.scheduler.Do(ctx, func() (err error) {
		w.wait(func() { err = f() })
		return err
	})
}

// Advance moves the virtual clock by d; see gateway.ProcessExecutor.
func (w *Engine) Advance(ctx context.Context, d time.Duration) error {
	defer w.collector.Poll(ctx)
	return w.scheduler.Advance(ctx, w.virtual, d)
}

// Answer sets what a function outside of the program returns; see gateway.ProcessExecutor.
func (w *Engine) Answer(ctx context.Context, function string, results []json.RawMessage, err string) error {
	return w.scheduler.Answer(ctx, function, results, err)
}
