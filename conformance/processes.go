// This file contains the tests of processes: each step that a process takes has its effect once, and none comes early.

package conformance

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/stateful-entities/sfc/backends"
	"github.com/stateful-entities/sfc/internal/project/calls"
)

func processes() []Test {
	needs := backends.Features{backends.Processes, backends.Recorded, backends.Transactions, backends.Lifecycle}
	return []Test{
		{
			Name: "processes/once", Promise: Processes, Set: Extended, Needs: needs, Able: []Ability{CanPrograms}, Run: processesOnce,
			Says: "under load, each step of each process has its effect exactly once, in order, and never before its time",
		},
		{
			Name: "processes/kills", Promise: Processes, Set: Extended, Needs: append(needs, backends.Durable), Able: []Ability{CanPrograms, CanKill}, Run: processesUnderKills,
			Says: "kills at any moment, also in a fan-out or a race of goroutines, lose no process, timer or signal, and repeat no step",
		},
		{
			Name: "processes/results", Promise: Processes, Set: Extended, Needs: append(needs, backends.Results), Able: []Ability{CanPrograms}, Run: results,
			Says: "a request starts its process once, and its caller can wait for the result or the error, attach and cancel",
		},
		{
			Name: "processes/results_through_kills", Promise: Processes, Set: Extended, Needs: append(needs, backends.Results, backends.Durable), Able: []Ability{CanPrograms, CanKill},
			Run: resultsUnderKills, Says: "kills at any moment start no process twice, and lose neither its response nor its cancellation",
		},
		{
			Name: "processes/select", Promise: Processes, Set: Extended, Needs: append(needs, backends.Results, backends.Queries), Able: []Ability{CanPrograms},
			Run: selections, Says: "a loop over a query gets the matching entities in key order, and each page sees the workflow's earlier transactions",
		},
		{
			Name: "processes/select_through_kills", Promise: Processes, Set: Extended, Needs: append(needs, backends.Results, backends.Queries, backends.Durable), Able: []Ability{CanPrograms, CanKill},
			Run: selectionsUnderKills, Says: "kills at any moment make a loop over a query neither skip nor repeat an entity",
		},
		{
			Name: "processes/spread_signals", Promise: Processes, Set: Extended, Needs: append(needs, backends.Results), Able: []Ability{CanPrograms},
			Run: spreadSignals, Says: "on the real clock, each value and the close of a channel pass through a chain of processes exactly once",
		},
		{
			Name: "processes/spread_timers", Promise: Processes, Set: Extended, Needs: append(needs, backends.Results), Able: []Ability{CanPrograms},
			Run: spreadTimers, Says: "on the real clock, a timer that another process has reset fires once and not early, and a stopped one does not fire",
		},
		{
			Name: "processes/spread_select", Promise: Processes, Set: Extended, Needs: append(needs, backends.Results, backends.Queries), Able: []Ability{CanPrograms},
			Run: spreadSelections, Says: "a page of a workflow's query shows whole transactions, while other requests change the entities",
		},
	}
}

// errandProgram is the language case that the tests of processes run.
const errandProgram = "processes/errands"

// errandSteps has the steps of each kind of errand.
var errandSteps = map[string][]int{
	"call": {1}, "timer": {1}, "walk": {1, 2, 3}, "relay": {1, 2, 3},
	"fan-out": {1, 2, 3}, "race": {1, 2}, "signal": {1, 2, 3}, "reset": {1},
}

// errands sends errands, and notes what must become of them.
type errands struct {
	*clients
	signals atomic.Int64 // errands of that kind
	guard   sync.Mutex
	kinds   map[string]string // by id
}

func newErrands(t T, b *Bench) *errands {
	t.Helper()
	s, err := b.target.(Programs).StartProgram(t.Context(), errandProgram, Settings{})
	if err != nil {
		fatal(t, "%v", err)
	}
	return &errands{clients: newClients(t, s, b.Name("errand")), kinds: map[string]string{}}
}

// send sends one errand. It repeats the request until its outcome is known.
func (e *errands) send(c *client) {
	id, kind := c.id(), slices.Sorted(maps.Keys(errandSteps))[c.rnd.IntN(len(errandSteps))]
	form := kind
	if kind == "signal" && e.signals.Add(1) <= 2 { // it has the same steps, but many processes
		form = "crowd"
	}
	op, a := c.retry(To("Send", id, form, c.rnd.IntN(200)).With(id))
	if !c.check(op, a) {
		return
	}
	e.guard.Lock()
	defer e.guard.Unlock()
	e.kinds[id] = kind
}

