// This file tests the transform on Prism, with the program of examples/pipeline.

package transform_test

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
	"unicode/utf16"

	"github.com/apache/beam/sdks/v2/go/pkg/beam"
	"github.com/apache/beam/sdks/v2/go/pkg/beam/core/graph/window"
	"github.com/apache/beam/sdks/v2/go/pkg/beam/log"
	"github.com/apache/beam/sdks/v2/go/pkg/beam/testing/passert"
	"github.com/apache/beam/sdks/v2/go/pkg/beam/testing/teststream"
	"github.com/apache/beam/sdks/v2/go/pkg/beam/transforms/stats"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/beam/pipeline"
	"github.com/stateful-entities/sfc/backends/beam/transform"
	wallets "github.com/stateful-entities/sfc/examples/pipeline/walletsbeam"
	compiled "github.com/stateful-entities/sfc/examples/pipeline/walletsbeam/wallets"
	"github.com/stateful-entities/sfc/internal/testing/sample"
	"github.com/stateful-entities/sfc/runner"
)

func TestMain(m *testing.M) {
	for _, f := range []any{collect{}, clubs{}, appendTo{}, sameDeposit{}, pipeline.All{}} {
		beam.RegisterDoFn(reflect.TypeOf(f))
	}
	beam.RegisterFunction(one)
	log.LogLevel = "error"
	wallets.Init()
	os.Exit(m.Run())
}

// outputs are the elements that a pipeline has produced, in the order of their lines.
type outputs struct {
	responses       []transform.Response
	changes, states []transform.Change
	rejected        []transform.Rejection
	counters        map[string]int64
}

var collected struct {
	sync.Mutex
	outputs
}

type collect struct{ Final bool }

func (f *collect) ProcessElement(element beam.T) {
	collected.Lock()
	defer collected.Unlock()
	switch e := element.(type) {
	case transform.Response:
		collected.responses = append(collected.responses, e)
	case transform.Rejection:
		collected.rejected = append(collected.rejected, e)
	case transform.Change:
		if f.Final {
			collected.states = append(collected.states, e)
		} else {
			collected.changes = append(collected.changes, e)
		}
	}
}

// ungrouped is the example's program without its option group-separator.
var ungrouped = transform.Register(compiled.Program(), runner.Limits{}, nil)

type source = func(beam.Scope) beam.PCollection

func run(t *testing.T, from source, o transform.Options) outputs {
	t.Helper()
	got, err := try(t, ungrouped, from, o)
	require.NoError(t, err)
	return got
}

// try is like run, but takes any program, and returns the error of the pipeline.
func try(t *testing.T, program *transform.Program, from source, o transform.Options) (outputs, error) {
	p, s := beam.NewPipelineWithRoot()
	out := program.Apply(s, from(s), o)
	for i, elements := range []beam.PCollection{out.Responses, out.Rejected, out.Changes, out.States} {
		if elements.IsValid() {
			beam.ParDo0(s, &collect{Final: i == 3}, elements)
		}
	}
	collected.outputs = outputs{counters: map[string]int64{}}
	result, err := wallets.Run(t.Context(), p)
	got := collected.outputs
	if err != nil {
		return got, err
	}
	for _, c := range result.Metrics().AllMetrics().Counters() {
		got.counters[c.Name()] += c.Result()
	}
	slices.SortStableFunc(got.responses, func(a, b transform.Response) int { return cmp.Compare(a.Line, b.Line) })
	slices.SortFunc(got.rejected, func(a, b transform.Rejection) int { return cmp.Compare(a.Line, b.Line) })
	for _, list := range [][]transform.Change{got.changes, got.states} {
		slices.SortFunc(list, func(a, b transform.Change) int {
			return cmp.Or(cmp.Compare(a.Key, b.Key), cmp.Compare(a.Sequence, b.Sequence))
		})
	}
	return got, nil
}

// results returns the result or the code of each response.
func (o outputs) results() (all []string) {
	for _, r := range o.responses {
		text := string(r.Result)
		if r.Error != nil {
			text = r.Error.Code
		}
		if r.Repeated {
			text += " again"
		}
		all = append(all, text)
	}
	return all
}

