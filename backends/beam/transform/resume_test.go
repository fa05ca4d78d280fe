// This file tests runs that continue from the state file of an earlier one.

package transform_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/apache/beam/sdks/v2/go/pkg/beam"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/beam/transform"
	wallets "github.com/stateful-entities/sfc/examples/pipeline/walletsbeam"
	compiled "github.com/stateful-entities/sfc/examples/pipeline/walletsbeam/wallets"
	"github.com/stateful-entities/sfc/internal/testing/sample"
	"github.com/stateful-entities/sfc/runner"
)

// resumable returns the example's program without its option group-separator. edits are pairs of
// old and new text, which are replaced in the program's IR. The program has unusual limits, so that
// it is registered under a name of its own.
func resumable(t *testing.T, edits ...string) *transform.Program {
	text, err := os.ReadFile("../../../examples/pipeline/walletsbeam/program.ir.json")
	require.NoError(t, err)
	edited := strings.NewReplacer(edits...).Replace(string(text))
	return transform.Register(compiled.Program(), runner.Limits{Steps: 2e6}, nil).WithIR([]byte(edited))
}

// resume runs requests with the state files that o names, and returns the outputs.
func resume(t *testing.T, requests []transform.Request, o transform.Options) outputs {
	t.Helper()
	got, err := try(t, resumable(t), func(s beam.Scope) beam.PCollection { return beam.CreateList(s, requests) }, o)
	require.NoError(t, err)
	return got
}

func TestSeveralRunsEqualOne(t *testing.T) {
	for i, o := range []transform.Options{{Separator: "/"}, {OneGroup: true}, {}} {
		random := sample.Rand(t, uint64(i))
		requests, want, _ := randomRequests(random, 10)
		for i := range requests {
			requests[i].Line, requests[i].Time = int64(i+1), time.Unix(int64(i/3), 7)
		}
		one := resume(t, requests, o)
		if o != (transform.Options{}) { // without a grouping, payments between wallets fail
			require.Equal(t, want, one.results())
		}

		// Split the requests into several runs. The first run and one other run have no requests. The
		// last run has at most one, so it leaves most groups untouched.
		cut, end := random.IntN(len(requests)), len(requests)
		cuts := []int{0, 0, cut, cut, random.IntN(end), random.IntN(end), end - 1, end}
		slices.Sort(cuts)
		var several outputs
		for j := range len(cuts) - 1 {
			o.StatesFrom, o.StatesTo = o.StatesTo, filepath.Join(t.TempDir(), "states")
			got := resume(t, requests[cuts[j]:cuts[j+1]], o)
			several.responses = append(several.responses, got.responses...)
			several.changes = append(several.changes, got.changes...)
			several.states = got.states
		}
		slices.SortStableFunc(several.changes, func(a, b transform.Change) int { return strings.Compare(a.Key, b.Key) })
		one.counters = nil
		require.Equal(t, one, several, "cuts %v", cuts)
	}
}

func TestLargeAndEmptiedGroupsAreCarried(t *testing.T) {
	requests := []transform.Request{wallets.NewWallet(eva.Key, 1), wallets.Merge(eva, eva)}
	note := strings.Repeat("x", 200_000)
	for i := range 5 {
		w := wallets.Wallet(fmt.Sprint("chess/", i))
		requests = append(requests, wallets.NewWallet(w.Key, i), w.Annotate(note))
	}
	file := filepath.Join(t.TempDir(), "states")
	first, err := try(t, resumable(t), bounded(t, requests), transform.Options{Separator: "/", StatesTo: file})
	require.NoError(t, err)
	require.Len(t, first.states, 5)
	second := resume(t, []transform.Request{wallets.NewWallet(eva.Key, 2)}, transform.Options{Separator: "/", StatesFrom: file})
	require.Equal(t, first.states, second.states[:5])
	require.EqualValues(t, 3, second.states[5].Sequence)
}

// TestStoredStateFile reads a sample file in version 1 of the format. Do not regenerate the sample.
func TestStoredStateFile(t *testing.T) {
	const file = "testdata/states-v1.bin"
	day := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	paid, refused := ann.Pay(ben, 30).WithID("paid").At(day), ann.Pay(ben, 80).WithID("refused").At(day)
	if _, err := os.Stat(file); errors.Is(err, os.ErrNotExist) && sample.Update() {
		requests := bounded(t, []transform.Request{wallets.NewWallet(ann.Key, 100), wallets.NewWallet(ben.Key, 5), paid, refused})
		_, err := try(t, resumable(t), requests, transform.Options{Separator: "/", StatesTo: file})
		require.NoError(t, err)
	}
	requests := bounded(t, []transform.Request{paid, refused, ben.Deposit(1)})
	got, err := try(t, resumable(t), requests, transform.Options{Separator: "/", StatesFrom: file})
	require.NoError(t, err)
	require.Equal(t, []string{"null again", "Application again", "36"}, got.results())
	require.Equal(t, "insufficient funds", got.responses[1].Error.Message)
	state := `{"Owner":"chess/ann","Balance":70,"Paid":"2026-01-01T00:00:00Z","Note":""}`
	require.Equal(t, transform.Change{Type: "Wallet", Key: ann.Key, State: []byte(state), Sequence: 3, Time: day, ID: "paid"}, got.states[0])
	require.EqualValues(t, 4, got.states[1].Sequence)
}

func TestRefusedStateFiles(t *testing.T) {
	const file = "testdata/states-v1.bin"
	refuse := func(want string, p *transform.Program, o transform.Options) {
		t.Helper()
		o.StatesTo = filepath.Join(t.TempDir(), "states")
		got, err := try(t, p, bounded(t, []transform.Request{ann.Deposit(1)}), o)
		require.ErrorContains(t, err, want)
		require.ErrorContains(t, err, fmt.Sprintf("state file %q", o.StatesFrom))
		require.Empty(t, got.responses)
		require.NoFileExists(t, o.StatesTo)
	}
	o := transform.Options{Separator: "/", StatesFrom: file}
	refuse("field Note", resumable(t, `"Note"`, `"Remark"`), o)
	other := transform.Register(&runner.Program{ID: "example.com/other", Name: "other"}, runner.Limits{}, nil)
	refuse("belongs to the program", other.WithIR([]byte("{}")), o)
	refuse(`written with --group-separator="/", and this run has --group=all`, resumable(t),
		transform.Options{OneGroup: true, StatesFrom: file})

	o.StatesFrom = filepath.Join(t.TempDir(), "states")
	refuse("open ", resumable(t), o)
	text, err := os.ReadFile(file)
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(o.StatesFrom, text[:len(text)-1], 0o600))
	refuse("truncated", resumable(t), o)
}

func TestInvalidStateOptions(t *testing.T) {
	_, s := beam.NewPipelineWithRoot()
	text, stream := beam.Create(s, ""), unbounded(t, []transform.Request{ann.State()})(s)
	const file = "testdata/states-v1.bin"
	for _, x := range []struct {
		want     string
		program  *transform.Program
		input    beam.PCollection
		from, to string
	}{
		{"need bounded input", resumable(t), stream, file, ""},
		{"need bounded input", resumable(t), stream, "", "new"},
		{"would overwrite", resumable(t), text, "new", "new"},
		{"would overwrite", resumable(t), text, file, "./" + file},
		{"compile it again", ungrouped, text, file, ""},
	} {
		func() {
			defer func() { require.Contains(t, fmt.Sprint(recover()), x.want) }()
			x.program.Apply(s, x.input, transform.Options{StatesFrom: x.from, StatesTo: x.to})
		}()
	}
}
