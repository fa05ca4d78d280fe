// This file tests the checks with golden cases of sources and their diagnostics, and with each refused construct in
// several places of a program.

package frontend

import (
	"bytes"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/txtar"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/tools/go/packages"

	"github.com/stateful-entities/sfc/frontend/library"
	"github.com/stateful-entities/sfc/frontend/source"
	"github.com/stateful-entities/sfc/internal/compile/diag"
	"github.com/stateful-entities/sfc/internal/testing/sample"
)

func TestMain(m *testing.M) { sample.Main(m) }

// A testModule is a module in a temporary folder, with a folder for each case. All packages are loaded at once.
type testModule struct {
	dir  string
	pkgs map[string]*packages.Package
}

// newTestModule writes a module and loads all its packages with types. files has the text of each file by its name in the
// module.
func newTestModule(t *testing.T, files map[string]string) *testModule {
	t.Helper()
	m := &testModule{dir: t.TempDir(), pkgs: map[string]*packages.Package{}}
	own, err := os.ReadFile("../sfc.go")
	require.NoError(t, err)
	all := map[string]string{
		"go.mod":      "module example.com/app\n\ngo 1.27\n\nrequire (\n\t" + source.SfcPath + " v0.0.0\n\texample.org/decimal v0.0.0\n)\n\nreplace (\n\t" + source.SfcPath + " => ./.sfc\n\texample.org/decimal => ./.decimal\n)\n",
		".sfc/go.mod": "module " + source.SfcPath + "\n\ngo 1.27\n",
		".sfc/sfc.go": string(own),

		".decimal/go.mod":     "module example.org/decimal\n\ngo 1.27\n",
		".decimal/decimal.go": "package decimal\n\nvar calls int\n\nfunc Half(n int) int { return n / 2 }\n\nfunc Counted(n int) int { calls++; return n }\n",
		".decimal/parser.go":  "package decimal\n\ntype Parser struct{ calls int }\n\nfunc (p *Parser) Decode(text string) int { p.calls++; return len(text) }\n\nfunc (p *Parser) DecodeNext(into any) { p.calls++ }\n",
		".decimal/header.go":  "package decimal\n\ntype Header struct{ Size int }\n\nfunc (h *Header) Decode(b []byte) error { h.Size = len(b); return nil }\n\nfunc (h *Header) DecodeAll(b []byte) int { return len(b) }\n\nfunc (h *Header) DecodeSome(n int) int { h.Size -= n; return n }\n\nfunc (h *Header) DecodeInto(buf, into []byte) int { return copy(into, buf) }\n\nfunc (h *Header) DecodeTo(dst, src []byte) int { return copy(dst, src) }\n",
		".decimal/try/try.go": "package try\n\nfunc Do(f func()) {\n\tdefer func() { recover() }()\n\tf()\n}\n",
	}
	for name, text := range files {
		all[name] = text
	}
	m.write(t, all)
	config := &packages.Config{Mode: packages.LoadSyntax | packages.NeedModule, Dir: m.dir, ParseFile: source.ParseFile}
	full, err := packages.Load(config, append([]string{"./..."}, library.Compiled...)...)
	require.NoError(t, err)
	for _, p := range full {
		require.Empty(t, p.Errors)
		m.pkgs[p.PkgPath] = p
	}
	return m
}

func (m *testModule) write(t *testing.T, files map[string]string) {
	t.Helper()
	for name, text := range files {
		path := filepath.Join(m.dir, filepath.FromSlash(name))
		require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o755))
		require.NoError(t, os.WriteFile(path, []byte(text), 0o644))
	}
}

// outside returns the import paths of packages whose functions run outside of the programs: those in folders with the name outside.
func (m *testModule) outside() (paths []string) {
	for p := range m.pkgs {
		if strings.HasSuffix(p, "/outside") {
			paths = append(paths, p)
		}
	}
	return paths
}

// result returns what [Compile] returns for the package in a folder of the module. It saves the time for loading the package again, unless
// functions of the library must be compiled, too.
func (m *testModule) result(t *testing.T, folder string) (*Result, error) {
	t.Helper()
	root := m.pkgs["example.com/app/"+folder]
	require.NotNil(t, root, folder)
	l, err := source.Arrange(root, slices.Collect(maps.Values(m.pkgs)))
	require.NoError(t, err)
	return compileLoaded(Options{Dir: m.dir, Pattern: "./" + folder, Outside: m.outside()}, l)
}

