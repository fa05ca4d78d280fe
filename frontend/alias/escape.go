// This file keeps a cell, which is a variable on the heap, in SSA form until the cell escapes. A
// cell escapes when the function takes its address, or when a closure captures it. The analysis is
// not flow-sensitive for memory. So if out were in memory from its declaration on, the result of
//
//	out := *c
//	out.Fees = maps.Clone(c.Fees)
//	return &out
//
// would seem to refer to both the original map and the clone. Instead, the SSA form allocates out
// only at &out, and initializes it with the value that out has at that point.
//
// Invariant: at a point where a cell is in SSA form, no path to that point has created a pointer to
// the cell. So only the function's own assignments change the cell.
//
// Invariant: a single operation allocates the cell, so the cell is a single object, as it would be
// if it were allocated at its declaration. If a cell escapes in both branches of an if statement,
// it is allocated before the statement branches.

package alias

import (
	"maps"
	"slices"

	"github.com/stateful-entities/sfc/ir"
)

// A cellAt is a cell at the end of a block.
type cellAt struct {
	block *block
	name  string
}

// escapes says where the cells of a function are in SSA form.
type escapes struct {
	// delayed holds the cells that are assigned to before they escape. All other cells are allocated
	// at their declarations, because SSA form would not make their analysis more precise.
	delayed   map[string]bool
	unescaped map[*block]map[string]bool // the cells in SSA form at the start of each block
	// declared says whether a block declares a cell after the cell's last escape in that block.
	declared  map[cellAt]bool
	allocated map[cellAt]bool // the cells that must be in memory at the end of a block
}

// findEscapes computes where the cells of the function escape. The blocks of the function must
// already exist.
func (b *builder) findEscapes() *escapes {
	e := &escapes{
		delayed: map[string]bool{}, unescaped: map[*block]map[string]bool{},
		declared: map[cellAt]bool{}, allocated: map[cellAt]bool{},
	}
	candidates := b.assignedCells()
	if len(candidates) == 0 {
		return e
	}
	blocks := b.f.blocks[1:]
	for _, k := range blocks {
		if k.unwind != nil { // see carried
			for _, name := range b.liveAt(k.unwind) {
				delete(candidates, name)
			}
		}
	}

	// Assume at first that each cell is in SSA form wherever it is live. Then propagate its escapes
	// along the edges of the control-flow graph.
	for _, k := range blocks {
		e.unescaped[k] = map[string]bool{}
		for _, name := range b.liveAt(k) {
			if candidates[name] {
				e.unescaped[k][name] = true
			}
		}
		eachEscape(k, func(name string, isNew bool) { e.declared[cellAt{k, name}] = isNew }, func(ir.Step) {})
	}
	for at, isDeclared := range e.declared {
		if !isDeclared {
			e.allocateAtEnd(at)
		}
	}
	for hoisted := true; hoisted; {
		hoisted = e.hoistAllocations()
	}

	for _, k := range blocks {
		unescaped := e.atStart(k, candidates)
		eachEscape(k, func(name string, isNew bool) { unescaped[name] = isNew && candidates[name] }, func(step ir.Step) {
			for _, name := range b.assignedBy(step) {
				e.delayed[name] = e.delayed[name] || unescaped[name]
			}
		})
	}
	return e
}

// atStart returns the cells in the set among that are in SSA form at the start of the block k.
func (e *escapes) atStart(k *block, among map[string]bool) map[string]bool {
	unescaped := map[string]bool{}
	for name := range e.unescaped[k] {
		if among[name] {
			unescaped[name] = true
		}
	}
	return unescaped
}

// allocateAtEnd records that a cell is in memory at the end of a block, and propagates the
// consequences. The cell is then in memory at the start of the block's successors, so the other
// predecessors of those successors must allocate the cell too.
func (e *escapes) allocateAtEnd(first cellAt) {
	walk(first, e.allocated, func(end cellAt) (further []cellAt) {
		for _, next := range end.block.succs {
			if !e.unescaped[next][end.name] {
				continue
			}
			delete(e.unescaped[next], end.name)
			for _, other := range next.preds {
				further = append(further, cellAt{other, end.name})
			}
			if nextEnd := (cellAt{next, end.name}); !e.declared[nextEnd] {
				further = append(further, nextEnd)
			}
		}
		return further
	})
}