func lineOf(t *testing.T, r transform.Request, index int) string {
	r.Line = int64(index + 1)
	text, err := json.Marshal(r)
	require.NoError(t, err)
	return string(text)
}

// bounded returns a source of numbered requests.
func bounded(_ *testing.T, requests []transform.Request) source {
	requests = slices.Clone(requests)
	for i := range requests {
		requests[i].Line = int64(i + 1)
	}
	slices.Reverse(requests)
	return func(s beam.Scope) beam.PCollection { return beam.CreateList(s, requests) }
}

// unbounded returns a source of numbered requests whose event times are a second apart. The watermark follows them.
func unbounded(t *testing.T, requests []transform.Request) source {
	c := teststream.NewConfig()
	for i, r := range requests {
		require.NoError(t, c.AddElements(int64(i+1)*1000, lineOf(t, r, i)))
		require.NoError(t, c.AdvanceWatermark(int64(i+1)*1000))
	}
	require.NoError(t, c.AdvanceWatermarkToInfinity())
	return func(s beam.Scope) beam.PCollection { return teststream.Create(s, c) }
}

func onBoth(t *testing.T, test func(t *testing.T, from func(...transform.Request) source)) {
	for name, from := range map[string]func(*testing.T, []transform.Request) source{"bounded": bounded, "unbounded": unbounded} {
		t.Run(name, func(t *testing.T) { test(t, func(requests ...transform.Request) source { return from(t, requests) }) })
	}
}

var ann, ben, eva = wallets.Wallet("chess/ann"), wallets.Wallet("chess/ben"), wallets.Wallet("choir/eva")

func TestGroups(t *testing.T) {
	onBoth(t, func(t *testing.T, from func(...transform.Request) source) {
		requests := from(
			wallets.NewWallet(ann.Key, 10), wallets.NewWallet(ben.Key, 0), wallets.NewWallet(eva.Key, 0), wallets.NewWallet("chess", 0),
			ann.Pay(ann, 1), ann.Pay(ben, 1), ann.Pay(wallets.Wallet("chess"), 1), ann.Pay(eva, 1),
			ann.Pay(wallets.Wallet("chess/nobody"), 1), ann.Pay(wallets.Wallet("choir/nobody"), 1),
			wallets.Merge(ben, ann), ben.Deposit(0), ann.Deposit(0),
		)
		const outside = transform.OutsideGroup
		for o, want := range map[transform.Options][]string{
			{}:               {"null", outside, outside, outside, outside, outside, outside, "0", "10"},
			{Separator: "/"}: {"null", "null", "null", outside, "NotFound", outside, "null", "NotFound", "9"},
			{OneGroup: true}: {"null", "null", "null", "null", "NotFound", "NotFound", "null", "NotFound", "8"},
		} {
			got := run(t, requests, o)
			require.Equal(t, want, got.results()[4:], "%+v", o)
			if o.Separator != "" {
				require.Contains(t, got.responses[7].Error.Message, `Wallet/choir/eva is in the group "choir", and the request runs in the group "chess"`)
				require.Regexp(t, `wallets\.go:\d+$`, got.responses[7].Error.At)
			}
		}
	})
}

func TestIDs(t *testing.T) {
	onBoth(t, func(t *testing.T, from func(...transform.Request) source) {
		got := run(t, from(
			wallets.NewWallet(ann.Key, 0).WithID("new"), wallets.NewWallet(ann.Key, 0).WithID("new"), wallets.NewWallet(ann.Key, 0),
			ann.Pay(ann, 5).WithID("fails"), ann.Deposit(5).WithID("d"), ann.Deposit(5).WithID("d"), ann.Pay(ann, 5).WithID("fails"),
			transform.Request{ID: "d", Method: "Wallet.Deposit", Key: ann.Key, Arguments: []byte(`{"amount": 5}`)},
			ann.Deposit(6).WithID("d"), ann.Deposit(1), ann.Deposit(1), wallets.NewWallet(eva.Key, 0).WithID("d"),
		), transform.Options{})
		require.Equal(t, []string{
			`"chess/ann"`, `"chess/ann" again`, "AlreadyExists", "Application", "5", "5 again", "Application again", "5 again", "InvalidArgument", "6", "7", `"choir/eva"`,
		}, got.results())
		require.Equal(t, "ErrFunds", got.responses[6].Error.Errors)
		require.Len(t, got.changes, 5)
		require.Equal(t, map[string]int64{"requests": 12, "failed": 3, "repeated": 4}, got.counters)
	})
}

