// This file defines the pipeline and the stateful DoFn that runs shards.

package pipeline

import (
	"context"
	"encoding/json"
	"fmt"
	"reflect"
	"strconv"
	"sync"

	"github.com/apache/beam/sdks/v2/go/pkg/beam"
	"github.com/apache/beam/sdks/v2/go/pkg/beam/core/state"
	"github.com/apache/beam/sdks/v2/go/pkg/beam/core/typex"
	"github.com/apache/beam/sdks/v2/go/pkg/beam/core/util/reflectx"
	"github.com/apache/beam/sdks/v2/go/pkg/beam/register"
)

// build returns the pipeline of a job. Its elements are the numbers of shards. On Prism they wake the shards:
//
//	Impulse → News → Shards → Reshuffle → Drop
//
// On Flink they assign the shards to processes:
//
//	ticks → All → Places → Drop
//
// tasks is the parallelism on Flink, and 0 on Prism.
func build(j job, tasks int) *beam.Pipeline {
	p, scope := beam.NewPipelineWithRoot()
	applied := state.MakeValueState[string]("applied")
	var none beam.PCollection
	if tasks > 0 {
		impulse := fmt.Appendf(nil, `{"interval_ms":%d,"message_count":0}`, tick.Milliseconds())
		ticks := beam.External(scope, "flink:transform:streaming_impulse:v1", impulse, nil, []beam.FullType{typex.New(reflectx.ByteSlice)}, false)[0]
		none = beam.ParDo(scope, &Places{Job: j, Applied: applied}, beam.ParDo(scope, &All{Shards: j.Shards, Tasks: tasks}, ticks))
	} else {
		none = beam.ParDo(scope, &Shards{Job: j, Applied: applied}, beam.ParDo(scope, &News{Job: j}, beam.Impulse(scope)))
		// Prism busy-waits during the bundles of a stage without an output, so the Reshuffle gives Shards one.
		none = beam.Reshuffle(scope, none)
	}
	beam.ParDo0(scope, &Drop{}, none)
	return p
}

// registerAll registers the DoFns with Beam. Further calls do nothing. Beam calls them by reflection: the functions of package register would make
// these few calls faster, but take the Go compiler 20 seconds.
var registerAll = sync.OnceFunc(func() {
	for _, f := range []any{&News{}, &All{}, &Shards{}, &Places{}, &Drop{}} {
		beam.RegisterDoFn(reflect.TypeOf(f).Elem())
	}
	register.Emitter2[string, []byte]()
	register.Emitter1[string]()
})

// Drop is the last DoFn of the pipeline. It receives no elements, because Shards and Places emit none.
type Drop struct{}

// ProcessElement does nothing.
func (*Drop) ProcessElement(string) {}

// Shards is a stateful DoFn that runs shards. The key of each element is the number of a shard. Within one job, Beam
// never processes two bundles with the same key at the same time. If a bundle fails, Beam repeats it, maybe in another
// process.
type Shards struct {
	Job job
	// Applied is the position of a shard before an earlier bundle, as JSON. The position in Kafka is never behind it,
	// unless Kafka has lost records.
	Applied state.Value[string]

	worker *worker
	woken  map[int]position // shards of the current bundle, each with the position that Beam stores
}

// Setup sets f.worker to the worker of this process.
func (f *Shards) Setup() (err error) {
	f.worker, err = workerOf(f.Job)
	return err
}

// StartBundle empties the set of shards that FinishBundle will open.
func (f *Shards) StartBundle(func(string)) { f.woken = map[int]position{} }

// ProcessElement adds a shard, given by its number, to the set that FinishBundle will open, at most once per second. It
// also updates the shard's metrics and the position that Beam stores for the shard.
func (f *Shards) ProcessElement(ctx context.Context, p state.Provider, key string, _ []byte, _ func(string)) error {
	number, err := strconv.Atoi(key)
	if err != nil {
		return err
	}
	if _, there := f.woken[number]; there {
		return nil
	}
	now, compare := f.worker.applied(number)
	if !compare {
		return nil
	}
	f.worker.report(ctx, number)
	f.woken[number], err = remember(p, f.Applied, now)
	return err
}

// remember returns the position that an earlier call has stored in Beam's state of a shard. now is the current position
// of the shard. If now is later than the stored position, remember stores it for the next call.
func remember(p state.Provider, applied state.Value[string], now position) (before position, err error) {
	text, there, err := applied.Read(p)
	if err != nil {
		return before, err
	}
	if there {
		if err := json.Unmarshal([]byte(text), &before); err != nil {
			return before, err
		}
	}
	if now[0] <= before[0] && now[1] <= before[1] {
		return before, nil
	}
	next, err := json.Marshal(now)
	if err != nil {
		return before, err
	}
	return before, applied.Write(p, string(next))
}

// FinishBundle opens the shards that ProcessElement has collected, and runs all open ones. It returns after maxBundle, or earlier if
// none of them has had anything to do for a short time; see linger.
func (f *Shards) FinishBundle(func(string)) {
	var all sync.WaitGroup
	for number, remembered := range f.woken {
		all.Go(func() { f.worker.open(number, remembered) })
	}
	all.Wait()
	f.worker.bundle()
}
