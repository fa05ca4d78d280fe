// This file runs programs that were not written for sfc: the tests of the Go distribution, each as an entity.

package conformance_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/conformance/driver"
	"github.com/stateful-entities/sfc/internal/project/module"
	"github.com/stateful-entities/sfc/internal/testing/sample"
	"github.com/stateful-entities/sfc/runner"
)

// corpusFile has a line for each program of the corpus: its path below the folder test of the Go distribution, and what becomes of it,
// first as it is, then with a call to another entity at the beginning of each function:
//
//	same               it prints what it prints as plain Go
//	refused SF1308     the compiler refuses it
//	fails              anything else; a comment says why
//
// A comment begins with #. If its first word is long, the program is in no sample. If it is longest, the second run takes about a minute, and is
// made only if the flag -cases selects the program. SFC_UPDATE=1 writes the file anew, and keeps the comments.
const corpusFile = "corpus.txt"

// A corpusProgram is a program in one file that uses nothing of the machine.
type corpusProgram struct {
	path string // below the folder test
	text string
	want string // what it prints

	process bool // it has goroutines, and runs as a process
}

// name returns the name of the program's package.
func (p corpusProgram) name() string {
	return strings.NewReplacer("/", "_", ".", "_", "-", "_").Replace(p.path)
}

// TestCorpus checks that programs still do what corpusFile says. It runs a sample of them, or those that the flag -cases selects.
func TestCorpus(t *testing.T) {
	sample.Slow(t, "it builds many programs")
	all := corpus(t, isPure)
	expected, comments := readCorpusFile(t, corpusFile)
	var programs []corpusProgram
	if *someCases != "" {
		some := regexp.MustCompile(*someCases)
		programs = slices.DeleteFunc(slices.Clone(all), func(p corpusProgram) bool { return !some.MatchString(p.path) })
	} else {
		long := func(p corpusProgram) bool { return !sample.All() && strings.HasPrefix(comments[p.path], " # long") }
		programs = sample.Of(t, slices.DeleteFunc(slices.Clone(all), long), 4)
	}
	longest := func(p corpusProgram) bool {
		return *someCases == "" && strings.HasPrefix(comments[p.path], " # longest")
	}
	pausing := slices.DeleteFunc(slices.Clone(programs), longest)
	plain, paused := runCorpus(t, programs, false), runCorpus(t, pausing, true)
	for i, p := range programs {
		_, second, _ := strings.Cut(expected[p.path], ", ")
		if at := slices.Index(pausing, p); at >= 0 {
			second = paused[at]
		}
		got := plain[i] + ", " + second
		if want := expected[p.path]; got != want && !sample.Update() {
			t.Errorf("%s\n  %s says: %s\n  it is now:   %s", p.path, corpusFile, want, got)
		}
		expected[p.path] = got
	}
	if sample.Update() {
		writeCorpusFile(t, corpusFile, all, expected, comments)
	}
}

func writeCorpusFile(t *testing.T, file string, all []corpusProgram, expected, comments map[string]string) {
	var lines strings.Builder
	for _, p := range all {
		if expected[p.path] != "" {
			fmt.Fprintf(&lines, "%s: %s%s\n", p.path, expected[p.path], comments[p.path])
		}
	}
	require.NoError(t, os.WriteFile(file, []byte(lines.String()), 0o644))
}

func readCorpusFile(t *testing.T, file string) (expected, comments map[string]string) {
	text, err := os.ReadFile(file)
	require.NoError(t, err)
	expected, comments = map[string]string{}, map[string]string{}
	for line := range strings.Lines(string(text)) {
		path, verdict, ok := strings.Cut(strings.TrimSpace(line), ": ")
		require.True(t, ok, "%s: %q", file, line)
		if at := strings.Index(verdict, " #"); at >= 0 {
			verdict, comments[path] = verdict[:at], verdict[at:]
		}
		expected[path] = verdict
	}
	return expected, comments
}

// corpus returns the programs below the folder test of the Go distribution whose texts suit.
func corpus(t *testing.T, suits func(text string) bool) []corpusProgram {
	tree := os.DirFS(goTests(t))
	var programs []corpusProgram
	require.NoError(t, fs.WalkDir(tree, ".", func(path string, d fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, ".go") {
			return err
		}
		text, err := fs.ReadFile(tree, path)
		if err != nil || !runsAlone.Match(text) || !suits(string(text)) {
			return err
		}
		want, err := fs.ReadFile(tree, strings.TrimSuffix(path, ".go")+".out")
		if err != nil && !os.IsNotExist(err) { // without the file, the program prints nothing
			return err
		}
		programs = append(programs, corpusProgram{path: path, text: string(text), want: string(want)})
		return nil
	}))
	require.NotEmpty(t, programs)
	return programs
}

// goTests returns the path of the "test" folder of a Go distribution. A toolchain that the go
// command has downloaded lacks that folder, so SFC_GO_TESTS may name the folder of another
// distribution.
func goTests(t *testing.T) string {
	if dir := os.Getenv("SFC_GO_TESTS"); dir != "" {
		require.DirExists(t, dir, "SFC_GO_TESTS")
		return dir
	}
	dir := filepath.Join(runtime.GOROOT(), "test")
	if _, err := os.Stat(dir); err != nil {
		t.Skip("this Go distribution has no folder test: set SFC_GO_TESTS to the folder of another")
	}
	return dir
}

