// This file tests the transform on Apache Flink. The test's executable is also the worker.

package transform_test

import (
	"bytes"
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"log/slog"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/apache/beam/sdks/v2/go/pkg/beam"
	"github.com/apache/beam/sdks/v2/go/pkg/beam/core/state"
	"github.com/apache/beam/sdks/v2/go/pkg/beam/core/typex"
	"github.com/apache/beam/sdks/v2/go/pkg/beam/core/util/reflectx"
	"github.com/apache/beam/sdks/v2/go/pkg/beam/transforms/periodic"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/beam/flink"
	"github.com/stateful-entities/sfc/backends/beam/pipeline"
	"github.com/stateful-entities/sfc/backends/beam/transform"
	wallets "github.com/stateful-entities/sfc/examples/pipeline/walletsbeam"
	"github.com/stateful-entities/sfc/internal/deploy/engines"
	"github.com/stateful-entities/sfc/internal/testing/sample"
)

// onFlink starts a cluster with RocksDB, and makes Run use it. It returns the cluster and its folder.
func onFlink(t *testing.T, workers int) (*engines.Spawned, string) {
	sample.With(t, sample.Engines)
	dir, settings := t.TempDir(), flink.Configuration()
	settings["state.backend.type"], settings["state.backend.incremental"], settings["state.checkpoints.dir"] = "rocksdb", "true", "file:"+dir+"/checkpoints"
	cluster, err := engines.Spawn(engines.Cluster{Engine: "beam", Workers: workers, Slots: 1, Settings: settings}, dir, slog.New(slog.NewTextHandler(t.Output(), nil)))
	require.NoError(t, err)
	t.Cleanup(func() {
		require.NoError(t, cluster.Close())
		for _, name := range []string{"jobserver", "jobmanager", "taskmanager-1"} {
			if text, _ := os.ReadFile(filepath.Join(dir, "logs", name+".log")); t.Failed() {
				t.Logf("the log of %s ends with:\n%s", name, text[max(0, len(text)-10_000):])
			}
		}
	})
	exe, err := os.Executable()
	require.NoError(t, err)
	for name, value := range map[string]string{
		"runner": "flink", "endpoint": cluster.JobServer, "parallelism": fmt.Sprint(workers),
		"environment_type": "PROCESS", "environment_config": fmt.Sprintf(`{"command":%q}`, exe),
	} {
		before := flag.Lookup(name).Value.String()
		require.NoError(t, flag.Set(name, value))
		t.Cleanup(func() { require.NoError(t, flag.Set(name, before)) })
	}
	return cluster, dir
}

// clubs is a source that Flink restores together with the entities. For each tick with the name of a club, it emits the club's next requests.
type clubs struct {
	Seed              uint64
	Members, Payments int // of each club
	AtOnce            int // requests for each tick
	Note              int // length of each wallet's note
	Read              int // number of members whose balance is read in the end
	Next              state.Value[int]

	text string
}

// request returns a request of a club: first those that open the wallets, then payments, and then some for balances.
func (c *clubs) request(club string, n int) (r transform.Request, from, to, amount int) {
	member := func(i int) *wallets.WalletRef { return wallets.Wallet(fmt.Sprint(club, "/", i%c.Members)) }
	switch n -= 2 * c.Members; {
	case n < -c.Members:
		r = wallets.NewWallet(member(-n).Key, 0)
	case n < 0:
		r = member(-n).Annotate(c.note())
	case n >= c.Payments:
		r = member((n - c.Payments) * c.Members / c.Read).Deposit(0)
		r.File = "balance"
	default:
		random := rand.New(rand.NewPCG(c.Seed, uint64(n/2))) // each second request repeats the one before, with or without an id
		from, to, amount = random.IntN(c.Members), random.IntN(c.Members), random.IntN(100)
		if r = member(from).Pay(member(to), amount); random.IntN(3) == 0 {
			r, from = member(to).Deposit(amount), -1
		}
		if n%4 < 2 {
			r.ID = fmt.Sprint(n / 2)
		}
	}
	return r, from, to, amount
}

// note returns a text that RocksDB cannot compress.
func (c *clubs) note() string {
	if c.text == "" {
		noise := make([]byte, c.Note)
		_, _ = rand.NewChaCha8([32]byte{byte(c.Seed)}).Read(noise) // never fails
		c.text = base64.StdEncoding.EncodeToString(noise)[:c.Note]
	}
	return c.text
}

func (c *clubs) ProcessElement(p state.Provider, club string, _ []byte, emit func(transform.Request)) error {
	n, _, err := c.Next.Read(p)
	for end := min(n+c.AtOnce, 2*c.Members+c.Payments+c.Read); n < end && err == nil; n++ {
		r, _, _, _ := c.request(club, n)
		emit(r)
	}
	return errors.Join(err, c.Next.Write(p, n))
}

