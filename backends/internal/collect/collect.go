// This file decides when signals are collected.

// Package collect deletes the records of signals that no program can reach any more. It is a mark-and-sweep garbage collector for all targets.
//
// A handle of a signal contains its id, a random string that a program can copy but not compute. So a signal that is unreachable between two
// transactions stays so, and its records can be deleted at any later time, in any order.
package collect

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
)

// A Store has the entities and processes of a target.
type Store interface {
	// Revision returns a comparable value that changes whenever a state or process does. It returns nil while this server must not collect.
	Revision() any
	// View calls f with a snapshot. If View returns an error, the results of f must not be used. If the target can have handles that no
	// snapshot shows, it passes all states and processes to mark that are written from before the snapshot until [Snapshot.Settle] returns.
	View(ctx context.Context, mark *Marks, f func(Snapshot) error) error
	// Delete deletes those of the records that are unchanged, and returns their number.
	Delete(ctx context.Context, records []Record) (int, error)
}

// A Snapshot is the content of a store between two transactions. The bytes that it passes to a function are only valid during the call.
type Snapshot interface {
	// Signals calls f for each record of a signal whose key has the given prefix, and for each page of such a record.
	Signals(prefix string, f func(key string, value []byte, page bool)) error
	// States calls f with the encoded states and pages of all other entities.
	States(f func(value []byte)) error
	// Processes calls f with each process.
	Processes(f func(*execution.Process)) error
	// Check returns an error if the program cannot decode a state.
	Check() error
	// Settle waits until the handles that the snapshot does not show are stored or gone.
	Settle() error
}

// A Record identifies a record of a signal and its content.
type Record struct {
	Key      string
	Checksum int64 // see txn.Checksum
}

const signalType = "SfcSignal"

// GroupOf returns the key of an entity's group. All entities of a group must be in the same store.
// For the records of a signal the result is the signal's id, and for any other entity it is key.
func GroupOf(ty, key string) string {
	if ty == signalType {
		return signalOf(key)
	}
	return key
}

// SignalType returns the entity type of the records of signals, or nil if the program has none.
func SignalType(p *runner.Program) *runner.EntityType {
	for _, ty := range p.Types {
		if ty.Internal && ty.Name == signalType {
			return ty
		}
	}
	return nil
}

// The pause after a collection grows with the data that remain, so that reading them takes about a hundredth of a processor. Garbage does not
// count: otherwise each pause would make the next one longer.
const (
	leastPause     = 10 * time.Second
	pausePerRecord = 200 * time.Microsecond
	pausePerByte   = 2 * time.Microsecond
	longestBackoff = time.Hour // after failures
)

// A Collector collects the signals of a store. Its methods may be called concurrently. Those of a nil collector do nothing.
type Collector struct {
	Store Store
	Batch int // about how many signals are in memory at a time
	// Stores is the number of stores among which the data is divided. The collector of each of them
	// also searches this store.
	Stores int
	Eager  bool // for tests: collect without pauses, also in the background under a virtual clock

	clock       *execution.Clock
	log         *slog.Logger
	deleted     prometheus.Counter
	remaining   prometheus.Gauge
	collections *prometheus.CounterVec
	open        context.Context // ends with Close
	cancel      context.CancelFunc

	busy     chan struct{} // has a token during a collection, which may use the following fields
	revision any           // of the store before the last collection, if that has found no garbage
	next     time.Time
	backoff  time.Duration
}

// Instrument is called with each new collector. Tests replace it.
var Instrument = func(*Collector) {}

// New returns a collector, or nil if the program has no signals. clock is nil unless it is virtual.
func New(p *runner.Program, s Store, clock *execution.Clock, log *slog.Logger) *Collector {
	if SignalType(p) == nil {
		return nil
	}
	c := &Collector{Store: s, Batch: 1 << 18, Stores: 1, clock: clock, log: log, busy: make(chan struct{}, 1)}
	c.deleted = prometheus.NewCounter(prometheus.CounterOpts{
		Name: "sfc_signal_records_deleted_total", Help: "Records of unreachable signals that this server has deleted.",
	})
	c.remaining = prometheus.NewGauge(prometheus.GaugeOpts{
		Name: "sfc_signal_records", Help: "Records of signals and durable locks that this server's last garbage collection has kept.",
	})
	c.collections = prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "sfc_signal_collections_total", Help: "Garbage collections of signals, by the label outcome: ok or failed.",
	}, []string{"outcome"})
	c.collections.WithLabelValues("ok")
	c.collections.WithLabelValues("failed")
	c.open, c.cancel = context.WithCancel(context.Background())
	Instrument(c)
	return c
}

// Metrics returns the collector's metrics.
func (c *Collector) Metrics() []prometheus.Collector {
	if c == nil {
		return nil
	}
	return []prometheus.Collector{c.deleted, c.remaining, c.collections}
}

// Start collects in the background until [Collector.Close]. Under a virtual clock it does nothing, and the target must call [Collector.Poll]
// when the clock has moved.
func (c *Collector) Start() {
	if c == nil || c.clock != nil && !c.Eager {
		return
	}
	interval := leastPause / 2
	if c.Eager {
		interval = time.Millisecond
	}
	go func() {
		for {
			select {
			case <-time.After(interval):
				c.Poll(c.open)
			case <-c.open.Done():
				return
			}
		}
	}()
}

// Close interrupts a running collection, and returns when the collector no longer uses its store.
func (c *Collector) Close() {
	if c == nil {
		return
	}
	c.cancel()
	c.busy <- struct{}{}
	<-c.busy
}

// Poll runs a collection if the pause after the last one is over and the store has changed. It logs errors.
func (c *Collector) Poll(ctx context.Context) {
	if c == nil {
		return
	}
	c.busy <- struct{}{}
	defer func() { <-c.busy }()
	if c.open.Err() != nil || c.now().Before(c.next) && !c.Eager {
		return
	}
	revision := c.Store.Revision()
	if revision == nil || revision == c.revision {
		return
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(c.open, cancel)()
	r, err := c.collect(ctx)
	switch {
	case err == nil:
		if c.backoff = 0; r.garbage == 0 {
			c.revision = revision
		}
		c.next = c.now().Add(leastPause + r.pause)
		c.remaining.Set(float64(r.remaining))
		c.collections.WithLabelValues("ok").Inc()
	case ctx.Err() == nil && !errors.Is(err, context.Canceled):
		c.backoff = min(max(2*c.backoff, leastPause), longestBackoff)
		c.next = c.now().Add(c.backoff)
		c.collections.WithLabelValues("failed").Inc()
		c.log.Warn("the records of unreachable signals are kept for now", "reason", err)
	}
}

func (c *Collector) now() time.Time {
	if c.clock != nil {
		return c.clock.Now()
	}
	return time.Now()
}