func TestIDsExpire(t *testing.T) {
	requests := []transform.Request{wallets.NewWallet(ann.Key, 0)}
	for range 9 {
		requests = append(requests, ann.Deposit(1).WithID("d"))
	}
	got := run(t, unbounded(t, requests), transform.Options{Horizon: 4500 * time.Millisecond}).results()
	require.Equal(t, []string{"1", "1 again", "1 again", "1 again", "1 again"}, got[1:6], "within the horizon")
	require.Equal(t, "2 again", got[9])
}

func TestBoundedOrder(t *testing.T) {
	at := func(hour int) time.Time { return time.Date(2026, 1, 1, hour, 0, 0, 0, time.FixedZone("", 3600)) }
	got := run(t, bounded(t, []transform.Request{
		ann.Deposit(1).At(at(5)), ann.Deposit(10), wallets.NewWallet(ann.Key, 0).At(at(1)), ann.Deposit(100).At(at(5)), ann.Pay(ann, 0).At(at(2)), ann.Deposit(1000),
	}), transform.Options{NoChanges: true})
	require.Equal(t, []string{"1001", "1011", `"chess/ann"`, "1111", "null", "1000"}, got.results())
	require.Empty(t, got.changes)
	require.JSONEq(t, `{"Owner":"chess/ann","Balance":1111,"Paid":"2026-01-01T01:00:00Z","Note":""}`, string(got.states[0].State))

	got = run(t, func(s beam.Scope) beam.PCollection { // without places
		return beam.Create(s, ann.Deposit(1).WithID("c"), ann.Deposit(10).WithID("b"), wallets.NewWallet(ann.Key, 0).WithID("a"))
	}, transform.Options{})
	require.ElementsMatch(t, []string{`"chess/ann"`, "10", "11"}, got.results())
	require.Equal(t, time.Unix(0, 0).UTC(), got.responses[0].Time)
}

// randomRequests returns random requests for the wallets of the given number of clubs. It also
// returns the expected results and final balances, which it computes with a map as the model.
func randomRequests(random *rand.Rand, clubs int) (requests []transform.Request, want []string, balances map[string]int) {
	balances = map[string]int{}
	for i := range 400 {
		club := random.IntN(clubs)
		a, b := wallets.Wallet(fmt.Sprint(club, "/", random.IntN(8))), wallets.Wallet(fmt.Sprint(club, "/", random.IntN(8)))
		_, hasA := balances[a.Key]
		_, hasB := balances[b.Key]
		amount := random.IntN(50)
		r, result := a.Pay(b, amount), "null"
		switch kind := random.IntN(8); {
		case !hasA:
			r, result, balances[a.Key] = wallets.NewWallet(a.Key, 60), `"`+a.Key+`"`, 60
		case kind == 0:
			r = a.Annotate(strings.Repeat("x", random.IntN(3000)))
		case kind == 1 && hasB && a.Key != b.Key:
			r = wallets.Merge(a, b)
			balances[b.Key] += balances[a.Key]
			delete(balances, a.Key)
		case kind == 2:
			balances[a.Key] += amount
			r, result = a.Deposit(amount), fmt.Sprint(balances[a.Key])
		case amount > balances[a.Key]:
			result = "Application"
		case !hasB:
			result = "NotFound"
		default:
			balances[a.Key] -= amount
			balances[b.Key] += amount
		}
		if requests, want = append(requests, r.WithID(fmt.Sprint(i))), append(want, result); random.IntN(5) == 0 {
			j := len(requests) - 1 - random.IntN(min(20, len(requests)))
			requests, want = append(requests, requests[j]), append(want, strings.TrimSuffix(want[j], " again")+" again")
		}
	}
	return requests, want, balances
}

