// This file turns on the race detector in the programs that a test builds and starts.

package sample

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// raceBanner matches the line that the race detector logs at the start of a program.
var raceBanner = regexp.MustCompile(`(?m)^\*+ Running under ThreadSanitizer .*\n`)

// DetectRacesInPrograms makes the go command build programs with the race detector until the test
// ends. The test then fails if a program has reported a race, or if none has run with the detector.
func DetectRacesInPrograms(t *testing.T) {
	logs := t.TempDir()
	// Use the same flags as .ci/lib.sh, so that both share the entries of the build cache.
	t.Setenv("GOFLAGS", os.Getenv("GOFLAGS")+" -race -gcflags=all=-dwarf=false")
	// With verbosity=1, the detector writes a log at its start, and not only at the first race.
	t.Setenv("GORACE", "verbosity=1 atexit_sleep_ms=0 log_path="+filepath.Join(logs, "race"))
	t.Cleanup(func() {
		files, err := os.ReadDir(logs)
		require.NoError(t, err)
		assert.NotEmpty(t, files, "no program has run with the race detector")
		for _, f := range files {
			text, err := os.ReadFile(filepath.Join(logs, f.Name()))
			require.NoError(t, err)
			if report := raceBanner.ReplaceAll(text, nil); len(report) > 0 {
				t.Errorf("%s", report)
			}
		}
	})
}
