// This file tests that each request of a job takes effect once.

package bulk

import (
	"cmp"
	"context"
	"encoding/hex"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/http/api"
)

// A tester runs a job for User.Add several times.
type tester struct {
	*server
	Options
	t     *testing.T
	dir   string
	name  string
	now   time.Time
	limit int
}

func newTester(t *testing.T) *tester {
	x := &tester{server: newServer(t), t: t, dir: t.TempDir(), name: "job", now: time.Unix(1_800_000_000, 0)}
	x.Options = Options{Parallel: 1, Now: func() time.Time { return x.now }}
	return x
}

// open opens the job for rows such as "a,1 b,2".
func (x *tester) open(rows string) *Job {
	m := x.method(x.t, "User.Add")
	f := &File{Name: "f", Data: strings.NewReader("key,amount\n" + strings.ReplaceAll(rows, " ", "\n"))}
	j, err := Open(x.t.Context(), x.dir, x.name, m, x.limit, f.Requests(m))
	require.NoError(x.t, err)
	return j
}

// run runs the job, and returns its outcomes and its error as words. An outcome of an earlier run is in parentheses.
func (x *tester) run(rows string) string {
	j := x.open(rows)
	var words []string
	err := j.Run(x.t.Context(), x.Options, func(o Outcome) {
		word := cmp.Or(o.Code, "ok")
		if o.Earlier {
			word = "(" + word + ")"
		}
		words = append(words, word)
	})
	if err != nil {
		words = append(words, err.Error())
	}
	require.NoError(x.t, j.Close())
	return strings.Join(words, " ")
}

func (x *tester) want(rows, outcomes, effects string) {
	x.t.Helper()
	require.Equal(x.t, outcomes, x.run(rows))
	require.Equal(x.t, effects, x.taken())
}

// forget lets so much time pass that the server forgets all ids.
func (x *tester) forget() {
	x.now = x.now.Add(time.Hour)
	x.change(func() { clear(x.recorded) })
}

func TestRowsCountOnce(t *testing.T) {
	x := newTester(t)
	x.want("a,1 a,1 b,x c,3", "ok ok NotSent ok", "a[1] a[1] c[3]")
	x.want("c,3 b,2 a,1 a,1 a,1", "(ok) ok (ok) (ok) ok", "b[2] a[1]") // corrected, sorted and extended
	x.dir = t.TempDir()
	x.want("a,1 b,2", "ok ok", "") // without the journal
	x.change(func() { clear(x.recorded) })
	x.want("a,1 b,2", "(ok) (ok)", "a[1] b[2]") // a server with new data
	x.name = "other"
	x.want("a,1", "ok", "a[1]")
}

func TestMissingRows(t *testing.T) {
	x := newTester(t)
	missing := func(rows string) int {
		j := x.open(rows)
		require.NoError(t, j.Close())
		return j.Missing
	}
	x.run("a,1 a,1 b,2")
	require.Equal(t, 0, missing("b,2 c,3 a,1 a,1"))
	require.Equal(t, 2, missing("a,1 b,3"))
	x.run("a,1 b,3")
	require.Equal(t, 0, missing("a,1 b,3"), "the user has accepted this list")
}

// TestLimitSpansRuns selects as a backfill does whose method moves entities out of its filter.
func TestLimitSpansRuns(t *testing.T) {
	x := newTester(t)
	x.limit = 4
	x.want("a,1 b,1", "ok ok", "a[1] b[1]")
	x.want("b,1 c,1 d,1 e,1", "(ok) ok ok", "c[1] d[1]")
	x.want("e,1 f,1 g,1 h,1", "", "")
	x.limit = 5
	x.want("e,1 f,1 g,1 h,1", "ok", "e[1]")
}

func TestRetry(t *testing.T) {
	x := newTester(t)
	x.change(func() { x.retention, x.fail = "600", func(r api.Line) bool { return r.Key != "a" } })
	x.want("a,1 b,2 c,3", "ok Application Application", "a[1]")
	x.change(func() { x.fail = func(r api.Line) bool { return r.Key == "c" } })
	x.want("a,1 b,2 c,3", "(ok) (Application) (Application)", "")
	x.Retry = true
	x.want("a,1 b,2 c,3", "(ok) ok Application", "b[2]")
	x.change(func() { x.fail = nil })
	x.forget()
	x.Retry = false
	x.want("a,1 b,2 c,3", "(ok) (ok) (FailedEarlier)", "")
	x.Retry = true
	x.want("a,1 b,2 c,3", "(ok) (ok) ok", "c[3]")
}

// TestRefusalProvesNothing checks that a request that has run gets no new id after the server has refused to look at it.
func TestRefusalProvesNothing(t *testing.T) {
	x := newTester(t)
	x.Retry = true
	x.want("a,1", "ok", "a[1]")
	x.change(func() { x.refuse = func(api.Line) string { return "InvalidArgument" } })
	x.want("a,1", "InvalidArgument", "")
	x.want("a,1", "InvalidArgument", "")
	x.change(func() { x.refuse = nil })
	x.want("a,1", "(ok)", "")
}

