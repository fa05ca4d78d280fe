// This file answers calls outside of the program in tests.

package process

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/stateful-entities/sfc"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
	"github.com/stateful-entities/sfc/runner/jsonvalue"
)

// A fake is what a function does in a test.
type fake struct {
	results  []byte // nil if it has no outcome and returns no error
	unknown  error  // why it has no outcome, or nil
	declared string // the text of its final error
	hangs    bool   // until its context ends
}

// A delayed is an attempt that begins at some time on the virtual clock, or ends then if it hangs.
type delayed struct {
	callID
	at    time.Time
	hangs *fake
}

// Answer sets what the function outside of the program returns from now on: the given results, in JSON, and an error variable of the
// program, or nil if err is empty. If err is "Unavailable" or "Unavailable: text", the function fails with an error that is not final. If it is
// "DeadlineExceeded", the function hangs until its context ends. Answer is for schedulers that are held.
func (s *Scheduler) Answer(ctx context.Context, function string, results []json.RawMessage, err string) error {
	return s.Do(ctx, func() error {
		fail, isSet := NotCalled(function), false
		for _, name := range slices.Sorted(maps.Keys(s.calls.packages)) {
			// The names with the suffix "[@" belong to the compound calls of the function.
			if fn := s.calls.program.Func(name); fn != nil && s.calls.packages[name].pager == nil && (name == function || strings.HasPrefix(name, function+"[@")) {
				fail = s.calls.setFake(fn, results, err)
				isSet = isSet || fail == nil
			}
		}
		// One success is enough: the instances of a generic method have different result types, so the
		// given results may fit only some of them.
		if isSet {
			return nil
		}
		return fail
	})
}

// setFake does the work of [Scheduler.Answer] for one function.
func (c *caller) setFake(fn *runner.Func, results []json.RawMessage, err string) error {
	if code, text, _ := strings.Cut(err, ": "); code == "Unavailable" || code == "DeadlineExceeded" {
		return c.fakeFailure(fn, code, text)
	}
	p := c.packages[fn.Name]
	err = errorOf(p.Outside, err)
	if own := strings.TrimPrefix(err, c.program.Name+"."); p.Errors[err] == nil && p.Errors[own] != nil {
		err = own // the program does not qualify its own variables
	}
	var declared error
	text := err
	if p.Errors[err] != nil {
		declared, text = p.border.Error(p.Errors[err]), p.Errors[err].Error()
	}
	b, fail := fakeResults(c.program, fn, results, err, declared)
	if fail == nil {
		c.fakes[fn.Name] = fake{results: b, declared: text}
	}
	return fail
}

// fakeFailure makes fn fail without an outcome. code and text are as for [Scheduler.Answer].
func (c *caller) fakeFailure(fn *runner.Func, code, text string) (err error) {
	f := fake{unknown: errors.New(cmp.Or(text, "unavailable"))}
	if code == "DeadlineExceeded" {
		f = fake{unknown: context.DeadlineExceeded, hangs: true}
	}
	if fn.HasError {
		f.results, err = runner.Answer(c.program, fn, func(to []any) { *to[len(to)-1].(*error) = f.unknown })
	}
	c.fakes[fn.Name] = f
	return err
}

// NotCalled returns the error for a name that no function outside has.
func NotCalled(function string) error {
	return execution.Errorf("NotFound", "the program calls no function %q outside", function)
}

// errorOf returns the program's name for the error that a script calls name. The two differ if several packages have the name of p:
// then a script means the package whose function returns the error.
func errorOf(p execution.Outside, name string) string {
	if qualifier, variable, _ := strings.Cut(name, "."); slices.Contains(strings.Split(p.Package, "/"), qualifier) {
		for known := range p.Errors {
			if strings.HasSuffix(known, "."+variable) {
				return known
			}
		}
	}
	return name
}

