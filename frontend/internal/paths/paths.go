// This file follows the paths through a function.

// Package paths tracks a property, such as whether a lock is held, along the paths of a program in the IR.
//
// The algorithm is property simulation (Das, Lerner and Seigle, 2002). Paths are merged only if they agree on the property, and each keeps what it
// knows of the bools and errors in local variables. So it sees that a deferred Unlock runs exactly if the Lock before it has.
package paths

import (
	"maps"
	"slices"

	"github.com/stateful-entities/sfc/internal/compile/callgraph"
	"github.com/stateful-entities/sfc/ir"
)

// A Truth is what is known of a bool or an error.
type Truth int8

// The values of a Truth. Negating one negates its meaning.
const (
	No    Truth = -1 // false or nil
	Maybe Truth = 0
	Yes   Truth = 1
)

// An Outcome is the property after a step or function, and what is known of its last result.
type Outcome[P comparable] struct {
	Property P
	Last     Truth
}

// A Transfer returns the possible outcomes of a step of n that begins with the property p. It must only ever return finitely many properties.
// For a switch, the result No means that it takes its default.
type Transfer[P comparable] func(n *callgraph.Node, step ir.Step, p P) []Outcome[P]

// Summarize sets summaries to the outcomes with which the nodes may return if they begin with the zero property. transfer may read the
// summaries of callees, which grow until they are complete.
func Summarize[P comparable](p *ir.Program, nodes []*callgraph.Node, summaries map[*callgraph.Node][]Outcome[P], transfer Transfer[P]) {
	queued := map[*callgraph.Node]bool{}
	for _, n := range nodes {
		summaries[n], queued[n] = []Outcome[P]{}, true
	}
	for queue := slices.Clone(nodes); len(queue) > 0; queue = queue[1:] {
		n := queue[0]
		w := &walker[P]{node: n, scope: ir.NewScope(p, n.Func), transfer: transfer, entered: map[entry[P]]known{}, returns: slices.Clone(summaries[n])}
		w.walk()
		queued[n] = false
		if len(w.returns) == len(summaries[n]) {
			continue
		}
		summaries[n] = w.returns
		for _, e := range n.In {
			if summaries[e.From] != nil && !queued[e.From] {
				queue, queued[e.From] = append(queue, e.From), true
			}
		}
	}
}

// known maps the names of variables to their values. It is never changed once another path may have it.
type known map[string]Truth

// An entry is the place at which paths are merged.
type entry[P comparable] struct {
	block     *ir.Block
	index     int
	property  P
	panicking bool // such a path is followed, but what it returns does not count
}

type walker[P comparable] struct {
	node     *callgraph.Node
	scope    *ir.Scope
	transfer Transfer[P]
	entered  map[entry[P]]known
	queue    []entry[P]
	returns  []Outcome[P]
}

func (w *walker[P]) walk() {
	for w.enter(entry[P]{block: w.scope.Func.Blocks[0]}, known{}); len(w.queue) > 0; w.queue = w.queue[1:] {
		at := w.queue[0]
		vars, step := w.entered[at], ir.Step(at.block.End)
		if at.index < len(at.block.Do) {
			step = at.block.Do[at.index]
		} else if u := at.block.Unwind; u != nil {
			w.enter(entry[P]{w.scope.Func.Block(u.To), 0, at.property, true}, vars)
		}
		for _, o := range w.transfer(w.node, step, at.property) {
			taken := step
			if s, ok := step.(*ir.Switch); ok && o.Last == No {
				taken = &ir.Jump{To: s.Default}
			}
			w.leave(entry[P]{at.block, at.index + 1, o.Property, at.panicking}, taken, w.after(step, vars, o.Last))
		}
	}
}

// enter merges a path into those that have reached the same entry.
func (w *walker[P]) enter(at entry[P], vars known) {
	if old, seen := w.entered[at]; seen {
		both := maps.Clone(old)
		maps.DeleteFunc(both, func(name string, t Truth) bool { return vars[name] != t })
		if vars = both; len(both) == len(old) {
			return
		}
	}
	w.entered[at], w.queue = vars, append(w.queue, at)
}

// leave continues a path after a step.
func (w *walker[P]) leave(next entry[P], step ir.Step, vars known) {
	jump := func(to string, vars known) {
		w.enter(entry[P]{w.scope.Func.Block(to), 0, next.property, next.panicking}, vars)
	}
	switch s := step.(type) {
	case ir.Instr:
		w.enter(next, vars)
	case *ir.If:
		if vars.of(s.Cond) != No {
			jump(s.Then, w.assume(vars, s.Cond, Yes))
		}
		if vars.of(s.Cond) != Yes {
			jump(s.Else, w.assume(vars, s.Cond, No))
		}
	case *ir.Return:
		o := Outcome[P]{Property: next.property}
		if n := len(s.Values); n > 0 {
			o.Last = vars.of(s.Values[n-1])
		}
		if !next.panicking && !slices.Contains(w.returns, o) {
			w.returns = append(w.returns, o)
		}
	default:
		for _, to := range ir.Successors(step) {
			jump(to, vars)
		}
	}
}

// after returns what is known after a step whose last result is last.
func (w *walker[P]) after(step ir.Step, vars known, last Truth) known {
	if s, ok := step.(*ir.Set); ok {
		return w.assume(vars, s.Place, vars.of(s.To))
	}
	into := ir.Targets(step)
	for i, name := range into {
		if vars = w.assume(vars, &ir.Name{Name: name}, Maybe); i == len(into)-1 {
			vars = w.assume(vars, &ir.Name{Name: name}, last)
		}
	}
	return vars
}

// assume returns vars with the knowledge that e is t.
func (w *walker[P]) assume(vars known, e ir.Expr, t Truth) known {
	if x := negated(e); x != nil {
		return w.assume(vars, x, -t)
	}
	n, ok := e.(*ir.Name)
	if !ok || vars[n.Name] == t {
		return vars
	}
	if l := w.scope.Local(n.Name); l != nil && !l.Cell && (l.Type.Kind == ir.Bool || l.Type.Kind == ir.Error) {
		vars = maps.Clone(vars)
		vars[n.Name] = t
	}
	return vars
}

// negated returns x if e is !x or x == nil, and otherwise nil.
func negated(e ir.Expr) ir.Expr {
	switch e := e.(type) {
	case *ir.IsNil:
		return e.X
	case *ir.Unary:
		if e.Op == "not" {
			return e.X
		}
	}
	return nil
}

func (vars known) of(e ir.Expr) Truth {
	if x := negated(e); x != nil {
		return -vars.of(x)
	}
	switch e := e.(type) {
	case *ir.Name:
		return vars[e.Name]
	case *ir.Nil, *ir.Zero:
		return No
	case *ir.Lit:
		if is, ok := e.Value.(bool); is {
			return Yes
		} else if ok {
			return No
		}
	}
	return Maybe
}

// ReturnsError reports whether the last result of fn is an error.
func ReturnsError(fn *ir.Func) bool {
	return len(fn.Results) > 0 && fn.Results[len(fn.Results)-1].Type.Kind == ir.Error
}
