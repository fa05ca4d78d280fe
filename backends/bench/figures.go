// This file measures the paper's Figures 3 and 4 on several targets.

package bench

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/backends/bench/plan"
)

// A Point is a point of a figure: the result of one target under one load.
type Point struct {
	Figure   int     `json:"figure"` // in the paper
	Workload string  `json:"workload"`
	Keys     string  `json:"keys"`
	Rate     float64 `json:"rate"`     // requested rate, in requests per second
	Measured Side    `json:"measured"` // named after the target
}

// steady is the rate of Figure 3, in requests per second.
const steady = 100

// rising are the rates of Figure 4, in requests per second. If one of them overloads a target, the higher
// rates are not measured on this target.
var rising = []float64{250, 500, 1000, 2000, 4000, 8000, 16_000}

// points returns the points of both figures, still without results. They are the same for every target.
func points() (all []Point) {
	for _, w := range []string{plan.YCSBA, plan.YCSBB, plan.Transfer} {
		for _, keys := range []string{"uniform", "zipf0.99"} {
			all = append(all, Point{Figure: 3, Workload: w, Keys: keys, Rate: steady})
		}
	}
	for _, rate := range rising {
		all = append(all, Point{Figure: 4, Workload: plan.Mixed, Keys: "uniform", Rate: rate})
	}
	return all
}

// keptUp reports whether the target kept up with the load: no request was late, and the target reached at least 95 % of the
// requested rate.
func (p Point) keptUp() bool { return p.Measured.Late == 0 && p.Measured.PerSecond >= 0.95*p.Rate }

// overloaded reports whether the target is far from keeping up. A small shortfall may be chance, because responses leave in bursts, with
// each checkpoint or commit.
func (p Point) overloaded() bool { return p.Measured.Late > 0 || p.Measured.PerSecond < 0.8*p.Rate }

// load returns the name of the load, which is unique within its figure.
func (p Point) load() string {
	if p.Figure == 3 {
		return workloadNames[p.Workload] + ", " + keyNames(p.Keys)
	}
	return count(p.Rate) + "/s"
}

// figures measures the points on each target, and adds them to the report. If a rate of Figure 4 overloads a
// target, the higher rates are omitted for this target.
func (a *app) figures(ctx context.Context, dir string, report *Report, say *progress) error {
	for _, target := range a.plan.Compare {
		if err := a.figuresOf(ctx, target, filepath.Join(dir, target), report, say); err != nil {
			return fmt.Errorf("%s: %w", target, err)
		}
	}
	return nil
}

func (a *app) figuresOf(ctx context.Context, target, data string, report *Report, say *progress) (err error) {
	say.say("%s: starting, and creating %d accounts", target, a.plan.Accounts)
	program, err := a.startTarget(ctx, target, data)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, program.stop(), os.RemoveAll(data)) }()
	if err := a.warm(ctx, program, report, say); err != nil {
		return err
	}
	for i, p := range points() {
		say.say("%s: Figure %d, %s", target, p.Figure, p.load())
		r := round{workload: p.Workload, keys: p.Keys, clients: full, duration: a.plan.Duration, rate: p.Rate, seed: a.plan.Seed}
		var rounds []sample
		for turn := range a.plan.Rounds {
			r.turn = uint64(i)<<8 | uint64(turn) // the same requests for each target
			if err := a.take(ctx, r, program, &rounds); err != nil {
				return err
			}
		}
		p.Measured.take(rounds)
		p.Measured.Name = target
		report.Points = append(report.Points, p)
		if p.Figure == 4 {
			report.costs = append(report.costs, costOf(target+", mix M, "+p.load(), rounds))
		}
		if p.overloaded() && p.Figure == 4 {
			break
		}
	}
	return program.checkMoney(ctx)
}

// spawnedPromises is like plan.Promises, for the engine spawn.
var spawnedPromises = map[string]string{
	plan.Native:   "a leader and a standby; a response follows the commit to the replicated log in Kafka",
	plan.StateFun: "on Flink and Kafka; a response follows a checkpoint",
	plan.Beam:     "on Flink and Kafka; a response is part of a Kafka transaction",
}

// figuresText returns what a response guarantees on each target, followed by both figures as tables.
func (r *Report) figuresText() string {
	var b strings.Builder
	promises := plan.Promises
	if r.Plan.Engine == plan.Flink {
		promises = spawnedPromises
	}
	for _, target := range r.Plan.Compare {
		fmt.Fprintf(&b, "%s: %s\n", target, promises[target])
	}
	b.WriteString("\n" + r.figure(3, fmt.Sprintf("Figure 3: %d/s", steady)) + "\n" + r.figure(4, "Figure 4: mix M, uniform"))
	return b.String()
}

// figure returns a figure as a table with a row for each load and two columns for each target.
func (r *Report) figure(number int, title string) string {
	rows := [][]string{{title}}
	for _, target := range r.Plan.Compare {
		rows[0] = append(rows[0], target+" p50", "p99")
	}
	for _, p := range r.Points {
		if p.Figure != number {
			continue
		}
		n := slices.IndexFunc(rows, func(row []string) bool { return row[0] == p.load() })
		if n < 0 {
			n = len(rows)
			rows = append(rows, make([]string, len(rows[0])))
			rows[n][0] = p.load()
		}
		at := 1 + 2*slices.Index(r.Plan.Compare, p.Measured.Name)
		rows[n][at], rows[n][at+1] = duration(p.Measured.P50), duration(p.Measured.P99)
		if !p.keptUp() {
			rows[n][at+1] += ", only " + count(p.Measured.PerSecond) + "/s"
		}
	}
	return table(rows)
}
