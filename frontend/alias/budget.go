// This file runs the solver for one question, within a budget.

package alias

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/ir"
)

// Work is counted in abstract units instead of time, so that no result depends on the machine. A
// unit is roughly one visit of a pointer. Actions that allocate memory cost more units, so that a
// budget also limits the memory that the analysis uses.
//
// budgetForOp must exceed the work that ordinary code needs per operation. Otherwise a program
// would lose precision merely because it grows. Code that consists of workflows needs up to 700
// units per operation.
const (
	baseBudget       = 4_000_000 // for each run of the solver
	budgetForOp      = 800       // in addition, for each operation of the program
	budgetsInAttempt = 3         // for all runs of an attempt together; each run follows more types

	workForObject = 100 // the cost of a new object or edge
	workForOp     = 8   // the cost of each operation of a new instance
)

// A precision says how finely a run distinguishes calling contexts and objects. Each level is
// cheaper and less precise than the previous level.
type precision uint8

const (
	// Each chain of calls has its own instance, as far as context.go allows.
	byContext precision = iota
	// Each function has a single instance, unless it depends on the caller which calls wait; see
	// analysis.merges.
	byFunction
	// Like byFunction, but most objects are also merged into one summary per type. A go statement
	// counts as sharing memory if the program changes any memory of a type that the statement passes.
	byType
)

// A meter counts the work of all runs on a program.
type meter struct {
	work, limit int
	payer       *tree // the call tree to which the current work is charged, or nil
}

// exhausted is the value that spend panics with; [program.attempt] recovers it.
type exhausted struct{}

// spend adds units to the work done. If the total exceeds the limit, spend ends the attempt with a
// panic.
func (m *meter) spend(units int) {
	m.work += units
	if m.payer != nil {
		m.payer.spent += units
	}
	if m.work > m.limit {
		panic(exhausted{})
	}
}

// A question describes what the solver is run for, and how precise its solution must be.
type question struct {
	precision precision
	followed  map[string]bool       // the types to follow in the first run, by memoryName
	earlier   *analysis             // a solution that may be good enough, or nil
	needs     func(*facts) *objects // returns the objects that must not be summaries
	answer    func(*facts)          // is called with the facts of the final solution
}

// attempt answers q, and returns the solution and true. If the work exceeds the budget, attempt
// returns the abandoned run and false. A question with the precision byType has no budget, because
// the numbers of its instances and objects are polynomial in the size of the program.
func (p *program) attempt(q question) (a *analysis, ok bool) {
	end := p.work + budgetsInAttempt*p.budget
	grantBudget := func() {
		if q.precision < byType {
			p.limit = min(p.work+p.budget, end)
		}
	}
	grantBudget()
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
		grantBudget()
		a = p.newAnalysis(q.precision, maps.Clone(followed))
		a.run()
		a.known = a.facts()
	}
	q.answer(a.known)
	return a, true
}

// lacks reports whether q needs types that the solution a does not follow. It adds all the types
// that q needs to the set followed.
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

// cause returns a finding of the kind TooLarge for an abandoned run. The finding names the request
// or process, and the type, that have taken the most work.
func (a *analysis) cause() Finding {
	var heaviest *instance
	for _, in := range a.insts {
		if in.f.fn.File != "" && (heaviest == nil || in.tree.spent > heaviest.tree.spent) {
			heaviest = in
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
	if heavy := a.heavyTypes(); len(heavy) > 0 {
		found.What = spell(heavy[0])
	}
	return found
}

// heavyTypes returns the types of the objects that account for most entries of the points-to sets.
// The type with the most entries comes first.
func (a *analysis) heavyTypes() (heavy []*ir.Type) {
	pointers := make([]int, len(a.objects))
	count := func(s *set) {
		for _, k := range s.numbers {
			pointers[a.numbering.list[k].o.id]++
		}
	}
	for _, in := range a.insts {
		for _, h := range slices.Concat(in.vals...) {
			count(h.set)
		}
	}
	for _, o := range a.objects {
		for _, h := range o.mem {
			count(h.set)
		}
	}
	weights, most := map[string]int{}, 0
	for _, o := range a.objects {
		if o.typ == nil || o.kind == entity || o.kind == summary || pointers[o.id] == 0 {
			continue
		}
		name := a.types.memoryName(o.typ)
		if weights[name] == 0 {
			heavy = append(heavy, o.typ)
		}
		weights[name] += pointers[o.id]
		most = max(most, weights[name])
	}
	weight := func(t *ir.Type) int { return weights[a.types.memoryName(t)] }
	slices.SortStableFunc(heavy, func(x, y *ir.Type) int { return cmp.Compare(weight(y), weight(x)) })
	return slices.DeleteFunc(heavy, func(t *ir.Type) bool { return 16*weight(t) < most })
}

// spell returns the type t as Go writes it.
func spell(t *ir.Type) string {
	switch t.Kind {
	case ir.PtrKind:
		return "*" + spell(t.Elem)
	case ir.RefKind:
		return "*" + t.Name
	case ir.ListKind:
		return "[]" + spell(t.Elem)
	case ir.MapKind:
		return "map[" + spell(t.Key) + "]" + spell(t.Elem)
	case ir.U8:
		return "byte"
	}
	return strings.TrimPrefix(t.String(), "go:")
}
