// This file tests which edits a retry takes, and which a move takes.

package upgrade

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/testing/sample"
	"github.com/stateful-entities/sfc/internal/workflow/stack"
	"github.com/stateful-entities/sfc/runner/execution"
)

func TestRetryAndMove(t *testing.T) {
	sample.Slow(t, "it compiles many versions of a program")
	edits := []edit{
		{"argument in a loop", "for i := range n { WAIT; j.ship(10 / i) }", []string{"10 / i", "10 / (i + 1)"}, "retry"},
		{"bound of a loop", "for i := 0; i <= n; i++ { WAIT; j.ship(i) }", []string{"i <= n", "i < n"}, "retry"},
		{"guard in a loop", "for i := range n { WAIT; i = 10 / i; j.ship(i) }", []string{"i = 10 / i", "if i > 0 { i = 10 / i }"}, "retry"},
		{"helper in a loop", "for range n { WAIT; j.ship(fee(n)) }", []string{"n / 10", "n / 20"}, "retry"},
		{"condition of a call", "for i := range 2 { if i == 0 { j.charge(1) }; WAIT }", []string{"i == 0", "i == 1"}, "move"},
		{"call in a helper", "for range n { WAIT; pause(j) }", []string{"j.ship(23)", "j.ship(23); j.charge(1)"}, "move"},
		{"call across the wait", plain, []string{"j.charge(n); WAIT", "WAIT; j.charge(n)"}, "move"},
		{"cents", "x := n; WAIT; j.ship(x)", []string{"x := n", "x := n * 100"}, "move"},
		{"cents in a result", "x := j.Other(); WAIT; j.ship(x * 100)", []string{"return other", "return other * 100", "x * 100", "x"}, "move"},
		{"renamed loop", "for { WAIT; j.ship(1) }", []string{"run(", "work(", "ship(1)", "ship(2)"}, "move"},
		{"new variable", plain, []string{"WAIT; j.ship(n)", "x := fee(n); WAIT; j.ship(x)"}, "neither"},
		{"new deferred call", plain, []string{"j.charge(n)", "defer j.ship(1); j.charge(n)"}, "neither"},
		{"other cases", "c := make(chan int); select { case <-c: j.ship(1); case <-time.After(1): }", []string{"case <-c:", "case c <- 1:"}, "neither"},
	}
	programs := compileEdits(t, edits)
	for i, e := range edits {
		chain := NewChain(follow(t, Of(programs[2*i]), programs[2*i+1]))
		v := chain.version(0)
		all := v.outlines(v.Func("run#1"))
		first := all[slices.IndexFunc(all, func(o stack.Outline) bool { return hasBegun(o) && !v.wait(o).Brief })]
		got := "neither"
		_, differences, err := chain.move(stack.Same(first), false)
		if err == nil {
			require.NotEmpty(t, differences, e.name)
			got = "move"
		}
		if _, _, err = chain.move(stack.Same(first), true); err == nil {
			got = "retry"
		}
		require.Equal(t, e.want, got, "%s: %v", e.name, err)
	}
}

func TestRestartNeedsAllOfTheOldCode(t *testing.T) {
	programs := compileEdits(t, []edit{{"gone", plain, []string{"charge", "bill", "j, amount)", "j, amount * 100)"}, ""}})
	chain := NewChain(follow(t, Of(programs[0]), programs[1]))
	_, err := chain.Move(&execution.Process{Function: "run#1"}, nil, true)
	require.Regexp(t, `^Job.charge \(p0/p.go:\d+\) is gone`, err)
}
