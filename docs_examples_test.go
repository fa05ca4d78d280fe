// This file checks that documents show the current source of the examples that they explain.

package sfc_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestDocumentsShowTheExamples checks that the sources of an example contain every Go example in the document that explains it, line
// for line.
func TestDocumentsShowTheExamples(t *testing.T) {
	for document, patterns := range map[string][]string{
		"docs/internals/backends.md":  {"conformance/example/*.go", "conformance/example/*/*.go", "backends/*/*_test.go"},
		"docs/reference/processes.md": {"examples/booking/*.go", "examples/recipes/*.go", "cmd/sfc/testdata/script/builds/outside_*.txtar"},
		"docs/guides/recipes.md":      {"examples/booking/*.go", "examples/recipes/*.go"},
		"docs/guides/webhooks.md":     {"examples/booking/*.go"},
		"docs/guides/consuming.md":    {"examples/meters/*.go"},
		"docs/internals/ir.md":        {"examples/ir/*.yaml"},
		"docs/guides/clients.md":      {"examples/client/*.go"},
	} {
		var sources strings.Builder
		for _, pattern := range patterns {
			files, err := filepath.Glob(pattern)
			require.NoError(t, err)
			for _, file := range files {
				text, err := os.ReadFile(file)
				require.NoError(t, err)
				sources.Write(text)
			}
		}
		page, err := os.ReadFile(document)
		require.NoError(t, err)
		blocks := goBlock.FindAllStringSubmatch(strings.ReplaceAll(string(page), "```yaml\n  ", "```go\n  "), -1) // an indented block of YAML is an excerpt
		require.NotEmpty(t, blocks)
		for _, block := range blocks {
			require.Contains(t, sources.String(), block[1], document)
		}
	}
}
