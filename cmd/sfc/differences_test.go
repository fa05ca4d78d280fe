// This file checks the table of docs/reference/differences.md. Each row links to a file of the program in testdata/differences, which runs both as
// unmodified Go and compiled by sfc. The oracle in package plain would copy the differences.

package main

import (
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/testing/sample"
)

// plainCaller is the beginning of a program that prints one line for each call.
const plainCaller = `package main

import ("fmt"; _ "time/tzdata"; p "example.com/differences")

func show(result any) {
	if err, ok := result.(error); ok {
		fmt.Println("error:", err)
	} else {
		fmt.Printf("%#v\n", result)
	}
}

func main() {
	var job *p.Job
`

// A difference is a row of the table, with the calls of its case.
type difference struct {
	file  string
	codes []string
	calls []comparedCall
}

// A comparedCall is a function whose comment gives its two results. "error: text" stands for an error with that text in it.
// The functions of one file are called in their order, with the same new Job.
type comparedCall struct{ function, inGo, withSfc string }

func TestDifferencesFromGo(t *testing.T) {
	sample.Slow(t, "it builds a program twice")
	checkout, err := filepath.Abs(filepath.Join("..", ".."))
	require.NoError(t, err)
	t.Setenv("SFC_MODULE", checkout)
	t.Setenv("TZ", "Asia/Tokyo")
	dir := filepath.Join(checkout, "cmd", "sfc", "testdata", "differences")
	rows := readDifferences(t, filepath.Join(checkout, "docs", "reference", "differences.md"), dir)
	t.Chdir(dir)
	warnings, inGo := warningsByFile(t), runAsGo(t, rows)
	t.Setenv("SFC_ENDPOINT", serveFolder(t, "."))
	for _, row := range rows {
		assert.ElementsMatch(t, row.codes, slices.Collect(maps.Keys(warnings[row.file])), "the diagnostics of %s", row.file)
		delete(warnings, row.file)
		assert.True(t, slices.ContainsFunc(row.calls, func(c comparedCall) bool { return c.inGo != c.withSfc }), "%s shows no difference", row.file)
		mustRun(t, "sfc", "call", "NewJob", row.file)
		for _, c := range row.calls {
			assert.Equal(t, c.inGo, inGo[0], "%s in Go", c.function)
			inGo = inGo[1:]
			out, err := exec.CommandContext(t.Context(), "sfc", "call", c.function, row.file).CombinedOutput()
			if text, fails := strings.CutPrefix(c.withSfc, "error: "); fails && err != nil {
				assert.Contains(t, string(out), text, "%s with sfc", c.function)
			} else {
				assert.Equal(t, c.withSfc, strings.TrimSpace(string(out)), "%s with sfc", c.function)
			}
		}
	}
	assert.Empty(t, warnings, "diagnostics outside of the cases")
}

// readDifferences returns the rows of the table in a document, and checks that they link to exactly the cases in dir.
func readDifferences(t *testing.T, document, dir string) (rows []difference) {
	link := regexp.MustCompile(`\|([^|]*)\| \[\w+\]\(\.\./\.\./cmd/sfc/testdata/differences/(\w+\.go)\) \|$`)
	call := regexp.MustCompile(`// Go: (.*)\n// sfc: (.*)\n(?://.*\n)*func (\w+)`)
	code := regexp.MustCompile(`SF\d{4}`)
	text, err := os.ReadFile(document)
	require.NoError(t, err)
	linked := []string{filepath.Join(dir, "job.go")}
	for _, line := range regexp.MustCompile(`(?m)^\|.*`).FindAllString(string(text), -1)[2:] {
		cells := link.FindStringSubmatch(line)
		require.NotNil(t, cells, "this row has no case: %s", line)
		row := difference{file: cells[2], codes: code.FindAllString(cells[1], -1)}
		source, err := os.ReadFile(filepath.Join(dir, row.file))
		require.NoError(t, err)
		for _, m := range call.FindAllStringSubmatch(string(source), -1) {
			row.calls = append(row.calls, comparedCall{function: m[3], inGo: m[1], withSfc: m[2]})
		}
		rows, linked = append(rows, row), append(linked, filepath.Join(dir, row.file))
	}
	files, err := filepath.Glob(filepath.Join(dir, "*.go"))
	require.NoError(t, err)
	require.ElementsMatch(t, files, linked, "each case needs one row")
	return rows
}

// warningsByFile returns the codes that sfc vet reports in each file of the current folder.
func warningsByFile(t *testing.T) map[string]map[string]bool {
	codes := map[string]map[string]bool{}
	for _, m := range regexp.MustCompile(`(\w+\.go):\d+:\d+: warning: .*\((SF\d{4})\)`).FindAllStringSubmatch(mustRun(t, "sfc", "vet", "."), -1) {
		if codes[m[1]] == nil {
			codes[m[1]] = map[string]bool{}
		}
		codes[m[1]][m[2]] = true
	}
	return codes
}

// runAsGo returns the results of all calls under go run.
func runAsGo(t *testing.T, rows []difference) []string {
	source := []byte(plainCaller)
	for _, row := range rows {
		source = fmt.Appendf(source, "job = p.NewJob(%q)\n", row.file)
		for _, c := range row.calls {
			source = fmt.Appendf(source, "show(p.%s(job))\n", c.function)
		}
	}
	file := filepath.Join(t.TempDir(), "main.go")
	require.NoError(t, os.WriteFile(file, append(source, '}'), 0o600))
	return strings.Split(mustRun(t, "go", "run", file), "\n")
}

// mustRun returns the output of a command that must succeed.
func mustRun(t testing.TB, name string, args ...string) string {
	out, err := exec.CommandContext(t.Context(), name, args...).CombinedOutput()
	require.NoError(t, err, "%s", out)
	return string(out)
}
