// This file tests chosen interleavings of long and short requests. replay_test.go tests random ones.

package storage

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/gateway"
	"github.com/stateful-entities/sfc/backends/internal/standby"
	"github.com/stateful-entities/sfc/backends/process"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
)

// counted checks the numbers of runs on workers and of conflicts.
func (s *stage) counted(runs, conflicts int) {
	s.Helper()
	require.Equal(s, []float64{float64(runs), float64(conflicts)}, []float64{testutil.ToFloat64(s.metrics.parallel), testutil.ToFloat64(s.metrics.conflicts)})
}

func (s *stage) eventually(words, want string) {
	s.Helper()
	require.Eventually(s, func() bool { return s.run(words) == want }, time.Minute, time.Millisecond)
}

func TestLongRequestDelaysOnlyItsOwnEntities(t *testing.T) {
	s := newStage(t, Options{})
	first, second := s.send("log:1 add:a long gate:1 get:a"), s.send("add:b long gate:2 get:b")
	s.reach("1")
	s.reach("2")
	require.Equal(t, "1 0", s.run("add:c get:c get:a"))
	short, long := s.waits("add:c add:a get:a"), s.waits("add:a long get:a")
	require.Equal(t, "2", s.run("add:c get:c"), "a request that waits reserves nothing")
	s.pass("2")
	require.Equal(t, "1", s.result(second))
	require.Zero(t, s.lines.Load())
	s.pass("1")
	require.Equal(t, []string{"1", "2", "3"}, []string{s.result(first), s.result(short), s.result(long)})
	require.EqualValues(t, 1, s.lines.Load())
	s.counted(3, 0)
}

func TestOneWorkerRunsEverythingInPlace(t *testing.T) {
	s := newStage(t, Options{Workers: 1, ForceWorkers: true})
	require.Equal(t, "1", s.run("add:a long get:a"))
	s.counted(0, 0)
}

func TestLoserRunsAgainWithReservations(t *testing.T) {
	for _, c := range []struct{ name, reads, function, key, body, want string }{
		{"entity", "get:a", "Account.Deposit", "a", "[5]", "5"},
		{"absent entity", "has:z", "NewAccount", "", `["z",0]`, "true"},
		{"failure", "get:a fail", "Account.Deposit", "a", "[5]", "Application"},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := newStage(t, Options{Cache: 1}) // entities are evicted at once
			long := s.enqueue(s.request("long", "Run", "long log:1 start:add:c add:b "+c.reads+" gate:g"))
			s.reach("g")
			require.Nil(t, do(t, s.Engine, "", c.function, c.key, c.body).Err)
			s.pass("g")
			s.reach("g")
			short := s.waits("add:b get:b")
			s.pass("g")
			require.Equal(t, c.want, s.result(long))
			require.EqualValues(t, 1, s.lines.Load())
			s.counted(2, 1)
			if c.name == "failure" {
				require.Equal(t, "failed at 5", s.Call(t.Context(), s.request("long", "Run", "long log:1 start:add:c add:b get:a fail gate:g")).Err.Message)
				require.Equal(t, 1.0, testutil.ToFloat64(s.metrics.aborts))
				require.Equal(t, "1", s.result(short))
				return
			}
			require.Equal(t, "2", s.result(short))
			require.NoError(t, s.onExecutor(func(x *executor) error {
				require.EqualValues(t, 1, x.lastProcess)
				return nil
			}))
		})
	}
}

func TestYoungerAttemptRespectsReservations(t *testing.T) {
	s := newStage(t, Options{})
	older := s.send("add:a long gate:1 get:a")
	s.reach("1")
	younger := s.send("long add:a get:a gate:2")
	s.reach("2")
	s.pass("2")
	require.Eventually(t, func() bool { return testutil.ToFloat64(s.metrics.conflicts) == 1 }, time.Minute, time.Millisecond)
	s.pass("1")
	s.reach("2")
	s.pass("2")
	require.Equal(t, []string{"1", "2"}, []string{s.result(older), s.result(younger)})
	s.counted(3, 1)
}

func TestLongReadSeesOneState(t *testing.T) {
	s := newStage(t, Options{})
	read := s.enqueue(s.request("", "Read", "long get:a get:b gate:g"))
	s.reach("g")
	s.run("add:a add:b")
	s.pass("g")
	require.Equal(t, "0 0", s.result(read))
	s.counted(1, 0)

	read = s.enqueue(s.request("", "Read", "long get:a gate:g get:b"))
	s.reach("g")
	s.run("add:a add:b")
	s.pass("g")
	s.reach("g")
	s.pass("g")
	require.Equal(t, "2 2", s.result(read))
	s.counted(3, 1)
}

