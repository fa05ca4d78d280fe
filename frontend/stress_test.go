// This file generates programs whose shapes stress the points-to analysis.

package frontend

import (
	"flag"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/compile/diag"
	"github.com/stateful-entities/sfc/internal/testing/sample"
)

var stressLines = flag.Int("stress", 1500, "number of lines of each program that stresses the analysis")

// A stressShape describes a program that consists of head and many copies of part. In each copy, $0
// is replaced by the copy's number. For each copy, item is also inserted at the line "//items" of
// head.
type stressShape struct{ head, item, part string }

const stressAccount = `
func NewAccount(id string) *Account { return &Account{ID: id} }
func (a *Account) Key() string      { return a.ID }
`

var stressShapes = map[string]stressShape{
	"nested_state_with_getters": {head: `
type Line struct {
	SKU  string
	Tags []string
}

type Doc struct{ Lines []*Line }

//sfc:entity
type Account struct {
	ID  string
	doc Doc
}

func (a *Account) Lines() []*Line { return a.doc.Lines }

func (d *Doc) add(sku string) *Line {
	l := &Line{SKU: sku}
	d.Lines = append(d.Lines, l)
	return l
}

func (d *Doc) tag(t string) {
	for _, l := range d.Lines {
		l.Tags = append(l.Tags, t)
	}
}`, part: `
func (a *Account) Op$0(sku string) {
	a.doc.add(sku).Tags = []string{"new"}
	a.doc.tag("t$0")
}

func Count$0(a *Account) (n int) {
	for _, l := range a.Lines() {
		n += len(l.Tags)
	}
	return n
}`},

	"event_sourcing": {head: `
type Event interface{ Kind() string }

type State struct{ Notes []string }

//sfc:entity
type Account struct {
	ID     string
	events []Event
	state  State
}

func (a *Account) Notes() []string { return a.state.Notes }
func Count(a *Account) int         { return len(a.Notes()) }

func (a *Account) raise(e Event) {
	a.state.apply(e)
	a.events = append(a.events, e)
}

func (s *State) apply(e Event) {
	switch e := e.(type) {
	//items
	}
}`, item: "case E$0:\ns.Notes = append(s.Notes, e.Text)\n", part: `
type E$0 struct {
	Text string
	N    int
}

func (E$0) Kind() string { return "e$0" }

func (a *Account) Do$0(text string, n int) { a.raise(E$0{text, n}) }`},

	"many_implementations": {head: `
import "fmt"

type Line struct {
	Cents int
	Tags  []string
}

type Doc struct{ Lines []*Line }

type Rule interface{ Apply(d *Doc) error }

var all = []Rule{
	//items
}

func run(d *Doc) error {
	for _, r := range all {
		if err := r.Apply(d); err != nil {
			return fmt.Errorf("rules: %w", err)
		}
	}
	return nil
}

//sfc:entity
type Account struct {
	ID  string
	doc Doc
}`, item: "R$0{1000},\n", part: `
type R$0 struct{ Limit int }

func (r R$0) Apply(d *Doc) error {
	for _, l := range d.Lines {
		if l.Cents > r.Limit {
			return fmt.Errorf("rule $0 refuses %d", l.Cents)
		}
		l.Tags = append(l.Tags, "r$0")
	}
	return nil
}

func (a *Account) Op$0(cents int) error {
	a.doc.Lines = append(a.doc.Lines, &Line{Cents: cents})
	return run(&a.doc)
}`},

	"decimals": {head: `
import (
	"fmt"

	"github.com/shopspring/decimal"
)

type Amount struct{ decimal.Decimal }

//sfc:entity
type Account struct {
	ID      string
	Balance Amount
}

func (a *Account) Put(x Amount) Amount {
	a.Balance = Amount{a.Balance.Add(x.Decimal)}
	return a.Balance
}`, part: `
func (a *Account) Pay$0(to *Account, x Amount) (string, error) {
	fee := x.Mul(decimal.New($0, -4)).Round(2)
	if a.Balance.LessThan(x.Add(fee)) {
		return "", fmt.Errorf("%v exceeds %v", x, a.Balance)
	}
	a.Put(Amount{x.Add(fee).Neg()})
	return fmt.Sprint(to.Put(x)), nil
}`},

	"json": {head: `
import "encoding/json"

//sfc:entity
type Account struct {
	ID   string
	meta map[string]any
	//items
}`, item: "f$0 *Form$0\n", part: `
type Form$0 struct {
	Names []string
	Extra map[string]any
}

func (a *Account) Load$0(text []byte) ([]byte, error) {
	if err := json.Unmarshal(text, &a.f$0); err != nil {
		return nil, err
	}
	a.meta = a.f$0.Extra
	return json.Marshal(a.meta)
}`},

	"workflows_with_callbacks": {head: `
import (
	"fmt"
	"time"
)

//sfc:entity
type Account struct {
	ID  string
	log [][]string
}

func (a *Account) note(words []string) error {
	a.log = append(a.log, words)
	return nil
}

func retry(try func() error) (err error) {
	for range 3 {
		if err = try(); err == nil {
			return nil
		}
	}
	return fmt.Errorf("given up: %w", err)
}`, part: `
func (a *Account) Start$0(word string) error {
	go flow$0(a, []string{word})
	return retry(func() error { return a.note([]string{word}) })
}

func flow$0(a *Account, words []string) {
	go a.note(words)
	_ = retry(func() error {
		time.Sleep(time.Second)
		return a.note(words)
	})
}`},
}

