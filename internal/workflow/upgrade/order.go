// This file gives the variables of a function literal the order that they have in the previous version. The frontend orders them by their first use, which
// a log line can change, and processes store them by position.

package upgrade

import (
	"cmp"
	"slices"

	"github.com/stateful-entities/sfc/internal/base/clone"
	"github.com/stateful-entities/sfc/ir"
)

// maxNesting is the depth of literals up to which a new order reaches the outermost one.
const maxNesting = 8

// reordered returns a program that means the same as now.
func reordered(old *version, now *ir.Program) *ir.Program {
	var literals []*ir.Func
	for _, root := range filter(old.Funcs, func(f *ir.Func) bool { return old.started[f] && f.Kept == nil }) {
		literals = append(literals, filter(old.code(root), func(f *ir.Func) bool { return isPart(f) && !isLibrary(f) && f.Self == "" })...)
	}
	for range maxNesting * min(1, len(literals)) {
		v, changed := newVersion(clone.Of(now)), false
		for _, f := range literals {
			if g := v.Func(f.Name); g != nil && g.Self == "" && v.closures[g] == old.closures[f] && v.reorder(g, orderOf(old.graph(f), v.graph(g))) {
				changed = true
				clear(v.graphs)
			}
		}
		if !changed {
			break
		}
		now = v.Program
		ir.Complete(now)
	}
	return now
}

// given returns the variables that a literal gets from the function around it. A started one gets them as parameters.
func (g *graph) given() []*ir.Local {
	if g.of.closures[g.Func] {
		return g.Captures
	}
	return g.Params
}

// orderOf returns, for each given variable of f, the index of that of g with the same name, or else with the same rank in the order of use. It returns
// nil if they do not correspond.
func orderOf(f, g *graph) (order []int) {
	byName := func(g *graph) []*ir.Local {
		return slices.SortedStableFunc(slices.Values(g.given()), func(a, b *ir.Local) int { return cmp.Compare(sourceName(a), sourceName(b)) })
	}
	byUse := func(g *graph) []*ir.Local {
		var reads []string
		for _, n := range filter(g.nodes, func(n *node) bool { return !n.logs }) {
			reads = append(reads, n.reads...)
		}
		return slices.SortedStableFunc(slices.Values(g.given()), func(a, b *ir.Local) int { return slices.Index(reads, a.Name) - slices.Index(reads, b.Name) })
	}
	sameName := func(a, b *ir.Local) bool { return sourceName(a) == sourceName(b) }
	before, after := byName(f), byName(g)
	if !slices.EqualFunc(before, after, sameName) || len(slices.CompactFunc(slices.Clone(before), sameName)) < len(before) {
		before, after = byUse(f), byUse(g)
	}
	if !sameTypes(before, after) {
		return nil
	}
	for _, l := range f.given() {
		order = append(order, slices.Index(g.given(), after[slices.Index(before, l)]))
	}
	return order
}

func permute[T any](list []T, order []int) {
	before := slices.Clone(list)
	for i, from := range order {
		list[i] = before[from]
	}
}

// reorder permutes the given variables of g, unless that could change what the program does. It reports whether it has changed anything.
func (v *version) reorder(g *ir.Func, order []int) bool {
	if slices.IsSorted(order) || v.values[g] || g.Variadic && !v.closures[g] {
		return false
	}
	owners := ir.Owners(v.Program)[g.Name]
	isSafe := slices.IsSorted(filter(order, func(i int) bool { return slices.Contains(owners, i) }))
	var changes []func()
	arguments := func(callee string, args []ir.Expr) {
		if callee == g.Name {
			isSafe, changes = isSafe && canMove(args, order), append(changes, func() { permute(args, order) })
		}
	}
	for _, f := range v.Funcs {
		for _, b := range f.Blocks {
			for i, step := range b.Do {
				switch s := step.(type) {
				case *ir.Call:
					arguments(s.Func, s.Args)
				case *ir.Start:
					arguments(s.Func, s.Args)
				case *ir.Closure:
					if s.Func == g.Name {
						changes = append(changes, func() { permuteCells(s, b.Do[max(0, i-len(order)):i], order) })
					}
				}
			}
		}
	}
	if !isSafe {
		return false
	}
	permute(v.graph(g).given(), order)
	for _, change := range changes {
		change()
	}
	return true
}

// permuteCells also permutes the steps before c if they only bind the operands of a goroutine.
func permuteCells(c *ir.Closure, before []ir.Instr, order []int) {
	var values []ir.Expr
	for i, step := range before {
		if cell, ok := step.(*ir.NewCell); ok && cell.Local == c.Cells[i] && sourceName(&ir.Local{Name: cell.Local}) == "bound" {
			if x := variableIn(cell.To); x == nil || !slices.Contains(c.Cells, x.Name) {
				values = append(values, cell.To)
			}
		}
	}
	if permute(c.Cells, order); len(values) == len(order) && canMove(values, order) {
		permute(before, order)
	}
}

// canMove reports whether the operands that change their places cannot panic.
func canMove(operands []ir.Expr, order []int) bool {
	for i, from := range order {
		if i != from && variableIn(operands[from]) == nil {
			return false
		}
	}
	return true
}

// variableIn returns the variable that x is, or whose address it is, or nil.
func variableIn(x ir.Expr) *ir.Name {
	if address, ok := x.(*ir.Addr); ok {
		x = address.X
	}
	name, _ := x.(*ir.Name)
	return name
}
