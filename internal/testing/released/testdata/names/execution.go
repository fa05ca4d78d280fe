package names

import (
	"context"
	"encoding/json"
	"log/slog"
	"net/http"
	"time"

	"github.com/stateful-entities/sfc"
	"github.com/stateful-entities/sfc/backends"
	"github.com/stateful-entities/sfc/backends/gateway"
	"github.com/stateful-entities/sfc/backends/gateway/kafka"
	"github.com/stateful-entities/sfc/backends/local/server"
	"github.com/stateful-entities/sfc/backends/native/engine"
	"github.com/stateful-entities/sfc/backends/process"
	"github.com/stateful-entities/sfc/conformance/example/journal"
	"github.com/stateful-entities/sfc/runner"
)

// Types that have moved from package gateway to package execution, and what has them in its signature.
var (
	_ = gateway.Request{ID: "", Client: true, Func: nil, Key: "", Frame: nil, Body: nil, Deadline: time.Time{}, Caller: "", Trace: true, Process: true}
	_ = gateway.Response{ID: "", Result: nil, Err: nil, Changed: nil, Trace: nil, Started: nil}
	_ = gateway.Problem{Record: &gateway.Record{Position: 1, Time: time.Time{}, Method: "", Entity: "", Caller: "", Arguments: nil, Response: gateway.Response{}}}
	_ = gateway.Options{Clock: &gateway.Clock{}, Outside: []gateway.Outside{{Package: "", Timeout: 1, Parallel: 1, Functions: nil, Errors: nil}}}
	_ = gateway.Target{Outside: []gateway.Outside{}, Open: func(gateway.Options) (gateway.Executor, error) { return kafka.App{}.Executor, nil }}
	_ = backends.Options{Outside: map[string]gateway.Outside{}}
	_ = process.Outside{Packages: []gateway.Outside{}}
	_ = journal.Executor{Store: func(_ gateway.Request, own runner.Store) runner.Store { return own }}
	_ = []gateway.Executor{&kafka.Executor{}, &server.Engine{Changes: gateway.Changes{}}, &journal.Executor{}, gateway.ProcessExecutor(&engine.Engine{})}
	_ = []any{gateway.Backuper(&engine.Engine{}).Backup, gateway.Watcher(&gateway.Changes{}).Watch, (*gateway.Changes).Changed, (*gateway.Clock).Now, (*gateway.Clock).Set}
	_ = []any{(*gateway.Request).Entity, (*gateway.Request).Refuse, gateway.Transactor{}.Chaos, (*gateway.Transactor).Continue, (*gateway.Transactor).Program}

	_ func(*runner.Program, []byte, gateway.Executor) *gateway.Handler                                  = gateway.NewHandler
	_ func(*runner.Program, runner.Limits, *slog.Logger) *gateway.Transactor                            = gateway.NewTransactor
	_ func(*gateway.Transactor, runner.Store, *gateway.Request, time.Time) gateway.Response             = (*gateway.Transactor).Run
	_ func(gateway.Exporter, *http.Request, string) func(*gateway.Request, gateway.Response, time.Time) = gateway.Exporter.Begin
	_ func(*process.Memory, *gateway.Request, []runner.Start, time.Time)                                = (*process.Memory).Start
	_ func(*process.Process, *runner.Program, time.Time) (gateway.Request, *sfc.Error)                  = (*process.Process).Request
	_ func(*process.Scheduler, context.Context, *gateway.Clock, time.Duration) error                    = (*process.Scheduler).Advance
	_ func(*gateway.Request, *sfc.Error) bool                                                           = process.Ends
	_ func(uint64, runner.Start, *gateway.Request, time.Time) *process.Process                          = process.New
	_ func(*gateway.Request, *gateway.Earlier, time.Time) (gateway.Response, bool)                      = (*gateway.Request).Admit
	_ func(gateway.Executor, context.Context, *runner.EntityType, string) (json.RawMessage, error)      = gateway.Executor.State
	_ func(gateway.Executor, context.Context, string) (*gateway.Record, error)                          = gateway.Executor.Recorded
	_ func(gateway.Executor, context.Context, gateway.Request) gateway.Response                         = gateway.Executor.Call
)

func turn(t *gateway.Transactor) {
	process.Turn(t, nil, &process.Process{}, &gateway.Request{}, time.Time{}, process.Ran(func(*gateway.Request, bool) {}))
	_ = gateway.Earlier{Response: gateway.Response{}, Same: true, Caller: "", Expired: true}
}

// Types that have moved from package engine to package storage.
func embed(ctx context.Context, p *runner.Program) error {
	e, err := engine.Open("", p, nil, engine.Options{
		Limits: runner.Limits{}, Queue: 1, Group: 1, Cache: 1, Blocks: 1, PageSize: 1, Horizon: 1, HistoryCount: 1, Clock: time.Now, Log: nil, Metrics: nil,
		Fatal: func(error) {}, Chaos: true, Hold: true, Outside: []gateway.Outside{},
	})
	_, _ = []any{e.NewRequest, e.Due, e.Run, e.Process, e.Watch, e.Changed}, err
	entries, _ := e.History(ctx, 1, 1)
	_ = append(entries, &engine.Entry{Position: 1, ID: "", Client: true, Program: 1, Time: time.Time{}, Function: "", Key: "", Arguments: nil, Result: nil, Err: nil, Changed: nil, Caller: ""})
	s, _ := engine.ReadState("", "")
	_ = engine.WriteState("", "", &engine.State{Bytes: s.Bytes, Pages: s.Pages})
	_ = s.WriteTo
	return engine.Check("", nil, func(c *engine.Contents) error {
		_ = []any{c.Program, c.Version, c.Position, c.Entities}
		return nil
	})
}

// Fields whose types have moved.
var (
	_ *gateway.Changes                                 = &(&server.Engine{}).Changes
	_ []gateway.Outside                                = process.Outside{}.Packages
	_ func(gateway.Options) (gateway.Executor, error)  = gateway.Target{}.Open
	_ func(gateway.Request, runner.Store) runner.Store = (&journal.Executor{}).Store
)

// A processStore is a store of processes, as a backend would write it.
type processStore struct{ memory process.Memory }

func (s *processStore) Due(now time.Time, limit int) ([]*process.Process, time.Time, error) {
	list, next := s.memory.Due(now, limit)
	return list, next, nil
}

func (s *processStore) Process(id uint64) (*process.Process, error) { return s.memory.Process(id) }

func (s *processStore) Run(list []*process.Process) error {
	var scheduler *process.Scheduler
	for _, p := range append(list, s.memory.After(0)...) {
		s.memory.Fail(p, &sfc.Error{})
		s.memory.Replace(p, &process.Process{ID: p.ID, Due: p.Due, Function: p.Function, Turns: p.Turns})
		scheduler.Stored(p)
	}
	return nil
}

var (
	_ process.Store                                                               = (*processStore)(nil)
	_ func(*server.Engine, time.Time, int) ([]*process.Process, time.Time, error) = (*server.Engine).Due
	_ func(*server.Engine, uint64) (*process.Process, error)                      = (*server.Engine).Process
	_ func(*server.Engine, []*process.Process) error                              = (*server.Engine).Run
)

var _ = func(store process.Store) error {
	p, _ := store.Process(1)
	list, _, _ := store.Due(p.Due, 1)
	return store.Run(list)
}
