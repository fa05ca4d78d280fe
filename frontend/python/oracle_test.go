// This file compares compiled programs with CPython, which testdata/oracle.py runs.

package python_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/conformance/driver"
	"github.com/stateful-entities/sfc/frontend"
	"github.com/stateful-entities/sfc/internal/compile/diag"
	"github.com/stateful-entities/sfc/internal/project/module"
	"github.com/stateful-entities/sfc/internal/testing/sample"
	"github.com/stateful-entities/sfc/ir"
	"github.com/stateful-entities/sfc/runner/codegen"
)

func TestMain(m *testing.M) { sample.Main(m) }

// A judged is a program, together with the answers that CPython gives to its calls.
type judged struct {
	File     string
	IR       string
	Refusals diag.List
	Calls    []struct {
		driver.Request
		Result json.RawMessage
		Error  *driver.Failure
	}
	States map[string]map[string]json.RawMessage

	program *ir.Program // nil if it is refused
}

// TestCasesEqualCPython calls each function of testdata/cases with samples of its parameter types.
func TestCasesEqualCPython(t *testing.T) {
	sample.With(t, sample.Python)
	files, err := filepath.Glob("testdata/cases/*.py")
	require.NoError(t, err)
	require.NotEmpty(t, files)
	for _, file := range files {
		t.Run(strings.TrimSuffix(filepath.Base(file), ".py"), func(t *testing.T) {
			t.Parallel()
			programs := judge(t, file)
			require.Empty(t, programs[0].Refusals)
			compare(t, programs)
		})
	}
}

// TestRandomProgramsEqualCPython runs 20 random programs, or 2,000 with SFC_ALL.
func TestRandomProgramsEqualCPython(t *testing.T) {
	sample.With(t, sample.Python)
	batches, size := 1, 20
	if sample.All() {
		batches, size = 40, 50
	}
	for batch := range batches {
		t.Run(strconv.Itoa(batch), func(t *testing.T) {
			t.Parallel()
			programs := judge(t, "--random", t.TempDir(), strconv.Itoa(batch*size), strconv.Itoa(size))
			programs = slices.DeleteFunc(programs, func(p *judged) bool {
				// SF1406 warns that copies are not all checked, so the program may observe a copy.
				for _, d := range p.Refusals {
					assert.Contains(t, []string{"SF1401", "SF1402", "SF1406"}, d.Code, "%v\n%s", d, source(t, p))
				}
				return len(p.Refusals) > 0
			})
			t.Logf("%d of %d programs are accepted", len(programs), size)
			assert.Greater(t, len(programs), size/2)
			compare(t, programs)
		})
	}
}

// judge runs the oracle, and checks the IR of its programs as the command sfc does.
func judge(t *testing.T, args ...string) (programs []*judged) {
	t.Helper()
	seed := strconv.FormatUint(sample.Seed(t), 10)
	oracle := exec.CommandContext(t.Context(), "python3", slices.Concat([]string{"-B", "-W", "ignore", "testdata/oracle.py", seed}, args)...)
	oracle.Env = append(os.Environ(), "TZ=UTC", "PYTHONHASHSEED=0")
	for lines := json.NewDecoder(output(t, oracle)); lines.More(); {
		p := &judged{}
		require.NoError(t, lines.Decode(p))
		programs = append(programs, p)
		if p.IR == "" {
			continue
		}
		var err error
		p.program, err = ir.Decode([]byte(p.IR), "program.json")
		require.NoError(t, err, source(t, p))
		require.NoError(t, ir.Verify(p.program), source(t, p))
		ir.Normalize(p.program)
		ir.Complete(p.program)
		p.Refusals = append(p.Refusals, frontend.CheckIR(p.program, p.File, false)...)
	}
	return programs
}

func output(t *testing.T, cmd *exec.Cmd) io.Reader {
	t.Helper()
	var stdout, stderr bytes.Buffer
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	require.NoError(t, cmd.Run(), "%.4000s", &stderr)
	return &stdout
}

// source returns the text of a random program, or the name of a case.
func source(t *testing.T, p *judged) string {
	t.Helper()
	if !filepath.IsAbs(p.File) {
		return p.File
	}
	text, err := os.ReadFile(p.File)
	require.NoError(t, err)
	return p.File + "\n" + string(text)
}