// balances returns the balances that the clubs read in the end.
func (c *clubs) balances(count int) map[string]string {
	money := make([]int, c.Members)
	for n := range c.Payments {
		_, from, to, amount := c.request("", 2*c.Members+n)
		if n%4 == 1 || from >= 0 && money[from] < amount {
			continue
		}
		if money[to] += amount; from >= 0 {
			money[from] -= amount
		}
	}
	all := map[string]string{}
	for club := range count {
		for i := 0; i < c.Members; i += c.Members / c.Read {
			all[fmt.Sprint(club, "/", i)] = fmt.Sprint(money[i])
		}
	}
	return all
}

// appendTo is a DoFn that appends responses to a file, again after a failure.
type appendTo struct{ File string }

func (f *appendTo) ProcessElement(r transform.Response) error {
	file, err := os.OpenFile(f.File, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o644)
	if err != nil {
		return err
	}
	return errors.Join(json.NewEncoder(file).Encode(r), file.Close())
}

// A waiter waits until the responses so far satisfy a condition. It returns the latest response with the file "balance" of each wallet.
type waiter func(done func(responses int, balances map[string]string) bool) map[string]string

// start runs the requests of some clubs on Flink.
func (c *clubs) start(t *testing.T, count int, o wallets.Options) waiter {
	c.Seed, c.Next = sample.Seed(t), state.MakeValueState[int]("next")
	p, s := beam.NewPipelineWithRoot()
	ticks := beam.External(s, "flink:transform:streaming_impulse:v1", []byte(`{"interval_ms":200,"message_count":0}`), nil, []beam.FullType{typex.New(reflectx.ByteSlice)}, false)[0]
	return start(t, p, wallets.Apply(s, beam.ParDo(s, c, beam.ParDo(s, &pipeline.All{Shards: count}, ticks)), o))
}

// start runs a pipeline without an end.
func start(t *testing.T, p *beam.Pipeline, out wallets.Outputs) waiter {
	s, file := p.Root(), filepath.Join(t.TempDir(), "responses")
	beam.ParDo0(s, &appendTo{file}, out.Responses)
	ctx, cancel := context.WithTimeout(t.Context(), 18*time.Minute)
	ended := make(chan struct{})
	var err error
	go func() {
		_, err = wallets.Run(ctx, p)
		close(ended)
	}()
	t.Cleanup(func() { cancel(); <-ended })
	return func(done func(int, map[string]string) bool) map[string]string {
		for {
			select {
			case <-ended:
				require.FailNow(t, "the pipeline has ended", err)
			case <-time.After(500 * time.Millisecond):
			}
			text, _ := os.ReadFile(file) // it may not exist yet
			balances := map[string]string{}
			for line := range bytes.Lines(text) {
				var r transform.Response
				if bytes.Contains(line, []byte(`"balance"`)) && json.Unmarshal(line, &r) == nil {
					balances[r.Key] = string(r.Result)
				}
			}
			if done(bytes.Count(text, []byte("\n")), balances) {
				return balances
			}
		}
	}
}

// checkpointed returns the size of the checkpoints in the folder of a cluster, and whether one is complete.
func checkpointed(dir string) (size int64, complete bool) {
	_ = filepath.WalkDir(filepath.Join(dir, "checkpoints"), func(_ string, d fs.DirEntry, err error) error {
		if err == nil {
			if info, err := d.Info(); err == nil { // Flink may have deleted it
				size, complete = size+info.Size(), complete || d.Name() == "_metadata"
			}
		}
		return nil
	})
	return size, complete
}

func TestKilledWorkerOnFlink(t *testing.T) {
	cluster, dir := onFlink(t, 2)
	const count = 6
	c := &clubs{Members: 10, Read: 10, Payments: 600, AtOnce: 5, Note: 1000}
	await := c.start(t, count, wallets.Options{})
	await(func(responses int, balances map[string]string) bool {
		require.Empty(t, balances, "the worker must be killed during the payments")
		_, complete := checkpointed(dir)
		return complete && responses > count*c.Payments/3
	})
	require.NoError(t, cluster.Node("taskmanager-1").Kill())
	require.Equal(t, c.balances(count), await(func(_ int, balances map[string]string) bool { return len(balances) == count*c.Read }))
}

