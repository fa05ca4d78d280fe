// This file makes the calls of processes to functions outside of the program.

package process

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"reflect"
	"runtime"
	"strings"
	"sync"
	"time"

	"github.com/stateful-entities/sfc"
	"github.com/stateful-entities/sfc/internal/api"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
)

// Defaults of the options in execution.Outside.
const (
	defaultTimeout  = 30 * time.Second
	defaultParallel = 16
)

// grace is how long a function may take to return after its context has ended, before it counts as hanging.
const grace = 250 * time.Millisecond

// A callID identifies a call outside.
type callID struct {
	process uint64
	turn    uint64 // Process.Turns when the call was due
}

// An answer is the result of a call outside.
type answer struct {
	callID
	results []byte     // for runner.Turn.Answer
	failure *sfc.Error // why the results cannot be taken; nil if they can
	fault   *sfc.Error // for runner.Turn.Fault
	final   bool       // they include a final error
}

// outcome returns the label of the attempt that has given the answer.
func (a *answer) outcome() string {
	switch {
	case a.failure != nil:
		return unusable
	case a.final:
		return declared
	}
	return succeeded
}

// Outside describes the functions that processes may call outside of their program.
type Outside struct {
	Program  *runner.Program
	Packages []execution.Outside
	Log      *slog.Logger
	Metrics  *Metrics       // may be nil
	Failing  func(Attempts) // if not nil, is called when an attempt has no outcome, or hangs
}

// Attempts describes the attempts of a call outside that have had no outcome.
type Attempts struct {
	Process uint64 `json:"process"`
	Turns   uint64 `json:"turns"` // of the process
	Count   int    `json:"count"`
	Last    string `json:"last"` // why the last one had none
}

// LongestTimeout returns the time after which the contexts of all calls to the packages have ended.
func LongestTimeout(packages []execution.Outside) (longest time.Duration) {
	for _, p := range packages {
		longest = max(longest, cmp.Or(p.Timeout, defaultTimeout))
	}
	return longest
}

// A caller makes calls outside of the program. Each package has goroutines of its own, so none has to wait for another one.
//
// A call has an outcome if the function returns no error, or one that its package declares. Otherwise nobody knows what has happened:
// the caller then makes the same call again, until it has an outcome or its attempts are used up. The calls of one process never overlap.
type caller struct {
	program  *runner.Program
	process  func(id uint64) (*Process, error)
	log      *slog.Logger
	metrics  *Metrics
	failing  func(Attempts)
	ctx      context.Context // ends when the program stops
	stop     func()
	answers  chan answer
	packages map[string]*outsidePackage // by the names of their functions in the program
	fakes    map[string][]byte          // what the functions return in tests; see fake.go
}

// An outsidePackage is a package with the processes that wait for its functions.
type outsidePackage struct {
	execution.Outside
	border    *runner.Border
	mu        sync.Mutex
	held      bool // no call is made
	running   int
	waiting   []callID            // first attempts that come later
	repeating int                 // number of the running calls that are no first attempts
	again     []callID            // such calls that come later
	attempts  map[uint64]Attempts // by process
}

func newCaller(o Outside, store Store, held bool) *caller {
	c := &caller{program: o.Program, process: store.Process, log: o.Log, metrics: o.Metrics, failing: o.Failing, answers: make(chan answer), packages: map[string]*outsidePackage{}, fakes: map[string][]byte{}}
	c.ctx, c.stop = context.WithCancel(context.Background())
	for _, p := range o.Packages {
		p.Timeout, p.Parallel = cmp.Or(p.Timeout, defaultTimeout), cmp.Or(p.Parallel, defaultParallel)
		q := &outsidePackage{held: held, Outside: p, border: runner.NewBorder(o.Program, p.Package, p.Errors), attempts: map[uint64]Attempts{}}
		q.border.Share(p.Variables, p.ErrorTypes)
		for name := range p.Functions() {
			c.packages[name] = q
		}
	}
	return c
}

// call makes the first attempt of the call id of a function, now or when its package has room for it.
func (c *caller) call(id callID, function string) {
	p := c.packages[function]
	if p == nil {
		go c.answer(answer{callID: id, failure: &sfc.Error{Code: "Unavailable", Message: "the program is not linked with " + function, Method: function}})
		return
	}
	c.change(p, func() { p.waiting = append(p.waiting, id) })
}

// change calls f while p is locked, and then begins the attempts that p has room for. Repeated attempts get at most half of the room, so that calls
// which keep failing or timing out do not delay others. With a single slot, first attempts go first.
func (c *caller) change(p *outsidePackage, f func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for f(); p.running < p.Parallel && !p.held && c.ctx.Err() == nil; p.running++ {
		queue, repeats := &p.waiting, 0
		if len(p.again) > 0 && (p.repeating < p.Parallel/2 || p.repeating == 0 && len(p.waiting) == 0) {
			queue, repeats = &p.again, 1
		}
		if len(*queue) == 0 {
			return
		}
		id := (*queue)[0]
		*queue, p.repeating = (*queue)[1:], p.repeating+repeats
		go func() {
			c.attempt(p, id)
			c.change(p, func() { p.running, p.repeating = p.running-1, p.repeating-repeats })
		}()
	}
}

// hold makes no further calls, or makes those that were held.
func (c *caller) hold(held bool) {
	for _, p := range c.packages {
		c.change(p, func() { p.held = held })
	}
}