func (m *testModule) plain(t *testing.T, folder string, l diag.List) string {
	t.Helper()
	var b bytes.Buffer
	require.NoError(t, diag.Write(&b, l, diag.Options{Base: filepath.Join(m.dir, folder)}))
	return strings.ReplaceAll(b.String(), m.dir, "DIR")
}

// diagCases reads the golden cases.
func diagCases(t *testing.T) map[string]*txtar.Archive {
	t.Helper()
	names, err := filepath.Glob("testdata/diag/*.txtar")
	require.NoError(t, err)
	cases := map[string]*txtar.Archive{}
	for _, n := range names {
		a, err := txtar.ParseFile(n)
		require.NoError(t, err)
		cases[strings.TrimSuffix(filepath.Base(n), ".txtar")] = a
	}
	return cases
}

func sortedNames[V any](m map[string]V) []string {
	var list []string
	for n := range m {
		list = append(list, n)
	}
	slices.Sort(list)
	return list
}

// TestDiagnostics checks that each case yields exactly the diagnostics in its file want.
func TestDiagnostics(t *testing.T) {
	t.Parallel()
	cases := diagCases(t)
	files := map[string]string{}
	for name, a := range cases {
		if !strings.HasPrefix(name, "SF00") { // those may not load
			addFiles(files, name+"/", a)
		}
	}
	shared := newTestModule(t, files)
	for _, name := range sortedNames(cases) {
		t.Run(name, func(t *testing.T) {
			got := ""
			if strings.HasPrefix(name, "SF00") {
				got = compileAlone(t, cases[name])
			} else {
				got = shared.compile(t, name)
			}
			if sample.Update() {
				record(t, name, cases[name], got)
				return
			}
			assert.Equal(t, want(cases[name]), got, "run `SFC_UPDATE=1 go test ./frontend -run TestDiagnostics` if the new text is better")
			assert.Empty(t, withoutHelp(got), "these name no way out")
			code, _, _ := strings.Cut(name, "_")
			if code != "ok" {
				assert.Contains(t, got, "("+code+")", "a case shows the code it is named for")
			}
		})
	}
}

// withoutHelp returns the findings of a report that have no help. Errors of the Go compiler need none.
func withoutHelp(report string) (list []string) {
	for _, finding := range regexp.MustCompile(`(?m)^\S.*\n(?:\t.*\n)*`).FindAllString(report, -1) {
		if !strings.Contains(finding, "\thelp: ") && !strings.Contains(finding, "(SF0002)") && regexp.MustCompile(`\(SF\d{4}\)`).MatchString(finding) {
			list = append(list, finding)
		}
	}
	return list
}

// addFiles adds the sources of a case to files.
func addFiles(files map[string]string, folder string, a *txtar.Archive) {
	for _, f := range a.Files {
		if f.Name != "want" && f.Name != "pattern" {
			files[folder+f.Name] = string(f.Data)
		}
	}
}

// compile returns the findings about a package as text.
func (m *testModule) compile(t *testing.T, folder string) string {
	t.Helper()
	return m.plain(t, folder, m.findings(t, folder))
}

// findings returns the errors and warnings about the package in a folder of the module.
func (m *testModule) findings(t *testing.T, folder string) diag.List {
	t.Helper()
	r, err := m.result(t, folder)
	if err != nil {
		return diag.Of(err)
	}
	return r.Warnings
}

// compileAlone compiles a case in a module of its own. Unlike the cases in a testModule, it may fail to load.
func compileAlone(t *testing.T, a *txtar.Archive) string {
	t.Helper()
	files := map[string]string{"go.mod": "module example.com/app\n\ngo 1.27\n"}
	addFiles(files, "", a)
	m := &testModule{dir: t.TempDir()}
	m.write(t, files)
	pattern := "."
	for _, f := range a.Files {
		if f.Name == "pattern" {
			pattern = strings.TrimSpace(string(f.Data))
		}
	}
	_, err := Compile(Options{Dir: m.dir, Pattern: pattern})
	return strings.ReplaceAll(m.plain(t, "", diag.Of(err)), m.dir, "DIR")
}

func want(a *txtar.Archive) string {
	for _, f := range a.Files {
		if f.Name == "want" {
			return string(f.Data)
		}
	}
	return ""
}

func record(t *testing.T, name string, a *txtar.Archive, got string) {
	t.Helper()
	a.Files = slices.DeleteFunc(a.Files, func(f txtar.File) bool { return f.Name == "want" })
	a.Files = append(a.Files, txtar.File{Name: "want", Data: []byte(got)})
	require.NoError(t, os.WriteFile("testdata/diag/"+name+".txtar", txtar.Format(a), 0o644))
}

