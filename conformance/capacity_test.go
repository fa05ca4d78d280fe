// This file tests the capacity of stored lists with random requests.

package conformance_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/testing/sample"
)

// capacityProgram has a list whose elements are of the type ELEM. FIELDS are further fields of the entity, and SHARE may let one of
// them share the list's array. Each method shows the capacity in another way. The elements have the same size as in plain Go, so
// append chooses the same capacities.
const capacityProgram = `package p

import "fmt"

type item struct{ N, M int }

//sfc:entity
type E struct {
	id string
	xs []ELEM
	FIELDS
}

func NewE(id string) *E  { return &E{id: id, xs: make([]ELEM, 0, 3)} }
func (e *E) Key() string { return e.id }

func of(n int) ELEM     { return VALUE }
func show(x ELEM) string { return fmt.Sprint(SHOWN) }

func (e *E) Make(n, room int) { e.xs = make([]ELEM, n, n+room*room) }
func (e *E) Push(n, _ int)    { e.xs = append(e.xs, of(n)) }
func (e *E) Pop(n, _ int)     { e.xs = e.xs[:len(e.xs)-n] }
func (e *E) Extend(n, _ int)  { e.xs = e.xs[:len(e.xs)+n] }
func (e *E) Shift(n, _ int)   { e.xs = e.xs[n:] }
func (e *E) Set(i, n int)     { e.xs[i] = of(n) }
func (e *E) Share(n, _ int)   { SHARE }

func (e *E) PushAll(n, x int) {
	for range n {
		e.xs = append(e.xs, of(x), of(x+1), of(0))
	}
}

func (e *E) Split(i, n int) {
	p := &e.xs[i]
	e.xs = append(e.xs, of(n))
	*p = of(n + 100)
}

func (e *E) Fail(n, _ int) {
	e.xs = append(e.xs, of(n+50))
	panic("undone")
}

func (e *E) Last(n, _ int) string { return show(e.xs[:len(e.xs)+n][len(e.xs)+n-1]) }
`

// TestCapacitiesEqualPlainGo checks that stored lists behave as slices in memory do, in pages or not, and with an array that they share or not.
func TestCapacitiesEqualPlainGo(t *testing.T) {
	sample.Slow(t, "it builds ten programs")
	r := rand.New(rand.NewPCG(sample.Seed(t), 0))
	methods := strings.Fields("Make Push Push PushAll PushAll Pop Pop Extend Extend Shift Set Share Split Split Fail Last")
	var cases []*testCase
	for i, elem := range [][3]string{
		{"int", "n", "x"}, {"byte", "byte(n)", "x"}, {"item", "item{n, -n}", "x"}, {"string", `"abcdefgh"[:n%8]`, "x"}, {"*item", "&item{n, n}", "x != nil && x.N > 2"},
	} {
		for k, shared := range [][2]string{{"", ""}, {"ys []ELEM", "e.ys = e.xs[n:]"}} {
			source := strings.NewReplacer("FIELDS", shared[0], "SHARE", shared[1]).Replace(capacityProgram)
			source = strings.NewReplacer("ELEM", elem[0], "VALUE", elem[1], "SHOWN", elem[2]).Replace(source)
			script := []string{"NewE e"}
			for range 300 {
				script = append(script, fmt.Sprintf("E/e %s %d %d", methods[r.IntN(len(methods))], r.IntN(5), r.IntN(9)), "get E/e")
			}
			c, err := program{source, script}.inFolder(fmt.Sprintf("capacity/p%d_%d", i, k), "p")
			require.NoError(t, err)
			cases = append(cases, c)
		}
	}
	verdicts := judgeAll(t, cases)
	for _, c := range cases {
		require.Empty(t, verdicts[c].kind, "%s: %.2000s", c.name, verdicts[c].text)
	}
}
