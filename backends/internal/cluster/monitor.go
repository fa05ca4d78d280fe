// This file notices outages of the engine, and reports them in the log, the metrics and /readyz?engine.

package cluster

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"github.com/stateful-entities/sfc/backends/internal/records"
)

// MonitorOptions configure [App.Monitor].
type MonitorOptions struct {
	Delay time.Duration // how long the engine holds back a response by design
	// Lag returns the value of the metric sfc_engine_lag. It is nil if the engine measures the lag
	// itself.
	Lag func() (int64, error)
	// Seen, if not nil, receives the responses to each probe that all partitions have answered.
	Seen    func([]records.Status)
	Metrics prometheus.Registerer // may be nil
	Log     *slog.Logger
}

const (
	probeEvery   = 5 * time.Second
	probePause   = 250 * time.Millisecond // minimum time between probes, however often clients ask
	probeTimeout = 5 * time.Second
)

// A monitor probes the engine at intervals, and when asked.
type monitor struct {
	MonitorOptions
	probe func(context.Context) error
	asked chan struct{}

	lag       atomic.Int64
	measuring atomic.Bool

	mu   sync.Mutex
	down error         // result of the latest probe
	next chan struct{} // closed when the next probe has ended
}

// Monitor begins to probe the engine. The gateway must have been started.
func (a *App) Monitor(o MonitorOptions) {
	m := &monitor{MonitorOptions: o, asked: make(chan struct{}, 1), next: make(chan struct{})}
	m.probe = func(ctx context.Context) error {
		limited, cancel := context.WithTimeout(ctx, probeTimeout+2*o.Delay)
		defer cancel()
		all, err := a.gateway.probe(limited)
		if err == nil && o.Seen != nil {
			o.Seen(all)
		}
		if err != nil && a.manager != nil {
			limited, cancel := context.WithTimeout(ctx, probeTimeout)
			defer cancel()
			err = a.manager.Diagnose(limited, err)
		}
		return err
	}
	a.monitor = m
	with := promauto.With(o.Metrics)
	with.NewGaugeFunc(prometheus.GaugeOpts{Name: "sfc_engine_up", Help: "1 if the engine has answered the latest probe, and 0 if not."}, func() float64 {
		if m.outage() != nil {
			return 0
		}
		return 1
	})
	if o.Lag != nil {
		with.NewGaugeFunc(Lag, func() float64 { return float64(m.lag.Load()) })
	}
	a.background(m.run)
}

// Descriptions of metrics that several engines have.
var (
	Lag       = prometheus.GaugeOpts{Name: "sfc_engine_lag", Help: "Records in Kafka that the engine has not consumed yet."}
	LockWaits = prometheus.CounterOpts{Name: "sfc_engine_lock_waits_total", Help: "Times that a transaction or request has waited for a lock."}

	TransactionRestarts = prometheus.CounterOpts{
		Name: "sfc_engine_transaction_restarts_total", Help: "Times that a transaction has released its locks and started again.",
	}
)

// measureLag updates the lag in the background, because Kafka may not answer for a long time.
func (m *monitor) measureLag() {
	if m.Lag == nil || m.measuring.Swap(true) {
		return
	}
	go func() {
		defer m.measuring.Store(false)
		if n, err := m.Lag(); err == nil { // otherwise the probes fail, too
			m.lag.Store(n)
		}
	}()
}

// background runs f until the application stops.
func (a *App) background(f func(context.Context)) {
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { f(ctx) })
	a.Started(func() error { cancel(); running.Wait(); return nil })
}

// wait waits for a time, or until it can receive from early. It returns false if ctx has ended.
func wait(ctx context.Context, early <-chan struct{}, d time.Duration) bool {
	select {
	case <-time.After(d):
	case <-early:
	case <-ctx.Done():
	}
	return ctx.Err() == nil
}

func (m *monitor) run(ctx context.Context) {
	var since, logged time.Time // of the outage
	for (m.outage() != nil || wait(ctx, m.asked, probeEvery)) && ctx.Err() == nil {
		err := m.probe(ctx)
		if ctx.Err() != nil {
			return
		}
		m.measureLag()
		m.mu.Lock()
		before := m.down
		m.down = err
		close(m.next)
		m.next = make(chan struct{})
		m.mu.Unlock()
		switch {
		case err == nil && before != nil:
			m.Log.Info("the engine answers again", "after", time.Since(since).Round(time.Second))
		case err != nil && (before == nil || before.Error() != err.Error() || time.Since(logged) > time.Minute):
			if logged = time.Now(); before == nil {
				since = logged
			}
			m.Log.Error("the engine is unavailable", "reason", err)
		}
		wait(ctx, nil, probePause)
	}
}

// outage returns the error of the latest probe.
func (m *monitor) outage() error {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.down
}

// recovered waits until the monitor has the result of a probe that has begun after the call. An
// older probe may still be under way, and fail because a restore has skipped it.
func (m *monitor) recovered() {
	for range 2 {
		m.mu.Lock()
		next := m.next
		m.mu.Unlock()
		m.ask()
		// The time limit is longer than a probe and its diagnosis together.
		wait(context.Background(), next, 3*probeTimeout+2*m.Delay)
	}
}

// ask makes the next probe begin without its usual delay.
func (m *monitor) ask() {
	select {
	case m.asked <- struct{}{}:
	default:
	}
}

// CheckEngine returns an error unless requests travel through the engine and back. It waits for a probe, unless the latest one has failed.
func (a *App) CheckEngine(ctx context.Context) error {
	m := a.monitor
	if m == nil {
		return errors.New("this server sends no requests to the engine: ask a gateway")
	}
	m.mu.Lock()
	down, next := m.down, m.next
	m.mu.Unlock()
	if down != nil {
		return down
	}
	if a.control != nil && a.control.Last().Loading() { // the probes pass
		if state, err := a.control.Get(ctx); err == nil && state.Loading() {
			return errors.New(state.Refusal(false).Message)
		}
	}
	m.ask()
	select {
	case <-next:
		return m.outage()
	case <-ctx.Done():
		return ctx.Err()
	}
}

// Answers returns an error unless the engine answers a probe in each partition before ctx ends. If version is not empty, that version of the
// program must answer.
func (a *App) Answers(ctx context.Context, version string) error {
	all, err := a.gateway.probe(ctx)
	for i, s := range all {
		if version != "" && s.Version != version {
			return fmt.Errorf("another version of the program answers the requests in partition %d", i)
		}
	}
	return err
}
