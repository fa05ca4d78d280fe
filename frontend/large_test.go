package frontend

import (
	"bytes"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/frontend/alias"
	"github.com/stateful-entities/sfc/internal/compile/diag"
	"github.com/stateful-entities/sfc/internal/testing/sample"
	"github.com/stateful-entities/sfc/runner/codegen"
)

// TestWorkIsLinear checks that ten times the features take at most eleven times the work, however they share entities and helpers.
func TestWorkIsLinear(t *testing.T) {
	sample.Slow(t, "it compiles several large programs")
	t.Parallel()
	for name, program := range map[string]func(int) string{
		"own entities": func(n int) string { return service(t, n) },
		"one log":      features("func Pay$0(a *Account) error { e := event(`a,b`); e.Tags[0] = `c`; return a.note(e) }"),
		"one context":  features("func (a *Account) Start$0() { go func(ctx context.Context) { await(ctx, a.ask()) }(a.open) }"),
		"deep helpers": features("func Tag$0(a *Account) error { mine := layer30(nil); defer clear(mine); return a.note(event(mine[0])) }"),
	} {
		few, many := accepted(t, program(4)).work, accepted(t, program(40)).work
		t.Logf("%s: %d and %d units", name, few, many)
		assert.Less(t, many, 11*few, name)
		assert.Less(t, many, 40*50_000, name)
	}
}

// TestOneRootCallsManyFeatures has more calls of a helper from one root than the limit on chains.
func TestOneRootCallsManyFeatures(t *testing.T) {
	t.Parallel()
	calls := strings.Repeat("{ e := event(`a`); e.Tags[0] = `b`; _ = a.note(event(`c`)); e.Tags[0] = `d` }\n", 100)
	accepted(t, features("func All(a *Account) {\n"+calls+"}")(1))
}

func TestRecursionThroughInterfacesIsCheap(t *testing.T) {
	t.Parallel()
	var b, all strings.Builder
	b.WriteString("package app\ntype env struct{ n *int }\ntype expr interface{ eval(*env) *env }\n")
	for i := range 14 {
		fill(&b, "type op$0 struct{ x, y expr }\nfunc (o *op$0) eval(e *env) *env { return o.x.eval(o.y.eval(&env{e.n})) }\n", i)
		fill(&all, "&op$0{x, x}, ", i)
	}
	b.WriteString("func Eval(n int) { var x expr; for i := range n { x = []expr{" + all.String() + "}[i] }; x.eval(&env{}) }")
	assert.Less(t, accepted(t, b.String()).work, alias.PreciseWork/10)
}

// features returns a function that makes a program with n copies of a feature.
func features(feature string) func(n int) string {
	return func(n int) string {
		var b strings.Builder
		b.WriteString(`package app

import ("context"; "fmt"; "strings")

type Event struct{ Tags []string }

//sfc:entity
type Account struct {
	ID      string
	log     []Event
	open    context.Context
	close   context.CancelFunc
	pending []chan []int
}

func (a *Account) Key() string     { return a.ID }
func (a *Account) Open()           { a.open, a.close = context.WithCancel(context.Background()) }
func (a *Account) Decide()         { a.pending[0] <- []int{1} }
func (a *Account) ask() chan []int { c := make(chan []int, 1); a.pending = append(a.pending, c); return c }

func (a *Account) note(e Event) error {
	if len(a.log) > 99 {
		return fmt.Errorf("%s is full", a.ID)
	}
	a.log = append(a.log, e)
	return nil
}

func await(ctx context.Context, c chan []int) {
	select {
	case <-c:
	case <-ctx.Done():
	}
}

func words(text string) []string  { return strings.Split(text, ",") }
func event(text string) Event     { return Event{words(text)} }
func layer0(xs []string) []string { return append(xs, "x") }
`)
		for i := range 30 {
			fill(&b, "func layer$1(xs []string) []string { return layer$0(layer$0(xs)) }\n", i, i+1)
		}
		for i := range n {
			fill(&b, feature+"\n", i)
		}
		return b.String()
	}
}