func TestOneIDRunsOnce(t *testing.T) {
	s := newStage(t, Options{})
	const words = "long add:a get:a gate:g"
	first := s.enqueue(s.request("id", "Run", words))
	s.reach("g")
	same, other := s.enqueue(s.request("id", "Run", words)), s.enqueue(s.request("id", "Run", "add:b"))
	require.True(t, other.Lags(t.Context()))
	s.pass("g")
	require.Equal(t, []string{"1", "1", "InvalidArgument", "1 0"}, []string{s.result(first), s.result(same), s.result(other), s.run("get:a get:b")})
}

func TestTimeDoesNotGoBackBetweenConflicts(t *testing.T) {
	for _, c := range []struct {
		long, short string
		again       bool
	}{
		{"get:a", "add:a now", true},
		{"add:a", "get:a now", true},
		{"get:a", "get:a now", false},
		{"add:b", "add:a now", false},
	} {
		t.Run(c.long+" "+c.short, func(t *testing.T) {
			s := newStage(t, Options{})
			last := func(result string) string { return result[strings.LastIndex(result, " ")+1:] }
			long := s.send("long gate:g " + c.long + " now")
			s.reach("g")
			before := last(s.run(c.short))
			if s.pass("g"); !c.again {
				require.Less(t, last(s.result(long)), before)
				return
			}
			s.reach("g")
			short := s.waits(c.short)
			s.pass("g")
			at := last(s.result(long))
			require.Less(t, before, at)
			require.Less(t, at, last(s.result(short)))
		})
	}
}

func TestOutdatedRequestRunsInPlace(t *testing.T) {
	s := newStage(t, Options{})
	long := s.send("long now next")
	for _, name := range []string{"a", "b", "c"} {
		s.reach("next")
		s.run("add:" + name)
		s.gate("next").open <- name
	}
	s.reach("next")
	s.gate("next").open <- "d"
	s.result(long)
	require.Equal(t, "1 1 1 1", s.run("get:a get:b get:c get:d"))
	s.counted(3, 3)
}

func TestMemoryOfAttemptsIsBounded(t *testing.T) {
	s := newStage(t, Options{Workers: 8, Limits: runner.Limits{Bytes: 1 << 20}})
	s.run("long add:a log:5000")
	require.EqualValues(t, 5000, s.lines.Load(), "a log that is too long to hold is written in place")
	s.counted(1, 1)

	var large []*task
	for range largeAttempts + 1 {
		large = append(large, s.send("long bytes:900000 gate:g"))
	}
	for range largeAttempts {
		s.reach("g")
	}
	require.Equal(t, "1", s.run("long bytes:1000 get:a"))
	select {
	case <-s.gate("g").reached:
		t.Fatal("all attempts have allocated their memory")
	case <-time.After(20 * time.Millisecond):
	}
	s.pass("g")
	s.reach("g")
	for range largeAttempts {
		s.pass("g")
	}
	for _, x := range large {
		require.Empty(t, s.result(x))
	}
}

func TestPatienceCoversDecodedPages(t *testing.T) {
	s := newStage(t, Options{})
	ty, id := s.program.Types[0], runner.PageID{Field: "List"}
	require.NoError(t, s.onExecutor(func(x *executor) error {
		x.store.scalar[ty.ID] = nil
		x.store.cache.add(&entity{ty: ty, key: pageKey("a", id), bytes: make([]byte, 1000)})
		patience := func() time.Duration {
			w := x.beginTrial(&task{})
			_, err := w.Load(ty, "a")
			assert.NoError(t, err)
			return w.patience
		}
		before := patience()
		_, err := storedPages{x.store, ty, "a"}.Page(id)
		assert.EqualValues(t, 1000*decodeCost, patience()-before)
		x.store.release(entityID{ty, "a"})
		assert.Equal(t, before, patience(), "the next state has no pages yet")
		return err
	}))
}

func TestParkedRequestsAreBounded(t *testing.T) {
	s := newStage(t, Options{Queue: 2})
	s.send("add:a long gate:g")
	s.reach("g")
	late := s.request("", "Run", "add:a")
	late.Deadline = time.Now()
	kept, abandoned := s.waits("add:a get:a"), s.enqueue(late)
	require.True(t, abandoned.Lags(t.Context()))
	require.Equal(t, "Overloaded", text(s.Call(t.Context(), s.request("", "Run", "add:a"))))
	require.Equal(t, "1", s.run("add:b get:b"), "a request that need not wait")
	ended, cancel := context.WithDeadline(t.Context(), late.Deadline)
	defer cancel()
	require.Equal(t, "DeadlineExceeded", text(abandoned.Wait(ended)))
	require.False(t, kept.Ready())
	s.pass("g")
	require.Eventually(t, kept.Ready, time.Minute, time.Millisecond)
	require.Equal(t, []string{"2", "2"}, []string{s.result(kept), s.run("get:a")})
}

func TestCloseWaitsForAttempts(t *testing.T) {
	s := newStage(t, Options{})
	long := s.send("add:a long gate:g get:a")
	s.reach("g")
	short := s.waits("add:a get:a")
	go func() { <-s.closing; s.pass("g") }()
	require.NoError(t, s.Close())
	require.Equal(t, []string{"1", "2"}, []string{s.result(long), s.result(short)})
}

