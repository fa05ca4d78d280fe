// This file tests shards whose owners change while clients send requests.

package shard

import (
	"fmt"
	"log/slog"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/beam/internal/store"
	"github.com/stateful-entities/sfc/backends/gateway"
	"github.com/stateful-entities/sfc/backends/gateway/gatewaytest"
	gatewaykafka "github.com/stateful-entities/sfc/backends/gateway/kafka"
	"github.com/stateful-entities/sfc/internal/deploy/kafka"
	"github.com/stateful-entities/sfc/internal/deploy/kafka/broker"
	"github.com/stateful-entities/sfc/internal/testing/bend"
	"github.com/stateful-entities/sfc/internal/testing/sample"
	"github.com/stateful-entities/sfc/ir"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/txn"
)

// A harness runs shards as package pipeline does, but without Beam.
type harness struct {
	t       *testing.T
	broker  *broker.Broker
	brokers []string
	options Options
	program *runner.Program
	gateway *gatewaykafka.Executor
	owners  []atomic.Int64  // by shard, the number of its newest owner
	turns   []*atomic.Int64 // by shard, the number of turns of that owner
	running sync.WaitGroup
	ended   chan struct{}
	failed  atomic.Int64 // number of failures of owners that had not been replaced
}

// newHarness starts a broker, a gateway and an owner for each shard. adapt may change the options of the shards.
// It sets the ranks of the entity types of gatewaytest, so its callers must not run in parallel.
func newHarness(t *testing.T, shards int, adapt func(*Options)) *harness {
	h := withoutOwners(t, shards, adapt)
	for i := range shards {
		h.take(i)
	}
	return h
}

func withoutOwners(t *testing.T, shards int, adapt func(*Options)) *harness {
	b, err := broker.Start(nil)
	require.NoError(t, err)
	t.Cleanup(b.Close)
	c, err := kafka.Connect(b.Addresses(), kafka.Security{})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, c.Close()) })
	h := &harness{t: t, broker: b, brokers: b.Addresses(), program: gatewaytest.Program(), owners: make([]atomic.Int64, shards), turns: make([]*atomic.Int64, shards), ended: make(chan struct{})}
	names := NamesOf(h.program.ID)
	require.NoError(t, names.Create(c, shards))
	generation, err := Submit(c, names, shards, gatewaytest.Text())
	require.NoError(t, err)
	generation.Apply(h.program)
	log := slog.New(slog.NewTextHandler(t.Output(), nil))
	machine := gatewaykafka.NewMachine(h.program, gateway.Options{Log: log})
	h.options = Options{
		Kafka: c, Names: names, Shards: shards, Generation: generation.Number, Horizon: time.Hour, Memory: &atomic.Int64{}, Commits: &atomic.Int64{}, Log: log,
		Folder: t.TempDir(), Wake: func(int) {}, Topics: gatewaykafka.Topics{Machine: machine, Answers: names.Answers, DeadLetters: names.DeadLetters, Log: log},
	}
	if adapt != nil {
		adapt(&h.options)
	}
	h.gateway, err = gatewaykafka.Open(gatewaykafka.Options{
		Client: c, Home: machine.Home, Answers: names.Answers, Topic: func(runner.Address) string { return names.Requests },
		Queue: 100, Timeout: 2 * time.Second, Log: log,
	})
	require.NoError(t, err)
	return h
}

// take starts a new owner of a shard. The previous one continues until it notices that it was replaced.
func (h *harness) take(number int) {
	me := h.owners[number].Add(1)
	turns := new(atomic.Int64) // not shared with the previous owner: a turn must prove that this one has opened the shard
	h.turns[number] = turns
	h.running.Go(func() {
		for h.owners[number].Load() == me && !h.over() {
			if err := h.own(number, turns); err != nil && h.owners[number].Load() == me {
				h.failed.Add(1)
				h.options.Log.Error("an owner failed", "shard", number, "error", err)
				time.Sleep(10 * time.Millisecond)
			}
		}
	})
}

// own opens a shard and runs it until it fails or the harness is closed.
func (h *harness) own(number int, turns *atomic.Int64) error {
	o, err := h.options, error(nil)
	// Each owner has its own connection, like a process.
	if o.Kafka, err = kafka.Connect(h.brokers, kafka.Security{}); err != nil {
		return err
	}
	defer o.Kafka.Close()
	s, err := Open(o, number)
	if err != nil {
		return err
	}
	defer s.Close() // leaves an open transaction as it is, like a crash
	for err == nil && !h.over() {
		var worked bool
		if worked, err = s.Turn(10*time.Millisecond, time.Now().Add(20*time.Millisecond)); worked {
			turns.Add(1)
		}
	}
	return err
}

// cellsOf returns the cells in the store of a shard.
func cellsOf(t *testing.T, s *Shard) map[string]txn.Cell {
	all := map[string]txn.Cell{}
	require.NoError(t, s.cells.store.Each(func(name string, c store.Cell) { all[name] = c.Cell }))
	return all
}