// fakeResults returns a frame of fn with results, for runner.Turn.Answer. name is the name of an error variable, or "", and declared is
// what the program gets for it.
func fakeResults(p *runner.Program, fn *runner.Func, results []json.RawMessage, name string, declared error) ([]byte, error) {
	var fail error
	b, err := runner.Answer(p, fn, func(to []any) {
		if fn.HasError {
			last := to[len(to)-1].(*error)
			to = to[:len(to)-1]
			i := slices.IndexFunc(p.Sentinels, func(s runner.Sentinel) bool { return s.Name == name })
			if i >= 0 {
				*last = p.Sentinels[i].Value
			} else if declared != nil { // the program never names it, or it is no pointer
				*last = declared
			} else if name != "" {
				fail = execution.Errorf("InvalidArgument", "%s: its package has no error variable %q", fn.Name, name)
			}
		} else if name != "" {
			fail = execution.Errorf("InvalidArgument", "%s returns no error", fn.Name)
		}
		if len(results) != len(to) && name == "" {
			fail = execution.Errorf("InvalidArgument", "%s returns %d values, not %d", fn.Name, len(to), len(results))
		}
		for i, text := range results[:min(len(results), len(to))] {
			if err := jsonvalue.For(p).Decode(text, "result", to[i]); err != nil && fail == nil {
				fail = execution.Errorf("InvalidArgument", "%s: %v", fn.Name, err)
			}
		}
	})
	if fail != nil {
		return nil, fail
	}
	return b, err
}

// answerHeld makes the attempts that are due with the fakes, and reports whether there were some. A call for which Answer has set nothing stops
// its process.
func (s *Scheduler) answerHeld() (some bool, err error) {
	c, now := s.calls, s.clock()
	var list []*Process
	for _, d := range c.takeDue(now) {
		p, err := s.store.Process(d.process)
		if err != nil {
			continue
		}
		call, ok := callOf(p, d.callID)
		if !ok || c.isGivenUp(call, now) {
			continue
		}
		some = true
		pkg, a := c.packages[call.Function], answer{callID: d.callID}
		f, known := c.fakes[call.Function]
		if d.hangs != nil {
			f = *d.hangs
		} else if f.hangs {
			c.delayed = append(c.delayed, delayed{d.callID, now.Add(pkg.Timeout), &f})
			continue
		}
		a.results, a.text = f.results, f.declared
		if pkg.pager != nil { // Queries are not faked: tests run the real query.
			f.unknown, err = pkg.pager.answer(c.ctx, call, &a)
			a.failure = unusableCall(call, err)
		} else if !known {
			name, _, _ := strings.Cut(call.Function, "[@")
			a.failure = &sfc.Error{Code: "Unavailable", Message: name + " has no answer in this test: add a line `outside " + name + " => …` before", Method: p.Function}
		}
		switch pause, again := c.conclude(pkg, call.Function, &a, f.unknown); {
		case again:
			c.delayed = append(c.delayed, delayed{callID: d.callID, at: now.Add(pause)})
		case a.number != 0:
			c.live.keep(a)
		case give(p, a):
			list = append(list, p)
		}
	}
	if len(list) == 0 {
		return some, nil
	}
	return true, s.store.Run(list)
}

// takeDue returns the first attempts that wait and the delayed ones that are due, in the order of their processes.
func (c *caller) takeDue(now time.Time) (due []delayed) {
	c.delayed = slices.DeleteFunc(c.delayed, func(d delayed) bool {
		if !d.at.After(now) {
			due = append(due, d)
		}
		return !d.at.After(now)
	})
	for _, p := range c.all {
		p.mu.Lock()
		for _, id := range p.waiting {
			due = append(due, delayed{callID: id})
		}
		p.waiting = nil
		p.mu.Unlock()
	}
	slices.SortFunc(due, func(a, b delayed) int {
		return cmp.Or(cmp.Compare(a.process, b.process), cmp.Compare(a.number, b.number))
	})
	return due
}