// TestFlinkRunsBoundedInput runs the file of the example, and so many further requests that Flink cannot buffer the bundle that reads them.
func TestFlinkRunsBoundedInput(t *testing.T) {
	sample.Slow(t, "it starts a cluster")
	onFlink(t, 2)
	text, err := os.ReadFile("../../../examples/pipeline/requests.ndjson")
	require.NoError(t, err)
	const long = 500 // lines of 1 MB
	for i := range long {
		text = append(text, lineOf(t, wallets.Wallet(fmt.Sprint(i)).Annotate(strings.Repeat("x", 1_000_000)), 0)+"\n"...)
	}
	input, file := filepath.Join(t.TempDir(), "requests"), filepath.Join(t.TempDir(), "responses")
	require.NoError(t, os.WriteFile(input, text, 0o644))
	p, s := beam.NewPipelineWithRoot()
	beam.ParDo0(s, &appendTo{file}, wallets.Apply(s, wallets.ReadLines(s, input), wallets.Options{}).Responses)
	_, err = wallets.Run(t.Context(), p)
	require.NoError(t, err)
	text, err = os.ReadFile(file)
	require.NoError(t, err)
	require.Equal(t, long, bytes.Count(text, []byte("NotFound")))
	got := outputs{responses: make([]transform.Response, 7)}
	for line := range bytes.Lines(text) {
		var r transform.Response
		require.NoError(t, json.Unmarshal(line, &r))
		if r.Line <= 7 {
			got.responses[r.Line-1] = r
		}
	}
	require.Equal(t, []string{`"chess/ann"`, `"chess/ben"`, `"choir/eva"`, "null", "null", "null again", transform.OutsideGroup}, got.results())
}

func TestFlinkContinuesARun(t *testing.T) {
	sample.Slow(t, "it starts a cluster")
	onFlink(t, 2)
	requests, want, _ := randomRequests(sample.Rand(t, 0), 20)
	dir := t.TempDir()
	file, from := filepath.Join(dir, "responses"), ""
	for first := 0; first < len(requests); first += 200 {
		var text string
		for i := first; i < min(first+200, len(requests)); i++ {
			text += lineOf(t, requests[i].At(time.Unix(int64(i), 0)), 0) + "\n"
		}
		to := filepath.Join(dir, fmt.Sprint("states", first))
		p, s := beam.NewPipelineWithRoot()
		out := wallets.Apply(s, fileOf(t, "requests", []byte(text))(s), wallets.Options{StatesFrom: from, StatesTo: to})
		beam.ParDo0(s, &appendTo{file}, out.Responses)
		_, err := wallets.Run(t.Context(), p)
		require.NoError(t, err)
		from = to
	}
	text, err := os.ReadFile(file)
	require.NoError(t, err)
	got := outputs{responses: make([]transform.Response, len(requests))}
	for line := range bytes.Lines(text) {
		var r transform.Response
		require.NoError(t, json.Unmarshal(line, &r))
		got.responses[r.Time.Unix()] = r
	}
	require.Equal(t, want, got.results())
}

// sameDeposit is a DoFn that emits the same requests for each element. Their group is too large for its head.
type sameDeposit struct{}

func (*sameDeposit) ProcessElement(_ []byte, emit func(transform.Request)) {
	deposit := ann.Deposit(1).WithID("deposit")
	deposit.File = "balance"
	for _, r := range []transform.Request{wallets.NewWallet(ann.Key, 0), deposit, ann.Annotate(strings.Repeat("x", 5000))} {
		emit(r)
	}
}

func TestFlinkForgetsIDs(t *testing.T) {
	sample.Slow(t, "it starts a cluster")
	onFlink(t, 1)
	p, s := beam.NewPipelineWithRoot()
	ticks := periodic.Impulse(s, time.Now(), time.Now().Add(time.Hour), 500*time.Millisecond, false)
	await := start(t, p, wallets.Apply(s, beam.ParDo(s, &sameDeposit{}, ticks), wallets.Options{Horizon: 3 * time.Second}))
	await(func(responses int, balances map[string]string) bool {
		balance, _ := strconv.Atoi(balances[ann.Key]) // 0 before the first response
		require.LessOrEqual(t, balance, 1+responses/3/6, "the id is remembered for six ticks")
		return balance >= 3
	})
}

// TestMoreStateThanMemory has 2.4 GB of entities on one task manager, whose memory settings add up to 1.9 GB.
func TestMoreStateThanMemory(t *testing.T) {
	sample.Slow(t, "it writes gigabytes")
	t.Setenv("GOMEMLIMIT", "300MiB") // of the worker
	_, dir := onFlink(t, 1)
	require.NoError(t, flag.Set("runner_option", "max_bundle_size=32")) // a worker keeps the output of a bundle in memory
	const count = 8
	c := &clubs{Members: 300, Read: 30, AtOnce: 1, Note: 1_000_000}
	await := c.start(t, count, wallets.Options{Separator: "#", NoChanges: true}) // each wallet is a group
	require.Equal(t, c.balances(count), await(func(_ int, balances map[string]string) bool { return len(balances) == count*c.Read }))
	// Responses do not wait for a checkpoint, so the last wallets reach the checkpoint folder only
	// after their responses have arrived.
	isCheckpointed := func() bool {
		size, _ := checkpointed(dir)
		return size > 2e9
	}
	require.Eventually(t, isCheckpointed, 5*time.Minute, time.Second, "the checkpoints must exceed 2 GB")
}
