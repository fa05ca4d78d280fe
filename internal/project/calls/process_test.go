// This file tests the lines for processes. The script called.txtar of cmd/sfc sends them.

package calls

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestVerbs(t *testing.T) {
	for line, want := range map[string][3]string{
		"[a] start T/k M 1": {Start, "a", "T.M"}, `start "start"`: {Start, "", "start"}, `attach "#1"`: {Attach, "#1"}, "cancel 7": {Cancel, "7"},
		`"cancel" 7`: {"", "", "cancel"},
	} {
		r, err := parseLine(line)
		require.NoError(t, err, line)
		require.Equal(t, want, [3]string{r.Verb, r.ID, r.function()}, line)
	}
	for _, line := range []string{"start", "start get T/k", "start advance 1s", "start start F", "start attach a", "attach", "attach [1]", "cancel a b", "[a] attach b"} {
		_, err := parseLine(line)
		require.Error(t, err, line)
	}
}