// program returns a program of this shape with about the given number of lines.
func (s stressShape) program(lines int) string {
	var items, parts strings.Builder
	for i := range lines / strings.Count(s.item+s.part+"\n", "\n") {
		fill(&items, s.item, i)
		fill(&parts, s.part+"\n", i)
	}
	return "package app\n" + strings.Replace(s.head, "//items", items.String(), 1) + stressAccount + parts.String()
}

// TestNoShapeIsRefused checks that each program in stressShapes is accepted. It also checks that
// the total work of the analysis is bounded by the size of the program.
func TestNoShapeIsRefused(t *testing.T) {
	sample.Slow(t, "it takes the analysis to its budgets")
	for _, name := range sortedNames(stressShapes) {
		t.Run(name, func(t *testing.T) {
			r, err := compileWithDecimals(t, stressShapes[name].program(*stressLines))
			require.NoError(t, err)
			t.Logf("%d units; warnings: %.300v", r.work, r.Warnings)
			assert.Less(t, r.work, 20_000_000+5_000**stressLines)
			for _, d := range r.Warnings {
				assert.Contains(t, []string{"SF1406", "SF1407"}, d.Code)
			}
		})
	}
}

// TestHeavyTypesHideNoOtherFault adds a lost write to a program whose checks exceed their budget.
func TestHeavyTypesHideNoOtherFault(t *testing.T) {
	sample.Slow(t, "it takes the analysis to its budgets")
	_, err := compileWithDecimals(t, stressShapes["nested_state_with_getters"].program(3000)+`
func (a *Account) set(m map[int]int) { m[0] = 1 }
func Lose(a *Account) int            { m := map[int]int{}; a.set(m); return m[0] }`)
	found := diag.Of(err)
	require.Len(t, found, 2)
	assert.Regexp(t, `not checked for .*\[\]string.*: (Account.Op|Count)\d+ moves too many values of type`, found[0].Message)
	assert.True(t, found[0].Warning)
	assert.Equal(t, "SF1401", found[1].Code)
	assert.False(t, found[1].Warning)
}

// compileWithDecimals compiles a program in a module that has the same requirements as this
// project, so that the program can import package decimal.
func compileWithDecimals(t *testing.T, source string, immutable ...string) (*Result, error) {
	t.Helper()
	mod, err := os.ReadFile("../go.mod")
	require.NoError(t, err)
	sum, err := os.ReadFile("../go.sum")
	require.NoError(t, err)
	_, requirements, _ := strings.Cut(string(mod), "\n")
	m := &testModule{dir: t.TempDir()}
	m.write(t, map[string]string{"go.mod": "module app\n" + requirements, "go.sum": string(sum), "app.go": source})
	return Compile(Options{Dir: m.dir, Immutable: immutable})
}

// TestLessPreciseRunSaysWhatItDecides compiles a go statement that passes a slice which nobody
// changes. Only another slice of the same type is changed. A less precise analysis cannot tell the
// two apart, so it must start a goroutine instead of a process, and warn of that.
func TestLessPreciseRunSaysWhatItDecides(t *testing.T) {
	const source = `package app
import "time"
func use(xs []int) { time.Sleep(time.Duration(xs[0])) }
func flow()        { time.Sleep(1); go use([]int{1}) }
func Start() []int { go flow(); ys := []int{1}; ys[0]++; return ys }`
	r := accepted(t, source)
	assert.Empty(t, r.Warnings)
	assert.Nil(t, r.Program.Func("sfc.Go"))

	t.Setenv("SFC_DEBUG", "nobudget")
	r = accepted(t, source)
	assert.Regexp(t, `app.go:4:.*this starts a goroutine.*SF1407`, r.Warnings.Error())
	assert.NotNil(t, r.Program.Func("sfc.Go"))
}
