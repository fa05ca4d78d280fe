// This file runs the programs, tests and examples that the Go project has for channels, contexts and locks, each as a process.

package conformance_test

import (
	"fmt"
	"go/ast"
	"go/doc"
	"go/importer"
	"go/parser"
	"go/token"
	"maps"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/conformance/driver"
	"github.com/stateful-entities/sfc/internal/testing/sample"
)

// processCorpusFile is like corpusFile, with one verdict for each program. A program that is not there uses too much of the runtime or of package
// testing. The verdict "omitted" keeps a program from running; its comment says why.
const processCorpusFile = "corpus_processes.txt"

// acceptedProcesses is the least number of programs in processCorpusFile that run as in plain Go.
const acceptedProcesses = 104

// TestProcessCorpus checks that each program does what it does as plain Go, or is refused, as processCorpusFile says. It runs a sample of them,
// all with SFC_ALL, or those that the flag -cases selects.
func TestProcessCorpus(t *testing.T) {
	sample.Slow(t, "it builds many programs")
	all := processCorpus(t)
	expected, comments := readCorpusFile(t, processCorpusFile)
	some, imports := regexp.MustCompile(*someCases), importer.ForCompiler(token.NewFileSet(), "source", nil)
	sampled := *someCases == "" && !sample.All()
	programs := slices.DeleteFunc(slices.Clone(all), func(p corpusProgram) bool {
		if sampled {
			return expected[p.path] != "same" || strings.HasPrefix(comments[p.path], " # long")
		} else if !some.MatchString(p.path) || expected[p.path] == "omitted" {
			return true
		}
		_, err := new(mainEntity).rewrite(imports, p.text)
		return err != nil && expected[p.path] == ""
	})
	if sampled {
		sample.Rand(t, 0).Shuffle(len(programs), func(i, j int) { programs[i], programs[j] = programs[j], programs[i] })
		programs = sample.Of(t, programs[:12], 2)
	} else if len(programs) == 0 {
		t.Skip("no program matches -cases")
	}
	for i, got := range runCorpus(t, programs, false) {
		name := programs[i].path
		if assert.NotEqual(t, "fails", got, name); !sample.Update() {
			assert.Equal(t, expected[name], got, name)
		}
		expected[name] = got
	}
	if sample.Update() {
		writeCorpusFile(t, processCorpusFile, all, expected, comments)
	}
	assert.GreaterOrEqual(t, countAccepted(t, all, expected), acceptedProcesses, "too many programs are refused")
}

// countAccepted counts the programs of the corpus whose verdict is "same". It includes the files
// that the folder of Go's tests lacks, because that folder may be from an older release of Go.
func countAccepted(t *testing.T, all []corpusProgram, verdicts map[string]string) (count int) {
	for name, verdict := range verdicts {
		isInCorpus := slices.ContainsFunc(all, func(p corpusProgram) bool { return p.path == name })
		_, err := os.Stat(filepath.Join(goTests(t), name))
		isLacking := strings.HasSuffix(name, ".go") && os.IsNotExist(err)
		if verdict == "same" && (isInCorpus || isLacking) {
			count++
		}
	}
	return count
}

var (
	usesGoroutines = regexp.MustCompile(`(?m)^\s*(go \w|select \{)|make\(chan |"sync"|"context"`)
	usesMachine    = regexp.MustCompile(`"(unsafe|reflect|syscall|log|flag|C|\w+/(debug|exec|template))"|\bos\.[^E]|\buintptr\b`)
)

// processCorpus returns the concurrent programs below the folder test of the Go distribution, and a program for each test and example of the packages
// that have stand-ins.
func processCorpus(t *testing.T) []corpusProgram {
	programs := corpus(t, func(text string) bool { return usesGoroutines.MatchString(text) && !usesMachine.MatchString(text) })
	for i, p := range programs {
		programs[i].text, programs[i].process = newPool(t, p.text).program("", "main", "init", "_"), true
	}
	for _, pkg := range []string{"context", "sync", "golang.org/x/sync/errgroup", "golang.org/x/sync/semaphore"} {
		files, err := exec.CommandContext(t.Context(), "go", "list", "-f", `{{range .XTestGoFiles}}{{$.Dir}}/{{.}}{{"\n"}}{{end}}`, pkg).Output()
		require.NoError(t, err)
		var texts []string
		for file := range strings.Lines(string(files)) {
			text, err := os.ReadFile(filepath.Clean(strings.TrimSpace(file)))
			require.NoError(t, err)
			texts = append(texts, string(text))
		}
		pool := newPool(t, texts...)
		add := func(name, args, want string) {
			text := pool.program(fmt.Sprintf("func main() { %s(%s) }\n", name, args), name)
			programs = append(programs, corpusProgram{path: path.Base(pkg) + "/" + name, text: text, want: want, process: true})
		}
		for _, d := range pool.decls {
			if strings.HasPrefix(d.names[0], "Test") {
				add(d.names[0], "new(testingT)", "")
			}
		}
		for _, e := range doc.Examples(pool.files...) {
			if e.Output != "" && !e.Unordered {
				add("Example"+e.Name, "", e.Output)
			}
		}
	}
	return programs
}

// substitutes declares what programs use in place of the packages runtime and testing. Like
// runtime.GC, the substitute for GC lets other goroutines run.
const substitutes = `package main

import "time"

type testingT struct{}

func (*testingT) Parallel()                          {}
func (*testingT) Helper()                            {}
func (*testingT) Deadline() (time.Time, bool)        { return time.Time{}, false }
func (t *testingT) Run(_ string, f func(*testingT))  { f(t) }
func testingShort() bool                             { return true }
func runtimeGosched()                                { time.Sleep(1) }
func runtimeGC()                                     { time.Sleep(1) }
func runtimeGOMAXPROCS(int) int                      { return 2 }
`

