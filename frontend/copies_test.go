// This file tests the analysis of copies with programs that are known to behave unlike plain Go, and with programs that
// are known not to.

package frontend

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/txtar"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/compile/diag"
	"github.com/stateful-entities/sfc/internal/testing/sample"
)

// Each program under alias/testdata/differ gives other answers, or other final states, when arguments and results are
// copied: its calls.txt shows it. It must be refused, by the analysis or because a call cannot carry what it needs.
// Only the programs that depend on a capacity chosen by append get a warning instead.
func TestProgramsThatDifferAreRefused(t *testing.T) {
	t.Parallel()
	caught := 0
	for name, err := range compileAll(t, "alias/testdata/differ") {
		if err == nil {
			t.Errorf("%s: accepted, but copying shows", name)
			continue
		}
		assert.Equal(t, name != "appendtwoentries" && name != "appendtwoholders", diag.Of(err).Refused(), name)
		for _, d := range diag.Of(err) {
			if strings.HasPrefix(d.Code, "SF14") {
				caught++
				break
			}
			if !strings.HasPrefix(d.Code, "SF15") {
				t.Errorf("%s: refused for another reason: %v", name, d)
			}
		}
	}
	require.GreaterOrEqual(t, caught, 45, "too few are refused by the analysis itself")
}

// Each program under alias/testdata/same gives the same answers and states with sharing and with copying.
func TestProgramsThatAgreeAreAccepted(t *testing.T) {
	t.Parallel()
	for name, err := range compileAll(t, "alias/testdata/same") {
		if err == nil {
			continue
		}
		for _, d := range diag.Of(err) {
			if !strings.HasPrefix(d.Code, "SF15") {
				t.Errorf("%s: %v", name, err)
				break
			}
		}
	}
}

// compileAll compiles each archive of a folder. It returns the errors by the names of the archives, and nil for those that are accepted.
// A warning in which the compiler says that it is not sure counts as an error.
func compileAll(t *testing.T, folder string) map[string]error {
	t.Helper()
	archives, err := filepath.Glob(filepath.Join(folder, "*.txtar"))
	require.NoError(t, err)
	require.NotEmpty(t, archives)
	files, errs := map[string]string{}, map[string]error{}
	for _, file := range archives {
		a, err := txtar.ParseFile(file)
		require.NoError(t, err)
		name := strings.TrimSuffix(filepath.Base(file), ".txtar")
		addFiles(files, name+"/", a)
		errs[name] = nil
	}
	m := newTestModule(t, files)
	for name := range errs {
		found := m.findings(t, name)
		isOtherWarning := func(d *diag.Diagnostic) bool { return d.Warning && !strings.Contains(d.Message, "is not sure") }
		if found = slices.DeleteFunc(found, isOtherWarning); len(found) > 0 {
			errs[name] = found
		}
	}
	return errs
}

// bodyPrelude precedes the body of the method Run in the programs of TestVariantsOfOneMethod.
const bodyPrelude = `package p

import (
	"fmt"
	"maps"
	"slices"
)

//sfc:entity
type B struct {
	id   string
	x, y []int
	ps   []*H
}

type H struct{ X []int }

type E struct{ h *H }

func (E) Error() string { return "" }

func NewB(id string) *B  { return &B{id: id} }
func (b *B) Key() string { return b.id }

// Room returns a list whose copy has no room behind its length.
func (b *B) Room() []int { return make([]int, 0, 4) }

// Kept returns pointers that the state has, too.
func (b *B) Kept() []*H {
	if b.ps == nil {
		b.ps = []*H{{}}
	}
	return b.ps
}

// Both appends to two slices, and returns the first element of the first.
func (b *B) Both(x, y []int) int {
	x = append(x, 1)
	y = append(y, 2)
	return x[0]
}

// Rows appends to two rows, and returns the first element of the first.
func (b *B) Rows(rows [][]int) int {
	for i := range rows {
		rows[i] = append(rows[i], i+1)
	}
	return rows[0][0]
}

func (b *B) add(v int)   { b.x = append(b.x, v) }
func (b *B) set(l []int) { b.x = l }
func add(p *[]int, v int) { *p = append(*p, v) }
func byNothing(a, b *H) int { return 0 }

// useImports is there for the bodies that do not use these packages.
func useImports(m map[int]int) string { return fmt.Sprint(slices.Collect(maps.Keys(m))) }

func (b *B) Run(c *B) int {
`