// attempt makes a call once. If it has no outcome, attempt arranges the next one.
func (c *caller) attempt(p *outsidePackage, id callID) {
	x, err := c.process(id.process)
	if err != nil || !waitsFor(x, id) {
		return // it was dropped, or has begun again
	}
	a := answer{callID: id}
	unknown, fail := c.make(p, x, &a)
	if fail != nil {
		a.failure = &sfc.Error{Code: "Unavailable", Message: fmt.Sprintf("%s: %v", x.Waits, fail), Method: x.Waits}
	}
	if unknown == nil {
		c.metrics.attempted(p.Package, a.outcome())
	} else {
		c.metrics.attempted(p.Package, repeated)
		_, name, _ := strings.Cut(x.Waits, ".")
		n := c.note(p, x, 1, unknown.Error())
		if pause, again := p.RetriesOf[name].Or(p.Retries).After(n); again {
			c.log.Warn("a call outside has no outcome: it is made again", "process", id.process, "function", x.Waits, "after", pause, "error", unknown)
			time.AfterFunc(pause, func() { c.change(p, func() { p.again = append(p.again, id) }) })
			return
		}
		if c.ctx.Err() != nil { // the error may only say that the program stops
			return
		}
		c.log.Warn("a call outside has no outcome, and no attempt is left", "process", id.process, "function", x.Waits, "attempts", n, "error", unknown)
		if a.results == nil {
			a.fault = &sfc.Error{Code: "Unavailable", Message: fmt.Sprintf("%s: %v", x.Waits, unknown), Method: x.Waits}
		}
	}
	p.mu.Lock()
	delete(p.attempts, id.process)
	p.mu.Unlock()
	c.answer(a)
}

// note adds n attempts without an outcome to the call of the process x, and returns their number.
func (c *caller) note(p *outsidePackage, x *Process, n int, why string) int {
	p.mu.Lock()
	a := Attempts{x.ID, x.Turns, n, why}
	if before := p.attempts[x.ID]; before.Turns == x.Turns { // otherwise the process was restarted
		a.Count += before.Count
	}
	p.attempts[x.ID] = a
	p.mu.Unlock()
	if c.failing != nil && c.ctx.Err() == nil {
		c.failing(a)
	}
	return a.Count
}

// make makes the call of the process x, and stores the results in a. unknown is the reason why the call has no outcome. fail is why the
// values cannot cross the border.
func (c *caller) make(p *outsidePackage, x *Process, a *answer) (unknown, fail error) {
	fn := c.program.Func(x.Waits)
	frame, err := c.program.DecodeFrame(fn, x.Call)
	if err != nil {
		return nil, err
	}
	f := reflect.ValueOf(p.Functions()[x.Waits])
	border := p.border.ForCall()
	args, err := border.Arguments(frame, f.Type())
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(c.ctx, p.Timeout)
	defer cancel()
	if len(args) < f.Type().NumIn() {
		args = append([]reflect.Value{reflect.ValueOf(ctx)}, args...)
	}
	results, unknown := c.invoke(ctx, p, x, f, args)
	if unknown != nil {
		return unknown, nil
	}
	if n := len(results); n > 0 {
		err, _ := results[n-1].Interface().(error)
		if a.final = err != nil; a.final && !p.border.Declares(err) {
			unknown = err
		}
	}
	a.results, err = runner.Answer(c.program, fn, func(to []any) { fail = border.Results(to, results) })
	if fail = cmp.Or(fail, err); fail != nil && unknown != nil { // the results only matter at the last attempt, and then the text will do
		a.results, fail = nil, nil
	}
	return unknown, fail
}

// invoke calls f, for which the process x waits. It returns an error if f panics. If f does not return although ctx has ended, invoke tells so,
// but still waits: otherwise calls of the process could overlap.
func (c *caller) invoke(ctx context.Context, p *outsidePackage, x *Process, f reflect.Value, args []reflect.Value) (results []reflect.Value, err error) {
	done := make(chan struct{})
	err = errors.New("it has ended its goroutine")
	go func() {
		defer close(done)
		defer func() {
			if r := recover(); r != nil {
				err = fmt.Errorf("panic: %v%s", r, panicPlace())
			}
		}()
		if f.Type().IsVariadic() {
			results = f.CallSlice(args)
		} else {
			results = f.Call(args)
		}
		err = nil
	}()
	select {
	case <-done:
		return results, err
	case <-ctx.Done():
	}
	select {
	case <-done:
		return results, err
	case <-time.After(grace):
	}
	if c.ctx.Err() == nil {
		const hangs = "it has not returned, although its context has ended"
		c.note(p, x, 0, hangs)
		c.log.Warn("a call outside hangs", "process", x.ID, "function", x.Waits, "error", hangs)
	}
	<-done
	return results, err
}

// panicPlace returns where the panic was raised that is being recovered, such as " (bank.go:31)", or "".
func panicPlace() string {
	callers := make([]uintptr, 64)
	frames := runtime.CallersFrames(callers[:runtime.Callers(0, callers)])
	for raised := false; ; {
		f, more := frames.Next()
		switch {
		case f.Function == "runtime.gopanic":
			raised = true
		case raised && !strings.HasPrefix(f.Function, "runtime."):
			return fmt.Sprintf(" (%s:%d)", filepath.Base(f.File), f.Line)
		case !more:
			return ""
		}
	}
}

// answer hands an answer to the scheduler, unless the program stops first.
func (c *caller) answer(a answer) {
	select {
	case c.answers <- a:
	case <-c.ctx.Done():
	}
}

// tell adds what is known of the calls for which processes wait to their descriptions.
func (c *caller) tell(list []api.Process) {
	for i := range list {
		x := &list[i]
		p := c.packages[x.Waits]
		if p == nil || x.Code != "" {
			continue
		}
		p.mu.Lock()
		if a, ok := p.attempts[x.ID]; ok {
			x.Attempts, x.Detail = a.Count, a.Last
		}
		p.mu.Unlock()
	}
}