// A declarationPool has the declarations of some files, from which programs are put together.
type declarationPool struct {
	files []*ast.File
	decls []pooledDeclaration
}

type pooledDeclaration struct {
	text    string
	names   []string        // that it declares; for a method, the name of its type
	uses    []string        // all identifiers in it
	imports map[string]bool // the import declarations that it needs
}

var (
	substituted = regexp.MustCompile(`\b(runtime|testing)\.([A-Z])`)
	reports     = regexp.MustCompile(`^t\.(Error|Fatal|Log)f?$`)
	// dotImports has a use of each package that tests import with a dot. Only their types would show whether a program needs such an import.
	dotImports = map[string]string{`"sync"`: "type _ = Mutex\n", `"context"`: "type _ = Context\n"}
)

func newPool(t *testing.T, texts ...string) *declarationPool {
	pool := &declarationPool{}
	for _, text := range append(texts, substitutes) {
		text = substituted.ReplaceAllString(text, "$1$2")
		file, err := parser.ParseFile(token.NewFileSet(), "", text, parser.ParseComments)
		require.NoError(t, err)
		pool.files = append(pool.files, file)
		for _, d := range file.Decls {
			if names := declaredBy(d); len(names) > 0 {
				pooled := pooledFrom(file, text, d)
				pooled.names = names
				pool.decls = append(pool.decls, pooled)
			}
		}
	}
	return pool
}

func declaredBy(d ast.Decl) (names []string) {
	ast.Inspect(d, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.FuncDecl:
			name := ast.Expr(n.Name)
			if n.Recv != nil {
				name = n.Recv.List[0].Type
			}
			if pointer, ok := name.(*ast.StarExpr); ok {
				name = pointer.X
			}
			names = append(names, fmt.Sprint(functionName(name)))
		case *ast.TypeSpec:
			names = append(names, n.Name.Name)
		case *ast.ValueSpec:
			for _, id := range n.Names {
				names = append(names, id.Name)
			}
		case *ast.GenDecl:
			return true
		}
		return false
	})
	return names
}

// pooledFrom returns a declaration of a file. A call such as t.Errorf only prints its first argument, since sfc cannot print channels and contexts.
func pooledFrom(file *ast.File, text string, d ast.Decl) pooledDeclaration {
	out := pooledDeclaration{imports: map[string]bool{}}
	at := func(p token.Pos) int { return int(p - file.FileStart) }
	source := func(n ast.Node) string { return text[at(n.Pos()):at(n.End())] }
	var edits []edit
	qualifiers := map[string]bool{".": true}
	for n := range ast.Preorder(d) {
		switch n := n.(type) {
		case *ast.Ident:
			out.uses = append(out.uses, n.Name)
		case *ast.SelectorExpr:
			qualifiers[source(n.X)] = true
		case *ast.CallExpr:
			if m := reports.FindStringSubmatch(source(n.Fun)); m != nil && len(n.Args) > 0 {
				body := fmt.Sprintf("if %v { println(%q); panic(0) }", m[1] != "Log", source(n.Args[0]))
				for _, arg := range n.Args {
					body += "; _ = " + source(arg)
				}
				edits = append(edits, edit{at(n.Pos()), at(n.End()), "{ " + strings.ReplaceAll(body, "; _ = nil", "") + " }"})
			}
		}
	}
	for _, i := range file.Imports {
		if qualifiers[fmt.Sprint(i.Name)] || i.Name == nil && qualifiers[path.Base(strings.Trim(i.Path.Value, `"`))] {
			out.imports[source(i)] = true
		}
	}
	out.text = edited(text, edits, at(d.Pos()), at(d.End()))
	return out
}

// program returns a package main with the given text, the declarations of the given names, and those that these need.
func (pool *declarationPool) program(text string, names ...string) string {
	needed, imports := map[int]bool{}, map[string]bool{}
	for ; len(names) > 0; names = names[1:] {
		for i, d := range pool.decls {
			if !needed[i] && slices.Contains(d.names, names[0]) {
				needed[i], names = true, append(names, slices.DeleteFunc(slices.Clone(d.uses), func(name string) bool { return name == "_" })...)
				maps.Copy(imports, d.imports)
			}
		}
	}
	for _, i := range slices.Sorted(maps.Keys(needed)) {
		text += "\n" + pool.decls[i].text + "\n"
	}
	for _, spec := range slices.Sorted(maps.Keys(imports)) {
		text = "import " + spec + "\n" + text
		if pkg, ok := strings.CutPrefix(spec, ". "); ok {
			text += dotImports[pkg]
		}
	}
	return "package main\n" + text
}

// runProcess makes the requests that start the process of p, and lets an hour pass. It returns an error unless the process prints what it should, and exits.
func runProcess(t *testing.T, programs *process, p corpusProgram, requests []driver.Request) (err error) {
	var a answer
	var output strings.Builder
	now := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	for _, r := range append(requests, driver.Request{Op: "advance"}, driver.Request{Op: "processes"}) {
		if r.Program, r.ID, r.Time = p.name(), "main", now; r.Op == "advance" {
			r.Time = now.Add(time.Hour)
		}
		if a, err = programs.try(t, line{Request: r}); err != nil {
			return err
		}
		output.WriteString(a.Output)
	}
	if len(a.Failed) != 1 || a.Failed[0].Message != "exit 0" {
		return fmt.Errorf("it ends with %+v, %d processes wait, and it prints %.500q", a.Failed, a.Waiting, output.String())
	}
	return p.compare(output.String())
}
