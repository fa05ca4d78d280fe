// This file tests the refusals, the differences from CPython, and the use of pages.

package python_test

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/tools/txtar"

	"github.com/stateful-entities/sfc/conformance/driver"
	"github.com/stateful-entities/sfc/internal/testing/sample"
	"github.com/stateful-entities/sfc/runner/codegen"
)

const usualHead = "import datetime, typing\nfrom dataclasses import dataclass\nfrom sfc import entity\ndef ok(): pass\n"

// writePrograms writes the programs of an archive to files, and returns their paths.
func writePrograms(t *testing.T, archive *txtar.Archive) (paths []string) {
	t.Helper()
	for _, f := range archive.Files {
		path := filepath.Join(t.TempDir(), "case_"+f.Name)
		require.NoError(t, os.WriteFile(path, append([]byte(usualHead), f.Data...), 0o644))
		paths = append(paths, path)
	}
	return paths
}

func TestRefusals(t *testing.T) {
	sample.With(t, sample.Python)
	archive, err := txtar.ParseFile("testdata/refused.txtar")
	require.NoError(t, err)
	comment := regexp.MustCompile(`# (SF\d+) (.*)`)
	for i, p := range judge(t, append([]string{"--compile"}, writePrograms(t, archive)...)...) {
		name, got := archive.Files[i].Name, map[int]string{}
		for _, d := range p.Refusals {
			got[d.Pos.Line] += d.Code + " " + d.Message + "\n"
			assert.NotEmpty(t, d.Help, "%s: %v", name, d)
			assert.Positive(t, d.Pos.Col, "%s: %v", name, d)
			assert.Equal(t, d.Code == "SF1706", d.Warning, "%s: %v", name, d)
		}
		for n, line := range strings.Split(usualHead+string(archive.Files[i].Data), "\n") {
			want := "^$"
			if m := comment.FindStringSubmatch(line); m != nil {
				want = m[1] + " .*" + regexp.QuoteMeta(m[2])
			}
			assert.Regexp(t, want, got[n+1], "%s: %s", name, line)
		}
	}
}

// TestDifferences checks each row of the table "Differences from CPython" in
// docs/reference/python.md. Where the oracle gives CPython's own answer, the test checks that
// answer too.
func TestDifferences(t *testing.T) {
	sample.With(t, sample.Python)
	rows := map[string]struct{ cpython, sfc string }{
		"overflow":            {"", "Panic: OverflowError: the result needs more than 64 bits"},
		"int_as_float":        {`"[1, 2.5]"`, `"[1.0, 2.5]"`},
		"none_for_a_hint":     {"true", "Panic: TypeError: the value is None"},
		"set_order":           {"[8,1]", "[1,8]"},
		"key_of_sort":         {"[2,2,1]", "[1,2,2]"},
		"text_of_exception":   {`"[1, 2]"`, `"[1]"`},
		"nan_in_container":    {"[true,true,true]", "[false,false,false]"},
		"last_digit":          {"true", "true"},
		"time_of_request":     {"", "true"},
		"limit":               {"-1", "LimitExceeded: "},
		"outside_at_run_time": {"0.5", "Panic: an int to a negative power that is no literal is not in"},
	}
	page, err := os.ReadFile("../../docs/reference/python.md")
	require.NoError(t, err)
	_, table, _ := strings.Cut(string(page), "## Differences from CPython")
	require.Equal(t, len(rows)+1, strings.Count(table, "\n| "), "the table has a head, and a row for each function")

	programs := judge(t, "testdata/differences.py")
	require.Len(t, programs[0].Calls, len(rows))
	answers := run(t, build(t, programs), "direct", programs)
	require.NoError(t, answers.Decode(new(driver.Answer)))
	for _, c := range programs[0].Calls {
		var a driver.Answer
		require.NoError(t, answers.Decode(&a))
		want := rows[c.Function]
		if want.cpython != "" {
			assert.JSONEq(t, want.cpython, string(c.Result), c.Function)
		}
		if a.Error != nil {
			assert.Contains(t, describe(a.Error, nil), want.sfc, c.Function)
		} else {
			assert.Equal(t, []json.RawMessage{[]byte(want.sfc)}, a.Results, c.Function)
		}
	}
}

// TestPagedOperations checks that the operations listed in docs/reference/python.md do not read a
// whole list, dict or set. Generated code that reads a whole collection calls runner.Whole or
// runner.WholeMap.
func TestPagedOperations(t *testing.T) {
	sample.With(t, sample.Python)
	const form = `@entity
class A:
    def __init__(self, n: int):
        self.n, self.xs, self.d, self.s = n, [n], {n: "a"}, {n}
    def __key__(self): return self.n
    def reset(self): self.xs, self.d, self.s = [], {}, set()
    def f(self, i: int):
        %s
`
	operations := map[string]bool{ // whether the operation reads the whole collection
		"return len(self.xs), self.xs[i], self.xs[-3:], bool(self.xs)":      false,
		"self.xs[i] += 1; self.xs.append(i); self.xs.extend([i, i])":        false,
		"return len(self.d), self.d[i], self.d.get(i), i in self.d":         false,
		`self.d[i] = "b"; self.d.setdefault(i, "c"); del self.d[i]`:         false,
		"self.s.add(i); self.s.discard(i); return len(self.s), i in self.s": false,
		"return sorted(self.xs)": true,
		"return list(self.d)":    true,
	}
	archive, whole := &txtar.Archive{}, []bool{}
	for operation, isWhole := range operations {
		archive.Files = append(archive.Files, txtar.File{Name: "a.py", Data: fmt.Appendf(nil, form, operation)})
		whole = append(whole, isWhole)
	}
	for i, p := range judge(t, append([]string{"--compile"}, writePrograms(t, archive)...)...) {
		require.Empty(t, p.Refusals)
		files, err := codegen.Generate(p.program, codegen.Options{})
		require.NoError(t, err)
		require.NotEmpty(t, files["case_a_sfc.go"])
		assert.Equal(t, whole[i], strings.Contains(string(files["case_a_sfc.go"]), "runner.Whole"), "%s", archive.Files[i].Data)
	}
}
