// This file runs two functions in lockstep, symbolically.
//
// A match follows every path of the old function within a region, such as all that can precede a wait. At each step the new function must do the
// same, with equal operands. Value numbering tells which variables are equal: two variables with the same number hold the same value, or are the same
// cell, on every path to that pair of steps. So if a match succeeds, the new function would have had the same effects, and would be at the
// corresponding step with the same memory.

package upgrade

import (
	"cmp"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/internal/workflow/stack"
	"github.com/stateful-entities/sfc/ir"
)

// numbers has the value numbers of the variables of the old function, followed by those of the new one. Constants have negative numbers, and
// variables without a value have 0.
type numbers []int

type match struct {
	*pair
	f, g   *graph
	mode   mode
	region map[*node]bool // nil means the whole function
	route  *route         // what is known about the calls in the region, or nil
	wait   *node          // the step at which the old frame is, or nil
	inside bool           // the callee of that step has not returned, so its own frame says how much of it must be the same
	first  bool           // the frame is the first of its process, so its arguments are stored too
	// mayDiffer, if not nil, reports whether the closure that a step makes need not be the same. Those that are not go to open.
	mayDiffer func(*node) bool
	open      map[*ir.Func]*ir.Func

	states    map[[2]*node]numbers // before the steps
	queue     [][2]*node
	last      int
	constants map[string]int
}

func (p *pair) newMatch(f, g *ir.Func, m mode) *match {
	return &match{
		pair: p, f: p.old.graph(f), g: p.new.graph(g), mode: m,
		open: map[*ir.Func]*ir.Func{}, states: map[[2]*node]numbers{}, constants: map[string]int{},
	}
}

// along restricts m to the paths that a call with the outcome o can take, and returns m. If there
// are no such paths, m stays unrestricted.
func (m *match) along(o outcome) *match {
	if o != (outcome{}) && len(m.f.route(o).steps) > 0 {
		m.route = m.f.route(o)
		m.region = m.route.steps
	}
	return m
}

func (m *match) oldVar(name string) int { return m.f.index[name] }
func (m *match) newVar(name string) int { return len(m.f.index) + m.g.index[name] }
func (m *match) fresh() int             { m.last++; return m.last }

func (m *match) constant(text string) int {
	return cached(m.constants, text, func() int { return -1 - len(m.constants) })
}

func (m *match) zero(t *ir.Type) int { return m.constant("zero " + t.String()) }

// define gives a variable of each function one new value.
func (m *match) define(s numbers, x, y string) {
	n := m.fresh()
	s[m.oldVar(x)], s[m.newVar(y)] = n, n
}

// run returns the first difference.
func (m *match) run() error {
	if !sameTypes(m.f.Params, m.g.Params) || !sameTypes(m.f.Captures, m.g.Captures) {
		return difference{at: m.g.nodes[0]}
	}
	s := make(numbers, len(m.f.index)+len(m.g.index))
	m.define(s, m.f.Self, m.g.Self)
	given := slices.Concat(m.g.Params, m.g.Captures)
	for i, l := range slices.Concat(m.f.Params, m.f.Captures) {
		m.define(s, l.Name, given[i].Name)
	}
	clearSlots := func(g *graph, index func(string) int) {
		for _, l := range filter(g.Locals, func(l *ir.Local) bool { return l.Type.Kind == ir.PanicKind }) {
			s[index(l.Name)] = m.zero(l.Type)
		}
	}
	clearSlots(m.f, m.oldVar)
	clearSlots(m.g, m.newVar)
	m.flow(m.f.nodes[0], m.g.nodes[0], s)
	return m.drain()
}

// drain compares the steps in the queue, and all that follow them.
func (m *match) drain() error {
	for ; len(m.queue) > 0; m.queue = m.queue[1:] {
		at := m.queue[0]
		if err := m.step(at[0], at[1], m.states[at]); err != nil {
			return locate(err, at[1])
		}
	}
	return nil
}

func (m *match) within(n *node) bool { return n != nil && (m.region == nil || m.region[n]) }

// flow continues with the steps a and b, or with the first after them that need a counterpart.
func (m *match) flow(a, b *node, s numbers) {
	s = slices.Clone(s)
	if a, b = m.pass(a, s, m.oldVar), m.pass(b, s, m.newVar); !m.within(a) {
		return
	}
	at := [2]*node{a, b}
	if known := m.states[at]; known == nil {
		m.states[at] = s
	} else if !m.meet(known, s) {
		return
	}
	m.queue = append(m.queue, at)
}