// build returns an executable that serves the programs under the names p0, p1 and so on.
func build(t *testing.T, programs []*judged) string {
	t.Helper()
	dir := t.TempDir()
	write := func(name string, text []byte) {
		require.NoError(t, os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o755))
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), text, 0o644))
	}
	root, err := filepath.Abs("../..")
	require.NoError(t, err)
	own, err := module.Runtime(root)
	require.NoError(t, err)
	mod, sum, err := module.Standalone("example.com/programs", own)
	require.NoError(t, err)
	write("go.mod", mod)
	write("go.sum", sum)
	var imports, entries strings.Builder
	for i, p := range programs {
		files, err := codegen.Generate(p.program, codegen.Options{})
		require.NoError(t, err, source(t, p))
		for name, text := range files {
			write(fmt.Sprintf("p%d/%s", i, name), text)
		}
		fmt.Fprintf(&imports, "import p%d \"example.com/programs/p%[1]d\"\n", i)
		fmt.Fprintf(&entries, "\"p%d\": p%[1]d.Program,\n", i)
	}
	write("main.go", fmt.Appendf(nil, mainFile, &imports, &entries))
	cmd := exec.CommandContext(t.Context(), "go", "build", "-gcflags=example.com/programs/...=-N -l -dwarf=false", "-ldflags=-w", "-o", "programs")
	cmd.Dir = dir
	output(t, cmd)
	return filepath.Join(dir, "programs")
}

const mainFile = `package main
import "os"
import "github.com/stateful-entities/sfc/conformance/driver"
import "github.com/stateful-entities/sfc/runner"
%s
func main() {
	if err := driver.Serve(os.Stdin, os.Stdout, map[string]func() *runner.Program{%s}); err != nil {
		panic(err)
	}
}`

// compare runs the requests of the programs with each driver of the runner, and compares the
// answers with CPython's. The drivers "direct" and "chaos" keep states in tiny pages, and "chaos"
// also encodes all frames at each call. The driver "messages" passes messages as clusters do.
func compare(t *testing.T, programs []*judged) {
	t.Helper()
	exe := build(t, programs)
	for _, name := range []string{"direct", "chaos", "messages"} {
		answers := run(t, exe, name, programs)
		for _, p := range programs {
			assert.Empty(t, strings.Join(differences(t, p, answers), "\n"), "driver %s: %s", name, source(t, p))
		}
		if t.Failed() {
			return
		}
	}
}

// run starts each program, sends its requests, and asks for its states. It returns the answers.
func run(t *testing.T, exe, driverName string, programs []*judged) *json.Decoder {
	t.Helper()
	var requests bytes.Buffer
	lines := json.NewEncoder(&requests)
	for i, p := range programs {
		id := fmt.Sprint("p", i)
		require.NoError(t, lines.Encode(driver.Request{Op: "start", Program: id, Driver: driverName, Seed: sample.Seed(t)}))
		for n, c := range p.Calls {
			c.Op, c.Program, c.ID = "call", id, strconv.Itoa(n)
			require.NoError(t, lines.Encode(c.Request))
		}
		require.NoError(t, lines.Encode(driver.Request{Op: "states", Program: id}))
	}
	cmd := exec.CommandContext(t.Context(), exe)
	cmd.Stdin = &requests
	return json.NewDecoder(output(t, cmd))
}

// differences reads the answers of a program, and describes the first wrong one of each function.
func differences(t *testing.T, p *judged, answers *json.Decoder) (found []string) {
	t.Helper()
	next := func() (a driver.Answer) {
		require.NoError(t, answers.Decode(&a))
		return a
	}
	next()
	wrong := map[string]bool{}
	for _, c := range p.Calls {
		a := next()
		want, got := describe(c.Error, c.Result), describe(a.Error, append(a.Results, json.RawMessage("null"))[0])
		if !agree(want, got) && !wrong[c.Function] {
			wrong[c.Function] = true
			found = append(found, fmt.Sprintf("%s %s %s\n  CPython: %s\n  sfc:     %s", c.Function, c.Key, c.Args, want, got))
		}
	}
	states := next().States
	for entity := range states {
		if len(states[entity]) == 0 {
			delete(states, entity)
		}
	}
	want, err := json.Marshal(p.States)
	require.NoError(t, err)
	got, err := json.Marshal(states)
	require.NoError(t, err)
	if len(p.States)+len(states) > 0 && describe(nil, want) != describe(nil, got) {
		found = append(found, fmt.Sprintf("states\n  CPython: %s\n  sfc:     %s", want, got))
	}
	return found
}

// agree reports whether an answer is CPython's, apart from the message of a TypeError.
func agree(want, got string) bool {
	const typeError = "Panic: TypeError"
	return want == got || strings.HasPrefix(want, typeError) && strings.HasPrefix(got, typeError)
}

// describe returns an answer as a text that preserves the order of the members of JSON objects. It
// writes 2.0 as 2, because JSON does not tell the two apart.
func describe(failure *driver.Failure, result json.RawMessage) string {
	if failure != nil {
		return failure.Code + ": " + failure.Message
	}
	tokens := json.NewDecoder(bytes.NewReader(result))
	tokens.UseNumber()
	var text strings.Builder
	for token, err := tokens.Token(); err == nil; token, err = tokens.Token() {
		switch x := token.(type) {
		case string:
			token = strconv.Quote(x)
		case json.Number:
			if f, err := x.Float64(); err == nil && strings.ContainsAny(x.String(), ".e") {
				token = strconv.FormatFloat(f, 'f', -1, 64)
			}
		}
		fmt.Fprint(&text, token, " ")
	}
	return text.String()
}
