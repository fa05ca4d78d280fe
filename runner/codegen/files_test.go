// This file tests the names of generated files.

package codegen

import (
	"bytes"
	gobuild "go/build"
	"io"
	"testing"

	"github.com/rogpeppe/go-internal/txtar"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestGoBuildsEveryGeneratedFile(t *testing.T) {
	a, err := txtar.ParseFile("testdata/golden/stays.txtar")
	require.NoError(t, err)
	for _, source := range []string{"2fa.go", "3ds/check.go", "_old/a.go", ".hidden/a.go", "a_windows.go", "a_test.py"} {
		p := load(t, a.Files[0].Data, "stays")
		for _, f := range p.Funcs {
			f.File = source
		}
		files, err := Generate(p, Options{})
		require.NoError(t, err)
		for name, text := range files {
			tool := gobuild.Default
			tool.OpenFile = func(string) (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(text)), nil }
			built, err := tool.MatchFile(".", name)
			require.NoError(t, err)
			assert.True(t, built, "%s gives %s", source, name)
		}
	}
}
