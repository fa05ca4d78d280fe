// This file compares random queries over testdata/book with the same computations in plain Go.

package clustertest

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/shopspring/decimal"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/internal/testing/clustertest/testdata/book"
	"github.com/stateful-entities/sfc/internal/testing/sample"
)

// A column is a field of a loan. Its function value returns nil if the field is null.
type column struct {
	path  string
	guard string // the pointer that a filter must test first
	value func(*book.Loan) any
}

func ifNotNil[T any](p *T, value func() any) any {
	if p == nil {
		return nil
	}
	return value()
}

// columns lists the fields that queries use. The fields whose sums are exact come first.
var columns = []column{
	{"Balance", "", func(l *book.Loan) any { return l.Balance }},
	{"Terms.Principal", "", func(l *book.Loan) any { return l.Terms.Principal.Decimal }},
	{"Renewal.Principal", "Renewal", func(l *book.Loan) any { return ifNotNil(l.Renewal, func() any { return l.Renewal.Principal.Decimal }) }},
	{"Limit", "Limit", func(l *book.Loan) any { return map[bool]any{true: l.Limit.Decimal}[l.Limit.Valid] }},
	{"Fee", "", func(l *book.Loan) any { return l.Fee }},
	{"Days", "", func(l *book.Loan) any { return l.Days }},
	{"Score", "Score", func(l *book.Loan) any { return ifNotNil(l.Score, func() any { return *l.Score }) }},
	{"Parent", "Parent", func(l *book.Loan) any { return ifNotNil(l.Parent, func() any { return l.Parent.ID }) }},
	{"Terms.rate", "", func(l *book.Loan) any { return l.Terms.Rate }},
	{"status", "", func(l *book.Loan) any { return l.Status }},
	{"Tenant", "", func(l *book.Loan) any { return l.Tenant }},
	{"Created", "", func(l *book.Loan) any { return l.Created }},
}

const summedColumns = 7

var groupings = append(slices.Clone(columns),
	column{`Created.format("2006-01")`, "", func(l *book.Loan) any { return l.Created.Format("2006-01") }},
	column{`[status, Balance > 1]`, "", func(l *book.Loan) any { return []any{l.Status, l.Balance.GreaterThan(decimal.New(1, 0))} }},
)

func compareValues(a, b any) int {
	if a != nil && b == nil {
		return 1
	}
	switch a := a.(type) {
	case decimal.Decimal:
		return a.Cmp(b.(decimal.Decimal))
	case time.Time:
		return a.Compare(b.(time.Time))
	case book.Cents:
		return cmp.Compare(a, b.(book.Cents))
	case book.Status:
		return cmp.Compare(a, b.(book.Status))
	case int:
		return cmp.Compare(a, b.(int))
	case float32:
		return cmp.Compare(a, b.(float32))
	case string:
		return cmp.Compare(a, b.(string))
	}
	if b != nil {
		return -1
	}
	return 0
}

func addValues(a, b any) any {
	if a == nil || b == nil {
		return cmp.Or(a, b)
	}
	switch a := a.(type) {
	case decimal.Decimal:
		return a.Add(b.(decimal.Decimal))
	case book.Cents:
		return a + b.(book.Cents)
	}
	return a.(int) + b.(int)
}

func asJSON(v any) string {
	text, err := json.Marshal(v)
	if err != nil {
		panic(err)
	}
	return string(text)
}

// A portfolio is a server together with the loans that it must have.
type portfolio struct {
	*node
	r     *rand.Rand
	loans map[int]*book.Loan
	args  map[string]any // the arguments of the random query that is being generated
}

// change creates, changes and deletes some of the loans.
func (p *portfolio) change(percent int) {
	var sending sync.WaitGroup
	for id := -30; id < 90; id++ {
		if p.r.IntN(100) >= percent {
			continue
		}
		var requests []api.Request
		if p.loans[id] == nil {
			p.loans[id] = book.NewLoan(id)
			requests = append(requests, request("NewLoan", id))
		}
		seed, name := p.r.Uint32(), fmt.Sprint("Loan/", id)
		p.loans[id].Draw(seed)
		requests = append(requests, request(name+"/Draw", seed))
		switch n := p.r.IntN(8); {
		case n == 0:
			delete(p.loans, id)
			requests = append(requests, request(name+"/Close"))
		case n < 4:
			p.loans[id].SetParent(book.NewLoan(n - 2))
			requests = append(requests, request(name+"/SetParent", n-2))
		}
		sending.Go(func() {
			for _, r := range requests {
				a, err := p.client.Call(p.t.Context(), r)
				assert.NoError(p.t, err)
				assert.Empty(p.t, a.Code, a.Detail)
			}
		})
	}
	sending.Wait()
}

