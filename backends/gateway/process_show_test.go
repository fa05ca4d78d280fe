// This file tests which names the dump of a process shows.

package gateway

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/ir"
	"github.com/stateful-entities/sfc/runner"
)

func TestDumpNamesACalledFunctionThatIsGone(t *testing.T) {
	h := &Handler{
		program: &runner.Program{Types: []*runner.EntityType{{Name: "Vault", Internal: true}}},
		hidden: hidden(&ir.Program{
			Entities: []*ir.Entity{{Name: "Vault", Internal: true}},
			Funcs:    []*ir.Func{{Name: "Gone[context]#1"}, {Name: "Reset"}},
		}),
	}
	shown := func(method string, called bool, functions ...string) []string {
		x := &api.Dump{Process: api.Process{Method: method, Called: called}, Goroutines: make([]api.Goroutine, 1)}
		for _, f := range functions {
			x.Goroutines[0].Frames = append(x.Goroutines[0].Frames, api.Frame{Function: f})
		}
		h.hideInDump(x)
		names := []string{x.Method}
		for _, f := range x.Goroutines[0].Frames {
			names = append(names, f.Function)
		}
		return names
	}
	require.Equal(t, []string{"Gone", "internal", "Gone$1", "Gone"}, shown("Gone", true, "Reset", "Gone$1", "Gone"))
	require.Equal(t, []string{"internal", "internal"}, shown("Gone", false, "Gone"))
	require.Equal(t, []string{"internal", "internal"}, shown("Vault.Open", true, "Vault.Open"), "its type has become internal")
}
