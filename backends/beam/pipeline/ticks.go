// This file runs shards on Flink.
//
// On Flink the source of the pipeline emits at a fixed interval, the tick. If shards ran in bundles as on Prism, each
// call between shards would wait for a tick. Instead, a tick sends the number of each shard to the process that has
// this key. The first one makes the process take over the shard and run it on a goroutine of its own, outside of Beam's
// bundles.
//
// If Flink moves the key to another process, that one takes over the shard at its first tick. The old process then
// fails at its next commit, gives up the shard, and receives no more ticks for it.

package pipeline

import (
	"context"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/apache/beam/sdks/v2/go/pkg/beam/core/state"
)

// tick is the interval at which the pipeline on Flink emits the numbers of all shards.
const tick = 200 * time.Millisecond

// All is a DoFn that emits the numbers of all shards for each tick.
type All struct {
	Shards int
	Tasks  int // if positive, each number has a suffix that makes Flink spread the shards evenly over so many tasks
}

// ProcessElement emits the numbers of all shards.
func (a *All) ProcessElement(_ []byte, emit func(string, []byte)) {
	for i := range a.Shards {
		emit(keyOf(i, a.Tasks), nil)
	}
}

// Places is a stateful DoFn that runs shards. Flink sends the number of each shard to one of the processes, and Places
// starts the shard there.
type Places struct {
	Job     job
	Applied state.Value[string] // position of the shard, as in [Shards]

	worker *worker
}

// Setup sets f.worker to the worker of this process.
func (f *Places) Setup() (err error) {
	f.worker, err = workerOf(f.Job)
	return err
}

// ProcessElement starts a shard, given by its number, unless the shard already runs in this process. It also updates
// the shard's metrics and the position that Beam stores for the shard.
func (f *Places) ProcessElement(ctx context.Context, p state.Provider, key string, _ []byte, _ func(string)) error {
	key, _, _ = strings.Cut(key, ".")
	number, err := strconv.Atoi(key)
	if err != nil {
		return err
	}
	f.worker.report(ctx, number)
	at := &f.worker.places[number]
	var now position
	if known := at.applied.Load(); known != nil {
		now = *known
	}
	remembered, err := remember(p, f.Applied, now)
	if err == nil && !at.taken.Swap(true) {
		go f.worker.run(number, remembered)
	}
	return err
}

// A place describes the goroutine that runs a shard on Flink.
type place struct {
	taken   atomic.Bool              // whether the goroutine runs
	applied atomic.Pointer[position] // position after its last turn; nil if there was none
}

// run runs a shard until the shard fails or belongs to another process. If Flink still sends the shard's number to this
// process, the next tick starts the shard again.
func (w *worker) run(number int, remembered position) {
	at := &w.places[number]
	defer at.taken.Store(false)
	for first := true; ; first = false {
		b := newBundle()
		b.last.Store(b.end.UnixNano()) // wait for the first record until the bundle ends, rather than for linger
		w.turn(number, remembered, b)
		now, ok := w.position(number)
		if !ok {
			return
		}
		if first {
			w.Log.Info("running a shard", "shard", number)
		}
		at.applied.Store(&now)
	}
}

// position returns how far a shard has read its topics. It returns false if this process does not run the shard.
func (w *worker) position(number int) (p position, ok bool) {
	s := &w.slots[number]
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.shard != nil {
		p[0], p[1] = s.shard.Applied()
	}
	return p, s.shard != nil
}
