// This file appends to lists and reads them through several servers, and records the history.

package clustertest

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/conformance/history"
	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/internal/testing/sample"
)

// withLists returns the edit that adds lists to testdata/pay. directive is that of the field Size.
func withLists(directive string) []string {
	return []string{"// NewOrder creates an order.", `
//sfc:entity
type List struct {
	ID    string
	Items []int
	Size  int ` + directive + `
}

func NewList(id string) *List { return &List{ID: id} }
func (l *List) Key() string   { return l.ID }
func (l *List) read() []int   { return append([]int{}, l.Items...) }
func (l *List) add(n int)     { l.Items, l.Size = append(l.Items, n), l.Size+1 }

func MakeLists(n int) {
	for i := range n {
		NewList(fmt.Sprint(i))
	}
}

func ReadAndAppend(a, b *List, n int) [][]int {
	seen := [][]int{a.read(), b.read()}
	if n > 0 {
		a.add(n)
		b.add(n + 1)
	}
	return seen
}
`}
}

// The load moves on to the next list after so many numbers, which keeps the lists short.
const lists, numbersPerList = 1000, 200

// A listLoad has clients for each server, which keep sending to it whatever happens.
type listLoad struct {
	t       *testing.T
	begin   time.Time
	stop    func()
	numbers atomic.Int64
	failed  atomic.Int64 // calls of generated clients

	patience time.Duration // timeout of one request, for the clients that are not generated

	mu     sync.Mutex
	ops    []history.AppendOp
	writes map[*node]time.Duration // when the last acknowledged write was sent
	last   time.Duration           // when the last write was acknowledged
	pause  time.Duration           // the longest without an acknowledged write
}

// allKinds are the kinds of clients. The first two append.
var allKinds = []string{"generated", "write", "read", "state", "query"}

func startLists(t *testing.T, nodes []*node, kinds []string) *listLoad {
	nodes[0].call("MakeLists", lists)
	return useLists(t, nodes, kinds)
}

// useLists is like startLists, but for lists that already exist.
func useLists(t *testing.T, nodes []*node, kinds []string) *listLoad {
	l := &listLoad{t: t, begin: time.Now(), patience: 2 * time.Second, writes: map[*node]time.Duration{}}
	ctx, cancel := context.WithCancel(t.Context())
	var clients sync.WaitGroup
	seed := sample.Seed(t)
	for i, n := range nodes {
		for j, kind := range kinds {
			rnd, stream := rand.New(rand.NewPCG(seed, uint64(i<<8|j))), n.client.Stream()
			clients.Go(func() {
				for ; ctx.Err() == nil; time.Sleep(time.Duration(rnd.IntN(60)) * time.Millisecond) {
					first, order := int(l.numbers.Load())/numbersPerList, rnd.Perm(3)
					l.send(ctx, n, stream, kind, first+order[0], first+order[1])
				}
			})
		}
	}
	l.stop = func() { cancel(); clients.Wait() }
	t.Cleanup(l.stop)
	return l
}

// send sends one request of a kind for two lists, and reports whether it has succeeded. Only a generated client repeats it.
func (l *listLoad) send(ctx context.Context, n *node, stream *api.Stream, kind string, first, second int) bool {
	a, b, number := strconv.Itoa(first%lists), strconv.Itoa(second%lists), 0
	steps := []history.Step{{List: a}, {List: b}}
	if kind == "write" || kind == "generated" {
		number = int(l.numbers.Add(2))
		steps = append(steps, history.Step{List: a, Append: number}, history.Step{List: b, Append: number + 1})
	}
	op := history.Op{Text: fmt.Sprint(kind, " ", a, " ", b, " ", number, " at ", n.client.Endpoint()), Call: time.Since(l.begin), Outcome: history.Unknown}
	brief, cancel := context.WithTimeout(ctx, l.patience)
	defer cancel()
	var answer api.Answer
	var found api.Snapshot
	var err error
	switch kind {
	case "generated":
		if answer, err = stream.Call(ctx, request("ReadAndAppend", a, b, number)); ctx.Err() == nil && (err != nil || answer.Code != "") {
			l.failed.Add(1)
			l.t.Logf("%s fails: %v %s", op.Text, err, answer.Detail)
		}
	case "state":
		answer, err = n.client.State(brief, "List", a)
		steps, found.Select = steps[:1], []api.Found{{Entities: []api.Entity{{State: answer.Value}}}}
	case "query":
		found, err = n.client.Query(brief, api.Selection{Type: "List", Key: a}, api.Selection{Type: "List", Key: b})
		answer = found.Answer
	default:
		answer, err = n.client.Call(brief, request("ReadAndAppend", a, b, number))
	}
	if err == nil && answer.Code == "" {
		op.Outcome = history.Done
		for i, items := range l.seen(answer, found) {
			steps[i].Seen = items
		}
	} else if err == nil && answer.Code != "Unavailable" && ctx.Err() == nil {
		l.t.Errorf("%s: %s: %s", op.Text, answer.Code, answer.Detail)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if op.Return = time.Since(l.begin); number > 0 && op.Outcome == history.Done {
		l.writes[n], l.last, l.pause = op.Call, op.Return, max(l.pause, op.Return-l.last)
	}
	l.ops = append(l.ops, history.AppendOp{Op: op, Steps: steps})
	return op.Outcome == history.Done
}

// seen returns the lists in the states that were found or, if there are none, in the result of a call.
func (l *listLoad) seen(answer api.Answer, found api.Snapshot) (seen [][]int) {
	for _, f := range found.Select {
		var state struct{ Items []int }
		if assert.Len(l.t, f.Entities, 1) {
			assert.NoError(l.t, json.Unmarshal(f.Entities[0].State, &state))
		}
		seen = append(seen, state.Items)
	}
	if seen == nil {
		assert.NoError(l.t, json.Unmarshal(answer.Value, &seen))
	}
	return seen
}

// advances waits until each of the servers has acknowledged a write that is sent after the given time from now.
func (l *listLoad) advances(after time.Duration, nodes ...*node) {
	l.t.Helper()
	from := time.Since(l.begin) + after
	require.Eventually(l.t, func() bool {
		l.mu.Lock()
		defer l.mu.Unlock()
		return !slices.ContainsFunc(nodes, func(n *node) bool { return l.writes[n] < from })
	}, 3*time.Minute, 20*time.Millisecond, "a server acknowledges no writes")
}

// longestPause returns the longest time since its last call in which no server has acknowledged a write.
func (l *listLoad) longestPause() (pause time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	pause, l.pause = l.pause, 0
	return pause
}

// anomalies ends the load, reads all lists that it has used, and checks the history.
func (l *listLoad) anomalies(n *node) []*history.Anomaly {
	l.stop()
	l.patience = time.Minute // The reads queue behind requests whose clients have given up.
	for i := 0; i < int(l.numbers.Load())/numbersPerList+3; i += 2 {
		require.Eventually(l.t, func() bool { return l.send(l.t.Context(), n, nil, "read", i, i+1) }, 5*time.Minute, 10*time.Millisecond)
	}
	unknown := slices.DeleteFunc(slices.Clone(l.ops), func(op history.AppendOp) bool { return op.Outcome == history.Done })
	l.t.Logf("the history has %d requests, %d of them without a response", len(l.ops), len(unknown))
	return history.CheckAppends(l.ops)
}
