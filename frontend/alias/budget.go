// This file runs the solver for one question, within a budget.

package alias

import (
	"cmp"
	"maps"
	"math"
	"slices"

	"github.com/stateful-entities/sfc/ir"
)

// Work is counted in units, and not in time, so that no result depends on the machine. A unit is
// roughly one visit of a pointer. What takes memory costs more, so that budgets also bound that.
const (
	baseBudget  = 4_000_000 // for each attempt to answer a question
	budgetForOp = 300       // in addition, for each operation of the program

	workForObject = 100 // and for an edge
	workForOp     = 8   // of a new instance
)

// A precision says what a run keeps apart. Each is cheaper than the one before.
type precision uint8

const (
	// Each chain of calls has its own instance, as far as context.go allows.
	byContext precision = iota
	// Functions have one instance, unless their callers decide what waits; see analysis.merges.
	byFunction
	// As byFunction, and a go statement shares memory if memory of a type that it passes is changed.
	byType
)

// A meter counts the work of all runs on a program.
type meter struct {
	work, limit int
	payer       *tree // whose code causes the work, or nil
}

// exhausted is the value that spend panics with; [program.attempt] recovers it.
type exhausted struct{}

// spend adds units to the work done. If that exceeds the limit, it ends the attempt with a panic.
func (m *meter) spend(units int) {
	m.work += units
	if m.payer != nil {
		m.payer.spent += units
	}
	if m.work > m.limit {
		panic(exhausted{})
	}
}

// A question is what a run is for.
type question struct {
	precision precision
	followed  map[string]bool       // the types to begin with, by their memoryName
	earlier   *analysis             // a solution that may be good enough, or nil
	needs     func(*facts) *objects // returns the objects that must not be summaries
	answer    func(*facts)          // gets the solution
}

// attempt answers q, and returns the solution. If that exceeds the budget, attempt returns false
// and the run that it has given up. A question with the precision byType has no limit: the numbers
// of its instances and objects are polynomial in the size of the program.
func (p *program) attempt(q question) (a *analysis, ok bool) {
	if q.precision < byType {
		p.limit = p.work + p.budget
	}
	defer func() {
		p.limit, p.payer = math.MaxInt, nil
		r := recover()
		if _, spent := r.(exhausted); r != nil && !spent {
			panic(r)
		}
		if !ok && a == q.earlier {
			a.known = a.facts() // the caches of the old facts may be half filled
		}
	}()
	followed := map[string]bool{}
	maps.Copy(followed, q.followed)
	a = q.earlier
	for a == nil || a.precision != q.precision || a.lacks(q, followed) {
		a = p.newAnalysis(q.precision, maps.Clone(followed))
		a.run()
		a.known = a.facts()
	}
	q.answer(a.known)
	return a, true
}

// lacks reports whether q needs more types than the solution a follows. It adds all types that q
// needs to followed.
func (a *analysis) lacks(q question, followed map[string]bool) (lacks bool) {
	needed := q.needs(a.known)
	needed.add(a.leakingSummaries())
	for o := range needed.all() {
		if o.typ == nil {
			continue
		}
		if name := a.types.memoryName(o.typ); o.kind == summary || a.followed[name] {
			followed[name] = true
		}
		lacks = lacks || o.kind == summary
	}
	return lacks
}

// cause returns a finding of the kind TooLarge for a run that was given up. It names the request
// or process and the type that have taken the most work.
func (a *analysis) cause() Finding {
	var heaviest *instance
	pointers := map[*ir.Type]int{}
	for _, in := range a.insts {
		if in.f.fn.File != "" && (heaviest == nil || in.tree.spent > heaviest.tree.spent) {
			heaviest = in
		}
		for _, h := range slices.Concat(in.vals...) {
			for _, k := range h.numbers {
				pointers[a.numbering.list[k].o.typ]++
			}
		}
	}
	found := Finding{Kind: TooLarge, Unsure: true}
	if heaviest == nil {
		return found
	}
	for !heaviest.f.fn.Exported && len(heaviest.callers()) > 0 && heaviest.callers()[0].id < heaviest.id {
		heaviest = heaviest.callers()[0]
	}
	fn := heaviest.f.fn
	found.At = Place{File: fn.File, Line: fn.At, Func: fn.Name}
	byName := map[string]int{"": 0}
	for t, n := range pointers {
		if t != nil {
			byName[t.String()] += n
		}
	}
	found.What = slices.MaxFunc(slices.Sorted(maps.Keys(byName)), func(x, y string) int {
		return cmp.Compare(byName[x], byName[y])
	})
	return found
}
