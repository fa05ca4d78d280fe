package frontend

import (
	"fmt"
	"reflect"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/frontend/alias"
	"github.com/stateful-entities/sfc/internal/compile/callgraph"
	"github.com/stateful-entities/sfc/ir"
)

const transactionsHeader = `package app

import "time"

//sfc:entity
type J struct {
	id   string
	n    int
	kept step
}

func (j *J) Key() string      { return j.id }
func (j *J) add()             { j.n++ }
func (j *J) same(s step) step { return s }

type step interface{ run() }
type quick struct{}
type slow struct{}

func (quick) run() {}
func (slow) run()  { time.Sleep(1) }

func move(j *J, s step)      { j.add(); s.run() }
func later(j *J, s step)     { time.Sleep(1); move(j, s) }
func ticks(yield func() bool) { time.Sleep(1); yield() }

func twice(j *J, f, g func(), n int) {
	time.Sleep(1)
	call(j, f)
	if n > 0 {
		twice(j, g, func() {}, 0)
	}
}

func call(j *J, f func()) { j.add(); f() }

//sfc:process
func Quick(j *J) { time.Sleep(1); use(j, quick{}) }

//sfc:process
func Slow(j *J) { time.Sleep(1); use(j, slow{}) }
`

// divides reports whether a request for the function leads to a call of J.add that is a transaction of its own.
func divides(p *ir.Program, request string) bool {
	g := alias.Check(p, nil).Calls(ir.Analyze(p))
	found := false
	var starts []*callgraph.Node
	for _, n := range callgraph.Below(g.Of(p.Func(request)), callgraph.Runs|callgraph.Start) {
		if slices.ContainsFunc(n.In, func(e *callgraph.Edge) bool { return e.Kind == callgraph.Start }) {
			starts = append(starts, n)
		}
	}
	callgraph.Closure(starts, func(n *callgraph.Node) (next []*callgraph.Node) {
		found = found || n.Func.Name == "J.add"
		for _, e := range n.Out {
			atomic := reflect.ValueOf(e.Step).Elem().FieldByName("Atomic")
			if e.Kind&callgraph.Runs != 0 && g.Facts.Func(n.Func.Name).Waits && (!atomic.IsValid() || !atomic.Bool()) {
				next = append(next, e.To)
			}
		}
		return next
	})
	return found
}

func TestEachCallerKeepsItsTransaction(t *testing.T) {
	t.Parallel()
	uses := []string{
		"move(j, s)", "later(j, s)", "defer move(j, s)", "go move(j, s)", "go later(j, s)", "move(j, j.same(s))", "f := move; f(j, s)",
		"for range ticks { move(j, s) }", "twice(j, s.run, s.run, 1)", "time.AfterFunc(1, func() { later(j, s) })",
		"c := make(chan step, 1); go func() { move(j, <-c) }(); c <- s",
		"do := func(f func()) { f() }; do(func() { time.Sleep(1); do(func() { move(j, s) }) })",
	}
	files := map[string]string{}
	for i, use := range uses {
		files[fmt.Sprint("p", i, "/app.go")] = transactionsHeader + "func use(j *J, s step) { " + use + " }\n"
	}
	m := newTestModule(t, files)
	for i, use := range uses {
		r, err := m.result(t, fmt.Sprint("p", i))
		require.NoError(t, err, use)
		assert.Empty(t, r.Warnings, use)
		assert.False(t, divides(r.Program, "Quick"), use)
		assert.True(t, divides(r.Program, "Slow"), use)
	}
}

func TestStoredValueOfEarlierVersionMayWait(t *testing.T) {
	t.Parallel()
	const use = "func use(j *J, s step) { s.run(); move(j, j.kept) }\nfunc (j *J) Keep() { j.kept = %s{} }\n"
	m := newTestModule(t, map[string]string{"app/app.go": "package app"})
	version := func(kept string, previous *ir.Program) *ir.Program {
		m.write(t, map[string]string{"app/app.go": transactionsHeader + fmt.Sprintf(use, kept)})
		r, err := Compile(Options{Dir: m.dir, Pattern: "./app", Previous: previous})
		require.NoError(t, err)
		return r.Program
	}
	assert.False(t, divides(version("quick", version("quick", nil)), "Quick"))
	assert.True(t, divides(version("quick", version("quick", version("slow", nil))), "Quick"))
}

func TestEntityThatWaitsAffectsOnlyItsCallers(t *testing.T) {
	t.Parallel()
	const more = `
func (j *J) run()      { time.Sleep(1); j.n++ }
func use(j *J, s step) { move(j, s) }
func Request(j *J)     { move(j, quick{}) }

//sfc:process
func Entity(j *J) { use(j, j) }
`
	m := newTestModule(t, map[string]string{"app/app.go": transactionsHeader + more, "bad/app.go": transactionsHeader + more + "func Bad(j *J) { move(j, j) }"})
	r, err := m.result(t, "app")
	require.NoError(t, err)
	assert.True(t, r.Program.Func("Request").Exported)
	assert.False(t, divides(r.Program, "Quick"))
	assert.True(t, divides(r.Program, "Entity"))
	_, err = m.result(t, "bad")
	assert.ErrorContains(t, err, "SF1601")
}

func TestEntityThatWaitsIsFoundOnEachWay(t *testing.T) {
	t.Parallel()
	const more = "func (j *J) run() { time.Sleep(1); j.n++ }\nfunc (j *J) Keep() { j.kept = j }\nfunc use(j *J, _ step) { j.add(); %s }"
	uses := []string{"j.kept.run()", "j.same(j).run()", "c := make(chan step); go func() { time.Sleep(1); c <- j }(); (<-c).run()", "step(struct{ step }{j}).run()"}
	files := map[string]string{}
	for i, use := range uses {
		files[fmt.Sprint("p", i, "/app.go")] = transactionsHeader + fmt.Sprintf(more, use)
	}
	m := newTestModule(t, files)
	for i, use := range uses {
		r, err := m.result(t, fmt.Sprint("p", i))
		require.NoError(t, err, use)
		assert.True(t, alias.Check(r.Program, nil).Waiting()[r.Program.Func("(*J).run")], use)
		assert.True(t, divides(r.Program, "Quick"), use)
	}
}