// TestVariantsOfOneMethod checks the analysis with variants of one method. Where a code is given, plain Go answers 2, and copies would give another answer.
func TestVariantsOfOneMethod(t *testing.T) {
	sample.Slow(t, "it compiles many programs")
	t.Parallel()
	const (
		twice = "; b.add(1); first := b.x; %s; b.add(2); return first[0]"
		loop  = "l := c.Room(); var out [][]int; for i := range 2 { %s; out = append(out, v) }; return out[0][0]"
		write = "ps := c.Kept(); %s[0].X = []int{1, 2}; return len(c.Kept()[0].X)"
	)
	cases := map[string]struct{ code, body string }{
		"twoParameters":   {"SF1405", "l := make([]int, 0, 4); return c.Both(l, l)"},
		"twiceInLiteral":  {"SF1405", "l := make([]int, 0, 4); return c.Rows([][]int{l, l})"},
		"twiceInAppend":   {"SF1405", "l := make([]int, 0, 4); return c.Rows(append([][]int(nil), l, l))"},
		"spreadOnItself":  {"SF1405", "r := [][]int{make([]int, 0, 4)}; return c.Rows(append(r, r...))"},
		"repeated":        {"SF1405", "return c.Rows(slices.Repeat([][]int{make([]int, 0, 4)}, 2))"},
		"joinedRows":      {"SF1405", "r := [][]int{make([]int, 0, 4)}; return c.Rows(slices.Concat(r, r))"},
		"undone":          {"SF1405", "b.x = c.Room(); old := b.x" + fmt.Sprintf(twice, "b.x = old")},
		"undoneByHelper":  {"SF1405", "l := c.Room(); b.set(l)" + fmt.Sprintf(twice, "b.set(l)")},
		"undoneFromState": {"SF1405", "b.x = c.Room(); b.y = b.x" + fmt.Sprintf(twice, "b.x = b.y")},
		"undoneByDefer":   {"SF1405", "b.x = c.Room(); first := func() []int { old := b.x; defer func() { b.x = old }(); b.add(1); return b.x }(); b.add(2); return first[0]"},
		"loadedEarly":     {"SF1405", "b.x = c.Room(); old := b.x; b.x = append(old, 1); first := b.x; b.x = append(old, 2); return first[0]"},
		"storedLate":      {"SF1405", "b.x = c.Room(); l := append(b.x, 1); b.add(2); b.x = l; return l[0]"},
		"newVariables":    {"SF1405", fmt.Sprintf(loop, "v := l; add(&v, i+1)")},
		"eitherVariable":  {"SF1405", "x := c.Room(); y := x; for i, p := range []*[]int{&x, &y} { add(p, i+1) }; return x[0]"},
		"afterBranch":     {"SF1405", "return c.Fork(make([]int, 0, 4)) }; func (b *B) Fork(l []int) int { var out [][]int; for i := range 2 { v := l; if i > 5 { v = nil }; v = append(v, i+1); out = append(out, v) }; return out[0][0]"},
		"inOneLoop":       {"SF1405", "return c.Fork(make([]int, 0, 4)) }; func (b *B) Fork(l []int) int { x, y := l, l; for range 2 { x = append(x, 1); y = append(y, 2) }; return x[0]"},
		"severalHolders":  {"SF1405", "var hs []*H; for range 2 { hs = append(hs, &H{}) }; l := c.Room(); for _, h := range hs { h.X = l }; for i, h := range hs { h.X = append(h.X, i+1) }; return hs[0].X[0]"},
		"writtenInField":  {"SF1405", "return c.Fork(make([]int, 1, 4)) }; func (b *B) Fork(l []int) int { b.x = l; b.add(1); b.x[0] = 2; return l[0]"},
		"inserted":        {"SF1405", "l := c.Room(); first := slices.Insert(l, 0, 1); _ = slices.Insert(l, 0, 2); return first[0]"},
		"writtenAfter":    {"SF1405", "return c.Fork(make([]int, 1, 4)) }; func (b *B) Fork(l []int) int { longer := append(l, 1); longer[0] = 2; return l[0]"},

		"appendedInPlace": {"SF1401", "ps := c.Kept(); to := make([]*H, 1); _ = slices.AppendSeq(to[:0], slices.Values(ps)); to[0].X = []int{1, 2}; return len(c.Kept()[0].X)"},
		"unwrapped":       {"SF1401", `fmt.Errorf("%w", E{c.Kept()[0]}).(interface{ Unwrap() error }).Unwrap().(E).h.X = []int{1, 2}; return len(c.Kept()[0].X)`},
		"collected":       {"SF1401", fmt.Sprintf(write, "slices.Collect(slices.Values(ps))")},
		"sorted":          {"SF1401", fmt.Sprintf(write, "slices.SortedFunc(slices.Values(ps), byNothing)")},
		"appendedSeq":     {"SF1401", fmt.Sprintf(write, "slices.AppendSeq([]*H(nil), slices.Values(ps))")},
		"chunked":         {"SF1401", fmt.Sprintf(write, "slices.Collect(slices.Chunk(ps, 1))[0]")},
		"collectedMap":    {"SF1401", fmt.Sprintf(write, "maps.Collect(slices.All(ps))")},
		"joinedPointers":  {"SF1401", "h := &H{}; c.Write([]*H{h}); return len(h.X) }; func (b *B) Write(ps []*H) { slices.Concat(ps, nil)[0].X = []int{1, 2}"},

		"window":          {"", "b.x = c.Room(); for i := range 9 { b.add(i); if len(b.x) > 3 { b.x = b.x[1:] } }; return len(b.x)"},
		"filtered":        {"", "b.x = c.Room(); all := b.x; b.x = nil; for _, v := range all { b.add(v) }; return len(b.x)"},
		"deleted":         {"", "b.x = c.Room(); b.add(1); b.x = slices.DeleteFunc(b.x, func(v int) bool { return v < len(b.y) }); return len(b.x)"},
		"refreshed":       {"", "for i := range 3 { b.x = c.Room(); b.add(i) }; return len(b.x)"},
		"captured":        {"", "var out [][]int; for range 3 { l := c.Room(); add := func(v int) { l = append(l, v) }; add(1); add(2); out = append(out, l) }; return len(out)"},
		"byPointer":       {"", "h := &H{c.Room()}; for i := range 3 { add(&h.X, i) }; return len(h.X)"},
		"capturedAndKept": {"", "l := c.Room(); for k := range maps.Keys(map[int]int{1: 1}) { l = append(l, k) }; b.x = l; return len(l)"},
		"insertedBack":    {"", "b.x = c.Room(); for i := range 3 { b.add(i); b.x = slices.Insert(b.x, 0, i) }; return len(b.x)"},
		"inStruct":        {"", "h := H{c.Room()}; h.X = append(h.X, 1); h.X[0]++; return h.X[0]"},
		"readAfter":       {"", "return c.Grow(c.Room()) }; func (b *B) Grow(l []int) int { out := l; for i := range 9 { if i%2 == 0 { continue }; out = append(out, i) }; return len(l) + len(out)"},
		"appendToNil":     {"", "m := map[int][]int{0: c.Room()}; m[0] = append(m[0], 1); var l []int; l = append(l, 2); return len([][]int{l})"},
	}
	files := map[string]string{}
	for name, c := range cases {
		files[name+"/p.go"] = bodyPrelude + c.body + "\n}\n"
	}
	m := newTestModule(t, files)
	var refused []string
	for _, name := range sortedNames(cases) {
		_, err := m.result(t, name)
		if code := cases[name].code; code == "" {
			assert.NoError(t, err, name)
		} else {
			assert.ErrorContains(t, err, code, name)
			refused = append(refused, name)
		}
	}
	assert.Equal(t, strings.Join(refused, " 2\n")+" 2\n", runVariants(t, m, refused))
}

// runVariants runs the method Run of each named package as plain Go. It returns a line with the name and the answer for each.
func runVariants(t *testing.T, m *testModule, names []string) string {
	var imports, calls strings.Builder
	for _, name := range names {
		fmt.Fprintf(&imports, "import %s \"example.com/app/%[1]s\"\n", name)
		fmt.Fprintf(&calls, "println(%q, %[1]s.NewB(\"b\").Run(%[1]s.NewB(\"c\")))\n", name)
	}
	m.write(t, map[string]string{"main.go": fmt.Sprintf("package main\n%sfunc main() {\n%s}\n", &imports, &calls)})
	run := exec.Command("go", "run", ".")
	run.Dir = m.dir
	out, err := run.CombinedOutput()
	require.NoError(t, err, "%s", out)
	return string(out)
}
