// This file measures generated functions on StateFun against hand-written ones, on the same engine.

package bench

import (
	"bytes"
	"context"
	"errors"
	"flag"
	"log/slog"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/stateful-entities/sfc/backends/bench/plan"
	"github.com/stateful-entities/sfc/backends/gateway"
	"github.com/stateful-entities/sfc/backends/statefun/module"
	statefun "github.com/stateful-entities/sfc/backends/statefun/server"
	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/runner"
)

// The aims for generated code, compared with hand-written code. The limit for the latency is an absolute time. A ratio
// would hide how long requests take, because both sides wait for checkpoints.
var (
	ofHandWritten = &Aim{Of: Throughput, AtLeast: 0.95}
	soon          = &Aim{Of: Median, Within: 60_000}
)

// statefun measures the target statefun, and adds the rows to the report.
func (a *app) statefun(ctx context.Context, dir string, report *Report, say *progress) (err error) {
	say.say("starting the engine, and creating %d accounts", a.plan.Accounts)
	a.records.atOnce = 1024 // each response waits for a checkpoint
	exec, err := a.openStatefun(dir)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, exec.Close()) }()
	m, err := a.newMeter(os.Getpid(), filepath.Join(dir, "engine"))
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, m.close()) }()
	generated := &inFrontOfKafka{inProcess{exec, a.functions, a.records}, m, "generated", ""}
	if err := generated.fill(ctx, a.plan.Seed); err != nil {
		return err
	}
	if err := errors.Join(a.warm(ctx, generated, report, say), a.profile.begin()); err != nil {
		return err
	}
	races := a.besideHand(a.plan.Engine, generated, &inFrontOfKafka{generated.inProcess, m, "hand-written", byHand})
	return a.compareAll(ctx, races, report, say, func() error { return generated.checkMoney(ctx) })
}

// besideHand returns comparisons of generated code with hand-written code on the same engine. For the suite plan.Aims
// these are a few selected ones, and otherwise all combinations in the plan.
func (a *app) besideHand(way string, generated, byHand side) []comparison {
	if a.plan.Suite != plan.Aims {
		return a.loads(way, generated, byHand)
	}
	var races []comparison
	add := func(w string, clients int, aim *Aim) {
		r := a.comparison(way, w, "uniform", clients, generated, byHand)
		r.row.Aim = aim
		races = append(races, r)
	}
	add(plan.YCSBA, 1, soon)
	add(plan.Transfer, 1, soon)
	add(plan.YCSBA, full, ofHandWritten)
	add(plan.YCSBB, full, ofHandWritten)
	add(plan.Transfer, full, nil)
	return races
}

// openStatefun starts an engine, the generated functions and the hand-written function. It returns an executor that
// sends requests to both. The engine makes checkpoints at the default interval.
func (a *app) openStatefun(dir string) (gateway.Executor, error) {
	target := statefun.Around(a.program, a.text, runner.Limits{}, func(generated http.Handler) http.Handler {
		return &handWritten{module.Of(a.program), a.records.fields(rand.New(rand.NewPCG(a.plan.Seed, 0))), generated}
	})
	fs := flag.NewFlagSet("statefun", flag.PanicOnError)
	target.Flags(fs)
	if err := fs.Parse(append(a.engineFlags(), "--timeout=1m")); err != nil {
		return nil, err
	}
	return target.Open(gateway.Options{Data: filepath.Join(dir, "engine"), Log: slog.New(slog.NewTextHandler(os.Stderr, nil))})
}

// inFrontOfKafka sends requests to accounts on StateFun, as the gateway does after it has decoded a request.
type inFrontOfKafka struct {
	inProcess
	*meter
	title  string
	prefix string // of the accounts' keys
}

func (k *inFrontOfKafka) name() string { return k.title }

func (k *inFrontOfKafka) session() session { return k }

func (k *inFrontOfKafka) do(ctx context.Context, o *operation) (bool, error) {
	var body bytes.Buffer
	o.writeArguments(&body, k.records, k.prefix)
	r := gateway.Request{ID: api.NewID(time.Now()), Func: k.functions.of[o.kind], Key: k.prefix + k.records.names[o.a], Body: body.Bytes()}
	if k.prefix != byHand { // the hand-written function does not record ids
		r.ID, r.Client = strings.Replace(r.ID, "auto-", "call-", 1), true
	}
	return ended(o.kind, k.exec.Call(ctx, r).Err)
}

// checkMoney adds up the balances of all accounts. It returns a *MoneyError if the sum is not what the accounts had at
// the start. No requests may run meanwhile.
func (k *inFrontOfKafka) checkMoney(ctx context.Context) error {
	return k.records.checkMoney(ctx, func(ctx context.Context, name string) ([]byte, error) {
		return k.exec.State(ctx, k.functions.newAccount.Creates, name)
	})
}