// judge waits until all errands have come to their end, but not for longer than limit, and checks
// their steps.
func (e *errands) judge(limit time.Duration) {
	s := e.service.Session()
	ids := slices.Sorted(maps.Keys(e.kinds))
	begin := time.Now()
	for len(ids) > 0 && time.Since(begin) < limit && e.t.Context().Err() == nil {
		if done, _ := e.state(s, ids[0]); !done {
			time.Sleep(pause)
			continue
		}
		ids = ids[1:]
	}
	time.Sleep(10 * pause)                                 // for steps that a faulty target repeats
	for _, id := range slices.Sorted(maps.Keys(e.kinds)) { // only the first errors are reported, so the order must not be random
		if _, fault := e.state(s, id); fault != "" {
			e.t.Errorf("%s, of the kind %s: %s", id, e.kinds[id], fault)
		}
	}
	e.t.Logf("%d errands, awaited for %s", len(e.kinds), time.Since(begin).Round(time.Second))
}

// state reports whether an errand has all of its steps, and returns what is wrong with it.
func (e *errands) state(s Session, id string) (done bool, fault string) {
	a, err := persist(e.t.Context(), func() (Answer, error) { return s.State(e.t.Context(), "Errand", id) })
	var state struct {
		Steps []int
		Early bool
	}
	if err != nil || a.Code != "" || json.Unmarshal(a.Value, &state) != nil {
		return false, said(a, err)
	}
	want := errandSteps[e.kinds[id]]
	switch {
	case !slices.Equal(state.Steps, want):
		return len(state.Steps) >= len(want), fmt.Sprintf("its steps are %v, not %v", state.Steps, want)
	case state.Early:
		return true, "a step came before its time"
	}
	return true, ""
}

func processesOnce(t T, b *Bench) {
	rnd := b.Rand(t, "processes")
	e := newErrands(t, b)
	defer stop(t, e.service)
	// On a busy machine, the short timers are already due by the time they run, even on a target that
	// ignores their delay. A timer for tomorrow reveals that fault at any speed.
	var distant string
	e.work(rnd, 1, func(c *client) {
		distant = c.id()
		c.check(c.retry(To("Send", distant, "timer", (24 * time.Hour).Milliseconds()).With(distant)))
	})
	begin := time.Now()
	e.work(rnd, 8, func(c *client) {
		for range b.Times(100) {
			e.send(c)
		}
	})
	// The errands take several times as many transactions as the requests that start them, and the
	// transactions of a crowd run one after another. A slow target is not faulty, so the time limit
	// grows with the time that the requests have taken.
	e.judge(patience + 8*time.Since(begin))
	// This errand has no entry in e.kinds, so e.state expects it to have taken no step.
	if _, fault := e.state(e.service.Session(), distant); fault != "" {
		t.Errorf("%s, whose timer is due tomorrow: %s", distant, fault)
	}
}

func processesUnderKills(t T, b *Bench) {
	rnd := b.Rand(t, "kills of processes")
	e := newErrands(t, b)
	defer stop(t, e.service)
	underKills(t, b, rnd, e.clients, 4, e.send)
	// A cluster gets little done between two kills. So a crowd may still have hundreds of
	// transactions to run, one after another, on an engine that has just started.
	e.judge(10 * patience)
}

// underKills lets n clients call send, again and again, while their service is killed and restarted.
func underKills(t T, b *Bench, rnd *rand.Rand, e *clients, n int, send func(*client)) {
	k, ok := e.service.(Killer)
	if !ok {
		fatal(t, "the target says that it can be killed, and its service (%T) cannot", e.service)
	}
	kills, moments := b.Times(10), rand.New(rand.NewPCG(rnd.Uint64(), 0))
	var over atomic.Bool
	var failed error
	done := make(chan struct{})
	go func() {
		defer close(done)
		defer over.Store(true)
		for range kills {
			time.Sleep(time.Duration(moments.IntN(150_000)) * time.Microsecond)
			failed = e.restart(k)
			if failed != nil {
				return
			}
		}
	}()
	e.work(rnd, n, func(c *client) {
		for !over.Load() && t.Context().Err() == nil {
			send(c)
		}
	})
	<-done
	if failed != nil {
		fatal(t, "the process cannot be killed and started again: %v", failed)
	}
	t.Logf("%d kills", kills)
}

// startsProcesses reports whether the program of a language case starts processes: it is in the folder processes, or its script moves the clock.
func (c *Case) startsProcesses() bool {
	return strings.HasPrefix(c.Name, "processes/") || slices.ContainsFunc(c.Script, func(r *calls.Request) bool { return r.Advance != nil })
}