// TestFindingsAcrossRoots has findings that only show in an analysis of several roots together. Their lines have a comment.
func TestFindingsAcrossRoots(t *testing.T) {
	t.Parallel()
	var b strings.Builder
	b.WriteString("package app\n")
	for i, roots := range []string{
		"func Fill$0(s *Shelf$0) { s.put([]int{1}) }\nfunc Clear$0(s *Shelf$0) { s.get()[0] = 0 } // found",
		"func Fill$0(s *Shelf$0) { s.nest([][]int{{1}}) }\nfunc Clear$0(s *Shelf$0) { s.get()[0] = 0 } // found",
		"func Fill$0(s *Shelf$0) { interface{ put([]int) }(s).put([]int{1}) }\nfunc Clear$0(s *Shelf$0) { s.get()[0] = 0 } // found",
		"func Fill$0(s *Shelf$0) { go func() { s.put([]int{1}) }() }\nfunc Clear$0(s *Shelf$0) { s.get()[0] = 0 } // found",
		"func Fill$0() { _ = &Shelf$0{ID: `a`, list: []int{1}} }\nfunc Clear$0(s *Shelf$0) { s.get()[0] = 0 } // found",
		"func (s *Shelf$0) Clear() { s.list[0] = 0 }\nfunc Share$0(s, t *Shelf$0) { xs := []int{1}; s.put(xs); t.put(xs) } // found",
		"func (s *Shelf$0) Rename() { p := &s.ID; func(p *string) { *p = `b` }(p) } // found",
	} {
		fill(&b, `
//sfc:entity
type Shelf$0 struct {
	ID   string
	list []int
}

func NewShelf$0(id string) *Shelf$0 { return &Shelf$0{ID: id} }
func (s *Shelf$0) Key() string      { return s.ID }
func (s *Shelf$0) get() []int       { return s.list }
func (s *Shelf$0) put(xs []int)     { s.list = xs }
func (s *Shelf$0) nest(xs [][]int)  { s.list = xs[0] }
`+roots+"\n", i)
	}
	_, err := newTestModule(t, map[string]string{"app/app.go": b.String()}).result(t, "app")
	want, got := map[int]bool{}, map[int]bool{}
	for i, line := range strings.Split(b.String(), "\n") {
		if strings.HasSuffix(line, "// found") {
			want[i+1] = true
		}
	}
	for _, d := range diag.Of(err) {
		got[d.Pos.Line] = true
	}
	assert.Equal(t, want, got, "%v", err)
}

// service returns a program with n workflows of 75 lines, which all call one entity type.
func service(t *testing.T, n int) string {
	shared, err := os.ReadFile("testdata/service/shared.txt")
	require.NoError(t, err)
	workflow, err := os.ReadFile("testdata/service/workflow.txt")
	require.NoError(t, err)
	var b strings.Builder
	b.Write(shared)
	for i := range n {
		fill(&b, string(workflow), i)
	}
	return b.String()
}

func TestGeneratedCodeIsLinear(t *testing.T) {
	sample.Slow(t, "it compiles several large programs")
	t.Parallel()
	lines := func(n int) (sum int) {
		files, err := codegen.Generate(accepted(t, service(t, n)).Program, codegen.Options{})
		require.NoError(t, err)
		for _, text := range files {
			sum += bytes.Count(text, []byte("\n"))
		}
		return sum
	}
	a, b, c := lines(10), lines(15), lines(20)
	assert.InDelta(t, b-a, c-b, 5)
	assert.Less(t, c-b, 5*1400, "lines for five workflows")
}

// TestVerdictOfRecursiveCopiesNeedsNoLargerBudget compiles a program that makes thousands of copies
// in calls that are hundreds of frames deep. Adding unrelated code raises the budget of the
// analysis, and that must not change the diagnostics.
func TestVerdictOfRecursiveCopiesNeedsNoLargerBudget(t *testing.T) {
	t.Parallel()
	source, err := os.ReadFile("testdata/recursive/app.go")
	require.NoError(t, err)
	m := newTestModule(t, map[string]string{
		"alone/app.go":     string(source),
		"joined/app.go":    string(source),
		"joined/others.go": ordinary(36),
	})
	verdict := func(folder string) string {
		r, err := m.result(t, folder)
		if err != nil {
			return m.plain(t, folder, diag.Of(err))
		}
		return m.plain(t, folder, r.Warnings)
	}
	alone := verdict("alone")
	require.Contains(t, alone, "SF1401")
	assert.Equal(t, alone, verdict("joined"))
}
