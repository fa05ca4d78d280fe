// This file measures the rows of the report.

package bench

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/stateful-entities/sfc/backends/bench/plan"
	"github.com/stateful-entities/sfc/backends/gateway"
	"github.com/stateful-entities/sfc/backends/storage"
)

// rows measures every row of the plan.
func (a *app) rows(ctx context.Context, dir string, report *Report, say *progress) (err error) {
	f := &field{app: a, registry: prometheus.NewRegistry()}
	defer func() { err = errors.Join(err, f.close()) }()
	say.say("creating %d accounts, and a baseline of as many", a.plan.Accounts)
	if err := errors.Join(f.open(ctx, dir), a.profile.begin()); err != nil {
		return err
	}
	races := f.combinations()
	if a.plan.Suite == plan.Aims {
		races = f.aims()
	}
	return a.compareAll(ctx, races, report, say, func() error { return checkMoney(ctx, f.engine, a.plan.Accounts) })
}

// compareAll measures the given comparisons one after another, and adds the rows to the report. After each comparison
// it calls check, which returns an error if money is missing.
func (a *app) compareAll(ctx context.Context, races []comparison, report *Report, say *progress, check func() error) error {
	for i, r := range races {
		say.say("%d of %d: %s", i+1, len(races), r.row.title())
		row, rounds, err := a.compare(ctx, r, uint64(i))
		if err != nil {
			return fmt.Errorf("%s: %w", r.row.title(), err)
		}
		report.Rows = append(report.Rows, row)
		if _, ok := r.measured.(metered); ok {
			report.costs = append(report.costs, costOf(row.title(), rounds))
		}
		if err := check(); err != nil {
			return fmt.Errorf("after %s: %w", r.row.title(), err)
		}
	}
	return nil
}

// A field contains an engine and the baselines to which it is compared.
type field struct {
	*app
	engine   *storage.Engine
	registry *prometheus.Registry // the engine's metrics
	bare     *bare
	loop     *bareLoop
	process  *measuredEngine
	http     *measuredServer
	stream   *streamed
	idle     *server // baseline for HTTP
}

// cache returns the size of the engine's cache for entities, in bytes. It is large enough for all entities, because
// this benchmark does not measure reads from disk.
func (a *app) cache() int64 {
	each := int64(a.plan.Field*10*5 + 2048)
	return max(256<<20, 2*each*int64(a.plan.Accounts))
}

func (f *field) open(ctx context.Context, dir string) (err error) {
	if f.engine, err = storage.Open(filepath.Join(dir, "engine"), f.program, f.text, storage.Options{Cache: f.cache(), Group: maxGroup, Metrics: f.registry}); err != nil {
		return err
	}
	groups := engineGroups{f.registry}
	f.process = &measuredEngine{inProcess{f.engine, f.functions, f.records}, groups}
	if err := f.process.fill(ctx, f.plan.Seed); err != nil {
		return err
	}
	if f.bare, err = openBare(ctx, f.app, dir); err != nil {
		return err
	}
	f.loop = newBareLoop(f.bare)
	most := slices.Max(f.plan.Clients)
	served, err := serve("engine", gateway.NewHandler(f.program, nil, f.engine), f.records, most)
	if err != nil {
		return err
	}
	f.http = &measuredServer{served, groups}
	f.stream = openStream(f.http)
	f.idle, err = serve("bare handler", newBareHandler(f.records), f.records, most)
	return err
}

func (f *field) close() error {
	var errs []error
	if f.stream != nil {
		f.stream.Close()
	}
	if f.http != nil {
		errs = append(errs, f.http.close())
	}
	if f.idle != nil {
		errs = append(errs, f.idle.close())
	}
	if f.loop != nil {
		errs = append(errs, f.loop.stop())
	}
	if f.bare != nil {
		errs = append(errs, f.bare.db.Close())
	}
	if f.engine != nil {
		errs = append(errs, f.engine.Close())
	}
	return errors.Join(errs...)
}

// A comparison describes what to measure for one row of the report.
type comparison struct {
	row      Row // without results
	measured side
	baseline side  // nil for none
	against  round // the baseline's load, which differs if the row compares loads
}

