package runner

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestStoredPanics(t *testing.T) {
	const fields = "\x82\x63int\x07\x66a.go:1\x63A/k\x63A.f"
	for stored, want := range map[string][]string{"\x84" + fields: nil, "\x85" + fields + "\x75f (a.go:1)\ng (a.go:2)": {"f (a.go:1)", "g (a.go:2)"}} {
		p := &Program{}
		x, err := p.decodePanic([]byte(stored))
		require.NoError(t, err)
		require.Equal(t, []any{7, "A.f", want}, []any{x.Val, x.Method, x.traceback.lines()})
		again, err := p.encodePanic(x)
		require.NoError(t, err)
		require.Equal(t, stored, string(again))
	}
}