// pass applies the skipped steps from n on to s, and returns the next one.
func (m *match) pass(n *node, s numbers, index func(string) int) *node {
	for ; n.skip != nil && m.mode != exact; n = n.skip {
		for _, name := range n.sets {
			switch x := n.copied().(type) {
			case nil:
				s[index(name)] = 0
			case *ir.Name:
				s[index(name)] = s[index(x.Name)]
			default:
				s[index(name)] = m.zero(n.in.scope.Local(name).Type)
				if len(n.literals) > 0 && !slices.Contains([]string{"0", "0x0", "0s", "false", `""`}, n.literals[0]) {
					s[index(name)] = m.constant(n.shape + n.literals[0])
				}
			}
		}
	}
	return n
}

// meet leaves in known only the equalities that also hold in s, and reports whether any is lost.
func (m *match) meet(known, s numbers) (lost bool) {
	partner, split := map[int]int{}, map[[2]int]int{}
	for i, n := range known {
		switch {
		case n == 0, n < 0 && n == s[i]:
		case s[i] == 0:
			known[i], lost = 0, true
		case n < 0 || cached(partner, n, func() int { return s[i] }) != s[i]:
			known[i], lost = cached(split, [2]int{n, s[i]}, m.fresh), true
		}
	}
	return lost
}

// step compares a and b, and continues behind them.
func (m *match) step(a, b *node, s numbers) error {
	equal := func(x, y string) bool { return m.equal(s, x, y) }
	if !slices.EqualFunc(a.reads, b.reads, equal) || len(a.sets) != len(b.sets) && (a != m.wait || !m.inside) {
		return difference{}
	}
	if err := m.sameOperation(a, b); err != nil {
		return err
	}
	return m.leave(a, b, s)
}

func (m *match) equal(s numbers, x, y string) bool {
	return s[m.oldVar(x)] == s[m.newVar(y)] && s[m.oldVar(x)] != 0
}

// leave continues behind a and b, and where their panics go.
func (m *match) leave(a, b *node, s numbers) error {
	if m.within(a.unwind) || m.region == nil && b.unwind != nil {
		if a.unwind == nil || b.unwind == nil {
			return difference{}
		}
		caught := slices.Clone(s)
		m.define(caught, a.slot, b.slot)
		m.flow(a.unwind, b.unwind, caught)
	}
	s = m.after(a, b, s)
	for i, next := range a.next {
		m.flow(next, b.next[i], s)
	}
	return nil
}

func (m *match) after(a, b *node, before numbers) numbers {
	s := slices.Clone(before)
	for i := range min(len(a.sets), len(b.sets)) {
		m.define(s, a.sets[i], b.sets[i])
	}
	return s
}

// sameOperation compares all of two steps but their variables.
func (m *match) sameOperation(a, b *node) error {
	if a.shape != b.shape || !slices.Equal(a.literals, b.literals) || !slices.EqualFunc(a.fields, b.fields, sameField) {
		return difference{}
	}
	if assert, ok := a.step.(*ir.Assert); ok && m.mode != exact && !isLibrary(a.in.Func) && m.changesOutcome(assert) {
		return difference{}
	}
	for i, x := range a.vars {
		if err := m.sameVar(x, b.vars[i], m.mode); err != nil && !m.ignoresEdit(a, x, b.vars[i]) {
			return err
		}
	}
	if before, after := a.deferred(), b.deferred(); m.region != nil && m.mode != deep && len(before)+len(after) > 0 {
		if !slices.EqualFunc(before, after, func(x, y *node) bool { return x == m.wait || m.sameOperation(x, y) == nil }) {
			return difference{}
		}
	}
	return m.sameFuncs(a, b)
}

// ignoresEdit reports whether the step n, which has already run, would have behaved the same with
// the new package variable y as with its old version x, although the two differ.
func (m *match) ignoresEdit(n *node, x, y *ir.Var) bool {
	if !m.mode.isForPast() || x.Name != y.Name {
		return false
	}
	isReworded := m.old.isPlainError(x) && m.new.isPlainError(y)
	return isReworded && n.onlyTests() || m.looksUpAlike(n, x, y)
}

// changesOutcome reports whether a type has gained or lost the methods that an assertion asks for.
func (p *pair) changesOutcome(assert *ir.Assert) bool {
	return slices.ContainsFunc(p.old.dynamic(), func(t *ir.Type) bool {
		return p.new.Type(cmp.Or(t.Elem, t).Name) != nil && ir.Implements(p.old.Program, t, assert.Type) != ir.Implements(p.new.Program, t, assert.Type)
	})
}

