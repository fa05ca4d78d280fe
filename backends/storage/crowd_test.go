// This file counts the work for a process with many goroutines.

package storage

import (
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/gateway/gatewaytest"
	"github.com/stateful-entities/sfc/backends/process"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
)

// A crowd is an engine with these functions, in the form of generated code:
//
//	Gather(n)  starts the process gather(n), which has the goroutines member(0) to member(n-1)
//	member(i)  waits for the token i, and deposits 1 to the account a; member(stray) does so to b
//	Release(n) wakes the tokens below n
type crowd struct {
	*Engine
	stray   int
	encoded atomic.Int64 // frames of member
	read    atomic.Int64 // listeners
}

// newCrowd returns a crowd whose goroutines wait, and whose wakes are due.
func newCrowd(t *testing.T, size, stray int) *crowd {
	c, p := &crowd{stray: stray}, gatewaytest.Program()
	for _, fn := range []*runner.Func{
		{Name: "Gather", Exported: true}, {Name: "Release", Exported: true}, {Name: "gather"}, {Name: "member"},
		{Name: "detach", Outside: "detach"}, {Name: "listen", Outside: "listen"}, {Name: "park", Outside: "park"}, {Name: "wake", Outside: runner.Wake},
	} {
		fn.ID, fn.Params, fn.Waits, fn.Suspends = len(p.Funcs), []string{"n"}, !fn.Exported, !fn.Exported
		fn.New = func() runner.Frame { return &crowdFrame{fn: fn, crowd: c} }
		p.Funcs = append(p.Funcs, fn)
	}
	var err error
	c.Engine, err = Open(t.TempDir(), p, gatewaytest.Text(), Options{VirtualClock: &execution.Clock{}, NoProcessHistory: true})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, c.Close()) })
	call(t, c.Engine, "", "NewAccount", "", `["a",0]`)
	call(t, c.Engine, "", "Gather", "", fmt.Sprint([]int{size}))
	require.NoError(t, c.Advance(t.Context(), 0))
	call(t, c.Engine, "", "Release", "", fmt.Sprint([]int{size}))
	return c
}

func (c *crowd) Listener(token string) (*process.Process, error) {
	p, err := c.Engine.Listener(token)
	if p != nil {
		c.read.Add(1)
	}
	return p, err
}

// balanceAtRest runs the processes, with c as their store, and returns the balance of the account a.
func (c *crowd) balanceAtRest(t *testing.T) string {
	s := process.Start(c, c.options.Clock, process.Outside{Program: c.program, Log: c.options.Log}, true)
	defer s.Close()
	require.NoError(t, s.Advance(t.Context(), c.options.VirtualClock, 0))
	return call(t, c.Engine, "", "Account.Balance", "a", "[]")
}

type crowdFrame struct {
	fn    *runner.Func
	crowd *crowd
	pc, n int
}

func (f *crowdFrame) Func() *runner.Func { return f.fn }
func (f *crowdFrame) Results() []any     { return nil }
func (f *crowdFrame) Dec(d *runner.Dec)  { f.pc, f.n = d.Pc(), int(d.Int()) }

func (f *crowdFrame) Enc(e *runner.Enc) {
	if f.fn.Name == "member" {
		f.crowd.encoded.Add(1)
	}
	e.Pc(f.pc)
	e.Int(int64(f.n))
}

func (f *crowdFrame) Args() []any {
	switch f.fn.Name {
	case "listen", "wake":
		return []any{new(fmt.Sprint(f.n))}
	case "park":
		return []any{new(*bool), new(time.Time)}
	}
	return []any{&f.n}
}

func (f *crowdFrame) Step(t *runner.Thread) runner.Op {
	p := f.crowd.program
	frame := func(name string, n int) runner.Frame { return &crowdFrame{fn: p.Func(name), crowd: f.crowd, n: n} }
	step := f.pc
	f.pc++
	switch name := f.fn.Name; {
	case name == "Gather":
		t.Start(frame("gather", f.n), "", 0)
	case name == "Release":
		for i := range f.n {
			t.Start(frame("wake", i), "", 0)
		}
	case name == "gather" && step < f.n:
		return t.Call(frame("member", step))
	case name == "member" && step < 3:
		return t.Call(frame([]string{"detach", "listen", "park"}[step], f.n))
	case name == "member" && step == 3:
		deposit := p.Func("Account.Deposit").New()
		*deposit.Args()[0].(*int) = 1
		if f.n == f.crowd.stray {
			return t.Invoke(deposit, p.Types[0], "b")
		}
		return t.Invoke(deposit, p.Types[0], "a")
	}
	f.pc = runner.Done
	return runner.Return
}

func TestWokenGoroutinesShareTheWork(t *testing.T) {
	const turns, size = 4, 4 * runner.MaxTurn
	c := newCrowd(t, size, -1)
	c.encoded.Store(0)
	require.Equal(t, fmt.Sprint(size), c.balanceAtRest(t))
	require.EqualValues(t, 1, c.read.Load())
	require.LessOrEqual(t, c.encoded.Load(), int64(2*turns*size), "a turn has a trial and an attempt at most")
}

func TestFailureAmongManyGoroutinesRepeatsNoStep(t *testing.T) {
	c := newCrowd(t, 50, 20)
	require.Equal(t, "20", c.balanceAtRest(t))
	call(t, c.Engine, "", "NewAccount", "", `["b",0]`)
	require.NoError(t, c.Retry(t.Context(), 1))
	require.Equal(t, "49", c.balanceAtRest(t))
}
