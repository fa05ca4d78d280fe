// This file tests that the meaning of a program depends neither on the checks nor on the budgets
// of the points-to analysis.

package conformance_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/frontend"
	"github.com/stateful-entities/sfc/internal/testing/sample"
	"github.com/stateful-entities/sfc/ir"
)

func TestChecksDoNotChangeTheIR(t *testing.T) {
	sample.Slow(t, "it compiles the language cases twice")
	cases := sample.Of(t, allCases(t), 20)
	dir := layOut(t, cases)
	textOf := func(c *testCase, switches string) string {
		t.Setenv("SFC_DEBUG", switches)
		o := frontend.Options{Dir: dir, Pattern: "./" + c.name}
		if c.hasSDK() {
			o.Outside = []string{"cases/" + c.name + "/sdk"}
		}
		r, err := frontend.Compile(o)
		require.NoError(t, err, c.name)
		text, err := ir.Encode(r.Program, ir.JSON)
		require.NoError(t, err)
		return string(text)
	}
	for _, c := range cases {
		assert.Equal(t, textOf(c, ""), textOf(c, "nochecks"), c.name)
	}
}

func TestCasesWithoutBudgetEqualPlainGo(t *testing.T) {
	sample.Slow(t, "it builds the language cases")
	t.Setenv("SFC_DEBUG", "nobudget")
	cases := slices.DeleteFunc(allCases(t), (*testCase).hasSDK)
	for i, c := range cases {
		cases[i] = withoutSharedHelper(c)
	}
	testCases(t, sample.Of(t, cases, 20), readExpected(t))
}

// withoutSharedHelper returns a copy of c without one call: that of a request to the helper
// chargeAll, to which workflows pass a query. Only the points-to analysis can tell that the request
// does not wait in the helper, so the compiler refuses the call if the analysis has no budget.
func withoutSharedHelper(c *testCase) *testCase {
	changed := *c
	changed.files = map[string]string{}
	for name, text := range c.files {
		changed.files[name] = strings.Replace(text, "return chargeAll(slices.Values(loans))", "return nil", 1)
	}
	return &changed
}
