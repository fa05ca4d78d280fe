// This file runs cases as plain Go (the oracle) and compares results.

package conformance_test

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"go/token"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/conformance"
	"github.com/stateful-entities/sfc/conformance/driver"
	"github.com/stateful-entities/sfc/frontend"
	"github.com/stateful-entities/sfc/frontend/plain"
	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/internal/project/calls"
)

// A record is the result of running a script.
type record struct {
	answers []driver.Answer // one per request
	states  map[string]map[string]json.RawMessage
}

// describe asks the oracle for the functions of a program.
func describe(t testing.TB, oracle *process, c *testCase) map[string][]parameter {
	return oracle.ask(t, line{Request: driver.Request{Op: "describe", Program: "cases/" + c.name}}).Functions
}

// acceptsCopies reports whether the source contains //sfc:copy. The results of such a program may depend on whether calls
// between entities copy values or share them.
func (c *testCase) acceptsCopies() bool { return c.contains("//sfc:copy") }

func (c *testCase) contains(part string) bool {
	for _, text := range c.files {
		if strings.Contains(text, part) {
			return true
		}
	}
	return false
}

// startOracle builds and starts the oracle with all cases.
func startOracle(t testing.TB, dir string, cases []*testCase) *process {
	out := filepath.Join(t.TempDir(), "oracle")
	stacks := map[token.Position][]string{}
	for _, c := range cases {
		if c.name == "processes/transactions_by_call" { // types do not tell its transactions; its script has the expected results
			r, err := frontend.Compile(frontend.Options{Dir: dir, Pattern: "./" + c.name})
			require.NoError(t, err)
			stacks = r.Stacks
		}
	}
	require.NoError(t, buildOracle(dir, out, cases, stacks))
	return startProcess(t, out)
}

func buildOracle(dir, out string, cases []*testCase, stacks map[token.Position][]string) error {
	var patterns []string
	outside := []string{outsidePath}
	for _, c := range cases {
		patterns = append(patterns, "./"+c.name)
		if c.hasSDK() {
			outside = append(outside, "cases/"+c.name+"/sdk")
		}
	}
	return plain.Build(context.Background(), plain.Options{Dir: dir, Patterns: slices.Compact(patterns), Out: out, Outside: outside, Stacks: stacks})
}

func runPlain(t testing.TB, oracle *process, c *testCase, functions map[string][]parameter, copies bool) record {
	return runPlainAt(t, oracle, c, functions, copies, 0)
}

// runPlainAt runs a script on the oracle as if it were later.
func runPlainAt(t testing.TB, oracle *process, c *testCase, functions map[string][]parameter, copies bool, later time.Duration) record {
	program := "cases/" + c.name
	oracle.ask(t, line{Request: driver.Request{Op: "reset"}})
	oracle.ask(t, line{Request: driver.Request{Op: "copy"}, On: copies})
	return playAt(t, oracle, program, c, functions, later)
}

func play(t testing.TB, p *process, program string, c *testCase, functions map[string][]parameter) record {
	return playAt(t, p, program, c, functions, 0)
}

// playAt runs a script as if it were later. It does not repeat requests with the same id, because recorded responses
// are tested with the backends.
func playAt(t testing.TB, p *process, program string, c *testCase, functions map[string][]parameter, later time.Duration) record {
	var r record
	known := map[string]driver.Answer{}
	changes := map[string]bool{} // the ids of processes, whose answers change
	ids := (&conformance.Case{Script: c.script}).IDs()
	var advanced time.Duration
	pause := time.Second + later/1000 // other intervals between requests
	if slices.ContainsFunc(c.script, func(r *calls.Request) bool { return r.Advance != nil }) {
		pause = 0 // only the script moves the clock
	}
	for i, request := range c.script {
		if request.Get {
			states := p.ask(t, line{Request: driver.Request{Op: "states", Program: program}}).States
			r.answers = append(r.answers, stateAnswer(states, request))
			continue
		}
		if request.Advance != nil {
			advanced += *request.Advance
		}
		a, seen := known[request.ID]
		if !seen || request.ID == "" || request.Verb != "" || changes[request.ID] {
			l := call(program, i, request, functions)
			l.Time = l.Time.Add(later + time.Duration(i)*pause + advanced) // other times of day
			l.ID = ids[i]                                                  // the same for the oracle and the generated programs
			a = p.ask(t, l).Answer
			known[request.ID] = a
			changes[request.ID] = changes[request.ID] || request.Verb != "" || a.Error != nil && a.Error.Code == "Unavailable"
		}
		r.answers = append(r.answers, a)
	}
	r.states = p.ask(t, line{Request: driver.Request{Op: "states", Program: program}}).States
	delete(r.states, "SfcSignal") // hidden records, such as those of canceled contexts: plain Go needs none
	return r
}

