// This file runs shards on Flink.
//
// On Flink the source of the pipeline emits at a fixed interval, the tick. If shards ran in bundles as on Prism, each
// call between shards would wait for a tick. Instead, a tick sends the number of each shard to the process that has
// this key. The first one makes the process take over the shard and run it outside of Beam's bundles.
//
// If Flink moves the key to another process, that one takes over the shard at its first tick. The old process then
// fails at its next commit, and reopens only the shards for which it still receives ticks.

package pipeline

import (
	"context"
	"strconv"
	"strings"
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
	now, _ := f.worker.applied(number)
	remembered, err := remember(p, f.Applied, now)
	if err == nil {
		go f.worker.start(number, remembered)
	}
	return err
}

// start runs a shard until it fails or belongs to another process. If Flink still sends the shard's number to this
// process, a later tick starts the shard again.
func (w *worker) start(number int, remembered position) {
	if w.open(number, remembered) {
		w.Log.Info("running a shard", "shard", number)
		w.looping.Do(func() { go w.loop() })
	}
}

// loop runs the open shards until the worker is closed.
func (w *worker) loop() {
	for !w.isClosed() {
		w.turn(maxTurn / 4)
	}
}
