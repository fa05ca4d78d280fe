// This file compares the IR of small packages with golden files in testdata/lower.

package frontend_test

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/txtar"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/frontend"
	"github.com/stateful-entities/sfc/internal/compile/diag"
	"github.com/stateful-entities/sfc/internal/testing/sample"
	"github.com/stateful-entities/sfc/ir"
)

// TestLower compiles each txtar file as a module. Its last file, want, has the text of the IR or the diagnostics.
func TestLower(t *testing.T) {
	files, err := filepath.Glob("testdata/lower/*.txtar")
	require.NoError(t, err)
	require.NotEmpty(t, files)
	for _, file := range files {
		t.Run(strings.TrimSuffix(filepath.Base(file), ".txtar"), func(t *testing.T) {
			archive, err := txtar.ParseFile(file)
			require.NoError(t, err)
			got := compileArchive(t, archive)
			want := &archive.Files[len(archive.Files)-1]
			require.Equal(t, "want", want.Name)
			if sample.Update() {
				want.Data = []byte(got)
				require.NoError(t, os.WriteFile(file, txtar.Format(archive), 0o644))
				return
			}
			require.Equal(t, string(want.Data), got)
		})
	}
}

func compileArchive(t *testing.T, archive *txtar.Archive) string {
	dir := t.TempDir()
	root, err := filepath.Abs("..")
	require.NoError(t, err)
	mod := "module example.com/m\n\ngo 1.27\n"
	for _, f := range archive.Files[:len(archive.Files)-1] {
		if f.Name == "go.mod" {
			mod = ""
		}
		writeFile(t, filepath.Join(dir, f.Name), bytes.ReplaceAll(f.Data, []byte("=> SFC"), []byte("=> "+root)))
	}
	if mod != "" {
		writeFile(t, filepath.Join(dir, "go.mod"), []byte(mod))
	}
	r, err := frontend.Compile(frontend.Options{Dir: dir})
	if err != nil {
		var b bytes.Buffer
		require.NoError(t, diag.Write(&b, diag.Of(err), diag.Options{Base: dir}))
		return b.String()
	}
	require.NoError(t, ir.Verify(r.Program))
	text, err := ir.Encode(r.Program, ir.YAML)
	require.NoError(t, err)
	return string(text)
}

func writeFile(t *testing.T, name string, data []byte) {
	require.NoError(t, os.MkdirAll(filepath.Dir(name), 0o755))
	require.NoError(t, os.WriteFile(name, data, 0o644))
}
