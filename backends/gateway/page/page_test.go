// This file checks that the embedded page is that of the sources.

package page

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/testing/sample"
)

// TestPageIsBuiltFromItsSources builds the page again. If it fails, run `npm ci && npm run build` in the folder web.
func TestPageIsBuiltFromItsSources(t *testing.T) {
	sample.With(t, sample.Node)
	dir := t.TempDir()
	for _, name := range []string{"package.json", "package-lock.json", "build.js"} {
		text, err := os.ReadFile(filepath.Join("web", name))
		require.NoError(t, err)
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), text, 0o600))
	}
	require.NoError(t, os.CopyFS(filepath.Join(dir, "src"), os.DirFS(filepath.Join("web", "src"))))
	npm := func(args ...string) ([]byte, error) {
		c := exec.Command("npm", args...)
		c.Dir = dir
		return c.CombinedOutput()
	}
	if out, err := npm("ci", "--prefer-offline", "--no-audit", "--no-fund"); err != nil {
		t.Fatalf("npm ci: %v: %s", err, out)
	}
	out, err := npm("run", "build", "--", "built")
	require.NoError(t, err, "%s", out)
	total := 0
	for _, name := range []string{"page.css", "page.js"} {
		want, err := os.ReadFile(filepath.Join(dir, "built", name))
		require.NoError(t, err)
		got, err := os.ReadFile(filepath.Join("dist", name))
		require.NoError(t, err)
		require.Equal(t, string(want), string(got), name)
		total += len(got)
	}
	require.Less(t, total, 100_000)
}
