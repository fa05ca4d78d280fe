// Package names uses the Go API as programs did that were written against a release. It only has to compile.
package names

import (
	"context"
	"io"
	"time"

	"github.com/stateful-entities/sfc/backends/gateway"
	"github.com/stateful-entities/sfc/backends/gateway/where"
	"github.com/stateful-entities/sfc/backends/local/server"
	"github.com/stateful-entities/sfc/backends/native/bench"
	"github.com/stateful-entities/sfc/backends/native/bench/plan"
	"github.com/stateful-entities/sfc/backends/native/bench/plan/ledger"
	"github.com/stateful-entities/sfc/backends/native/engine"
	"github.com/stateful-entities/sfc/conformance"
	"github.com/stateful-entities/sfc/conformance/broken"
	"github.com/stateful-entities/sfc/conformance/example/journal"
	"github.com/stateful-entities/sfc/frontend"
	"github.com/stateful-entities/sfc/ir"
	"github.com/stateful-entities/sfc/runner"
)

// Types that have moved to another package.
var (
	_ = gateway.Cut{Position: 1, Entities: [][]gateway.Entity{{{Key: "k", State: nil}}}, More: []string{""}}
	_ = gateway.Selection{Type: "T", Key: "k", Where: "true", After: "a", Limit: 1}
	_ = conformance.Cut{Answer: conformance.Answer{Code: "NotFound"}, Entities: [][]conformance.Entity{{{Key: "k"}}}, Next: []string{""}}
	_ = conformance.Selection{Type: "T"}
	_ = frontend.Result{Omitted: []frontend.Omission{}}
	_ = []frontend.Save{frontend.SaveNone, frontend.SaveValue, frontend.SaveText, frontend.SaveBinary, frontend.SaveSaver, frontend.SaveIface, frontend.SaveBuiltin, frontend.SaveRefused}
	_ = []any{bench.Aim{}, bench.Machine{}, bench.MoneyError{}, bench.Overhead{}, bench.Report{}, bench.Row{}, bench.Side{}, bench.Median}
	_ = []plan.Plan{plan.Default(), {Suite: plan.Cells, Workloads: []string{plan.YCSBA}}}

	_ *ledger.Account = ledger.NewAccount("a", 1, [ledger.Fields]string{})

	_ func(context.Context, *runner.Program, *runner.Memory, uint64, []gateway.Selection) (*gateway.Cut, error) = where.Memory
	_                                                                                                           = []interface {
		Query(context.Context, ...gateway.Selection) (*gateway.Cut, error)
	}{gateway.Executor(nil), &engine.Engine{}, &server.World{}, &journal.Executor{}}
)

// Names that have changed.
var (
	_ = []func(*runner.Program, []byte, runner.Limits){engine.Main, server.Main, broken.Main, journal.Main}
	_ = []any{gateway.HeaderSize, gateway.MaxMessage, gateway.Record{}.Changed, gateway.NewID(time.Time{}), gateway.MadeAt}
	_ = journal.Executor{World: func(_ gateway.Request, own runner.World) runner.World { return own }}
	_ = []any{frontend.Options{Overlay: map[string][]byte{}}, frontend.Lookup("time.Now").Twin, frontend.Row{Allowed: true}, frontend.LookupType}
	_ = []any{runner.Settle, runner.Caught, runner.Nested, runner.Tells, runner.Total[string], runner.EncString[string], runner.DecString[string], runner.Shrinks[map[int]int], (*runner.Thread).Down}
	_ = []any{ir.Change{Breaking: true}, ir.Extern{}.Twin, ir.Sig{Package: "p"}, ir.Hosts, ir.TypeArgs}
	_ = []func(io.Writer, *ir.Program) error{ir.Fprint}
	_ = []func(io.Writer, *ir.Func) error{ir.FprintFunc}
)

func steps(x *ir.Facts, s *ir.Scope, i ir.Instr, t ir.Term) []any {
	_, face := i.(*ir.CallFace)
	return []any{
		face, x.Callees(s, i), x.Suspending(s, i), s.Uses(i), s.Defs(i), s.TermUses(t), s.TermDefs(t), ir.IsSplit(t), ir.Line(i), ir.Operands(i),
		ir.Targets(i), ir.Successors(t), ir.TermOperands(t), ir.TermTargets(t), ir.InstrText(i), ir.TermText(t),
	}
}

func drive(p *runner.Program, w runner.World) {
	runner.Direct(p, w, runner.Limits{}, runner.Call{})
	runner.Activate(p, runner.Limits{}, runner.Home{Committed: nil, Record: nil}, runner.Event{})
}
