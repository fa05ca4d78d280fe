// This file compares the IR of releases with the programs as they are compiled today, as sfc compat does.

package released

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/frontend"
	"github.com/stateful-entities/sfc/internal/compile/typenames"
	"github.com/stateful-entities/sfc/internal/testing/sample"
	"github.com/stateful-entities/sfc/ir"
)

func TestTypesOfTheFirstReleaseAreMatched(t *testing.T) {
	sample.Slow(t, "it compiles many programs")
	dir := newModule(t, "example.com/samples")
	require.NoError(t, os.CopyFS(filepath.Join(dir, "kinds"), os.DirFS("testdata/kinds")))
	source, err := os.ReadFile("testdata/kinds/kinds.go")
	require.NoError(t, err)
	for name, c := range map[string]struct {
		edit []string // pairs of old and new text
		want []string // changes that are not compatible
	}{
		"unchanged": {},
		"more types come first": {edit: []string{"func early(", `func Added(n int) any {
			type paid struct{ Amount int }
			return []any{paid{n}, struct{ Z int }{n}}
		}

		func early(`}},
		"a function is renamed": {
			[]string{"early", "soon"},
			[]string{"type note behind an interface in state: is gone: keep it as it was, because local types and those without a name cannot be renamed"}, // it is not taken for the type of the package
		},
		"a field is renamed": {
			[]string{"Cents", "Pence"},
			[]string{"type paid behind an interface in state, field Cents: is gone, and its values would be lost: keep the field, because //sfc:was and //sfc:drop do not apply to local types"},
		},
	} {
		old, err := ir.Decode(stored{"d2c7477", "kinds"}.read(t, "program.yaml"), "program.yaml")
		require.NoError(t, err)
		edited := strings.NewReplacer(c.edit...).Replace(string(source))
		r, err := frontend.Compile(frontend.Options{Dir: dir, Pattern: "./kinds", Overlay: map[string][]byte{filepath.Join(dir, "kinds", "kinds.go"): []byte(edited)}})
		require.NoError(t, err, name)
		typenames.Upgrade(old, r.Program)
		var breaking []string
		for _, change := range ir.Diff(old, r.Program) {
			if !change.Compatible {
				breaking = append(breaking, change.String())
			}
		}
		assert.Equal(t, c.want, breaking, name)
		if err := ir.CheckStates([]*ir.Program{old, r.Program}, []string{"Log"}, nil); c.want != nil {
			require.Error(t, err, name)
			assert.NotRegexp(t, "delete|--fresh", err.Error())
		}
	}
}
