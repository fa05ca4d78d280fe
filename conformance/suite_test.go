// This file tests parts of the suite: the list of tests, the report, the comparison of API descriptions, sessions, and
// the model of things.

package conformance

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"gopkg.in/yaml.v3"

	"github.com/stateful-entities/sfc/backends"
	"github.com/stateful-entities/sfc/backends/gateway"
	"github.com/stateful-entities/sfc/conformance/history"
	"github.com/stateful-entities/sfc/internal/testing/sample"
)

func TestTestsHaveNamesAndSentences(t *testing.T) {
	seen := map[string]bool{}
	for _, x := range Tests() {
		require.False(t, seen[x.Name], "two tests are named %q", x.Name)
		seen[x.Name] = true
		require.Regexp(t, `^[a-z_]+(/[a-z0-9_]+)+$`, x.Name)
		require.NotEmpty(t, x.Says, x.Name)
		require.Contains(t, []Set{Core, Extended}, x.Set, x.Name)
		require.NotNil(t, x.Run, x.Name)
	}
	require.Greater(t, len(seen), 200)
}

// unlucky is a target whose application does not start.
type unlucky struct{}

func (unlucky) Name() string                { return "unlucky" }
func (unlucky) Features() backends.Features { return backends.Features{backends.Queries} }
func (unlucky) Abilities() []Ability        { return nil }
func (unlucky) Start(context.Context, Settings) (Service, error) {
	return nil, errors.New("no <luck>")
}

func TestCanceledRunStops(t *testing.T) {
	sample.Builds(t)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	rec, seen := &recorder{ctx: ctx}, 0
	r := Run(rec, unlucky{}, Options{Seen: func(Test, Result) { seen++; cancel() }})
	require.Equal(t, 1, seen)
	require.Len(t, r.Results, 2)
	require.False(t, r.Passed())
	require.Contains(t, rec.log(), "the run was canceled during "+Tests()[1].Name)
}

func TestReportTellsFailuresAndSkips(t *testing.T) {
	sample.Builds(t)
	rec := &recorder{ctx: t.Context()}
	wanted := map[string]Outcome{"deadlines/passed": Failed, "atomicity/error": Skipped, "input/ids": Failed, "plain_go/cases/calls/and_or": Skipped}
	r := Run(rec, unlucky{}, Options{Command: "again", Seed: 7, Only: func(x Test) bool { return wanted[x.Name] != "" }})
	require.True(t, rec.failed())
	require.False(t, r.Passed())
	text, err := r.YAML()
	require.NoError(t, err)
	var back Report
	require.NoError(t, yaml.Unmarshal(text, &back))
	require.Equal(t, ReportSchema, back.Schema)
	require.Equal(t, Summary{Failed: 2, Skipped: 1}, back.Core)
	require.Equal(t, Summary{Skipped: 1}, back.Extended)
	require.Equal(t, "again", back.Command)
	require.EqualValues(t, 7, back.Seed)
	require.Regexp(t, `^[0-9a-f]{64}$`, back.Versions.Program)
	require.Len(t, back.Results, len(wanted))
	reasons := 0
	for _, x := range back.Results {
		require.Equal(t, wanted[x.Name], x.Outcome, x.Name)
		if x.Outcome == Skipped {
			require.NotEmpty(t, x.Reason)
		}
		if strings.Contains(x.Log, "no <luck>") {
			reasons++
		}
	}
	require.Equal(t, 1, reasons, "why the application does not start is told once")

	page, err := r.HTML()
	require.NoError(t, err)
	require.Contains(t, string(page), "no &lt;luck&gt;")
	require.Contains(t, string(page), "the target does not promise")
	require.NotContains(t, string(page), "http://", "the page needs nothing else")
}

func TestAnotherAPIIsRefused(t *testing.T) {
	sample.Builds(t)
	p, err := CompileApp()
	require.NoError(t, err)
	want, err := gateway.OpenAPI(p)
	require.NoError(t, err)
	require.NoError(t, sameAPI(want, want))

	change := func(edit func(paths, schemas map[string]any)) error {
		var doc map[string]any
		require.NoError(t, json.Unmarshal(want, &doc))
		edit(doc["paths"].(map[string]any), doc["components"].(map[string]any)["schemas"].(map[string]any))
		text, err := json.Marshal(doc)
		require.NoError(t, err)
		return sameAPI(want, text)
	}
	require.NoError(t, change(func(paths, schemas map[string]any) {}))
	require.ErrorContains(t, change(func(paths, schemas map[string]any) { delete(paths, "/v1/Audit") }), `it has no "/v1/Audit"`)
	require.ErrorContains(t, change(func(paths, schemas map[string]any) { paths["/v1/More"] = 1 }), `it has "/v1/More"`)
	require.ErrorContains(t, change(func(paths, schemas map[string]any) {
		for _, s := range schemas {
			s.(map[string]any)["type"] = "array"
		}
	}), "components.schemas.")
	require.Error(t, sameAPI(want, []byte("<html>")))
}