// The aims for the engine. Their limits are ratios to the baseline.
var (
	ofBareLoop = &Aim{Of: Throughput, AtLeast: 0.7}
	ofOneWrite = &Aim{Of: Median, AtMost: 1.3}
	ofUniform  = &Aim{Of: Throughput, AtLeast: 0.9}
)

// aims returns all comparisons that have an aim, and one without an aim, whose result is only for information.
func (f *field) aims() []comparison {
	var races []comparison
	all := []string{plan.Transfer, plan.YCSBA, plan.YCSBB, plan.Mixed}
	add := func(way, w, keys string, clients int, measured, baseline side, aim *Aim) {
		r := f.comparison(way, w, keys, clients, measured, baseline)
		r.row.Aim = aim
		races = append(races, r)
	}
	add(plan.Process, plan.Transfer, "uniform", 1, f.process, bareWrite{f.bare}, ofOneWrite)
	add(plan.Process, plan.Transfer, "uniform", 16, f.process, f.loop, nil)
	for _, clients := range []int{64, 512} {
		for _, w := range all {
			add(plan.Process, w, "uniform", clients, f.process, f.loop, ofBareLoop)
		}
	}
	for _, w := range all {
		add(plan.HTTP, w, "uniform", 64, f.http, f.idle, ofBareLoop)
	}
	for _, w := range []string{plan.Transfer, plan.Mixed} {
		for _, keys := range []string{"zipf0.99", "zipf1.5"} {
			r := f.comparison(plan.Process, w, keys, 64, f.process, f.process)
			r.against.keys, r.row.Aim, r.row.Baseline.Name = "uniform", ofUniform, "uniform keys"
			races = append(races, r)
		}
	}
	return races
}

// combinations returns a comparison for each combination of the values in the plan: ways, workloads, distributions of
// keys and numbers of clients.
func (f *field) combinations() []comparison {
	var races []comparison
	for _, way := range f.plan.Ways {
		measured, baseline := side(f.process), side(f.loop)
		switch way {
		case plan.HTTP:
			measured, baseline = f.http, f.idle
		case plan.Stream:
			measured, baseline = f.stream, f.http
		}
		races = append(races, f.loads(way, measured, baseline)...)
	}
	return races
}

// loads returns a comparison of two sides for each combination of workload, distribution of keys and number of clients in
// the plan.
func (a *app) loads(way string, measured, baseline side) (races []comparison) {
	for _, w := range a.plan.Workloads {
		for _, keys := range a.plan.Keys {
			for _, clients := range a.plan.Clients {
				races = append(races, a.comparison(way, w, keys, clients, measured, baseline))
			}
		}
	}
	return races
}

func (a *app) comparison(way, w, keys string, clients int, measured, baseline side) comparison {
	return comparison{
		row: Row{
			Way: way, Workload: w, Keys: keys, Clients: clients, Rate: a.plan.Rate,
			Measured: Side{Name: measured.name()}, Baseline: Side{Name: baseline.name()},
		},
		measured: measured, baseline: baseline,
		against: round{workload: w, keys: keys, clients: clients, duration: a.plan.Duration, rate: a.plan.Rate, seed: a.plan.Seed},
	}
}

// compare measures both sides of a comparison in alternating rounds, and returns the row with the results, and the
// rounds of the measured side. number must be different for each row, so that each row uses other requests.
func (a *app) compare(ctx context.Context, r comparison, number uint64) (Row, []sample, error) {
	row := r.row
	ours := r.against
	ours.keys = row.Keys
	var measured, baseline []sample
	for i := range a.plan.Rounds {
		ours.turn, r.against.turn = number<<16|uint64(2*i), number<<16|uint64(2*i+1)
		turns := []func() error{
			func() error { return a.take(ctx, ours, r.measured, &measured) },
			func() error { return a.take(ctx, r.against, r.baseline, &baseline) },
		}
		if r.baseline == nil {
			turns = turns[:1]
		}
		if i%2 == 1 { // alternate the order, since it may favor one side
			slices.Reverse(turns)
		}
		for _, turn := range turns {
			if err := turn(); err != nil {
				return row, nil, err
			}
		}
	}
	row.Measured.take(measured)
	if r.baseline != nil {
		row.Baseline.take(baseline)
		row.compare(measured, baseline)
	}
	return row, measured, nil
}

