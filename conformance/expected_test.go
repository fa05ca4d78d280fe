// This file checks the expected results of the suite against plain Go, and updates them.

package conformance_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/conformance"
	"github.com/stateful-entities/sfc/conformance/driver"
	"github.com/stateful-entities/sfc/frontend/plain"
	"github.com/stateful-entities/sfc/internal/project/calls"
	"github.com/stateful-entities/sfc/internal/testing/sample"
)

// TestExpectedOfScripts runs the application's scripts with plain Go.
func TestExpectedOfScripts(t *testing.T) {
	sample.Slow(t, "it builds an oracle of its own")
	dir := t.TempDir()
	require.NoError(t, conformance.WriteApp(dir))
	out := filepath.Join(t.TempDir(), "oracle")
	require.NoError(t, plain.Build(t.Context(), plain.Options{Dir: dir, Patterns: []string{"./app"}, Out: out}))
	oracle := startProcess(t, out)
	scripts, err := filepath.Glob("app/*.txt")
	require.NoError(t, err)
	require.NotEmpty(t, scripts)
	for _, script := range scripts {
		t.Run(filepath.Base(script), func(t *testing.T) {
			text, err := os.ReadFile(script)
			require.NoError(t, err)
			requests, err := calls.Parse(script, text)
			require.NoError(t, err)
			c := &testCase{name: "app", script: requests}
			functions := oracle.ask(t, line{Request: driver.Request{Op: "describe", Program: conformance.AppModule + "/app"}}).Functions
			oracle.ask(t, line{Request: driver.Request{Op: "reset"}})
			got := playAt(t, oracle, conformance.AppModule+"/app", c, functions, 0)
			if sample.Update() {
				require.NoError(t, os.WriteFile(script, withAnswers(string(text), requests, got), 0o644))
				return
			}
			for _, r := range requests {
				require.NotNil(t, r.Want, "%s:%d expects nothing: run with SFC_UPDATE=1", r.File, r.Line)
			}
			checkScript(t, c, got)
		})
	}
}

// withAnswers returns a script in which each request is followed by its result.
func withAnswers(text string, requests []*calls.Request, got record) []byte {
	lines := strings.Split(text, "\n")
	for i, r := range requests {
		answer := normalJSON(value(got.answers[i].Results))
		if e := got.answers[i].Error; e != nil {
			answer = conformance.NormalError(e.Code, e.Message)
		}
		lines[r.Line-1] = fmt.Sprintf("%-60s => %s", r.Text, answer)
	}
	return []byte(strings.Join(lines, "\n"))
}

// answersFile contains the results for the language cases.
const answersFile = "cases/answers.json"

// An answerBook contains the expected results by case. With SFC_UPDATE=1 it is filled with the new ones.
type answerBook map[string]conformance.Answers

func readExpected(t *testing.T) answerBook {
	book := answerBook{}
	if !sample.Update() || *someCases != "" {
		text, err := os.ReadFile(answersFile)
		require.NoError(t, err)
		require.NoError(t, json.Unmarshal(text, &book))
	}
	return book
}

// check compares the expected results of a case with those of plain Go.
func (b answerBook) check(t *testing.T, c *testCase, got conformance.Answers) {
	if sample.Update() {
		b[c.name] = got
		return
	}
	want, ok := b[c.name]
	require.True(t, ok, "%s has no entry of this case: run SFC_UPDATE=1 go test ./conformance -run TestGenerated", answersFile)
	require.Equal(t, got.Requests, want.Requests, "%s is not what plain Go answers: run with SFC_UPDATE=1", answersFile)
	require.JSONEq(t, normalJSON(got.States), normalJSON(want.States))
}

// write writes the results of all cases if SFC_UPDATE is set. Results of removed cases are dropped.
func (b answerBook) write(t *testing.T) {
	if sample.Update() {
		text, err := json.MarshalIndent(b, "", " ")
		require.NoError(t, err)
		require.NoError(t, os.WriteFile(answersFile, append(text, '\n'), 0o644))
	}
}

// TestEveryCaseIsExpected checks that the suite has the same cases as the tests of the compiler, and results for
// each.
func TestEveryCaseIsExpected(t *testing.T) {
	all, err := conformance.Cases()
	require.NoError(t, err)
	cases := slices.DeleteFunc(allCases(t), func(c *testCase) bool { return strings.HasPrefix(c.name, "examples/") })
	require.Len(t, all, len(cases))
	book := readExpected(t)
	if !sample.Update() {
		require.Equal(t, len(cases), len(book), "%s is not of these cases: run SFC_UPDATE=1 go test ./conformance -run TestGenerated", answersFile)
	}
	for i, c := range cases {
		require.Equal(t, c.name, all[i].Name)
		if !sample.Update() {
			require.Len(t, book[c.name].Requests, len(c.script), "%s: run SFC_UPDATE=1 go test ./conformance -run TestGenerated", c.name)
		}
	}
}

// later is the delay of the second run of a script. Results that differ between the two runs depend on the time, so they
// are left out of the expected results.
const later = 1000 * (25*time.Hour + 7*time.Minute + 11*time.Second + 13*time.Millisecond)

// expected returns the results that are the same in two runs at different times.
func expected(a, b record) conformance.Answers {
	e := conformance.Answers{States: map[string]json.RawMessage{}}
	for i := range a.answers {
		text := normal(a.answers[i])
		if text != normal(b.answers[i]) {
			text = ""
		}
		e.Requests = append(e.Requests, text)
	}
	for _, typ := range slices.Sorted(maps.Keys(a.states)) {
		for key, state := range a.states[typ] {
			if normalJSON(state) == normalJSON(b.states[typ][key]) {
				e.States[typ+"/"+key] = json.RawMessage(normalJSON(state))
			}
		}
	}
	return e
}
