// This file makes the calls of processes to functions outside of the program.

package process

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"path/filepath"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/stateful-entities/sfc"
	"github.com/stateful-entities/sfc/internal/http/api"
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
	turn    uint64 // execution.Call.Turn, or Process.CallTurn
	number  uint64 // execution.Call.Number; 0 for Process.Call
}

// An answer is the result of a call outside.
type answer struct {
	callID
	results []byte     // for runner.Turn.Answer
	failure *sfc.Error // why the results cannot be taken; nil if they can
	fault   *sfc.Error // for runner.Turn.Fault
	final   bool       // they include a final error
	text    string     // of the error that the process gets
	before  Attempts   // the earlier ones

	failed execution.FailedAttempts // if set, the process only stores this, and the call goes on under a new id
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
	Limits   runner.Limits // for the warning about large processes
	Log      *slog.Logger
	Metrics  *Metrics       // may be nil
	Failing  func(Attempts) // if not nil, is called when an attempt has no outcome, or hangs
	// Folder, if not empty, is where a file notes the calls that are under way. With it, a call that kills the program at every start fails its process.
	Folder string
	// StoresAttempts says that [Store.Run] heeds Process.CountOnly, as [RunTurn] does. Otherwise failed attempts are only counted in memory.
	StoresAttempts bool
}

// Attempts describes the attempts of a call outside that have had no outcome.
type Attempts struct {
	Process uint64 `json:"process"`
	Turns   uint64 `json:"turns"` // of the process
	Count   int    `json:"count"`
	Last    string `json:"last"`           // why the last one had none
	Call    uint64 `json:"call,omitempty"` // execution.Call.Number

	hastened bool // no delay follows the last one
}

// LongestTimeout returns the time after which the contexts of all calls to the packages have ended.
func LongestTimeout(packages []execution.Outside) (longest time.Duration) {
	for _, p := range packages {
		longest = max(longest, cmp.Or(p.Timeout, defaultTimeout))
	}
	return longest
}

// A caller makes the calls of outside functions. Each package of such functions has its own
// goroutines, so no package has to wait for another one.
//
// A call has an outcome if the function returns no error, or a final error. After any other error,
// nobody knows whether the call has taken effect. The caller then makes the same call again, until
// the call has an outcome or its attempts are used up. The attempts of one call never overlap.
type caller struct {
	program    *runner.Program
	process    func(id uint64) (*Process, error)
	log        *slog.Logger
	metrics    *Metrics
	failing    func(Attempts)
	ctx        context.Context // ends when the program stops
	stop       func()
	answers    chan answer
	packages   map[string]*outsidePackage // by the names of their functions in the program
	all        []*outsidePackage
	fakes      map[string]fake // what the functions do in tests; see fake.go
	delayed    []delayed       // attempts of such calls
	live       liveCalls
	deaths     deathCounter
	journal    *journal        // may be nil
	replicated replicatedStore // nil for other stores
	stores     bool            // see Outside.StoresAttempts
	draining   atomic.Bool     // no attempt begins
}

// An outsidePackage is a package with the processes that wait for its functions.
type outsidePackage struct {
	execution.Outside
	pager     *pager // set if the functions return pages of queries; border is then nil
	border    *runner.Border
	final     finalErrors
	mu        sync.Mutex
	held      bool // no call is made
	running   int
	waiting   []callID // first attempts that come later
	repeating int      // number of the running calls that are no first attempts
	again     []callID // such calls that come later
	attempts  map[callID]Attempts
	delays    map[callID]*time.Timer // until the next attempts
}

