// This file compares an engine with its default number of workers to one that runs all requests serially.

package bench

import (
	"context"
	"errors"
	"fmt"
	"math"
	"path/filepath"
	"runtime"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"golang.org/x/sync/errgroup"

	"github.com/stateful-entities/sfc/backends/bench/plan"
	"github.com/stateful-entities/sfc/backends/bench/plan/ledger"
	"github.com/stateful-entities/sfc/backends/gateway"
	"github.com/stateful-entities/sfc/backends/storage"
)

// The times of the requests that compute.
const (
	heavyTime = 6 * time.Millisecond
	slowTime  = 105 * time.Millisecond
)

// predictedCores is the size of the machine for which the report predicts a speedup.
const predictedCores = 16

// An auditor is a side whose clients compute on a few accounts, each on one. They ignore the workload.
type auditor struct {
	*inProcess
	accounts []string
	rounds   int
	sessions int
}

func (a *auditor) session() session {
	a.sessions++
	return &auditor{inProcess: a.inProcess, accounts: a.accounts[a.sessions%len(a.accounts):], rounds: a.rounds}
}

func (a *auditor) do(ctx context.Context, _ *operation) (bool, error) {
	fn := a.functions.audit
	return ended(update, a.exec.Call(ctx, gateway.Request{ID: newID(), Func: fn, Key: a.accounts[0], Frame: frame(fn, a.rounds)}).Err)
}

// A disturbed is a side with further clients, which are not measured.
type disturbed struct {
	side
	by *auditor // a client for each account
}

// disturb starts the further clients. stop waits for their last responses.
func (d disturbed) disturb(ctx context.Context) (stop func() error) {
	var clients errgroup.Group
	going, cancel := context.WithCancel(ctx)
	for range d.by.accounts {
		s := d.by.session()
		clients.Go(func() (err error) {
			for going.Err() == nil && err == nil {
				_, err = s.do(ctx, nil)
			}
			return err
		})
	}
	return func() error { cancel(); return clients.Wait() }
}

// parallel measures the suite of that name.
func (a *app) parallel(ctx context.Context, dir string, report *Report, say *progress) (err error) {
	say.say("creating %d accounts in two engines", a.plan.Accounts)
	registry, cores := prometheus.NewRegistry(), runtime.GOMAXPROCS(0)
	var engines []*storage.Engine
	var sides []*inProcess
	var own []string // accounts that no transfer touches
	for i := range max(8, cores) {
		own = append(own, fmt.Sprint("audited", i))
	}
	for i, o := range []storage.Options{{Metrics: registry}, {Workers: 1}} {
		o.Cache = a.cache()
		e, failed := storage.Open(filepath.Join(dir, fmt.Sprint("engine", i)), a.program, a.text, o)
		if failed != nil {
			return failed
		}
		defer func() { err = errors.Join(err, e.Close()) }()
		p := &inProcess{e, a.functions, a.records}
		engines, sides, err = append(engines, e), append(sides, p), p.fill(ctx, a.plan.Seed)
		for _, name := range own {
			err = errors.Join(err, p.create(ctx, a.functions.newAccount, name, deposit, [ledger.Fields]string{"0"}))
		}
		if err != nil {
			return err
		}
	}
	workers, serial := sides[0], sides[1]
	perRound, err := calibrate(ctx, serial, own)
	if err = errors.Join(err, a.profile.begin()); err != nil {
		return err
	}
	audit := func(p *inProcess, accounts int, d time.Duration) *auditor {
		return &auditor{inProcess: p, accounts: own[:accounts], rounds: int(float64(d) / perRound)}
	}
	heavy := func(p *inProcess, accounts int) side { return audit(p, accounts, heavyTime) }
	beside := func(p *inProcess, slow int) side { return disturbed{p, audit(p, slow, slowTime)} }
	const one = "one worker"
	scales, keeps, prompt := &Aim{Of: Throughput, AtLeast: 1.8}, &Aim{Of: Throughput, AtLeast: 0.97}, &Aim{Of: Median, AtMost: 3}
	for i, r := range []struct {
		what, keys string
		clients    int
		measured   side
		baseline   side
		against    string
		aim        *Aim
	}{
		{"6 ms on 8 entities", "uniform", 8, heavy(workers, 8), heavy(serial, 8), one, scales},
		{"6 ms on 8 entities", "uniform", 8, heavy(workers, 8), heavy(workers, 1), "one entity", scales},
		{"6 ms on one entity", "uniform", 8, heavy(workers, 1), heavy(serial, 1), one, keeps},
		{"transfers beside a request of 105 ms", "uniform", 1, beside(workers, 1), workers, "alone", prompt},
		{"transfers beside a request of 105 ms", "uniform", 1, beside(workers, 1), beside(serial, 1), one, &Aim{Of: Median, AtMost: 1}},
		{"transfers beside one for each core", "uniform", 1, beside(workers, cores), beside(serial, cores), one, &Aim{Of: Median, AtMost: 1}},
		{plan.Transfer, "uniform", 64, workers, serial, one, keeps},
		{plan.Transfer, "zipf0.99", 64, workers, serial, one, keeps},
	} {
		c := a.comparison(plan.Process, plan.Transfer, r.keys, r.clients, r.measured, r.baseline)
		c.row.Baseline.Name, c.row.Workload, c.row.Aim = r.against, r.what, r.aim
		say.say("%s, against %s", c.row.title(), r.against)
		before, err1 := busySeconds(registry)
		row, _, err2 := a.compare(ctx, c, uint64(i))
		after, err3 := busySeconds(registry)
		if err := errors.Join(err1, err2, err3); err != nil {
			return fmt.Errorf("%s: %w", c.row.title(), err)
		}
		if report.Rows = append(report.Rows, row); i == 0 {
			executor := after.executor - before.executor
			report.serialShare = executor / (executor + after.workers - before.workers)
		}
	}
	return errors.Join(checkMoney(ctx, engines[0], a.plan.Accounts+len(own)), checkMoney(ctx, engines[1], a.plan.Accounts+len(own)))
}

// calibrate returns the nanoseconds of one round of Account.Audit.
func calibrate(ctx context.Context, p *inProcess, accounts []string) (float64, error) {
	s, least := &auditor{inProcess: p, accounts: accounts, rounds: 10_000_000}, time.Duration(math.MaxInt64)
	for range 5 {
		began := time.Now()
		if _, err := s.do(ctx, nil); err != nil {
			return 0, err
		}
		least = min(least, time.Since(began))
	}
	return float64(least) / float64(s.rounds), nil
}

// busySeconds returns how long the executor and the workers of an engine have worked.
func busySeconds(registry *prometheus.Registry) (busy struct{ executor, workers float64 }, err error) {
	all, err := registry.Gather()
	for _, family := range all {
		switch n := family.GetMetric()[0].GetCounter().GetValue(); family.GetName() {
		case "sfc_engine_executor_seconds_total":
			busy.executor = n
		case "sfc_engine_worker_seconds_total":
			busy.workers = n
		}
	}
	return busy, err
}

// serialShareText applies Amdahl's law.
func serialShareText(share float64) string {
	return fmt.Sprintf("serial share of requests of 6 ms: %.1f %%; predicted, not measured, for %d cores and independent entities: %.1f times one worker\n",
		100*share, predictedCores, 1/(share+(1-share)/predictedCores))
}