// over reports whether the harness is closed.
func (h *harness) over() bool {
	select {
	case <-h.ended:
		return true
	default:
		return false
	}
}

func (h *harness) close() {
	close(h.ended)
	h.running.Wait()
	require.NoError(h.t, h.gateway.Close())
}

// ask sends a request until it is answered, at most 30 times, with the same id.
func (h *harness) ask(id, fn, key, arguments string) gateway.Response {
	at := slices.IndexFunc(h.program.Funcs, func(f *runner.Func) bool { return f.Name == fn })
	for i := 0; i < 30 && h.failed.Load() == 0; i++ {
		r := h.gateway.Call(h.t.Context(), gateway.Request{ID: id, Client: true, Func: h.program.Funcs[at], Key: key, Body: []byte(arguments)})
		if r.Err == nil || r.Err.Code != "Unavailable" {
			return r
		}
	}
	return gateway.Response{Err: gateway.Errorf("Unavailable", "nobody answers %q", id)}
}

// TestDepositsCountOnce checks that each deposit takes effect exactly once while the shards change their owners at
// random moments.
func TestDepositsCountOnce(t *testing.T) {
	h := newHarness(t, 3, nil)
	depositWhile(t, h, func(rng *rand.Rand) bool {
		i := rng.IntN(3)
		if h.turns[i].Load() <= int64(rng.IntN(20)) { // an owner that is still opening the shard could fence its successor
			return false
		}
		h.take(i)
		return true
	})
}

// depositWhile sends deposits and checks the balances. Meanwhile it calls change, which reports whether it has given a shard another owner.
func depositWhile(t *testing.T, h *harness, change func(*rand.Rand) bool) {
	const accounts, clients = 7, 8
	deposits := 12
	if sample.All() {
		deposits = 100
	}
	seed := sample.Seed(t)
	var changes atomic.Int64
	for i := range accounts {
		require.Nil(t, h.ask(fmt.Sprint("open", i), "NewAccount", "", fmt.Sprintf(`["a%d", 0]`, i)).Err)
	}
	var sums [accounts]atomic.Int64
	var asking sync.WaitGroup
	for c := range clients {
		rng := rand.New(rand.NewPCG(seed, uint64(c)))
		asking.Go(func() {
			for n := 0; n < deposits || changes.Load() <= 3; n++ {
				i, amount := rng.IntN(accounts), 1+rng.IntN(9)
				r := h.ask(fmt.Sprint(c, "-", n), "Account.Deposit", fmt.Sprint("a", i), fmt.Sprint("[", amount, "]"))
				if r.Err != nil {
					t.Errorf("deposit %d of client %d: %v", n, c, r.Err)
					return
				}
				sums[i].Add(int64(amount))
			}
		})
	}
	done := make(chan struct{})
	go func() { asking.Wait(); close(done) }()
	rng := rand.New(rand.NewPCG(seed, 100))
	for working := true; working; {
		select {
		case <-done:
			working = false
		case <-time.After(time.Duration(rng.IntN(30)) * time.Millisecond):
			if change(rng) {
				changes.Add(1)
			}
		}
	}
	for i := range accounts {
		r := h.ask(fmt.Sprint("read", i), "Account.Balance", fmt.Sprint("a", i), "")
		require.Nil(t, r.Err)
		require.Equal(t, strconv.FormatInt(sums[i].Load(), 10), string(r.Result), "account %d", i)
	}
	h.close()
	t.Logf("%d changes of owners", changes.Load())
	require.Zero(t, h.failed.Load(), "owners failed that nobody had replaced")
}

// TestLogIsShortened checks that shards keep their logs short if the broker does not compact them, and that the rest of a
// log still contains the whole state.
func TestLogIsShortened(t *testing.T) {
	sample.SlowAndConcurrent(t, "it fills a log, and waits for answers to expire")
	h := newHarness(t, 1, func(o *Options) { o.Shorten, o.Horizon = true, 300*time.Millisecond })
	require.Nil(t, h.ask("open", "NewAccount", "", `["a", 0]`).Err)
	const big = 100_000 // length of an answer, whose characters take six bytes each
	for i := range 3 * minLog / (6 * big) {
		require.Nil(t, h.ask(fmt.Sprint("repeat", i), "Account.Repeat", "a", fmt.Sprint("[", big, "]")).Err)
	}
	start := func() error {
		r, err := h.options.Kafka.Read(h.options.Names.Log, 0, 0, func(kafka.Record) {})
		if err != nil {
			return err
		}
		return kafka.Close(r)
	}
	require.Eventually(t, func() bool { return start() != nil }, time.Minute, 10*time.Millisecond, "the first record is there")
	h.take(0)
	require.Equal(t, strconv.Itoa(3*minLog/(6*big)), string(h.ask("read", "Account.Balance", "a", "").Result))
	h.close()
}

