// This file compares the references of the metrics, the HTTP API and the IR with the source.

package sfc_test

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/testing/sample"
)

func read(t *testing.T, file string) string {
	text, err := os.ReadFile(file)
	require.NoError(t, err)
	return string(text)
}

func TestReferenceHasTheMetrics(t *testing.T) {
	metric := regexp.MustCompile(`prometheus\.(Counter|Gauge|Histogram)Opts\{\s*Name: "(\w+)", Help: "(.*?)"`)
	short := regexp.MustCompile(`\b(gauge|counter)\("(sfc_\w+)", "(.*?)"`)
	table := "| metric | type | target | meaning |\n|---|---|---|---|\n"
	for _, file := range projectFiles(t, ".go") {
		if strings.HasSuffix(file, "_test.go") {
			continue
		}
		source := read(t, file)
		metrics := metric.FindAllStringSubmatch(source, -1)
		require.Len(t, metrics, strings.Count(source, `Name: "sfc_`), "%s declares a metric in a form that this test does not know", file)
		for _, m := range append(metrics, short.FindAllStringSubmatch(source, -1)...) {
			target := "`" + strings.Split(file, "/")[1] + "`"
			if strings.HasPrefix(file, "backends/internal/cluster/") || m[2] == "sfc_engine_recoveries_total" {
				target = "`statefun`, `beam`"
			} else if strings.HasPrefix(file, "backends/internal/archiver/") {
				target = "all with an [archive](../operations/backups.md#continuous-backup)"
			} else if strings.HasPrefix(file, "backends/internal/consumer/") {
				target = "all that [consume topics](consumed-topics.md)"
			} else if target == "`storage`" {
				target = "`native`"
			} else if target == "`gateway`" || target == "`process`" || strings.HasPrefix(file, "backends/internal/collect/") {
				target = "all"
			}
			table += fmt.Sprintf("| `%s` | %s | %s | %s |\n", m[2], strings.ToLower(m[1]), target, m[3])
		}
	}
	sample.Generated(t, "docs/reference/metrics.md", "metrics", table)
}

func TestReferenceHasTheRoutes(t *testing.T) {
	routes := regexp.MustCompile(`case "(/[^"]+)":`).FindAllStringSubmatch(read(t, "backends/gateway/handler.go"), -1)
	require.NotEmpty(t, routes)
	for _, m := range routes {
		assert.Regexp(t, "\n\\| `(GET|POST|PUT) "+regexp.QuoteMeta(m[1])+"` \\|", read(t, "docs/reference/http.md"))
	}
}

func TestSpecificationHasTheKeysOfTheIR(t *testing.T) {
	keys := regexp.MustCompile("`ir:\"(\\w+)([\\w,]*)\"`").FindAllStringSubmatch(read(t, "ir/ir.go"), -1)
	require.NotEmpty(t, keys)
	specification := read(t, "docs/internals/ir.md")
	for _, m := range keys {
		if m[2] != ",key" && m[1] != "errors" { // these are never written
			assert.True(t, regexp.MustCompile("[`{ ]"+m[1]+"[`?:]").MatchString(specification), "docs/internals/ir.md lacks the key %q", m[1])
		}
	}
}