func TestFailedMigrationAffectsOneRow(t *testing.T) {
	x := newTester(t)
	x.change(func() {
		x.retention = "600"
		x.refuse = func(r api.Line) string {
			return map[string]string{"b": "Unavailable User/b: a migration has failed: no"}[r.Key]
		}
	})
	x.want("a,1 b,2 c,3", "ok Unavailable ok", "a[1] c[3]")
	x.change(func() { x.refuse = nil })
	x.forget()
	x.want("a,1 b,2 c,3", "(ok) ok (ok)", "b[2]")
}

func TestForgottenIDs(t *testing.T) {
	x := newTester(t)
	x.change(func() {
		x.retention = "600"
		x.refuse = func(r api.Line) string { return map[string]string{"c": "PermissionDenied"}[r.Key] }
	})
	x.want("a,1 b,2 c,3 d,4", "ok ok f:4: PermissionDenied: no", "a[1] b[2]")
	j := x.open("b,2") // as if the job had been killed before the answer
	id, err := identify(x.name, "User.Add", "b", []int{2})
	require.NoError(t, err)
	id, err = identify(id[:], 0)
	require.NoError(t, err)
	require.NoError(t, j.journal.put(id, entry{State: sent, Sent: x.now.Unix()}))
	require.NoError(t, j.Close())

	x.forget()
	x.change(func() { x.refuse, x.retention = nil, "" }) // the data has moved to a target that forgets no further ids
	x.Retry = true
	x.want("a,1 b,2 c,3 d,4", "(ok) InDoubt ok ok", "c[3] d[4]")
}

func TestExpiredAnswers(t *testing.T) {
	x := newTester(t)
	x.want("a,1", "ok", "a[1]")
	x.change(func() { x.refuse = func(api.Line) string { return "Expired" } })
	x.want("a,1", "(ok)", "")
	x.dir = t.TempDir()
	x.want("a,1", "InDoubt", "")
}

func TestRowsOfAnEntityRunInOrder(t *testing.T) {
	x := newTester(t)
	x.Parallel = 64
	var rows []string
	for i := range 300 {
		rows = append(rows, fmt.Sprintf("%c,%d", 'a'+i/3%5, i))
	}
	require.Equal(t, strings.TrimSpace(strings.Repeat("ok ", 300)), x.run(strings.Join(rows, " ")))
	effects, last := strings.Fields(x.taken()), map[rune]int{}
	require.Len(t, effects, 300)
	for _, effect := range effects {
		var key rune
		var i int
		_, err := fmt.Sscanf(effect, "%c[%d]", &key, &i)
		require.NoError(t, err)
		require.GreaterOrEqual(t, i, last[key])
		last[key] = i
	}
}

func TestRateHoldsRequestsBack(t *testing.T) {
	x := newTester(t)
	x.Rate = 0.001
	j := x.open("a,1 b,2")
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	require.ErrorIs(t, j.Run(ctx, x.Options, func(Outcome) { time.AfterFunc(50*time.Millisecond, interrupt) }), context.Canceled)
	require.NoError(t, j.Close())
	require.Equal(t, "a[1]", x.taken())
	x.want("a,1 b,2", "(ok) ok", "b[2]") // what is done does not count against the rate
}

// TestJournalOfFormat1 goes on with a job from a stored journal. The sample has a key in hexadecimal and a value on each line, and never changes.
func TestJournalOfFormat1(t *testing.T) {
	x := newTester(t)
	text, err := os.ReadFile("testdata/journal-1.txt")
	require.NoError(t, err)
	j := x.open("")
	for line := range strings.Lines(string(text)) {
		digits, value, _ := strings.Cut(line, " ")
		key, err := hex.DecodeString(digits)
		require.NoError(t, err)
		require.NoError(t, j.journal.db.Set(key, []byte(value), pebble.Sync))
	}
	require.NoError(t, j.Close())
	x.forget()
	x.Retry = true
	x.want("a,1 b,2 c,3", "(ok) InDoubt ok", "c[3]")
	x.change(func() { require.Equal(t, map[string]string{"bulk-rvURKchUTdQLptbi-3cTmhTF-2": ""}, x.recorded) })

	j = x.open("")
	require.NoError(t, j.journal.store([]byte{keyHead}, head{Format: 2}, pebble.Sync))
	require.NoError(t, j.Close())
	_, err = Open(t.Context(), x.dir, x.name, j.method, 0, nil)
	require.ErrorContains(t, err, "it has format 2, and this sfc reads format 1")
}

func TestAStoppedProcessKeepsItsID(t *testing.T) {
	x := newTester(t)
	x.Retry = true
	ids := map[string]bool{}
	x.refuse = func(r api.Line) string {
		ids[r.ID] = true
		return "Panic why (process 1 has stopped: after `sfc ps retry 1`, ask again with the same id)"
	}
	x.want("a,1", "Panic", "")
	x.want("a,1", "Panic", "")
	require.Len(t, ids, 1)
}
