// This file runs the tests of the suite on a target.

// Package conformance tests whether a target keeps the promises of sfc. Each test verifies one promise on a running
// application, through the HTTP API. The expected results come from plain Go, never from a backend.
//
// [Run] takes a [Target], which starts the suite's application (folder app), and returns a [Report]. [NewProcess]
// returns a target for a backend of sfc, and [NewEndpoint] returns one for an endpoint that is already running.
// docs/internals/backends.md describes how to write and test a new backend.
package conformance

import (
	"context"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/stateful-entities/sfc/backends"
)

// T reports the outcome of a test, as *testing.T does. Assertion libraries accept it, too.
type T interface {
	Helper()
	Logf(format string, args ...any)
	Errorf(format string, args ...any) // marks the test as failed
	FailNow()                          // ends the test; must be called on the test's own goroutine
	Context() context.Context          // ends when the run is canceled
}

// A Set is a group of tests. It says which targets must pass them.
type Set string

// The sets.
const (
	Core     Set = "core"     // every target must pass
	Extended Set = "extended" // needs an ability that not every target has
)

// A Test verifies one promise.
type Test struct {
	Name    string // promise/what, such as "atomicity/error"
	Promise Promise
	Says    string // what must hold, in one sentence
	Set     Set
	Needs   backends.Features   // features that the target must have
	Able    []Ability           // abilities that the target must have
	Run     func(t T, r *Bench) // shares a service with other tests, so it must use names of its own
}

// core returns a test of the core set. It runs only on targets that have the features in needs.
func core(p Promise, name, says string, run func(T, *Bench), needs ...backends.Feature) Test {
	return Test{Name: name, Promise: p, Set: Core, Needs: needs, Says: says, Run: run}
}

// A Promise is one of the promises of sfc. Each test verifies one of them.
type Promise string

// The promises.
const (
	PlainGo     Promise = "plain Go"
	Atomicity   Promise = "atomicity"
	Strict      Promise = "strict serializability"
	ExactlyOnce Promise = "exactly once"
	Durability  Promise = "durability"
	Bounds      Promise = "bounds and errors"
	Lifecycle   Promise = "creation and deletion"
	Reentrancy  Promise = "re-entrancy"
	Deadlines   Promise = "deadlines"
	Input       Promise = "bad input"
	Queries     Promise = "consistent queries"
	Processes   Promise = "processes"
)

// Options configure [Run]. The zero value runs all tests with the normal amount of work.
type Options struct {
	Only   func(Test) bool                // selects tests; nil for all; may be called twice for a test
	Seed   int64                          // seed of all random choices; 0 means 1
	Effort float64                        // factor for rounds and operations; 0 means 1
	Seen   func(test Test, result Result) // called with each result; may be nil

	Command string // the command that repeats the run, for the report
}

// Tests returns all tests of the suite, in the order in which they run.
func Tests() []Test {
	return slices.Concat(plainGo(), atomicity(), strict(), exactlyOnce(), bounds(), refusals(), lifecycle(), reentrancy(), deadlines(), input(), hostile(), queries(), durability(), backups(), processes(),
		webhooks(), topics(), languageCases())
}

// Run runs the tests on a target and returns the report. Failures, such as a target that does not start, are also
// reported to t. If the context of t ends, the run stops and fails.
func Run(t T, target Target, o Options) *Report {
	t.Helper()
	if o.Seed == 0 {
		o.Seed = 1
	}
	if o.Effort == 0 {
		o.Effort = 1
	}
	report := newReport(target, o)
	defer report.end()
	bench := &Bench{target: target, options: o}
	defer bench.close(t)
	ctx := withCases(t.Context(), sync.OnceValue(bench.selectedCases))
	for _, test := range Tests() {
		if o.Only != nil && !o.Only(test) {
			continue
		}
		result := runTest(ctx, test, bench)
		if ctx.Err() != nil { // the result says nothing about the target
			report.add(test, Result{Outcome: Failed, Log: "the run was canceled"})
			t.Errorf("the run was canceled during %s", test.Name)
			break
		}
		report.add(test, result)
		if o.Seen != nil {
			o.Seen(test, result)
		}
		if result.Outcome == Failed {
			t.Errorf("%s: %s\n%s", test.Name, test.Says, result.Log)
		}
	}
	return report
}

// selectedCases returns the names of the language cases whose tests the run selects and does not skip.
func (b *Bench) selectedCases() (names []string) {
	for _, test := range languageCases() {
		if (b.options.Only == nil || b.options.Only(test)) && b.missing(test) == "" {
			names = append(names, strings.TrimPrefix(test.Name, casePrefix))
		}
	}
	return names
}

// An Outcome is the outcome of a test.
type Outcome string

// The outcomes.
const (
	Passed  Outcome = "passed"
	Failed  Outcome = "failed"
	Skipped Outcome = "skipped"
)

// A Result is the outcome of a test with its messages.
type Result struct {
	Outcome Outcome
	Reason  string        // why it was skipped
	Log     string        // log of the test
	Took    time.Duration // elapsed time
}

// runTest runs a test on a new goroutine, so that FailNow can end it. It skips the test if the target lacks something that
// the test needs.
func runTest(ctx context.Context, test Test, b *Bench) Result {
	if why := b.missing(test); why != "" {
		return Result{Outcome: Skipped, Reason: why}
	}
	begin, rec := time.Now(), &recorder{ctx: ctx}
	done := make(chan struct{})
	go func() {
		defer close(done)
		defer func() {
			if v := recover(); v != nil {
				rec.Errorf("the test itself panics: %v\n%s", v, stack())
			}
		}()
		test.Run(rec, b)
	}()
	<-done
	result := Result{Outcome: Passed, Log: rec.log(), Took: time.Since(begin)}
	if rec.failed() {
		result.Outcome = Failed
	}
	return result
}

func stack() string {
	buf := make([]byte, 8<<10)
	return string(buf[:runtime.Stack(buf, false)])
}

// missing returns a message about a feature or ability that the test needs and the target lacks. If the target has all of
// them, it returns "".
func (b *Bench) missing(test Test) string {
	for _, f := range test.Needs {
		if !b.target.Features().Has(f) {
			return fmt.Sprintf("the target does not promise %q", f)
		}
	}
	for _, a := range test.Able {
		if !slices.Contains(b.target.Abilities(), a) {
			return fmt.Sprintf("the target cannot be asked to %s", a)
		}
	}
	return ""
}
