// This file adds processes to the program of package gatewaytest, in the form of generated code.

package mirror_test

import (
	"time"

	"github.com/stateful-entities/sfc/backends/gateway/gatewaytest"
	"github.com/stateful-entities/sfc/runner"
)

// withProcesses returns the program of package gatewaytest with these functions, of which bank.Fetch is outside:
//
//	func Remind(a *Account, seconds int) { time.AfterFunc(time.Duration(seconds)*time.Second, func() { a.Deposit(1) }) }
//	func Collect(a *Account)             { go collect(a) }
//	func collect(a *Account)             { a.Deposit(bank.Fetch(a.Key())) }
func withProcesses() *runner.Program {
	p := gatewaytest.Program()
	add := func(fn runner.Func, step func(*frame, *runner.Thread) runner.Op) {
		fn.ID, fn.Params = len(p.Funcs), append([]string{"owner"}, fn.Params...)
		fn.New = func() runner.Frame { return &frame{fn: &fn, step: step} }
		p.Funcs = append(p.Funcs, &fn)
	}
	call := func(name, owner string) runner.Frame {
		f := p.Func(name).New().(*frame)
		f.owner = owner
		return f
	}
	deposit := func(amount int) runner.Frame {
		f := p.Func("Account.Deposit").New()
		*f.Args()[0].(*int) = amount
		return f
	}
	add(runner.Func{Name: "Remind", Exported: true, Params: []string{"seconds"}}, func(f *frame, t *runner.Thread) runner.Op {
		t.Start(deposit(1), f.owner, time.Duration(f.n)*time.Second)
		return f.done()
	})
	add(runner.Func{Name: "Collect", Exported: true}, func(f *frame, t *runner.Thread) runner.Op {
		t.Start(call("collect", f.owner), "", 0)
		return f.done()
	})
	add(runner.Func{Name: "collect", Suspends: true, Waits: true, Locks: []int{0}}, func(f *frame, t *runner.Thread) runner.Op {
		switch f.pc++; f.pc {
		case 1:
			return t.Call(call("bank.Fetch", f.owner))
		case 2:
			return t.Invoke(deposit(t.Ret.(*frame).n), p.Types[0], f.owner)
		}
		return f.done()
	})
	add(runner.Func{Name: "bank.Fetch", Outside: "bank.Fetch", Suspends: true, Waits: true, Results: 1}, func(f *frame, _ *runner.Thread) runner.Op {
		return f.done()
	})
	return p
}

// A frame is a call of a function that withProcesses adds.
type frame struct {
	fn    *runner.Func
	step  func(*frame, *runner.Thread) runner.Op
	pc    int
	owner string
	n     int // the second argument, or the result
}

func (f *frame) Func() *runner.Func              { return f.fn }
func (f *frame) Args() []any                     { return []any{&f.owner, &f.n}[:len(f.fn.Params)] }
func (f *frame) Results() []any                  { return []any{&f.n}[:f.fn.Results] }
func (f *frame) Step(t *runner.Thread) runner.Op { return f.step(f, t) }
func (f *frame) Dec(d *runner.Dec)               { f.pc, f.owner, f.n = d.Pc(), d.String(), int(d.Int()) }

func (f *frame) Enc(e *runner.Enc) {
	e.Pc(f.pc)
	e.String(f.owner)
	e.Int(int64(f.n))
}

func (f *frame) done() runner.Op {
	f.pc = runner.Done
	return runner.Return
}
