// This file starts Kafka and Flink for a target, and warms them up.

package bench

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"time"

	"github.com/stateful-entities/sfc/backends/bench/plan"
	"github.com/stateful-entities/sfc/internal/deploy/engines"
	"github.com/stateful-entities/sfc/internal/deploy/kafka"
)

// full is a number of clients that keeps the engines of statefun and beam busy.
const full = 2048

// A setup has the flags for the engines.
type setup struct {
	workers, brokers int
	warmup           time.Duration // at most
}

// spawns reports whether the targets run on real Kafka and Flink.
func (a *app) spawns() bool { return a.plan.Engine == plan.Flink }

// engineFlags returns the flags that choose the engine of statefun or beam.
func (a *app) engineFlags() []string {
	if !a.spawns() {
		return nil
	}
	return []string{"--engine=spawn", fmt.Sprint("--workers=", a.workers), fmt.Sprint("--brokers=", a.brokers)}
}

// newMeter returns the meter of a process whose brokers, if it has real ones, are in the folder data.
func (a *app) newMeter(pid int, data string) (*meter, error) {
	m := &meter{pid: pid}
	if !a.spawns() {
		return m, nil
	}
	address, err := engines.BrokerIn(data)
	if err != nil {
		return m, err
	}
	client, err := kafka.Connect([]string{address}, kafka.Security{})
	if err == nil {
		m.watch(client)
	}
	return m, err
}

// startTarget starts the program of a target on the engine of the plan. With real brokers, native has a leader, which gets the requests, and
// a standby.
func (a *app) startTarget(ctx context.Context, target, data string) (*program, error) {
	exe := a.plan.Programs[target]
	if target != plan.Native || !a.spawns() {
		return a.start(ctx, target, exe, data, a.engineFlags()...)
	}
	brokers, err := engines.Spawn(engines.Cluster{Engine: target, Brokers: a.brokers}, data, slog.New(slog.NewTextHandler(os.Stderr, nil)))
	if err != nil {
		return nil, err
	}
	p := &program{stops: []func() error{brokers.Close}}
	args := []string{"--replicate", "--kafka=" + brokers.Kafka, fmt.Sprint("--replicas=", min(3, a.brokers))}
	var urls []string
	for _, name := range []string{"leader", "standby"} {
		server, err := p.serve(ctx, exe, filepath.Join(data, name), args)
		if err == nil {
			err = awaitLeader(ctx, server.URL)
		}
		if err != nil {
			return nil, errors.Join(err, p.stop())
		}
		urls = append(urls, server.URL)
	}
	return p, a.connect(ctx, p, target, urls[0], os.Getpid(), data)
}

// awaitLeader waits until a replicated server has a leader.
func awaitLeader(ctx context.Context, url string) error {
	ctx, cancel := context.WithTimeout(ctx, giveUp)
	defer cancel()
	for c := (httpClient{endpoint: &endpoint{base: url, client: http.DefaultClient}}); ; time.Sleep(100 * time.Millisecond) {
		err := c.ask(ctx, http.MethodGet, "/readyz?engine")
		if err == nil || ctx.Err() != nil {
			return err
		}
	}
}

// The rate has settled when calmRounds rounds in a row, each of warmRound, are at most calmGain times as fast as the best one before.
const (
	warmRound  = 5 * time.Second
	calmRounds = 3
	calmGain   = 1.03
)

// warm sends transfers until their rate has settled, or the time for the warm-up is over. It notes in the report which of these happened.
func (a *app) warm(ctx context.Context, s side, report *Report, say *progress) error {
	if a.warmup <= 0 {
		return nil
	}
	say.say("%s: warming up for at most %v", s.name(), a.warmup)
	r := round{workload: plan.Transfer, keys: "uniform", clients: min(full, len(a.records.names)), seed: a.plan.Seed, turn: 1 << 30}
	began, calm := time.Now(), 0
	a.capacity = 0
	for left := a.warmup; left > 0 && calm < calmRounds; left = a.warmup - time.Since(began) {
		r.duration, r.turn = min(warmRound, left), r.turn+1
		one, err := r.run(ctx, s, a.records)
		if err != nil {
			return err
		}
		if calm++; one.overall > calmGain*a.capacity {
			calm = 0
		}
		a.capacity = max(a.capacity, one.overall)
	}
	note := fmt.Sprintf("%s: warmed up for %v, to %s transfers/s", s.name(), time.Since(began).Round(time.Second), count(a.capacity))
	if calm < calmRounds && a.spawns() {
		note += "; the rate may still rise with a longer --warmup"
	}
	report.warmups = append(report.warmups, note)
	return nil
}

// lead returns how long a round must run before responses arrive at their steady rate.
func (a *app) lead(r round) time.Duration {
	switch {
	case r.rate > 0 && a.spawns():
		return min(r.duration, time.Second)
	case r.rate == 0 && a.capacity > 0: // the latency, by Little's law
		return min(r.duration, time.Duration(float64(r.clients)/a.capacity*float64(time.Second)))
	}
	return 0
}