func newCaller(o Outside, store Store, held bool) *caller {
	c := &caller{program: o.Program, process: store.Process, log: o.Log, metrics: o.Metrics, failing: o.Failing, stores: o.StoresAttempts, answers: make(chan answer), packages: map[string]*outsidePackage{}, fakes: map[string]fake{}}
	if s, ok := store.(replicatedStore); ok {
		c.replicated, c.deaths.ledger = s, s
	} else if len(o.Packages) > 0 {
		c.journal = openJournal(o.Folder, o.Log)
	}
	if c.journal != nil {
		c.deaths.ledger = c.journal
	}
	c.ctx, c.stop = context.WithCancel(context.Background())
	for _, p := range o.Packages {
		p.Timeout, p.Parallel = cmp.Or(p.Timeout, defaultTimeout), cmp.Or(p.Parallel, defaultParallel)
		q := &outsidePackage{held: held, Outside: p, border: runner.NewBorder(o.Program, p.Package, knownErrors(p)), attempts: map[callID]Attempts{}, delays: map[callID]*time.Timer{}}
		q.final = finalErrors{
			packages: append([]string{p.Package}, p.FinalPackages...), onlyExported: p.OnlyExported,
			values: slices.Collect(maps.Values(p.Errors)), types: p.FinalTypes,
		}
		q.border.Share(p.Variables, p.ErrorTypes)
		q.border.ShareTypes(p.Types)
		c.all = append(c.all, q)
		for name := range p.Linked {
			c.packages[name] = q
		}
		for name := range p.Functions() {
			c.packages[name] = q
		}
	}
	if s, ok := store.(QueryStore); ok {
		c.addQueries(s, held)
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
	for f(); p.running < p.Parallel && !p.held && !c.draining.Load() && c.ctx.Err() == nil; p.running++ {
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
	ctx := c.contextOf(id)
	if ctx.Err() != nil {
		return
	}
	x, err := c.process(id.process)
	if err != nil {
		p.forget(id)
		return
	}
	call, ok := callOf(x, id)
	if !ok { // it was dropped, or has begun again
		p.forget(id)
		return
	}
	retries := p.retries(call.Function)
	if f := call.Failed; f.Count > p.noted(id).Count { // the call is new under this id
		pause, _ := retries.After(c.note(p, id, f.Count, f.Last))
		c.repeat(p, id, pause-max(0, time.Since(f.At)))
		return
	}
	a := answer{callID: id}
	var unknown, fail error
	deaths, end := c.deaths.begin(id)
	if c.replicated != nil {
		release := c.replicated.BeginAttempt()
		if release == nil {
			end()
			return // the next leader makes the call
		}
		defer release() // after the answer, which a handover must wait for
	}
	limited, settled := c.begin(id, call, p.Timeout)
	defer settled() // after the answer
	if deaths >= maxDeaths {
		end()
		fail = fmt.Errorf("the program has died %d times during this call: correct the function and retry the process, or drop it", deaths)
		c.log.Error("a call outside is not made again, because it may be what kills the program", "process", id.process, "function", call.Function, "deaths", deaths)
	} else if limited == nil || c.draining.Load() { // it has waited for a lease, or for another suspect
		end()
		return
	} else {
		unknown, fail = c.make(limited, p, call, x, &a)
		call.Canceled = limited.Err() != nil
		end()
	}
	a.failure = unusableCall(call, fail)
	if ctx.Err() != nil || unknown != nil && c.isGivenUp(call, time.Now()) { // the error may only say that the context has ended
		return
	}
	if pause, again := c.conclude(p, call.Function, &a, unknown); again {
		if !c.stores || retries.Attempts == 0 { // a call that fails for ever must not write for ever
			c.repeat(p, id, pause)
			return
		}
		p.forget(id)
		a = answer{callID: id, failed: execution.FailedAttempts{Count: call.Failed.Count + 1, Last: fmt.Sprintf("%.200s", unknown.Error()), At: time.Now().UTC()}}
	}
	c.answer(a)
}

// unusableCall returns the error with which a process fails if its call cannot be made or answered.
// why is the cause. If why is nil, unusableCall returns nil.
func unusableCall(call execution.Call, why error) *sfc.Error {
	if why == nil {
		return nil
	}
	return &sfc.Error{Code: "Unavailable", Message: fmt.Sprintf("%s: %v", call.Function, why), Method: call.Function}
}

// repeat makes a further attempt of a call after a pause.
func (c *caller) repeat(p *outsidePackage, id callID, pause time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.attempts[id].hastened {
		pause = 0
	}
	p.delays[id] = time.AfterFunc(pause, func() {
		c.change(p, func() { p.again = append(p.again, id); delete(p.delays, id) })
	})
}

// retries returns the options of the function that has the given name in the program.
func (p *outsidePackage) retries(function string) execution.Retries {
	name, _, _ := strings.Cut(function, "[")
	return p.RetriesOf[name[strings.LastIndexByte(name, '.')+1:]].Or(p.Retries)
}

// function returns the function that has the given name in the program.
func (p *outsidePackage) function(name string) (f reflect.Value, err error) {
	if p.Linked[name] == nil {
		return reflect.ValueOf(p.Functions()[name]), nil
	}
	defer func() {
		if r := recover(); r != nil {
			err = fmt.Errorf("panic: %v", r)
		}
	}()
	return reflect.ValueOf(p.Linked[name]()), nil
}

// noted returns the attempts that are noted for a call.
func (p *outsidePackage) noted(id callID) Attempts {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.attempts[id]
}

// conclude counts an attempt of a function that has given the answer a, or has had no outcome because of the error unknown. It reports whether
// another attempt follows, and after what time. If none does, a is complete.
func (c *caller) conclude(p *outsidePackage, function string, a *answer, unknown error) (pause time.Duration, again bool) {
	if a.before = p.noted(a.callID); unknown == nil {
		c.metrics.attempted(p.Package, a.outcome())
	} else {
		c.metrics.attempted(p.Package, repeated)
		n := c.note(p, a.callID, 1, unknown.Error())
		if pause, again = p.retries(function).After(n); again {
			c.log.Warn("a call outside has no outcome: it is made again", "process", a.process, "function", function, "after", pause, "error", unknown)
			return pause, true
		}
		c.log.Warn("a call outside has no outcome, and no attempt is left", "process", a.process, "function", function, "attempts", n, "error", unknown)
		if a.text = unknown.Error(); a.results == nil {
			a.fault = &sfc.Error{Code: "Unavailable", Message: fmt.Sprintf("%s: %v", function, unknown), Method: function}
		}
	}
	p.forget(a.callID)
	return 0, false
}

// forget drops what is known of the attempts of a call.
func (p *outsidePackage) forget(id callID) {
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.attempts, id)
}

// note adds n attempts without an outcome to a call, and returns their number.
func (c *caller) note(p *outsidePackage, id callID, n int, why string) int {
	p.mu.Lock()
	a := Attempts{id.process, id.turn, p.attempts[id].Count + n, why, id.number, false}
	p.attempts[id] = a
	p.mu.Unlock()
	if c.failing != nil && c.ctx.Err() == nil {
		c.failing(a)
	}
	return a.Count
}

// make makes one attempt of a call of the process x, and stores the results in a. If the call has
// no outcome, unknown is the reason. If the arguments or results cannot cross the border between
// the program and the outside function, fail is the reason.
func (c *caller) make(ctx context.Context, p *outsidePackage, call execution.Call, x *Process, a *answer) (unknown, fail error) {
	if p.pager != nil {
		return p.pager.answer(ctx, call, a)
	}
	fn := c.program.Func(call.Function)
	frame, err := c.program.DecodeFrame(fn, call.Arguments)
	if err != nil {
		return nil, err
	}
	f, unknown := p.function(call.Function)
	if unknown != nil {
		return unknown, nil
	}
	border := p.border.ForCall()
	border.Locate(x.Stack, call.Number)
	args, err := border.Arguments(frame, f.Type())
	if err != nil {
		return nil, err
	}
	deadline := time.Now().Add(p.Timeout)
	if !call.Deadline.IsZero() && call.Deadline.Before(deadline) {
		deadline = call.Deadline
	}
	ctx, cancel := context.WithDeadline(ctx, deadline)
	defer cancel()
	if len(args) < f.Type().NumIn() {
		withValues, err := border.Context(ctx, frame)
		if err != nil {
			return nil, err
		}
		args = append([]reflect.Value{reflect.ValueOf(withValues)}, args...)
	}
	results, unknown := invoke(ctx, f, args, func() {
		const hangs = "it has not returned, although its context has ended"
		if c.contextOf(a.callID).Err() == nil {
			c.note(p, a.callID, 0, hangs)
		}
		if c.ctx.Err() == nil {
			c.log.Warn("a call outside hangs", "process", a.process, "function", call.Function, "error", hangs)
		}
	})
	if unknown != nil {
		return unknown, nil
	}
	if n := len(results); n > 0 {
		err, _ := results[n-1].Interface().(error)
		if a.final = err != nil; a.final && !p.isFinal(err, call.Function, x.Function) {
			unknown = err
		} else if a.final {
			a.text = fmt.Sprint(err)
		}
	}
	a.results, fail = border.Answer(frame, results)
	if fail != nil && unknown != nil { // the results only matter at the last attempt, and then the text will do
		a.results, fail = nil, nil
	}
	return unknown, fail
}

// invoke calls f. It returns an error if f panics. If f does not return although ctx has ended, invoke calls hangs, but still waits: otherwise
// attempts of the call could overlap.
func invoke(ctx context.Context, f reflect.Value, args []reflect.Value, hangs func()) (results []reflect.Value, err error) {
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
	hangs()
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
	if a.number != 0 {
		c.live.keep(a)
		return
	}
	select {
	case c.answers <- a:
	case <-c.ctx.Done():
	}
}

// tell adds what is known of the calls for which processes wait to their descriptions.
func (c *caller) tell(list []api.Process) {
	worst := map[uint64]Attempts{}
	for _, p := range c.all {
		p.mu.Lock()
		for _, a := range p.attempts {
			if old, ok := worst[a.Process]; !ok || cmp.Or(cmp.Compare(a.Turns, old.Turns), a.Count-old.Count) > 0 {
				worst[a.Process] = a
			}
		}
		p.mu.Unlock()
	}
	for i := range list {
		if x := &list[i]; c.packages[x.Waits] != nil && x.Code == "" && worst[x.ID].Count >= x.Attempts {
			x.Attempts, x.Detail = worst[x.ID].Count, worst[x.ID].Last
		}
	}
}
