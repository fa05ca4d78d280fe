// This file defines the pipeline and its shards.

package handwritten

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/apache/beam/sdks/v2/go/pkg/beam"
	"github.com/apache/beam/sdks/v2/go/pkg/beam/core/sdf"
	"github.com/apache/beam/sdks/v2/go/pkg/beam/core/state"
	"github.com/apache/beam/sdks/v2/go/pkg/beam/register"

	"github.com/stateful-entities/sfc/backends/beam/pipeline"
	"github.com/stateful-entities/sfc/internal/deploy/kafka"
	"github.com/stateful-entities/sfc/runner/txn"
)

// A shard stores the accounts whose keys belong to one Kafka partition, and processes the requests to them.
type shard struct {
	number   int
	asked    atomic.Bool // whether the shard is in news or running
	records  chan kafka.Record
	writer   *kafka.Writer
	accounts map[string]*account
}

// Data for the DoFns. It is global because Beam creates the DoFns itself, and can only set their exported fields.
var (
	shards []*shard
	news   chan int // shards with something to do, each at most once
)

// openShards creates a shard for each partition, and starts to read the requests in that partition.
func openShards(c *kafka.Client, partitions int) error {
	news = make(chan int, partitions)
	for number := range partitions {
		s := &shard{number: number, records: make(chan kafka.Record, 256), accounts: map[string]*account{}}
		shards = append(shards, s)
		var err error
		if s.writer, err = c.Writer(fmt.Sprint("accounts-", number), accounts, answers); err != nil {
			return err
		}
		if _, err := c.Read(requests, number, kafka.Start, func(r kafka.Record) { s.records <- r; s.wake() }); err != nil {
			return err
		}
	}
	return nil
}

// wake sends the shard's number to the channel news, unless the shard is running or its number is there already.
func (s *shard) wake() {
	if !s.asked.Swap(true) {
		news <- s.number // never blocks: there is room for all shards
	}
}

// Limits for the work of a shard in one Beam bundle. The values are those of package pipeline.
const (
	maxTurn = 20 * time.Millisecond // maximum duration
	linger  = 4 * time.Millisecond  // duration without a request after which it ends

	overtime = 40 * time.Millisecond // by which a turn may exceed maxTurn
)

// work processes requests for at most maxTurn. It returns earlier if no request arrives for a short time; see linger.
func (s *shard) work() error {
	for end := time.Now().Add(maxTurn); time.Now().Before(end); {
		select {
		case r := <-s.records:
			if err := s.turn(r, end.Add(overtime)); err != nil {
				return err
			}
			continue
		case <-time.After(linger):
		}
		break
	}
	s.asked.Store(false) // wake did nothing for records that arrived before this
	if len(s.records) > 0 {
		s.wake()
	}
	return nil
}

// turn processes a request, and then further ones that are already waiting, until none is left or end has passed. Then
// it commits the effects of all these requests in one transaction.
func (s *shard) turn(in kafka.Record, end time.Time) error {
	var out []kafka.Record
	changed := map[string]*account{}
	for more := true; more; {
		var r txn.Request
		if err := json.Unmarshal(in.Value, &r); err != nil {
			return err
		}
		key := string(in.Key)
		a, result, writes, err := call(s.accounts[key], r)
		if err == nil && writes {
			s.accounts[key], changed[key] = a, a
		}
		record, err := answer(r, result, err)
		if err != nil {
			return err
		}
		gateway, _, _ := strings.Cut(r.Reply, "/")
		record.Key, record.Partition = []byte(gateway), kafka.PartitionOf(gateway, len(shards))
		out = append(out, record)
		if more = len(s.records) > 0 && time.Now().Before(end); more {
			in = <-s.records
		}
	}
	for key, a := range changed {
		text, err := json.Marshal(a)
		if err != nil {
			return err
		}
		out = append(out, kafka.Record{Topic: accounts, Partition: s.number, Key: []byte(key), Value: text})
	}
	position := kafka.Record{Topic: accounts, Partition: s.number, Key: []byte("position"), Value: strconv.AppendInt(nil, in.Offset+1, 10)}
	return s.writer.Commit(append(out, position)...)
}

// build returns the pipeline. Its elements are the numbers of shards that have something to do.
func build() *beam.Pipeline {
	p, scope := beam.NewPipelineWithRoot()
	woken := beam.ParDo(scope, &News{}, beam.Impulse(scope))
	none := beam.ParDo(scope, &Shards{Turns: state.MakeValueState[int]("turns")}, woken)
	// Prism busy-waits during the bundles of a stage without an output, so the Reshuffle gives Shards one.
	beam.ParDo0(scope, &pipeline.Drop{}, beam.Reshuffle(scope, none))
	return p
}

// registerAll registers the DoFns with Beam.
func registerAll() {
	for _, f := range []any{&News{}, &Shards{}, &pipeline.Drop{}} {
		beam.RegisterDoFn(reflect.TypeOf(f).Elem())
	}
	register.Emitter2[string, []byte]()
	register.Emitter1[string]()
}

// Shards is a stateful DoFn that runs shards. The key of each element is the number of a shard.
type Shards struct {
	Turns state.Value[int] // unused: Beam runs one bundle with a key at a time only if the DoFn has state

	woken map[string]bool
}

// StartBundle empties the set of shards that FinishBundle will run.
func (f *Shards) StartBundle(func(string)) { f.woken = map[string]bool{} }

// ProcessElement adds a shard, given by its number, to the set that FinishBundle will run.
func (f *Shards) ProcessElement(_ state.Provider, key string, _ []byte, _ func(string)) error {
	f.woken[key] = true
	return nil
}

// FinishBundle concurrently runs the shards that ProcessElement has collected.
func (f *Shards) FinishBundle(func(string)) error {
	errs := make([]error, len(shards))
	var all sync.WaitGroup
	for i, s := range shards {
		if f.woken[strconv.Itoa(i)] {
			all.Go(func() { errs[i] = s.work() })
		}
	}
	all.Wait()
	return errors.Join(errs...)
}

// News is a source that emits the numbers of shards that have something to do. It works like News of package pipeline.
type News struct{ pipeline.Endless }

// ProcessElement emits the numbers of shards that have something to do.
func (*News) ProcessElement(ctx context.Context, _ *sdf.LockRTracker, _ []byte, emit func(string, []byte)) sdf.ProcessContinuation {
	return pipeline.EmitNews(ctx, news, emit)
}