// raisedElsewhere lists codes that have no golden case. Either cmd/sfc reports them, which has its own tests, or they
// need a large program (work_test.go).
var raisedElsewhere = map[string]bool{"SF0005": true, "SF1003": true, "SF1007": true, "SF1406": true, "SF1407": true, "SF1606": true /* by earlier releases */}

// TestEveryCodeHasACase checks that each code for a refused source has a golden case.
func TestEveryCodeHasACase(t *testing.T) {
	cases := sortedNames(diagCases(t))
	for _, c := range diag.Codes() {
		if c.Code >= "SF17" || raisedElsewhere[c.Code] {
			continue
		}
		assert.True(t, slices.ContainsFunc(cases, func(n string) bool { return strings.HasPrefix(n, c.Code) }), "%s has no case in testdata/diag", c.Code)
	}
}

// TestEveryCodeInTheSourceIsInTheTable finds misspelt codes, which would have no title and no explanation.
func TestEveryCodeInTheSourceIsInTheTable(t *testing.T) {
	files, err := filepath.Glob("*.go")
	require.NoError(t, err)
	parts, err := filepath.Glob("*/*.go")
	require.NoError(t, err)
	code := regexp.MustCompile(`"(SF\d{4})"|code: (SF\d{4})`)
	for _, f := range append(append(files, parts...), "library/library.yaml") {
		text, err := os.ReadFile(f)
		require.NoError(t, err)
		for _, found := range code.FindAllStringSubmatch(string(text), -1) {
			assert.NotEmpty(t, diag.Title(found[1]+found[2]), "%s raises %s, which is no code", f, found[0])
		}
	}
}

func TestPlatformsWith32BitIntegersAreRefused(t *testing.T) {
	t.Setenv("GOARCH", "386")
	got := compileAlone(t, txtar.Parse([]byte("-- app.go --\npackage app\n\nfunc Do() int { return 1 }\n")))
	assert.Contains(t, got, "(SF0005)")
}

func TestCgoIsRefused(t *testing.T) {
	m := newTestModule(t, map[string]string{"app/app.go": "package app\n\nfunc Do() int { return 1 }\n"})
	file := filepath.Join(m.dir, "app", "c.go")
	require.NoError(t, os.WriteFile(file, []byte("package app\n\nimport \"C\"\n"), 0o644))
	root := m.pkgs["example.com/app/app"]
	root.GoFiles = append(root.GoFiles, file) // as `go list` does if there is a C compiler
	assert.Equal(t, "c.go:3:8: package app uses cgo: there is no Go body to compile, and C can do anything (SF1206)\n\thelp: write it in Go, or use the standard library\n",
		m.compile(t, "app"))
}

// refusedConstructs are statements that no request may reach, with the codes of their diagnostics.
var refusedConstructs = []struct{ name, code, imports, stmt string }{
	{"receive", "SF1601", "", "var c <-chan int; <-c"},
	{"rangechan", "SF1601", "", "var c chan int; for range c {}"},
	{"select", "SF1601", "", "select {}"},
	{"trylock", "SF1305", "sync", "var m sync.Mutex; m.TryLock()"},
	{"atomic", "SF1305", "sync/atomic", "var n int64; atomic.AddInt64(&n, 1)"},
	{"unsafe", "SF1206", "unsafe", "x := 1; _ = unsafe.Pointer(&x)"},
	{"sizeof", "SF1206", "unsafe", "x := 1; _ = unsafe.Sizeof(&x)"},
	{"uintptr", "SF1206", "", "var p uintptr; _ = p"},
	{"reflect", "SF1306", "reflect", "_ = reflect.TypeOf(1)"},
	{"runtime", "SF1306", "runtime", "runtime.GC()"},
	{"env", "SF1303", "os", `_ = os.Getenv("HOME")`},
	{"args", "SF1303", "os", `_ = os.Args`},
	{"exit", "SF1303", "os", `os.Exit(1)`},
	{"stdout", "SF1303", "fmt os", `fmt.Fprintln(os.Stdout, 1)`},
	{"http", "SF1303", "net/http", `_, _ = http.Get("x")`},
	{"exec", "SF1303", "os/exec", `_ = exec.Command("ls")`},
	{"scan", "SF1303", "fmt", `var n int; fmt.Scan(&n)`},
	{"sleep", "SF1601", "time", "time.Sleep(1)"},
	{"after", "SF1601", "time", "<-time.After(1)"},
	{"zone", "SF1302", "time", `_, _ = time.LoadLocationFromTZData("CET", nil)`},
	{"maphash", "SF1307", "hash/maphash", `_ = maphash.MakeSeed()`},
	{"packagevar", "SF1204", "", "counter++"},
	{"packagemap", "SF1204", "", `table["x"] = 1`},
	{"packagealias", "SF1204", "", `m := table; m["x"] = 1`},
	{"pointerkeys", "SF1205", "", "for range map[*int]int{} {}"},
	{"address", "SF1308", "fmt", `x := 1; _ = fmt.Sprintf("%p", &x)`},
	{"pointer", "SF1308", "fmt", `_ = fmt.Sprint([]*int{nil})`},
	{"reference", "SF1309", "fmt", `var o *Other; _ = fmt.Sprint(o)`},
	{"typeofreference", "SF1309", "fmt", `var o *Other; _ = fmt.Sprintf("%T", o)`},
	{"jsonreference", "SF1309", "encoding/json", `_, _ = json.Marshal(struct{ O *Other }{})`},
	{"build", "SF1108", "", "_ = &Other{}"},
	{"new", "SF1108", "", "_ = new(Other)"},
	{"value", "SF1109", "", "var o Other; _ = o"},
	{"slicevalue", "SF1109", "", "_ = []Other{}"},
	{"copy", "SF1110", "", "var o *Other; _ = *o"},
	{"template", "SF1302", "text/template", `_ = template.New("x").Funcs(nil)`},
	{"iterator", "SF1504", "iter", `next, stop := iter.Pull(func(func(int) bool) {}); next(); stop()`},
	{"sfcvalue", "SF1120", source.SfcPath, `f := sfc.Exists; _ = f`},
	{"timer", "SF1605", "time", "defer time.AfterFunc(1, func() {})"},
}