// runsAlone matches the first line of a program that has one file, no arguments, and must succeed.
var runsAlone = regexp.MustCompile(`^// run( -\S+)*\s*\n`)

// purePackages may be imported by the programs of the corpus. Of package os they may use os.Exit.
var purePackages = strings.Fields(`bufio bytes cmp container/heap container/list container/ring errors fmt io iter maps math math/bits
	math/cmplx math/rand os regexp slices sort strconv strings time unicode unicode/utf8`)

// isPure reports whether a program has one thread, and uses nothing of the machine, the process or the compiler.
func isPure(text string) bool {
	file, err := parser.ParseFile(token.NewFileSet(), "", text, parser.SkipObjectResolution|parser.ParseComments)
	if err != nil || file.Name.Name != "main" {
		return false
	}
	for _, i := range file.Imports {
		if !slices.Contains(purePackages, strings.Trim(i.Path.Value, "\"`")) {
			return false
		}
	}
	pure := true
	ast.Inspect(file, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.GoStmt, *ast.ChanType, *ast.SelectStmt:
			pure = false
		case *ast.Ident:
			pure = pure && n.Name != "uintptr"
		case *ast.SelectorExpr:
			if x, ok := n.X.(*ast.Ident); ok {
				pure = pure && !(x.Name == "os" && n.Sel.Name != "Exit" || x.Name == "time" && n.Sel.Name == "Now")
			}
		}
		return pure
	})
	return pure
}

// runCorpus returns what becomes of each program.
func runCorpus(t *testing.T, programs []corpusProgram, pauses bool) []string {
	code, failed := compileCorpus(t, programs, pauses)
	var variants []variant
	for i, err := range failed {
		if err == nil {
			variants = append(variants, code[i])
		}
	}
	g := buildGenerated(t, variants, module.BuildQuickly)
	idle := make(chan *process, 2)
	for range cap(idle) {
		p := startProcess(t, g.path)
		p.patience = 15 * time.Minute // some programs make hundreds of millions of calls
		idle <- p
	}
	all := make([]string, len(programs))
	twoAtOnce(len(programs), func(i int) {
		p, process, err := programs[i], <-idle, failed[i]
		defer func() { idle <- process }()
		if err == nil && g.failed[p.name()] != "" {
			err = errors.New(g.failed[p.name()])
		}
		if err == nil {
			err = runMain(t, process, p, pauses)
		}
		verdict := "same"
		if err != nil {
			verdict = "fails"
			if codes := refusal.FindAllString(err.Error(), -1); codes != nil {
				slices.Sort(codes)
				verdict = "refused " + strings.Join(slices.Compact(codes), " ")
			}
			t.Logf("%s, pauses %v: %v", p.path, pauses, err)
		}
		all[i] = verdict
	})
	return all
}

// refusal matches the code of a refusal.
var refusal = regexp.MustCompile(`SF1\d\d\d`)

// chaosBytes is how much of a program's frames is encoded at most. Without this limit, a program with millions of calls would take hours.
const chaosBytes = 64 << 20

// runMain runs the method Main of a program. It returns an error unless the program prints what it should.
func runMain(t *testing.T, programs *process, p corpusProgram, pauses bool) error {
	requests := []driver.Request{
		{Op: "start", Driver: "direct", Limits: runner.Limits{Steps: 1 << 40, Depth: 1 << 20, Bytes: 1 << 40, State: 1 << 30, Invocations: 1 << 40, Message: 1 << 30}},
		{Op: "call", Function: "NewProgram", Args: []json.RawMessage{json.RawMessage(`"main"`)}},
		{Op: "call", Function: "Program.Main", Key: "main"},
	}
	if pauses {
		requests[0].Driver, requests[0].ChaosBytes = "chaos", chaosBytes
		requests = slices.Insert(requests, 1, driver.Request{Op: "call", Function: "NewPause", Args: []json.RawMessage{json.RawMessage(`"pause"`)}})
	}
	if p.process {
		return runProcess(t, programs, p, requests)
	}
	var a answer
	for _, r := range requests {
		r.Program, r.ID, r.Time = p.name(), "main", time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
		var err error
		if a, err = programs.try(t, line{Request: r}); err != nil {
			return err
		}
	}
	if a.Error != nil && a.Error.Message != "exit 0" {
		return fmt.Errorf("%s: %s at %s", a.Error.Code, a.Error.Message, a.Error.At)
	}
	return p.compare(a.Output)
}

// compare returns an error unless the output of the runner is what p must print.
func (p corpusProgram) compare(output string) error {
	got := outputOrigin.ReplaceAllString(output, "")
	if strings.ReplaceAll(got, "\n", "") != strings.ReplaceAll(p.want, "\n", "") { // each call that prints ends its line in a log
		return fmt.Errorf("it prints %.500q instead of %.500q", got, p.want)
	}
	return nil
}

// outputOrigin matches what the runner writes before debug output.
var outputOrigin = regexp.MustCompile(`(?m)^\[(main|process-)[^\]\n]*\] [^:\n]*: `)