// constant returns a random value that the column c may have, and one of the ways to write that
// value in a filter.
func (p *portfolio) constant(c column) (v any, text string) {
	for v == nil {
		l := &book.Loan{Parent: book.NewLoan(p.r.IntN(3) - 1)}
		l.Draw(p.r.Uint32())
		v = c.value(l)
	}
	text = asJSON(v)
	switch x := v.(type) {
	case book.Status:
		v = min(x, 3) // the status that the text of x is parsed as
	case book.Cents:
		text = pickOne(p.r, text, fmt.Sprintf(`"%v"`, float64(x)/100))
	case decimal.Decimal:
		text = pickOne(p.r, text, x.StringFixed(3), asJSON(x.StringFixed(3)))
	}
	if p.r.IntN(3) == 0 {
		name := fmt.Sprint("a", len(p.args))
		p.args[name], text = json.RawMessage(text), name
	}
	if _, isTime := v.(time.Time); isTime {
		text = "timestamp(" + text + ")"
	}
	return v, text
}

func pickOne[T any](r *rand.Rand, list ...T) T { return list[r.IntN(len(list))] }

// comparison returns a random filter that compares name with constants, and the same filter as a Go
// function. name is an expression with the type of the column c.
func (p *portfolio) comparison(name string, c column) (string, func(any) bool) {
	v, text := p.constant(c)
	w, other := p.constant(c)
	switch p.r.IntN(7) {
	case 0:
		return name + " == " + text, func(x any) bool { return asJSON(x) == asJSON(v) }
	case 1:
		return text + " != " + name, func(x any) bool { return asJSON(x) != asJSON(v) }
	case 2:
		return fmt.Sprintf("%s in [%s, %s]", name, text, other), func(x any) bool { return asJSON(x) == asJSON(v) || asJSON(x) == asJSON(w) }
	case 3:
		return name + " < " + text, func(x any) bool { return compareValues(x, v) < 0 }
	case 4:
		return text + " >= " + name, func(x any) bool { return compareValues(x, v) <= 0 }
	case 5:
		return name + " > " + text, func(x any) bool { return compareValues(x, v) > 0 }
	}
	return fmt.Sprintf("%[1]s >= %s && %[1]s != %[3]s", name, text, other), func(x any) bool { return compareValues(x, v) >= 0 && asJSON(x) != asJSON(w) }
}

func (p *portfolio) filter() (string, func(*book.Loan) bool) {
	c := pickOne(p.r, columns...)
	switch n := p.r.IntN(20); {
	case n < 6:
		left, a := p.filter()
		right, b := p.filter()
		if n == 0 {
			return fmt.Sprintf("(%s || %s)", left, right), func(l *book.Loan) bool { return a(l) || b(l) }
		}
		return left + " && " + right, func(l *book.Loan) bool { return a(l) && b(l) }
	case n == 6:
		text, holds := p.comparison("x", columns[4])
		return "size(Payments) < 9 && Payments.exists(x, " + text + ")", func(l *book.Loan) bool {
			return len(l.Payments) < 9 && slices.ContainsFunc(l.Payments, func(x book.Cents) bool { return holds(x) })
		}
	case n == 7:
		return "Offers.exists(o, o.Principal >= Balance)", func(l *book.Loan) bool {
			return slices.ContainsFunc(l.Offers, func(o book.Terms) bool { return o.Principal.Cmp(l.Balance) >= 0 })
		}
	case n == 8:
		return "Balance == Terms.Principal", func(l *book.Loan) bool { return l.Balance.Equal(l.Terms.Principal.Decimal) }
	case n == 19:
		text, holds := p.comparison("Balance * Days - Terms.Principal", columns[0])
		return text, func(l *book.Loan) bool {
			return holds(l.Balance.Mul(decimal.New(int64(l.Days), 0)).Sub(l.Terms.Principal.Decimal))
		}
	case n == 9:
		paid := p.r.IntN(2) == 0
		return map[bool]string{true: "Paid", false: "!Paid"}[paid], func(l *book.Loan) bool { return l.Paid == paid }
	case n < 12 && c.guard != "":
		return c.guard + " == null", func(l *book.Loan) bool { return c.value(l) == nil }
	}
	text, holds := p.comparison(pickOne(p.r, "", "state.")+c.path, c)
	if c.guard != "" {
		text = c.guard + " != null && " + text
	}
	return text, func(l *book.Loan) bool { return c.value(l) != nil && holds(c.value(l)) }
}

func (p *portfolio) find(sel api.Selection) api.Found {
	s, err := p.client.Query(p.t.Context(), sel)
	require.NoError(p.t, err)
	require.Empty(p.t, s.Code, "%+v: %s", sel, s.Detail)
	return s.Select[0]
}

func (p *portfolio) check(queries int) {
	for range queries {
		sel := api.Selection{Type: "Loan"}
		loans := slices.SortedFunc(maps.Values(p.loans), func(a, b *book.Loan) int { return a.ID - b.ID })
		if p.r.IntN(6) > 0 {
			p.args = map[string]any{}
			text, matches := p.filter()
			sel.Where, sel.Args = text, api.Args(asJSON(p.args))
			loans = slices.DeleteFunc(loans, func(l *book.Loan) bool { return !matches(l) })
		}
		if p.r.IntN(3) == 0 {
			p.checkGroups(sel, loans)
		} else {
			p.checkPages(sel, loans)
		}
	}
}