func (m *match) sameFuncs(a, b *node) error {
	unfinished := a == m.wait && m.inside && !slices.ContainsFunc(a.exits(), m.within)
	starts := a.isStart()
	for i, f := range a.funcs {
		g := b.funcs[i]
		switch {
		case i == 0 && unfinished && (starts || a.callee() != nil):
		case i == 0 && starts && m.startsAlike(a, b):
		case m.sameFunc(f, g, m.mode) == nil:
		case m.mayDiffer != nil && m.mayDiffer(a):
			m.open[f] = g
		case i == 0:
			if err := m.sameCall(f, g, m.mode, m.route.outcomeOf(a)); err != nil {
				return err
			}
		default:
			return m.sameFunc(f, g, m.mode)
		}
	}
	for _, f := range filter(m.methods(a), func(*ir.Func) bool { return !unfinished }) {
		g := m.methodFor(f, b)
		if g == nil && (isLibrary(f) || b.in.Kept != nil && m.lacksReceiver(f)) { // no value has that type any more
			continue
		}
		if g == nil || g.Kept != nil && b.in.Kept == nil && !strings.HasPrefix(g.Name, libraryPrefix) {
			return difference{}
		}
		if err := m.sameFunc(f, g, m.mode); err != nil {
			return err
		}
	}
	if m.mode == deep && !unfinished {
		return m.sameBeyond(a, b)
	}
	return nil
}

// lacksReceiver reports whether the new version lacks the type of the old method f.
func (p *pair) lacksReceiver(f *ir.Func) bool {
	return f.Self == "" && p.new.Type(cmp.Or(f.Params[0].Type.Elem, f.Params[0].Type).Name) == nil
}

// methodFor returns what the interface call b runs for the receiver of the old method f, or nil.
func (p *pair) methodFor(f *ir.Func, b *node) *ir.Func {
	call, receiver := b.step.(*ir.CallInterface), ir.RefType(f.Entity)
	if f.Self == "" && len(f.Params) > 0 {
		receiver = f.Params[0].Type
	}
	if receiver.Kind == ir.NamedKind { // the method may now have a pointer receiver
		receiver = &ir.Type{Kind: ir.PtrKind, Elem: receiver}
	}
	g, _ := ir.MethodOf(p.new.Program, receiver, call.Method)
	if g == nil {
		return nil
	}
	return call.Callee(p.new.Program, g)
}

// counterpart returns the only step of the new function that corresponds to m.wait, or nil.
func (m *match) counterpart() (b *node) {
	for at := range m.states {
		if at[0] == m.wait && b != nil {
			return nil
		} else if at[0] == m.wait {
			b = at[1]
		}
	}
	return b
}

// values returns a stack.Frame.Values for a frame that continues at b.
func (m *match) values(b *node) ([]int, error) {
	a := m.wait
	s := m.states[[2]*node{a, b}]
	if _, early := a.step.(*ir.Create); early { // the reference is assigned before the frame is stored
		s = m.after(a, b, s)
	}
	values := []int{}
	for _, l := range b.stored {
		n, found := s[m.newVar(l.Name)], stack.Zero
		for i, x := range a.stored {
			// A value that is read twice would not share its memory.
			if n != 0 && s[m.oldVar(x.Name)] == n && (!slices.Contains(values, i) || !x.Cell && !ir.HasPointers(m.old.Program, x.Type)) {
				if found < 0 || i == len(values) {
					found = i
				}
			}
		}
		if found < 0 && m.first {
			found = b.argument(l)
		}
		if found == stack.Zero && (l.Cell || n != m.zero(l.Type)) {
			return nil, notStored(l, b)
		}
		values = append(values, found)
	}
	return values, nil
}

// argument returns the stack.Argument that l still holds at n, or else stack.Zero.
func (n *node) argument(l *ir.Local) int {
	i, t := slices.Index(n.in.Params, l), ir.Underlying(n.in.of.Program, l.Type)
	if i < 0 || t.Kind > ir.String && t.Kind != ir.RefKind && t.Kind != ir.Time && t.Kind != ir.Duration {
		return stack.Zero
	}
	for before := range n.prefix() {
		if slices.Contains(before.sets, l.Name) {
			return stack.Zero
		}
	}
	return stack.Argument(i)
}