// TestRandomRequests uses groups that grow too large to fit into their heads (see stream.Head).
func TestRandomRequests(t *testing.T) {
	requests, want, balances := randomRequests(sample.Rand(t, 0), 2)
	last := func(changes []transform.Change) map[string]int {
		found := map[string]int{}
		for _, c := range changes {
			var w wallets.WalletState
			if delete(found, c.Key); !c.Deleted {
				require.NoError(t, json.Unmarshal(c.State, &w))
				found[c.Key] = w.Balance
			}
		}
		return found
	}
	onBoth(t, func(t *testing.T, from func(...transform.Request) source) {
		got := run(t, from(requests...), transform.Options{Separator: "/", Horizon: 200 * time.Second})
		require.Equal(t, want, got.results())
		require.Equal(t, balances, last(got.changes))
		if strings.HasSuffix(t.Name(), "/bounded") {
			require.Equal(t, balances, last(got.states))
		}
	})
}

func fileOf(t *testing.T, name string, text []byte) source {
	file := filepath.Join(t.TempDir(), name)
	require.NoError(t, os.WriteFile(file, text, 0o644))
	return func(s beam.Scope) beam.PCollection { return wallets.ReadLines(s, file) }
}

func TestRejected(t *testing.T) {
	bad := [][2]string{
		{`nonsense`, "want a JSON object"},
		{`[1]`, "want a JSON object"},
		{`{}`, "has no method"},
		{`{"method":"Wallet.Deposit","key":"a","arguments":[1],"time":1767225600}`, `the member "time" is a number`},
		{`{"method":"Wallet.Deposit","key":"a","args":[1]}`, `unknown field "args"`},
		{`{"method":"Wallet.Deposit","key":"a","arguments":[1],"time":"today"}`, `the time is "today"`},
		{`{"method":"Wallet.Deposit","key":"a","arguments":[1]} {}`, "a line of its own"},
		{`{"method":"Wallet.Deposit","key":"a` + "\xe9" + `","arguments":[1]}`, "not valid UTF-8"},
		{`{"method":"Wallet.Deposit","key":"a\ud800","arguments":[1]}`, "half a surrogate pair"},
		{`{"method":"Wallet.Deposti","key":"a","arguments":[1]}`, "Wallet.Deposit"},
		{`{"method":"Wallet.Deposit","arguments":[1]}`, "key is empty"},
		{`{"method":"Wallet.Deposit","key":1.5,"arguments":[1]}`, "want a string or an integer"},
		{`{"method":"Wallet.Deposit","key":"a","arguments":["one"]}`, "amount: want an integer"},
		{`{"method":"Wallet.Deposit","key":"a","arguments":[1],"id":"a b"}`, "visible ASCII"},
		{`{"method":"NewWallet","key":"a","arguments":["a",1]}`, "leave out the key"},
		{`{"kind":"state","method":"Purse","key":"a"}`, `no entity type "Purse"`},
		{`{"kind":"probe","method":"Wallet","key":"a"}`, `the kind is "probe"`},
	}
	var text string
	for _, b := range bad {
		text += b[0] + "\n"
	}
	text += "\n" + `{"id":1,"method":"NewWallet","arguments":["7",1],"time":"2026-01-01 10:00:00+0200"}` + "\n" +
		`{"method":"Wallet.Deposit","key":7,"arguments":[1],"time":"2026-01-01T09:00:00.5Z"}`
	got := run(t, fileOf(t, "requests.ndjson", []byte(text)), transform.Options{})
	require.Equal(t, []string{`"7"`, "2"}, got.results())
	require.EqualValues(t, len(bad), got.counters["rejected"])
	for i, b := range bad {
		require.Equal(t, []any{int64(i + 1), b[0]}, []any{got.rejected[i].Line, got.rejected[i].Record})
		require.Contains(t, got.rejected[i].Reason, b[1])
	}

	got = run(t, bounded(t, []transform.Request{transform.NewRequest("Wallet.Deposit", "a", math.NaN())}), transform.Options{})
	require.Contains(t, got.rejected[0].Reason, `no JSON form: "unsupported value: NaN"`)

	binary := []transform.Request{wallets.NewWallet("a\xc8", 1), wallets.Wallet("a\xc8").Deposit(1)}
	binary = append(binary, transform.NewRequest("NewWallet", "", transform.Ref[string]{Key: "a\xc8"}, 1))
	got = run(t, bounded(t, binary), transform.Options{})
	require.Len(t, got.rejected, len(binary))
	for _, r := range got.rejected {
		require.Contains(t, r.Reason, "UTF-8")
	}
}