func stateAnswer(states map[string]map[string]json.RawMessage, r *calls.Request) driver.Answer {
	if state, ok := states[r.Type][r.Key]; ok {
		return driver.Answer{Results: []json.RawMessage{state}}
	}
	return driver.Answer{Error: &driver.Failure{Code: "NotFound", Message: r.Type + "/" + r.Key + " does not exist"}}
}

// checkScript compares the results of the oracle with the expected results in the script, if any.
func checkScript(t testing.TB, c *testCase, r record) {
	for i, request := range c.script {
		if request.Want == nil {
			continue
		}
		a := api.Answer{Value: value(r.answers[i].Results)}
		if e := r.answers[i].Error; e != nil {
			a = api.Answer{Code: e.Code, Detail: e.Message}
		}
		if f := calls.Check(request, a); f != nil {
			t.Errorf("plain Go: %v", f)
		}
	}
}

// value combines results as the HTTP API does.
func value(results []json.RawMessage) json.RawMessage {
	switch len(results) {
	case 0:
		return json.RawMessage("null")
	case 1:
		return results[0]
	}
	all, _ := json.Marshal(results) // cannot fail: the results are JSON
	return all
}

func requireEqual(t testing.TB, c *testCase, want, got record, under string) {
	for _, d := range differences(c, want, got, under) {
		t.Error(d)
	}
}

// differences compares results and final states.
func differences(c *testCase, want, got record, under string) (found []string) {
	for i, request := range c.script {
		w, g := normal(want.answers[i]), normal(got.answers[i])
		if w != g {
			found = append(found, fmt.Sprintf("%s:%d: %s\n  plain Go: %s\n  %s: %s", request.File, request.Line, request.Text, w, under, g))
		} else if e := want.answers[i].Error; e != nil && e.Code == "Panic" && !strings.HasSuffix(e.At, got.answers[i].Error.At) {
			found = append(found, fmt.Sprintf("%s:%d: %s\n  plain Go: panics at %s\n  %s: at %s", request.File, request.Line, request.Text, e.At, under, got.answers[i].Error.At))
		}
	}
	if w, g := normalJSON(want.states), normalJSON(got.states); w != g {
		found = append(found, fmt.Sprintf("%s: final states\n  plain Go: %s\n  %s: %s", c.name, w, under, g))
	}
	return found
}

// normal returns an answer in a canonical form. It omits messages that may differ between implementations.
func normal(a driver.Answer) string {
	if a.Error == nil {
		return normalJSON(value(a.Results))
	}
	if a.Error.Code == "InvalidArgument" || a.Error.Code == "LimitExceeded" {
		return "error " + a.Error.Code
	}
	if a.Error.Code == "NotFound" && !bytes.Contains([]byte(a.Error.Message), []byte(" does not exist")) {
		return "error " + a.Error.Code
	}
	return fmt.Sprintf("error %s %q", a.Error.Code, a.Error.Message)
}

// normalJSON returns JSON with sorted members. Numbers keep their text.
func normalJSON(v any) string {
	text, err := json.Marshal(v)
	if err != nil {
		return err.Error()
	}
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	var x any
	if err := d.Decode(&x); err != nil {
		return err.Error()
	}
	text, err = json.Marshal(x)
	if err != nil {
		return err.Error()
	}
	return string(text)
}
