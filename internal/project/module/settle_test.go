package module

import (
	"os"
	"path/filepath"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/testing/sample"
)

func TestDependencyRequiresHigherVersion(t *testing.T) {
	sample.Builds(t)
	for name, use := range map[string]func(dir string) error{
		"tidy": func(dir string) error { return Tidy(t.Context(), dir) },
		"build": func(dir string) error {
			_, err := Build(t.Context(), dir, filepath.Join(t.TempDir(), "program"))
			return err
		},
	} {
		dir := t.TempDir()
		require.NoError(t, os.CopyFS(dir, fstest.MapFS{
			"a/go.mod":       {Data: []byte("module example.com/a\ngo 1.26\nrequire example.com/b v1.1.0\n")},
			"a/a.go":         {Data: []byte("package a\n")},
			"b/go.mod":       {Data: []byte("module example.com/b\ngo 1.26\n")},
			"b/b.go":         {Data: []byte("package b\n")},
			"bundle/main.go": {Data: []byte("package main\nimport _ \"example.com/a\"\nimport _ \"example.com/b\"\nfunc main() {}\n")},
			"bundle/go.mod": {Data: []byte("module bundle\ngo 1.26\nrequire example.com/a v1.0.0\nrequire example.com/b v1.0.0\n" +
				"replace example.com/a => " + dir + "/a\nreplace example.com/b => " + dir + "/b\n")},
		}))
		require.NoError(t, use(filepath.Join(dir, "bundle")), name)
		text, err := os.ReadFile(filepath.Join(dir, "bundle", "go.mod"))
		require.NoError(t, err)
		require.Contains(t, string(text), "example.com/b v1.1.0", name)
	}
}
