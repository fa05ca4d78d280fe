// This file compares processes that use channels, locks, timers and contexts with unmodified Go, which runs under package synctest.

package conformance_test

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/conformance/driver"
	"github.com/stateful-entities/sfc/frontend"
	"github.com/stateful-entities/sfc/internal/compile/diag"
	"github.com/stateful-entities/sfc/internal/project/module"
	"github.com/stateful-entities/sfc/internal/testing/sample"
	"github.com/stateful-entities/sfc/runner"
)

const scenarioFolder = "testdata/goroutines"

// TestGoroutinesEqualPlainGo runs the scenarios in scenarioFolder. Each file besides journal.go is a program. It runs all of them, or
// those that the flag -cases selects.
func TestGoroutinesEqualPlainGo(t *testing.T) {
	sample.Slow(t, "it builds several large programs")
	paths, err := filepath.Glob(filepath.Join(scenarioFolder, "*.go"))
	require.NoError(t, err)
	some := regexp.MustCompile(*someCases)
	paths = slices.DeleteFunc(paths, func(path string) bool { return filepath.Base(path) == "journal.go" || !some.MatchString(path) })
	if len(paths) == 0 {
		t.Skip("no program matches -cases")
	}
	sources := map[string]string{}
	for _, path := range paths {
		text, err := os.ReadFile(path)
		require.NoError(t, err)
		sources[strings.TrimSuffix(filepath.Base(path), ".go")] = string(text)
	}
	testScenarios(t, sources)
}

// A scenario is a function of a program whose name begins with "try". It runs as a process, with a new entity Log as its argument, and must write the
// same lines to that under any schedule. Its comment may have lines of these forms:
//
//	at 5s: Close    a client calls this method of the log at that time
//	want: 5s text   the next line of the outcome, for a scenario that plain Go cannot run
//
// The outcome has the lines of the log, then the errors of requests and processes, then the number of processes that still wait.
type scenario struct {
	Program, Name string
	Requests      []timedRequest
	want          []string
	source        string
	first, last   int // its lines
	limits        runner.Limits

	original string // the source of a refactored one before
	refusal  string // the code of an error
	warnings []string
}

type timedRequest struct {
	At     time.Duration
	Method string
}

// scenarioTime is how long a scenario runs.
const scenarioTime = 24 * time.Hour

func scenariosOf(t *testing.T, program, source string) (all []*scenario) {
	files := token.NewFileSet()
	file, err := parser.ParseFile(files, program, source, parser.ParseComments)
	require.NoError(t, err)
	for _, d := range file.Decls {
		f, ok := d.(*ast.FuncDecl)
		if !ok || f.Recv != nil || !strings.HasPrefix(f.Name.Name, "try") {
			continue
		}
		from, to := files.Position(f.Pos()), files.Position(f.End())
		s := &scenario{Program: program, Name: f.Name.Name, source: source[from.Offset:to.Offset], first: from.Line, last: to.Line}
		s.Requests = []timedRequest{{0, "Start" + s.Name}}
		for text := range strings.Lines(f.Doc.Text()) {
			key, value, _ := strings.Cut(strings.TrimSpace(text), ": ")
			if at, ok := strings.CutPrefix(key, "at "); ok {
				d, err := time.ParseDuration(at)
				require.NoError(t, err)
				s.Requests = append(s.Requests, timedRequest{d, value})
			} else if key == "want" {
				s.want = append(s.want, value)
			}
		}
		s.Requests = append(s.Requests, timedRequest{scenarioTime, "Lines"})
		all = append(all, s)
	}
	return all
}

// starts returns a file with the methods that start scenarios.
func starts(scenarios []*scenario) string {
	text := "package p\n"
	for _, s := range scenarios {
		text += fmt.Sprintf("func (l *Log) Start%s() { go %[1]s(l) }\n", s.Name)
	}
	return text
}