const constructProgram = `package app

%s
//sfc:entity
type T struct{ id string }

func (t *T) Key() string { return t.id }

//sfc:entity
type Other struct {
	id string
	N  int
}

func (o *Other) Key() string { return o.id }
func (o *Other) Get() int { return o.N }
func (o *Other) Each(f func(int)) {}

var counter int
var table = map[string]int{}

%s
`

// TestEveryRefusedConstructIsFoundEverywhere puts each construct into a method, into a helper two calls deep, and into
// a function literal.
func TestEveryRefusedConstructIsFoundEverywhere(t *testing.T) {
	sample.Slow(t, "it compiles many programs")
	t.Parallel()
	places := map[string]string{
		"method":  "func (t *T) M() {\n\t%s\n}",
		"helper":  "func (t *T) M() { one() }\nfunc one() { two() }\nfunc two() {\n\t%s\n}",
		"literal": "func (t *T) M() {\n\tf := func() {\n\t\t%s\n\t}\n\tf()\n}",
	}
	files := map[string]string{}
	for _, c := range refusedConstructs {
		for place, text := range places {
			imports := ""
			for _, i := range strings.Fields(c.imports) {
				imports += fmt.Sprintf("import %q\n", i)
			}
			files[c.name+place+"/app.go"] = fmt.Sprintf(constructProgram, imports, fmt.Sprintf(text, c.stmt))
		}
	}
	m := newTestModule(t, files)
	for _, c := range refusedConstructs {
		for _, place := range sortedNames(places) {
			t.Run(c.name+"/"+place, func(t *testing.T) {
				l := m.findings(t, c.name+place)
				found := slices.IndexFunc(l, func(d *diag.Diagnostic) bool { return d.Code == c.code })
				require.GreaterOrEqual(t, found, 0, "no %s in:\n%s", c.code, l.Error())
				d := l[found]
				assert.Positive(t, d.Pos.Line)
				assert.NotEmpty(t, d.Help)
				assert.True(t, strings.HasPrefix(d.Message, "T.M "), d.Message)
				if place == "helper" {
					assert.Contains(t, d.Message, "T.M calls one (app.go:", d.Message)
					assert.Contains(t, d.Message, " calls two (app.go:", d.Message)
					require.GreaterOrEqual(t, len(d.Related), 2)
				}
				for _, other := range l {
					assert.Equal(t, c.code, other.Code, "a second finding: %s", other.Error())
				}
			})
		}
	}
}

// TestLanguagePageProgram checks that the compiler accepts the program in docs/reference/language.md.
func TestLanguagePageProgram(t *testing.T) {
	text, err := os.ReadFile("../docs/reference/language.md")
	require.NoError(t, err)
	_, rest, ok := strings.Cut(string(text), "```go\n")
	require.True(t, ok)
	program, _, ok := strings.Cut(rest, "```")
	require.True(t, ok)
	m := newTestModule(t, map[string]string{"shop/shop.go": program})
	assert.Empty(t, m.compile(t, "shop"))
}
