// This file sends random requests to the storage engine, and replays the order in which it has committed them on the target local.

package replay

import (
	"bytes"
	"cmp"
	"context"
	_ "embed"
	"encoding/json"
	"fmt"
	"log/slog"
	"math"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/gateway"
	local "github.com/stateful-entities/sfc/backends/local/server"
	"github.com/stateful-entities/sfc/backends/storage"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"

	program "replay/program"
)

//go:embed program.json
var text []byte

const clients, entities, requests, spareRounds = 8, 3, 400, 40

type op struct {
	Do     string
	Of, At int
}

// A request has been sent once or twice. It has run after the position from, and before the position to.
type request struct {
	id, function string
	ops          []op
	responses    []string
	from, to     uint64
}

func randomRequest(r *rand.Rand, id string, verbs []string) *request {
	x := &request{id: id, function: "Run"}
	if r.IntN(5) == 0 {
		x.function, verbs = "Read", []string{"get", "till", "exists", "work"}
	}
	for range 1 + r.IntN(5) {
		x.ops = append(x.ops, op{verbs[r.IntN(len(verbs))], r.IntN(entities), r.IntN(8)})
	}
	return x
}

func shown(resp execution.Response) string {
	if resp.Err != nil {
		return resp.Err.Code + " " + resp.Err.Message
	}
	return string(resp.Result)
}

// lines counts what the program prints.
type lines struct{ atomic.Int64 }

func (l *lines) Write(line []byte) (int, error) {
	l.Add(int64(bytes.Count(line, []byte("done"))))
	return len(line), nil
}

func TestReplay(t *testing.T) {
	seed, _ := strconv.ParseUint(os.Getenv("SEED"), 10, 64)
	rounds, _ := strconv.Atoi(os.Getenv("ROUNDS"))
	all := []string{"create", "create", "delete", "set", "paint", "resize", "add", "watch", "start", "fail", "get", "till", "exists", "work", "work"}
	// Whether requests overlap is up to the scheduler, so a case goes on until it has had a conflict.
	conflicts := map[string]float64{}
	for round := range uint64(rounds + spareRounds) {
		for _, c := range []struct {
			name  string
			verbs []string
			o     storage.Options
		}{
			{"forced", all, storage.Options{ForceWorkers: true}},
			{"default", all, storage.Options{}},
			{"evicting", all, storage.Options{ForceWorkers: round%2 == 0, Cache: 1, Group: 3}},
			{"absent", []string{"create", "delete", "exists", "add", "work"}, storage.Options{ForceWorkers: true}},
			{"pages", []string{"create", "set", "set", "get", "work"}, storage.Options{ForceWorkers: true}},
		} {
			untested := c.o.ForceWorkers && conflicts[c.name] == 0
			if round >= uint64(rounds) && !untested {
				continue
			}
			t.Run(fmt.Sprint(c.name, "/", round), func(t *testing.T) {
				n := replay(t, rand.New(rand.NewPCG(seed, round)), c.verbs, c.o)
				if c.o.ForceWorkers {
					conflicts[c.name] += n
				}
			})
		}
	}
	for name, n := range conflicts {
		require.NotZero(t, n, "the case %s has had no conflict, so it has not tested validation", name)
	}
}