// writeScenarios writes a program to its folder in dir, and a copy for plain Go to the folder plain in that.
func writeScenarios(t *testing.T, dir, name, source string, scenarios []*scenario) {
	journal, err := os.ReadFile(filepath.Join(scenarioFolder, "journal.go"))
	require.NoError(t, err)
	for file, text := range map[string]string{"journal.go": string(journal), "p.go": source, "starts.go": starts(scenarios)} {
		write(t, filepath.Join(dir, name, file), text)
		if strings.HasPrefix(text, holdsMutexes) {
			write(t, filepath.Join(dir, "sync", "sync.go"), queuedSync)
			text = strings.Replace(text, `"sync"`, `"cases/sync"`, 1)
		}
		write(t, filepath.Join(dir, name, "plain", file), text)
	}
}

// testScenarios tests the programs with the given names and sources.
func testScenarios(t *testing.T, sources map[string]string) {
	sample.Builds(t)
	sample.NotForRaces(t, "the programs are other processes")
	names := slices.Sorted(maps.Keys(sources))
	dir, scenarios, variants := layOut(t, nil), make([][]*scenario, len(names)), make([]variant, len(names))
	for i, name := range names {
		scenarios[i] = scenariosOf(t, name, sources[name])
		writeScenarios(t, dir, name, sources[name], scenarios[i])
	}
	runBubbles(t, dir, names, slices.Concat(scenarios...))
	twoAtOnce(len(names), func(i int) { variants[i], scenarios[i] = compileScenarios(t, dir, names[i], scenarios[i]) })
	g := buildGenerated(t, slices.DeleteFunc(variants, func(v variant) bool { return v.files == nil }), module.BuildQuickly)
	assert.Empty(t, g.failed)
	programs, r := startProcess(t, g.path), sample.Rand(t, 0)
	for _, s := range slices.Concat(scenarios...) {
		if g.failed[s.Program] != "" {
			continue
		}
		t.Run(s.Program+"/"+s.Name, func(t *testing.T) {
			for _, under := range []string{"direct", "chaos", "messages"} {
				if got := s.run(t, programs, under, r.Uint64()); !slices.Equal(s.want, got) {
					t.Fatalf("%s:\n%s\nwant:\n%s\n%s", under, strings.Join(got, "\n"), strings.Join(s.want, "\n"), s.source)
				}
			}
		})
	}
}

// compileScenarios compiles a program, and returns the scenarios in it. It reports and leaves out those that are refused, so that they do not hide the
// results of the others.
func compileScenarios(t *testing.T, dir, name string, scenarios []*scenario) (variant, []*scenario) {
	for {
		assert.NoError(t, os.WriteFile(filepath.Join(dir, name, "starts.go"), []byte(starts(scenarios)), 0o600))
		r, err := frontend.Compile(frontend.Options{Dir: dir, Pattern: "./" + name, Outside: []string{outsidePath}})
		var v variant
		if err == nil {
			v, err = generate(name, r.Program)
		}
		if err == nil {
			return v, scenarios
		}
		t.Errorf("%s: %.3000v", name, err)
		found, _ := errors.AsType[diag.List](err)
		before := len(scenarios)
		scenarios = slices.DeleteFunc(scenarios, func(s *scenario) bool {
			return slices.ContainsFunc(found, func(d *diag.Diagnostic) bool { return s.first <= d.Pos.Line && d.Pos.Line <= s.last })
		})
		if len(scenarios) == before {
			return variant{}, nil
		}
	}
}

