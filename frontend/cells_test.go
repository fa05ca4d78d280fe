// This file tests that the analysis tracks a variable precisely until its address is taken, and
// misses no write afterwards.

package frontend

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/testing/sample"
)

const cellsPrelude = `package p

import "maps"

type T struct{ m map[int]int }

var table = map[int]int{0: 0}

func fresh() map[int]int { return maps.Clone(table) }
`

// cellsFunction is the format of one generated function, on one line. Its operands are the
// function's number and its statements.
const cellsFunction = "func F%d(yes bool) { c, p, f := T{table}, &T{}, func() {}; _, _ = p, f; %s; q := &c; q.m[0]++ }\n"

// A cellRun is the state of such a function when plain Go runs it.
type cellRun struct {
	yes      bool
	isTable  bool // c.m is the package variable
	points   bool // p is &c
	captures bool // f sets c.m
}

// A cellStatement is the text of a statement, together with its effect on a cellRun.
type cellStatement struct {
	text    string
	escapes bool
	run     func(*cellRun)
}

var cellStatements = []cellStatement{
	{"c.m = maps.Clone(c.m)", false, func(r *cellRun) { r.isTable = false }},
	{"c = T{fresh()}", false, func(r *cellRun) { r.isTable = false }},
	{"c.m = table", false, func(r *cellRun) { r.isTable = true }},
	{"p = &c", true, func(r *cellRun) { r.points = true }},
	{"p.m = table", false, func(r *cellRun) { r.isTable = r.isTable || r.points }},
	{"f = func() { c.m = table }", true, func(r *cellRun) { r.captures = true }},
	{"f()", false, func(r *cellRun) { r.isTable = r.isTable || r.captures }},
}

// randomCellStatements returns a sequence of statements that are nested at most depth deep.
func randomCellStatements(random *rand.Rand, depth int) cellStatement {
	all := randomCellStatement(random, depth)
	for range random.IntN(3) {
		first, second := all, randomCellStatement(random, depth)
		all = cellStatement{first.text + "; " + second.text, first.escapes || second.escapes, func(r *cellRun) {
			first.run(r)
			second.run(r)
		}}
	}
	return all
}

func randomCellStatement(random *rand.Rand, depth int) cellStatement {
	if depth == 0 || random.IntN(3) > 0 {
		return cellStatements[random.IntN(len(cellStatements))]
	}
	a, b := randomCellStatements(random, depth-1), randomCellStatements(random, depth-1)
	switch random.IntN(3) {
	case 0:
		return cellStatement{"for range 2 { " + a.text + " }", a.escapes, func(r *cellRun) { a.run(r); a.run(r) }}
	case 1:
		b = cellStatement{run: func(*cellRun) {}}
	}
	return cellStatement{"if yes { " + a.text + " } else { " + b.text + " }", a.escapes || b.escapes, func(r *cellRun) {
		if r.yes {
			a.run(r)
		} else {
			b.run(r)
		}
	}}
}

// TestCellsAreFollowedUntilTheyEscape compiles functions that may write to a package variable
// through a map in a local struct. Each function that really does so must be refused. A function
// that replaces the map before the struct escapes must be accepted.
func TestCellsAreFollowedUntilTheyEscape(t *testing.T) {
	t.Parallel()
	random, files := sample.Rand(t, 0), map[string]string{}
	var bodies []cellStatement
	for i := range int(2000 * sample.Effort()) {
		before, after := randomCellStatements(random, 2), randomCellStatements(random, 2)
		if i%4 == 0 {
			after = cellStatements[0]
		}
		bodies = append(bodies, cellStatement{before.text + "; " + after.text, before.escapes || i%4 != 0, func(r *cellRun) {
			before.run(r)
			after.run(r)
		}})
		files["p/p.go"] += fmt.Sprintf(cellsFunction, i, bodies[i].text)
	}
	files["p/p.go"] = cellsPrelude + files["p/p.go"]
	refused := map[int]bool{}
	for _, d := range newTestModule(t, files).findings(t, "p") {
		require.Equal(t, "SF1204", d.Code, "%v", d)
		refused[d.Pos.Line-strings.Count(cellsPrelude, "\n")-1] = true
	}

	writers, exact := 0, 0
	for i, body := range bodies {
		with, without := cellRun{yes: true, isTable: true}, cellRun{isTable: true}
		body.run(&with)
		body.run(&without)
		if with.isTable || without.isTable {
			writers++
			assert.True(t, refused[i], "accepted: %s", body.text)
		} else if !body.escapes {
			exact++
			assert.False(t, refused[i], "refused: %s", body.text)
		}
	}
	require.Greater(t, min(writers, exact), len(bodies)/20)
}
