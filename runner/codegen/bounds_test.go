// This file tests that every request is stopped by a limit, whatever the program does.

package codegen

import (
	"maps"
	"regexp"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/frontend"
	"github.com/stateful-entities/sfc/internal/testing/sample"
)

// limit matches the name of the limit in an outcome.
var limit = regexp.MustCompile(`(steps|bytes allocated|levels of nesting|depth of calls)`)

// endless returns a script that calls each function in testdata/bounds. They repeat operations that take much time or memory, or build
// values that are nested too deeply or have too many paths.
func endless(t *testing.T) *script {
	compiled, err := frontend.Compile(frontend.Options{Pattern: "./testdata/bounds"})
	require.NoError(t, err)
	files, err := Generate(compiled.Program, Options{})
	require.NoError(t, err)
	s := &script{name: "bounds", files: files}
	for _, f := range compiled.Program.Funcs {
		if f.Exported && f.Entity == "" && f.Creates == "" {
			s.requests = append(s.requests, f.Name)
		}
	}
	require.Greater(t, len(s.requests), 80)
	s.requests = sample.Of(t, s.requests, 10)
	return s
}

// requireBounds checks that each request of a script meets a limit.
func requireBounds(t *testing.T, exe string, s *script) {
	seen := map[string]int{}
	for i, got := range drive(t, exe, s, "direct", 1_500_000) {
		if assert.Regexp(t, `^error LimitExceeded: `, got, s.requests[i]) {
			seen[limit.FindString(got)]++
		}
	}
	if sample.All() {
		assert.Subset(t, slices.Collect(maps.Keys(seen)), []string{"steps", "bytes allocated", "levels of nesting", "depth of calls"})
	}
}
