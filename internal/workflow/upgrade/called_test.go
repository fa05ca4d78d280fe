// This file tests edits of functions with the directive //sfc:process.

package upgrade

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/ir"
)

func TestEditsOfCalledFunctions(t *testing.T) {
	const directive = "\n//sfc:process\n"
	p := compileEdits(t, []edit{{
		body:    "}" + directive + "func A() { WAIT; println(1) }" + directive + "func B(n int) { WAIT }" + directive + "func C(string) {",
		replace: []string{`"errors"`, `"errors"; "context"`, "A()", "A(context.Context)", "func B(n int)", "func D()", directive + "func C", "\nfunc C"},
	}})
	changes := func(old, now *ir.Program) map[string]bool {
		breaking := map[string]bool{}
		for _, c := range ir.Diff(old, now) {
			breaking[c.Where] = !c.Compatible
		}
		return breaking
	}
	require.Subset(t, changes(p[0], p[1]), map[string]bool{"function C": true})
	require.Subset(t, changes(p[1], p[0]), map[string]bool{"function A": true, "function C": false})

	f := p[0].Func("A[process]")
	require.NotNil(t, f)
	require.Nil(t, newPair(newVersion(p[0]), newVersion(p[1])).successor(f), "a move would give the callers of A the result of D")
}
