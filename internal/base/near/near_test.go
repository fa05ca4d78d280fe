package near

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestName(t *testing.T) {
	names := []string{"Deposit", "Balance", "compile"}
	for written, want := range map[string]string{
		"deposit": "Deposit", "Depsit": "Deposit", "eDposit": "Deposit", "complie": "compile", "Xyz": "", "": "", "Balance": "Balance",
		strings.Repeat("Deposit", 100): "",
	} {
		require.Equal(t, want, Name(written, names), written)
	}
	require.Equal(t, "", Name("x", nil))
}

func TestHint(t *testing.T) {
	names := []string{"Deposit", "Balance"}
	for name, want := range map[string]string{
		"deposit": `: did you mean "Deposit"?`, "Depsit": `: did you mean "Deposit"?`, "Xyz": ": there are Balance, Deposit",
	} {
		require.Equal(t, want, HintOrList(name, slices.Values(names)))
	}
	require.Equal(t, "", Hint("Xyz", names))
	require.Equal(t, "", HintOrList("x", slices.Values([]string(nil))))
	require.Equal(t, "", HintOrList("x", slices.Values(slices.Repeat(names, 7))))
}

func TestDistance(t *testing.T) {
	for _, tc := range []struct {
		a, b string
		d    int
	}{{"", "abc", 3}, {"abc", "", 3}, {"kitten", "sitting", 3}, {"abc", "abc", 0}, {"ab", "ba", 1}, {"rnu", "run", 1}, {"ca", "abc", 3}} {
		require.Equal(t, tc.d, distance(tc.a, tc.b))
	}
}
