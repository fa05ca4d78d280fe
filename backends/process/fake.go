// This file answers calls outside of the program in tests.

package process

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
	"github.com/stateful-entities/sfc/runner/jsonvalue"
)

// Answer sets what the function outside of the program returns from now on: the given results, in JSON, and an error variable of the
// program, or nil if err is empty. It is for schedulers that are held.
func (s *Scheduler) Answer(ctx context.Context, function string, results []json.RawMessage, err string) error {
	return s.Do(ctx, func() error {
		c := s.calls
		fn := c.program.Func(function)
		if fn == nil || c.packages[function] == nil {
			return NotCalled(function)
		}
		p := c.packages[function]
		err := errorOf(p.Outside, err)
		var declared error
		if p.Errors[err] != nil {
			declared = p.border.Error(p.Errors[err])
		}
		b, fail := fakeResults(c.program, fn, results, err, declared)
		if fail == nil {
			c.fakes[function] = b
		}
		return fail
	})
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

// answerHeld answers the calls that wait. It reports whether there were some. A call for which Answer has set nothing stops its process.
func (s *Scheduler) answerHeld() (some bool, err error) {
	c := s.calls
	var list []*Process
	for _, id := range c.takeHeld() {
		p, err := s.store.Process(id.process)
		if err != nil || !waitsFor(p, id) {
			continue
		}
		if p.Answer = c.fakes[p.Waits]; p.Answer == nil {
			p.Refused = &sfc.Error{Code: "Unavailable", Message: p.Waits + " has no answer in this test: add a line `outside " + p.Waits + " => …` before", Method: p.Function}
		}
		list = append(list, p)
	}
	if len(list) == 0 {
		return false, nil
	}
	return true, s.store.Run(list)
}

// takeHeld returns the calls that wait, in the order of their processes.
func (c *caller) takeHeld() (ids []callID) {
	for _, p := range c.packages {
		p.mu.Lock()
		ids, p.waiting = append(ids, p.waiting...), nil
		p.mu.Unlock()
	}
	slices.SortFunc(ids, func(a, b callID) int { return cmp.Compare(a.process, b.process) })
	return ids
}