func (p *portfolio) checkGroups(sel api.Selection, loans []*book.Loan) {
	by, of := pickOne(p.r, groupings...), pickOne(p.r, columns[:summedColumns]...)
	sel.Group, sel.Sum = by.path, of.path
	counts, sums := map[string]int{}, map[string]any{}
	for _, l := range loans {
		label := asJSON(by.value(l))
		counts[label]++
		sums[label] = addValues(sums[label], of.value(l))
	}
	var want, got []string
	for label, n := range counts {
		want = append(want, fmt.Sprintln(label, n, asJSON(sums[label])))
	}
	for _, g := range p.find(sel).Groups {
		got = append(got, fmt.Sprintln(string(g.Value), g.Count, asJSON(g.Sum)))
	}
	require.ElementsMatch(p.t, want, got, "%+v", sel)
}

func (p *portfolio) checkPages(sel api.Selection, loans []*book.Loan) {
	sel.Limit, sel.KeysOnly = 1+len(loans)/(1+p.r.IntN(6)), p.r.IntN(30) > 0
	if by := pickOne(p.r, columns...); p.r.IntN(4) > 0 {
		sel.Order, sel.Descending = by.path, p.r.IntN(2) == 0
		slices.SortStableFunc(loans, func(a, b *book.Loan) int {
			if sel.Descending {
				a, b = b, a
			}
			return compareValues(by.value(a), by.value(b))
		})
	}
	for {
		page := p.find(sel)
		require.Len(p.t, page.Entities, min(sel.Limit, len(loans)), "%+v", sel)
		for i, x := range page.Entities {
			require.Equal(p.t, fmt.Sprint(loans[i].ID), x.Key, "%+v", sel)
			require.Empty(p.t, x.Error)
			if !sel.KeysOnly {
				withKey := strings.Replace(asJSON(loans[i]), `"Parent":`+asJSON(loans[i].Parent), `"Parent":`+asJSON(columns[7].value(loans[i])), 1)
				require.JSONEq(p.t, withKey, string(x.State))
			}
		}
		loans, sel.After = loans[len(page.Entities):], page.Next
		if sel.After == "" {
			require.Empty(p.t, loans, "%+v", sel)
			return
		}
	}
}

// book compiles testdata/book in a module with the requirements of sfc itself.
func (b builder) book(target string, edits ...string) string {
	dir := b.editedSource("book", edits...)
	b.requireSFC(dir)
	return b.compile(target, dir, ".")
}

// requireSFC gives the module in a folder the requirements of sfc itself.
func (b builder) requireSFC(dir string) {
	for _, name := range []string{"go.mod", "go.sum"} {
		text, err := os.ReadFile(filepath.Join(b.root, name))
		require.NoError(b.t, err)
		const own = "github.com/stateful-entities/sfc"
		head := fmt.Sprintf("module example.com/%s\nrequire %[2]s v0.0.0\nreplace %[2]s => %s", filepath.Base(dir), own, b.root)
		require.NoError(b.t, os.WriteFile(filepath.Join(dir, name), []byte(strings.Replace(string(text), "module "+own, head, 1)), 0o600))
	}
}

// testQueries checks random queries on two versions of a program. The first version has no indexes.
// The second version has indexes and a migration.
func testQueries(t *testing.T, target string, args []string, queries int) {
	b := newBuilder(t)
	p := &portfolio{r: sample.Rand(t, 1), loans: map[int]*book.Loan{}}
	p.node = startNode(t, b.book(target, "//sfc:index", "", "//sfc:migrate Loan 1", ""), args...)
	p.change(90)
	p.check(queries)
	if target == "local" { // it neither keeps data nor has indexes
		return
	}
	require.NoError(t, p.Stop())
	p.node = startNode(t, b.book(target), args...)
	for _, l := range p.loans {
		l.Days = 7*l.Days + l.ID%2
	}
	for range 2 {
		p.change(50)
		p.check(queries)
	}
}

func TestQueriesEqualPlainGo(t *testing.T) {
	sample.Slow(t, "it builds two versions of a program for each target")
	for _, target := range sample.Some([]string{"native"}, "local", "statefun", "beam") {
		t.Run(target, func(t *testing.T) {
			var args []string
			if target != "local" {
				args = durable(t, target)
			}
			testQueries(t, target, args, int(500*sample.Effort()))
		})
	}
	t.Run("shards", func(t *testing.T) {
		testQueries(t, "statefun", append(durable(t, "statefun"), "--mirror-shards=3"), int(500*sample.Effort()))
	})
}

func TestQueriesOnFlink(t *testing.T) {
	sample.With(t, sample.Engines)
	for _, target := range []string{"statefun", "beam"} {
		t.Run(target, func(t *testing.T) { testQueries(t, target, []string{"--data", t.TempDir(), "--engine=spawn"}, 60) })
	}
}