func TestFilesAsPeopleSaveThem(t *testing.T) {
	text := lineOf(t, wallets.NewWallet("é", 1), 0) + "\n" + lineOf(t, wallets.Wallet("é").Deposit(2), 0) + "\n"
	var wide []byte
	for _, unit := range utf16.Encode([]rune("\ufeff" + text)) {
		wide = append(wide, byte(unit), byte(unit>>8))
	}
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	_, _ = w.Write([]byte(text)) // to memory
	require.NoError(t, w.Close())
	for name, data := range map[string]string{
		"windows": "\ufeff" + strings.ReplaceAll(text, "\n", "\r\n") + "\x1a", "mac": strings.ReplaceAll(text, "\n", "\r"), "wide": string(wide), "packed.gz": packed.String(),
	} {
		got := run(t, fileOf(t, name, []byte(data)), transform.Options{})
		require.Equal(t, []string{`"é"`, "3"}, got.results(), name)
		require.Empty(t, got.rejected, name)
	}
}

func TestWindowsDoNotDivideEntities(t *testing.T) {
	from := unbounded(t, []transform.Request{wallets.NewWallet(ann.Key, 1), ann.Deposit(1), ann.State()})
	got := run(t, func(s beam.Scope) beam.PCollection {
		return beam.WindowInto(s, window.NewFixedWindows(time.Second), from(s))
	}, transform.Options{})
	require.Contains(t, got.results()[2], `"Balance":2`)
	require.Equal(t, time.Unix(3, 0).UTC(), got.responses[2].Time, "a request without a time has that of its element")
}

// TestOutputsCanBeWindowed checks that the outputs of bounded input are not late, although their times are those of the requests.
func TestOutputsCanBeWindowed(t *testing.T) {
	var requests []transform.Request
	for i := range 3000 {
		requests = append(requests, wallets.NewWallet(fmt.Sprint(i), 0).At(time.Date(2026, 1, 1+i%3, 12, 0, 0, 0, time.UTC)))
	}
	p, s := beam.NewPipelineWithRoot()
	changes := wallets.Apply(s, bounded(t, requests)(s), wallets.Options{}).Changes
	perDay := stats.SumPerKey(s, beam.ParDo(s, one, beam.WindowInto(s, window.NewFixedWindows(24*time.Hour), changes)))
	passert.Equals(s, beam.WindowInto(s, window.NewGlobalWindows(), beam.DropKey(s, perDay)), 1000, 1000, 1000)
	_, err := wallets.Run(t.Context(), p)
	require.NoError(t, err)
}

func one(c transform.Change) (string, int) { return c.Type, 1 }

func TestInvalidArguments(t *testing.T) {
	_, s := beam.NewPipelineWithRoot()
	text := beam.Create(s, "")
	for want, apply := range map[string]func(){
		"exclude each other": func() { wallets.Apply(s, text, wallets.Options{OneGroup: true, Separator: "/"}) },
		"want at least 1ms":  func() { wallets.Apply(s, text, wallets.Options{Horizon: -1}) },
		"type int":           func() { wallets.Apply(s, beam.Create(s, 1), wallets.Options{}) },
		"sliding windows": func() {
			wallets.Apply(s, beam.WindowInto(s, window.NewSlidingWindows(time.Second, time.Minute), text), wallets.Options{})
		},
	} {
		func() {
			defer func() { require.Contains(t, fmt.Sprint(recover()), want) }()
			apply()
		}()
	}
}