// run returns the outcome of s under a driver.
func (s *scenario) run(t *testing.T, programs *process, under string, seed uint64) (outcome []string) {
	asked := 0
	ask := func(at time.Duration, r driver.Request) answer {
		asked++
		r.Program, r.ID, r.Time = s.Program, fmt.Sprint(seed, "-", asked), time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC).Add(at)
		return programs.ask(t, line{Request: r})
	}
	ask(0, driver.Request{Op: "start", Driver: under, Seed: seed, Limits: s.limits})
	require.Nil(t, ask(0, driver.Request{Op: "call", Function: "NewLog", Args: []json.RawMessage{json.RawMessage(`"log"`)}}).Error)
	var a answer
	var failed []string
	for _, r := range s.Requests {
		if a = ask(r.At, driver.Request{Op: "call", Function: "Log." + r.Method, Key: "log"}); a.Error != nil {
			failed = append(failed, r.Method+": "+a.Error.Message)
		}
	}
	require.NoError(t, json.Unmarshal(a.Results[0], &outcome))
	a = ask(scenarioTime, driver.Request{Op: "processes"})
	for _, f := range a.Failed {
		failed = append(failed, f.Code+": "+s.relative(f.Message))
	}
	if a.Waiting > 0 {
		failed = append(failed, fmt.Sprint(a.Waiting, " waiting"))
	}
	return append(outcome, failed...)
}

// relative replaces the positions in a message that are in s by their distances from its first line, such as +2.
func (s *scenario) relative(message string) string {
	for n := s.last; n >= s.first; n-- {
		message = strings.ReplaceAll(message, fmt.Sprint("p.go:", n), fmt.Sprint("+", n-s.first))
	}
	return message
}

// runBubbles sets the field want of the scenarios that have none to what they write as plain Go.
func runBubbles(t *testing.T, dir string, programs []string, scenarios []*scenario) {
	scenarios = slices.DeleteFunc(scenarios, func(s *scenario) bool { return s.want != nil })
	var imports, logs string
	for _, p := range programs {
		imports += fmt.Sprintf("import %s %q\n", "p_"+p, "cases/"+p+"/plain")
		logs += fmt.Sprintf("%q: func() any { return p_%[1]s.NewLog(\"log\") },\n", p)
	}
	write(t, filepath.Join(dir, "bubbles", "bubbles_test.go"), fmt.Sprintf(bubbles, imports, logs))
	text, err := json.Marshal(scenarios)
	require.NoError(t, err)
	write(t, filepath.Join(dir, "bubbles", "in.json"), string(text))
	cmd := exec.CommandContext(t.Context(), "go", "test", "-vet=off", "-count=1", "-ldflags=-s -w", "./bubbles")
	cmd.Dir = dir
	text, err = cmd.CombinedOutput()
	require.NoError(t, err, "%.5000s", text)
	text, err = os.ReadFile(filepath.Join(dir, "bubbles", "out.json"))
	var lines [][]string
	require.NoError(t, cmp.Or(err, json.Unmarshal(text, &lines)))
	for i, s := range scenarios {
		require.NotEmpty(t, lines[i], "%s writes nothing", s.Name)
		s.want = lines[i]
	}
}

const bubbles = `package bubbles

import ("encoding/json"; "fmt"; "os"; "reflect"; "strings"; "testing"; "testing/synctest"; "time")
%s
var logs = map[string]func() any{
%s}

func Test(t *testing.T) {
	var scenarios []struct {
		Program  string
		Requests []struct { At time.Duration; Method string }
	}
	text, _ := os.ReadFile("in.json")
	if err := json.Unmarshal(text, &scenarios); err != nil {
		t.Fatal(err)
	}
	lines := make([]any, len(scenarios))
	for i, s := range scenarios {
		func() {
			defer func() { // goroutines may leak
				if r := recover(); r != nil && !strings.Contains(fmt.Sprint(r), "blocked goroutines remain") {
					panic(r)
				}
			}()
			synctest.Test(t, func(*testing.T) {
				l, began := reflect.ValueOf(logs[s.Program]()), time.Now()
				for _, r := range s.Requests {
					time.Sleep(r.At - time.Since(began))
					synctest.Wait()
					if results := l.MethodByName(r.Method).Call(nil); r.Method == "Lines" {
						lines[i] = results[0].Interface()
					}
				}
			})
		}()
	}
	text, _ = json.Marshal(lines)
	if err := os.WriteFile("out.json", text, 0o600); err != nil {
		t.Fatal(err)
	}
}
`