// hoistAllocations finds the cells that are allocated in several blocks, and moves those
// allocations into the preceding blocks. It reports whether it has moved any. Repeated calls leave
// a single allocation, in the nearest common dominator of the blocks.
func (e *escapes) hoistAllocations() (hoisted bool) {
	sites := map[string][]*block{}
	for at := range e.allocated {
		if e.unescaped[at.block][at.name] {
			sites[at.name] = append(sites[at.name], at.block)
		}
	}
	for name, blocks := range sites {
		if len(blocks) == 1 {
			continue
		}
		for _, k := range blocks {
			if e.unescaped[k][name] && len(k.preds) > 0 {
				e.allocateAtEnd(cellAt{k.preds[0], name})
				hoisted = true
			}
		}
	}
	return hoisted
}

// eachEscape calls visit for each step of the block k. Before a step that lets a cell escape, it
// calls change(name, false). After a step that declares a cell, it calls change(name, true).
func eachEscape(k *block, change func(name string, isNew bool), visit func(ir.Step)) {
	for _, step := range k.src.Steps() {
		for _, name := range escaping(step) {
			change(name, false)
		}
		visit(step)
		if declared, ok := step.(*ir.NewCell); ok {
			change(declared.Local, true)
		}
	}
}

// escaping returns the variables that a step captures, or that occur in an operand of &.
func escaping(step ir.Step) (names []string) {
	if closure, ok := step.(*ir.Closure); ok {
		return closure.Cells
	}
	addName := func(e ir.Expr) bool {
		if n, ok := e.(*ir.Name); ok {
			names = append(names, n.Name)
		}
		return true
	}
	for _, operand := range ir.Operands(step) {
		ir.WalkExpr(operand, func(e ir.Expr) bool {
			address, isAddress := e.(*ir.Addr)
			if isAddress {
				ir.WalkExpr(address.X, addName)
			}
			return !isAddress
		})
	}
	return names
}

// assignedCells returns the local cells to which the function assigns pointers, either as a whole
// or in a part. It returns no cells for the functions of package concurrent, which are those
// without a file. Their cells must be allocated at the declarations, because Report.Escaping
// identifies them that way.
func (b *builder) assignedCells() map[string]bool {
	cells := map[string]bool{}
	if b.f.fn.File == "" || len(b.cells) == 0 {
		return cells
	}
	assigned := map[string]bool{}
	for step := range b.f.fn.Steps() {
		for _, name := range b.assignedBy(step) {
			assigned[name] = true
		}
	}
	for _, l := range b.f.fn.Locals {
		if l.Cell && assigned[l.Name] && len(b.a.types.leaves(l.Type)) > 0 {
			cells[l.Name] = true
		}
	}
	return cells
}

// assignedBy returns the variables that a step assigns to, or in whose parts it stores pointers.
func (b *builder) assignedBy(step ir.Step) []string {
	set, ok := step.(*ir.Set)
	if !ok {
		return ir.Targets(step)
	}
	if len(b.a.types.leaves(b.a.typeOf(b.f.fn, set.Place))) == 0 {
		return nil
	}
	for place := set.Place; ; {
		switch e := place.(type) {
		case *ir.Name:
			return []string{e.Name}
		case *ir.Field:
			place = e.X
		default:
			return nil
		}
	}
}

// variable returns the name under which the SSA form tracks a variable at the current step. The
// plain name of a cell stands for a pointer to the cell. So while a cell x is in SSA form, its
// value is tracked under the name "*x".
func (b *builder) variable(name string) string {
	if b.unescaped[name] {
		return "*" + name
	}
	return name
}

// declareCell translates the declaration of a cell with the initial value v.
func (b *builder) declareCell(name string, v *value) {
	if !b.escapes.delayed[name] {
		b.allocateCell(name, v)
		return
	}
	b.unescaped[name] = true
	b.assign(name, v)
}

func (b *builder) allocateCell(name string, v *value) {
	o := b.emit(&op{kind: opAlloc, typ: b.types[name], args: []*value{v}})
	b.cur.vars[name] = b.result(o, ir.PtrType(b.types[name]))
}

// allocateBefore allocates the cells that are still in SSA form, but must be in memory when step
// runs.
func (b *builder) allocateBefore(step ir.Step) {
	if len(b.unescaped) == 0 {
		return
	}
	names, isLast := escaping(step), step == ir.Step(b.cur.src.End)
	for _, name := range slices.Sorted(maps.Keys(b.unescaped)) {
		if slices.Contains(names, name) || isLast && b.escapes.allocated[cellAt{b.cur, name}] {
			b.allocateCell(name, b.read(b.variable(name), b.cur))
			delete(b.unescaped, name)
		}
	}
}