// replay runs one round, and returns the number of conflicts between its parallel runs.
func replay(t *testing.T, r *rand.Rand, verbs []string, o storage.Options) (conflicts float64) {
	ctx, p := t.Context(), program.Program()
	var logged, wantLogged lines
	registry := prometheus.NewRegistry()
	o.Workers, o.PageSize, o.Metrics, o.Log = 2+r.IntN(4), 4, registry, slog.New(slog.NewTextHandler(&logged, nil))
	e, err := storage.Open(t.TempDir(), p, text, o)
	require.NoError(t, err)
	defer func() { require.NoError(t, e.Close()) }()
	send := func(to execution.Executor, id, function, key string, args ...any) execution.Response {
		body, _ := json.Marshal(append([]any{}, args...))
		x, err := e.NewRequest(id, function, key, body)
		if err != nil {
			panic(err)
		}
		return to.Call(ctx, x)
	}
	position := func() uint64 {
		s, err := e.Query(ctx, execution.Selection{Type: "Till", Key: "0"})
		if err != nil {
			panic(err)
		}
		return s.Position
	}
	require.Nil(t, send(e, "open", "Open", "", entities).Err)

	work, byID, reads := make(chan *request, 2*requests), map[string]*request{}, []*request{}
	for i := range requests {
		x := randomRequest(r, fmt.Sprint("r", i), verbs)
		if work <- x; x.function == "Read" {
			reads = append(reads, x)
		} else if byID[x.id] = x; r.IntN(5) == 0 {
			work <- x // usually while the first is running
		}
	}
	close(work)
	var mu sync.Mutex
	var running sync.WaitGroup
	for range clients {
		running.Go(func() {
			for x := range work {
				if x.function == "Read" {
					x.from = position()
				}
				got := shown(send(e, x.id, x.function, "", x.ops))
				if x.function == "Read" {
					x.to = position()
				}
				mu.Lock()
				x.responses = append(x.responses, got)
				mu.Unlock()
			}
		})
	}
	running.Wait()
	require.Eventually(t, func() bool {
		list, _, err := e.Processes(ctx, 0, 1, false)
		return err == nil && len(list) == 0
	}, time.Minute, 5*time.Millisecond, "processes are left")

	// Under a virtual clock, processes never run. Their steps are replayed as requests.
	target := local.Target(p, text, runner.Limits{})
	oracle, err := target.Open(gateway.Options{Log: slog.New(slog.NewTextHandler(&wantLogged, nil)), Clock: &execution.Clock{}})
	require.NoError(t, err)
	defer func() { require.NoError(t, oracle.Close()) }()
	history, err := e.History(ctx, 0, math.MaxInt32)
	require.NoError(t, err)
	require.Nil(t, send(oracle, "open", "Open", "", entities).Err)
	turns := 0
	for i, entry := range history {
		switch x := byID[entry.ID]; {
		case i == 0:
		case x == nil:
			require.Equal(t, "Till.Turn", entry.Function, "request %s is recorded twice", entry.ID)
			require.Nil(t, send(oracle, "", entry.Function, entry.Key).Err)
			turns--
		default:
			want := send(oracle, x.id, x.function, "", x.ops)
			for _, got := range x.responses {
				require.Equal(t, shown(want), got, "differs from the replay: position %d, %v", entry.Position, x.ops)
			}
			require.Equal(t, fmt.Sprint(want.Changed), fmt.Sprint(entry.Changed), "differs from the replay: position %d, %v", entry.Position, x.ops)
			turns += 4 * len(want.Started)
			delete(byID, x.id)
		}
		reads = slices.DeleteFunc(reads, func(x *request) bool {
			return x.from <= entry.Position && entry.Position <= x.to && shown(send(oracle, "", x.function, "", x.ops)) == x.responses[0]
		})
	}
	require.Empty(t, byID, "requests are not recorded")
	require.Empty(t, reads, "differs from the replay: no state between the arrival and the response gives these results")
	require.Zero(t, turns, "steps of processes are lost or repeated")
	require.Equal(t, wantLogged.Load(), logged.Load(), "lines of the log")
	for _, selection := range []execution.Selection{{Type: "Shelf"}, {Type: "Till"}, {Type: "Shelf", Order: "Color"}, {Type: "Till", Order: "Value"}} {
		require.JSONEq(t, states(t, oracle, selection), states(t, e, selection), "differs from the replay: %v", selection)
	}

	metrics, err := registry.Gather()
	require.NoError(t, err)
	for _, m := range metrics {
		if m.GetName() == "sfc_engine_conflicts_total" {
			conflicts = m.Metric[0].GetCounter().GetValue()
		}
	}
	t.Log("conflicts:", conflicts)
	return conflicts
}

func states(t *testing.T, x execution.Executor, selection execution.Selection) string {
	selection.Limit = cmp.Or(selection.Limit, 100)
	s, err := x.Query(context.Background(), selection)
	require.NoError(t, err)
	out, err := json.Marshal(append([]execution.Entity{}, s.Select[0].Entities...))
	require.NoError(t, err)
	return string(out)
}