func TestFinalBackupRefusesARunningWrite(t *testing.T) {
	s := newStage(t, Options{})
	long := s.send("add:a long log:1 gate:g")
	s.reach("g")
	require.NoError(t, s.SetFinal(t.Context(), true))
	s.pass("g")
	require.Equal(t, "Unavailable", s.result(long))
	require.Equal(t, "0", call(t, s.Engine, "", "Account.Balance", "a", ""))
	require.Zero(t, s.lines.Load())
}

func TestLongTurnDelaysNoOtherProcess(t *testing.T) {
	s := newStage(t, Options{})
	s.run("start:add:a,long,gate:g start:add:a")
	s.reach("g")
	for i := 1; i <= 3; i++ {
		s.run("start:add:b")
		s.eventually("get:a get:b", fmt.Sprint("0 ", i))
	}
	dropped := make(chan error)
	go func() { dropped <- s.Drop(t.Context(), 1) }()
	s.pass("g")
	require.Equal(t, "NotFound", code(<-dropped), "the command waits for the turn")
	s.eventually("get:a", "2")
	s.counted(1, 0)
}

func TestEachRunDrawsTheSameNumbers(t *testing.T) {
	s := newStage(t, Options{Limits: runner.Limits{Bytes: 1 << 20}})
	drawn := map[string]bool{}
	same := func(runs int) {
		t.Helper()
		first := <-s.draws
		for range runs - 1 {
			require.Equal(t, first, <-s.draws)
		}
		require.False(t, drawn[first], "another task has drawn the number")
		drawn[first] = true
	}

	s.run("start:draw,long,get:a,gate:g,add:b") // a trial, a loss and a success
	s.reach("g")
	s.run("add:a")
	s.pass("g")
	s.reach("g")
	s.pass("g")
	same(3)

	s.run("start:draw,long,log:5000,add:b") // a trial, an attempt that is too large, and a run in place
	same(3)

	require.NoError(t, s.onExecutor(func(x *executor) error { // the first turn of a called process has a trial of its own
		fn := s.program.Func("Run")
		arguments, err := s.program.EncodeFrame(&script{fn: fn, text: "draw long add:b"})
		x.lastProcess++
		p := process.New(x.lastProcess, runner.Start{Func: fn, Arguments: arguments}, &execution.Request{}, x.now())
		if err == nil && !x.firstTurn(turnOf(p)) {
			x.changeProcess(processChange{after: p})
		}
		return err
	}))
	same(3)

	request := s.send("draw long get:a gate:h add:c")
	s.reach("h")
	s.run("add:a")
	s.pass("h")
	s.reach("h")
	s.pass("h")
	s.result(request)
	same(3)

	s.run("draw long log:5000 add:c")
	same(3)

	s.eventually("get:b", "3")
	require.NoError(t, s.onExecutor(func(x *executor) error {
		assert.Empty(t, x.turnDraws)
		return nil
	}))
}

func TestRecordsOfAPartitionStayInOrder(t *testing.T) {
	s := newStage(t, Options{})
	var inputs []standby.Input
	var replies []string
	for _, words := range []string{"long gate:g add:a", "", "get:a add:b", "long get:b"} {
		in := standby.Input{Cursor: []byte("at " + words), Reply: func(r execution.Response) []byte {
			replies = append(replies, text(r))
			return []byte("reply")
		}}
		if words != "" {
			in.Request = new(s.request("", "Run", words))
		}
		inputs = append(inputs, in)
	}
	go func() { s.reach("g"); s.run("add:c"); s.pass("g") }()
	l := &leading{Engine: s.Engine}
	require.NoError(t, l.Consume("partition", inputs))
	require.Equal(t, []string{`""`, "", `" 1"`, `" 1"`}, replies)
	cursor, err := l.Consumed("partition")
	require.NoError(t, err)
	require.Equal(t, "at long get:b", string(cursor))
}

func TestLongRequestDelaysNoLaterLineOfAStream(t *testing.T) {
	s := newStage(t, Options{})
	server := httptest.NewServer(gateway.NewHandler(s.program, nil, s.Engine))
	defer server.Close()
	const line = `{"id":%q,"method":"Run","arguments":[%q]}` + "\n"
	body := fmt.Sprintf(line+line, "long", "add:a long gate:g", "short", "add:b")
	resp, err := http.Post(server.URL+"/v1/requests", "application/x-ndjson", strings.NewReader(body))
	require.NoError(t, err)
	defer func() { require.NoError(t, resp.Body.Close()) }()
	lines := json.NewDecoder(resp.Body)
	next := func() string {
		var a struct{ ID string }
		require.NoError(t, lines.Decode(&a))
		return a.ID
	}
	require.Equal(t, "short", next())
	s.reach("g")
	s.pass("g")
	require.Equal(t, "long", next())
}