// take measures the side s for one round, and appends the result to *to.
func (a *app) take(ctx context.Context, r round, s side, to *[]sample) (err error) {
	settle(ctx)
	if d, ok := s.(disturbed); ok {
		stop := d.disturb(ctx)
		defer func() { err = errors.Join(err, stop()) }()
	}
	r.lead = a.lead(r)
	one, err := r.run(ctx, s, a.records)
	*to = append(*to, one)
	return err
}

// take summarizes the given rounds as the results of a side. Numbers of requests are sums, and all other results are
// medians.
func (s *Side) take(rounds []sample) {
	s.PerSecond = median(rounds, sample.perSecond)
	at := func(p float64) float64 {
		return median(rounds, func(r sample) float64 { return microseconds(r.latencies.percentile(p)) })
	}
	s.P50, s.P99, s.P999 = at(50), at(99), at(99.9)
	s.CPU = median(rounds, func(r sample) float64 { return microseconds(r.cpu) })
	s.Group = median(rounds, func(r sample) float64 { return r.group })
	for _, r := range rounds {
		s.Requests += r.requests
		s.Aborted += r.aborted
		s.Late += r.late
	}
}

// compare sets the fields of r that compare the two sides: Of, Ratio, Least, Greatest and Met. Ratio is the median of
// the measured side, divided by the median of the baseline. Least and Greatest are the least and the greatest ratio of
// a single round.
func (r *Row) compare(measured, baseline []sample) {
	of := sample.perSecond
	if r.Of = Throughput; r.Aim != nil && r.Aim.Of == Median || r.Rate > 0 {
		r.Of = Median
		of = func(s sample) float64 { return microseconds(s.latencies.percentile(50)) }
	}
	r.Ratio = median(measured, of) / median(baseline, of)
	for i := range measured {
		one := of(measured[i]) / of(baseline[i])
		if i == 0 {
			r.Least, r.Greatest = one, one
		}
		r.Least, r.Greatest = min(r.Least, one), max(r.Greatest, one)
	}
	if r.Aim != nil {
		r.Met = r.Aim.met(r.Ratio, median(measured, of))
	}
}

// median computes of(x) for each element x of list, and returns the median of these numbers. For an even count it is
// the mean of the middle two.
func median[T any](list []T, of func(T) float64) float64 {
	numbers := make([]float64, len(list))
	for i, x := range list {
		numbers[i] = of(x)
	}
	slices.SortFunc(numbers, cmp.Compare[float64])
	n := len(numbers)
	return (numbers[(n-1)/2] + numbers[n/2]) / 2
}

func microseconds(d time.Duration) float64 { return float64(d) / float64(time.Microsecond) }

// title returns the name of the row.
func (r Row) title() string {
	parts := []string{wayNames[r.Way], cmp.Or(workloadNames[r.Workload], r.Workload), keyNames(r.Keys), fmt.Sprintf("%d clients", r.Clients)}
	if r.Clients == 1 {
		parts[3] = "1 client"
	}
	if workloadNames[r.Workload] == "" { // its name says which keys it uses
		parts = slices.Delete(parts, 2, 3)
	}
	if r.Rate > 0 {
		parts = append(parts, count(r.Rate)+"/s asked")
	}
	return strings.Join(parts, ", ")
}

var wayNames = map[string]string{
	plan.Process: "in process", plan.HTTP: "HTTP", plan.Stream: "one connection", plan.Local: "local runtime", plan.Flink: "Flink StateFun", plan.Beam: "Beam on Prism",
	beamOnFlink: "Beam on Flink",
}

var workloadNames = map[string]string{plan.YCSBA: "YCSB A", plan.YCSBB: "YCSB B", plan.Transfer: "YCSB+T", plan.Mixed: "mix M"}

func keyNames(keys string) string { return strings.Replace(keys, "zipf", "zipf ", 1) }