// TestSessionsSendOnce checks that a session reports each broken connection, also one that it has used before.
func TestSessionsSendOnce(t *testing.T) {
	var received atomic.Int64
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if received.Add(1)%2 == 0 {
			panic(http.ErrAbortHandler)
		}
		io.WriteString(w, `{"result": 1}`)
	}))
	defer server.Close()
	s := newSession(func() string { return server.URL }, "", false)
	for what, ask := range map[string]func() error{
		"call":  func() error { _, err := s.Call(t.Context(), To("F").With("r-1")); return err },
		"state": func() error { _, err := s.State(t.Context(), "T", "k"); return err },
		"raw": func() error {
			_, _, err := s.Raw(t.Context(), http.MethodPost, "/v1/F", http.Header{gateway.HeaderID: {"r-2"}}, nil)
			return err
		},
	} {
		before := received.Load()
		require.NoError(t, ask(), what)
		require.Error(t, ask(), what)
		require.Equal(t, before+2, received.Load(), what)
	}
}

// TestModelOfThings checks that the model accepts and rejects the right histories.
func TestModelOfThings(t *testing.T) {
	const key, unknown = "k", "?"
	op := func(method string, mark int, answer string, call, end time.Duration) history.RegisterOp {
		op := history.Op{Text: method, Answer: answer, Call: call, Return: end, Outcome: history.Done}
		if answer == unknown {
			op.Outcome = history.Unknown
		}
		return history.RegisterOp{Op: op, Registers: []int{0}, Do: func(marks []int) (answer string) {
			marks[0], answer = thing(marks[0], key, method, mark)
			return answer
		}}
	}
	for name, c := range map[string]struct {
		bad bool
		ops []history.RegisterOp
	}{
		"in order":              {false, []history.RegisterOp{op("NewThing", 1, `"k"`, 0, 1), op("Mark", 0, "1", 2, 3), op("Take", 0, "1", 4, 5), op("Has", 0, "false", 6, 7)}},
		"at once":               {false, []history.RegisterOp{op("NewThing", 1, `"k"`, 0, 9), op("Mark", 0, "NotFound", 1, 2), op("Mark", 0, "1", 3, 4)}},
		"unknown may have run":  {false, []history.RegisterOp{op("NewThing", 1, unknown, 0, 0), op("Mark", 0, "1", 10, 11)}},
		"unknown may not":       {false, []history.RegisterOp{op("NewThing", 1, unknown, 0, 0), op("Has", 0, "false", 10, 11)}},
		"two creators":          {true, []history.RegisterOp{op("NewThing", 1, `"k"`, 0, 9), op("NewThing", 2, `"k"`, 0, 9)}},
		"two removers":          {true, []history.RegisterOp{op("NewThing", 1, `"k"`, 0, 1), op("Take", 0, "1", 2, 9), op("Take", 0, "1", 2, 9)}},
		"used after its end":    {true, []history.RegisterOp{op("NewThing", 1, `"k"`, 0, 1), op("Take", 0, "1", 2, 3), op("SetMark", 5, "1", 4, 5)}},
		"not seen in real time": {true, []history.RegisterOp{op("NewThing", 1, `"k"`, 0, 1), op("Has", 0, "false", 2, 3)}},
		"lost mark":             {true, []history.RegisterOp{op("NewThing", 1, `"k"`, 0, 1), op("SetMark", 5, "1", 2, 3), op("Replace", 6, "[1,6]", 4, 5)}},
	} {
		t.Run(name, func(t *testing.T) {
			anomaly, err := history.CheckRegisters([]int{absent}, c.ops, patience)
			require.NoError(t, err)
			require.Equal(t, c.bad, anomaly != nil, "%v", anomaly)
		})
	}
}

func TestAnswersAreComparedByValue(t *testing.T) {
	require.Equal(t, normal(Answer{Value: json.RawMessage(`{"b": 1, "a": [1.0]}`)}), canonical(json.RawMessage(`{"a":[1.0],"b":1}`)))
	require.NotEqual(t, canonical(json.RawMessage(`9223372036854775807`)), canonical(json.RawMessage(`9223372036854775806`)))
	require.NotEqual(t, canonical(json.RawMessage(`null`)), canonical(json.RawMessage(`[]`)))
	require.Equal(t, "error LimitExceeded", NormalError("LimitExceeded", "steps"))
	require.NotEqual(t, NormalError("Panic", "a"), NormalError("Panic", "b"))
	require.NotEqual(t, normal(Answer{Code: "Application", Detail: "x"}), normal(Answer{Value: json.RawMessage(`"x"`)}))
}
