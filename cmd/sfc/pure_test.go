// This file runs the script about the failures of pure functions on each target.

package main

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/testing/sample"
)

func TestPureFailures(t *testing.T) {
	sample.Slow(t, "it links three servers")
	for _, target := range []string{"native", "statefun", "beam"} {
		t.Run(target, func(t *testing.T) { runPureFailures(t, "--target="+target) })
	}
}

func TestPureFailuresOnFlink(t *testing.T) {
	sample.With(t, sample.Engines)
	for _, target := range []string{"statefun", "beam"} {
		t.Run(target, func(t *testing.T) { runPureFailures(t, "--engine=spawn --target="+target) })
	}
}

func runPureFailures(t *testing.T, flags string) {
	runOnTarget(t, "pure_failures.txtar", flags, false)
}

// runOnTarget runs a script of the folder targets, with flags in place of the word TARGET.
func runOnTarget(t *testing.T, name, flags string, python bool) {
	text, err := os.ReadFile(scripts(t, "targets", name)[0])
	require.NoError(t, err)
	cache, err := os.UserCacheDir()
	require.NoError(t, err)
	engines := cmp.Or(os.Getenv("SFC_ENGINES"), filepath.Join(cache, "sfc", "engines"))
	text = fmt.Appendf(nil, "env SFC_ENGINES='%s'\n%s", engines, strings.ReplaceAll(string(text), "TARGET", flags))
	file := filepath.Join(t.TempDir(), name)
	require.NoError(t, os.WriteFile(file, text, 0o600))
	runScripts(t, []string{file}, false, python)
}