// TestTracesOfOldRequestsGo checks that in the end nothing remains of a request whose answer has expired, or of a request to
// an entity that does not exist.
func TestTracesOfOldRequestsGo(t *testing.T) {
	h := newHarness(t, 1, nil)
	require.Nil(t, h.ask("open", "NewAccount", "", `["a", 7]`).Err)
	require.Nil(t, h.ask("add", "Account.Deposit", "a", "[1]").Err)
	require.NotNil(t, h.ask("none", "Account.Deposit", "b", "[1]").Err)
	h.close()
	s, err := Open(h.options, 0)
	require.NoError(t, err)
	past := func() {
		s.cells.clock.ahead += 3 * time.Hour
		_, err = s.Turn(0, time.Now())
		require.NoError(t, err)
	}
	require.Len(t, cellsOf(t, s), 4, "an account, and the cells of three requests")
	past()
	require.Contains(t, cellsOf(t, s), "/add", "its answer has gone, and it is refused")
	require.Nil(t, cellsOf(t, s)["/add"].Value)
	past()
	require.Equal(t, []string{"Account/a"}, slices.Collect(maps.Keys(cellsOf(t, s))))
	require.NoError(t, s.Close())
	s, err = Open(h.options, 0)
	require.NoError(t, err)
	require.Equal(t, []string{"Account/a"}, slices.Collect(maps.Keys(cellsOf(t, s))), "after the log was read")
	require.NoError(t, s.Close())
}

// TestNewestSubmissionOwnsTheShards checks that a shard cannot be opened for an older submission of the program, and
// that a program is refused if it cannot read the stored states.
func TestNewestSubmissionOwnsTheShards(t *testing.T) {
	h := newHarness(t, 2, nil)
	require.Nil(t, h.ask("open", "NewAccount", "", `["a", 7]`).Err)
	h.close()
	submit := func(shards int, adapt func(*ir.Program)) (Generation, error) {
		p := gatewaytest.Described()
		adapt(p)
		text, err := ir.Encode(p, ir.JSON)
		require.NoError(t, err)
		return Submit(h.options.Kafka, h.options.Names, shards, text)
	}
	_, err := submit(3, func(*ir.Program) {})
	require.ErrorContains(t, err, "--partitions=2")
	_, err = submit(2, func(p *ir.Program) { p.Types[0].Struct[1].Type = ir.Basic(ir.String) })
	require.ErrorContains(t, err, "Balance")
	next, err := submit(2, func(p *ir.Program) { slices.Reverse(p.Entities) })
	require.NoError(t, err)
	require.Equal(t, h.options.Generation+1, next.Number)
	require.Equal(t, []string{"Account", "Counter"}, next.Types, "types keep their ranks")
	_, err = Open(h.options, 0)
	require.ErrorIs(t, err, ErrReplaced)
	h.options.Generation = next.Number
	s, err := Open(h.options, kafka.PartitionOf("a", 2))
	require.NoError(t, err)
	require.Contains(t, cellsOf(t, s), "Account/a")
	require.NoError(t, s.Close())
}

func TestSubmitAgain(t *testing.T) {
	sample.SlowAndConcurrent(t, "each submission waits for the broker")
	h := newHarness(t, 2, nil)
	defer h.close()
	again := func(mine Generation) (Generation, error) {
		return SubmitAgain(h.options.Kafka, h.options.Names, mine, 2, gatewaytest.Text())
	}
	first, err := Submit(h.options.Kafka, h.options.Names, 2, gatewaytest.Text())
	require.NoError(t, err)
	second, err := again(first)
	require.NoError(t, err)
	third, err := again(first) // as if Kafka had failed before it acknowledged the second
	require.NoError(t, err)
	require.Equal(t, second.Number+1, third.Number)
	_, err = Submit(h.options.Kafka, h.options.Names, 2, gatewaytest.Text())
	require.NoError(t, err)
	_, err = again(third)
	require.ErrorIs(t, err, ErrReplaced)
}

// TestControls checks that TestDepositsCountOnce fails if an invariant of the package is broken on purpose.
func TestControls(t *testing.T) {
	sample.Slow(t, "it builds and runs tests of this package again for each defect")
	controls := []struct{ name, file, text, by string }{
		{"the older owner can still write", "open.go", `o.connect(fmt.Sprintf("%s-%d", o.Names.Log, number)`, `o.connect(rand.Text()`},
		{"the position is not written with the effects", "log.go", "[]kafka.Record{s.record(keyPosition, s.sealed.text)}, parts{}", "[]kafka.Record{}, parts{}"},
		{"the log is not read to its end", "open.go", "string(r.Key) == keyOwner && string(r.Value) == s.mark", "string(r.Key) == keyOwner"},
	}
	for _, c := range controls {
		bend.Once(t, c.file, c.text)
	}
	chosen := sample.Of(t, controls, 1)
	t.Setenv("SFC_ALL", "1") // a short test may not find the defect
	for _, c := range chosen {
		t.Run(c.name, func(t *testing.T) {
			out, err := bend.Test(t, c.file, c.text, c.by, "^TestDepositsCountOnce$")
			require.Error(t, err)
			require.Contains(t, out, "--- FAIL: TestDepositsCountOnce")
			t.Logf("%.900s", out)
		})
	}
}
