// This file runs tests of changed code.

// Package bend runs the tests of a package with one of its files changed. Tests use it to check that other tests detect a
// mistake that is made on purpose.
package bend

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// Once returns the contents of a file. It fails the test unless the file contains text exactly once.
func Once(t *testing.T, file, text string) string {
	t.Helper()
	all, err := os.ReadFile(file)
	require.NoError(t, err)
	require.Equal(t, 1, strings.Count(string(all), text), "%s has this once: %s", file, text)
	return string(all)
}

// Test makes a mistake in a source file: it replaces the string text, which the file must contain exactly once, with the
// string by. Then it runs the tests of the package in the current folder whose names match pattern. The file on disk is
// not changed. Test returns the output of the tests, and an error if they fail.
func Test(t *testing.T, file, text, by, pattern string) (string, error) {
	t.Helper()
	all := Once(t, file, text)
	path, err := filepath.Abs(file)
	require.NoError(t, err)
	dir := t.TempDir()
	bent, list := filepath.Join(dir, filepath.Base(file)), filepath.Join(dir, "overlay.json")
	require.NoError(t, os.WriteFile(bent, []byte(strings.Replace(all, text, by, 1)), 0o600))
	overlay, err := json.Marshal(map[string]map[string]string{"Replace": {path: bent}})
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(list, overlay, 0o600))
	command := exec.Command("go", "test", "-vet=off", "-ldflags=-w", "-overlay", list, "-run", pattern, ".")
	command.Env = append(os.Environ(), "SFC_SLOW=1") // a skipped slow test could not find the mistake
	out, err := command.CombinedOutput()
	return string(out), err
}
