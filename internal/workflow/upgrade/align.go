// This file moves a frame into new code at an operator's request, although that code could not have reached its state.

package upgrade

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/internal/workflow/stack"
	"github.com/stateful-entities/sfc/ir"
)

// alignFrame answers q by the names of functions and variables.
func (p *pair) alignFrame(q frameQuestion) *frameAnswer {
	f, g := p.old.graph(q.f), p.new.graph(q.g)
	a := &frameAnswer{from: f.splits[q.pc-1], values: []int{}}
	if a.to = alignWait(a.from, g); a.to == nil {
		a.err = fmt.Errorf("no single step of %s corresponds to the one at which the process is, formerly %s", described(q.g), a.from.position())
		return a
	}
	key := func(g *graph, l *ir.Local) string {
		return fmt.Sprint(l.Cell, l.Temp, newRecipe(true).variable(g, l.Name))
	}
	for _, l := range a.to.stored {
		alike := func(n *node) []*ir.Local {
			return filter(n.stored, func(x *ir.Local) bool { return key(n.in, x) == key(g, l) })
		}
		before, after := alike(a.from), alike(a.to)
		if len(before) == 0 && q.first && a.to.argument(l) != stack.Zero {
			a.values = append(a.values, a.to.argument(l))
			continue
		}
		if len(before) != len(after) {
			a.err = notStored(l, a.to)
			return a
		}
		a.values = append(a.values, slices.Index(a.from.stored, before[slices.Index(after, l)]))
	}
	if q.policy == retrying {
		a.err = p.onlyRepeatedCodeDiffers(a.from, a.to)
	}
	a.notes = p.differences(a.from, a.to)
	return a
}

// what identifies the operation of a split point. The result of a select is the index of a case, so for it the cases count too.
func (n *node) what() string {
	to := n.callee()
	if to == nil || origin(to) == "sfc.Select" {
		return newRecipe(true).step(n).String()
	}
	return around(to) + ir.FuncType(to).String()
}

// alignWait returns the split point of g that corresponds to a, or nil.
func alignWait(a *node, g *graph) *node {
	alike := func(in *graph, key func(*node) string) []*node {
		return filter(in.splits, func(n *node) bool { return key(n) == key(a) })
	}
	withArguments := func(n *node) string { return fmt.Sprint(n.what(), n.literals, newRecipe(true).step(n)) }
	for _, key := range []func(*node) string{withArguments, (*node).what} {
		if before, after := alike(a.in, key), alike(g, key); len(before) == len(after) {
			return after[slices.Index(before, a)]
		}
	}
	return nil
}

// callsBefore describes the split points that can precede n, also in callees, and the conditions that choose among them.
func (n *node) callsBefore() (list []string) {
	v, prefix := n.in.of, n.prefix()
	for _, m := range filter(n.in.nodes, func(m *node) bool { return prefix[m] && !m.logs }) {
		if list = append(list, m.role(prefix)...); m == n {
			list = append(list, "here")
		}
		if _, isClosure := m.step.(*ir.Closure); isClosure || m == n && !n.later()[n] { // their own frames decide
			continue
		}
		for _, used := range v.uses(m) {
			for _, f := range filter(v.code(used), func(f *ir.Func) bool { return !v.isShared(f) }) {
				for _, inner := range v.graph(f).nodes {
					list = append(list, inner.role(nil)...)
				}
			}
		}
	}
	return list
}

// role describes n if it has an effect, or is a branch that chooses the next one. Unless region is nil, a way out of it is no choice.
func (n *node) role(region map[*node]bool) []string {
	acts := func(m *node) bool { _, starts := m.step.(*ir.Start); return starts || m.pc > 0 && !m.logs }
	if acts(n) {
		return []string{n.what()}
	}
	var ways [][]*node
	for _, next := range filter(n.next, func(m *node) bool { return len(n.next) > 1 && (region == nil || region[m]) }) {
		way := closure([]*node{next}, func(m *node) []*node { return filter(m.next, func(*node) bool { return !acts(m) }) })
		ways = append(ways, filter(n.in.nodes, func(m *node) bool { return way[m] && acts(m) }))
	}
	if len(slices.CompactFunc(ways, slices.Equal)) > 1 {
		return []string{newRecipe(false).step(n).String()}
	}
	return nil
}

// onlyRepeatedCodeDiffers returns nil if the same calls precede a and b, and all that cannot run again after a is the same.
func (p *pair) onlyRepeatedCodeDiffers(a, b *node) error {
	if !slices.Equal(a.callsBefore(), b.callsBefore()) {
		return fmt.Errorf("other calls precede %s", b.position())
	}
	m, later := p.newMatch(a.in.Func, b.in.Func, tolerant), a.later()
	m.wait, m.inside, m.region = a, true, a.prefix()
	maps.DeleteFunc(m.region, func(n *node, _ bool) bool { return later[n] })
	m.mayDiffer = func(n *node) bool { _, ok := n.step.(*ir.Closure); return ok }
	if err := m.run(); err != nil || later[a] || m.counterpart() != b {
		return err
	}
	_, err := m.values(b)
	return err
}

// differences describes the move from a to b, and the steps before them that only one version has.
func (p *pair) differences(a, b *node) []string {
	steps := func(wait *node) []*node {
		prefix := wait.prefix()
		return filter(wait.in.nodes, func(n *node) bool { return prefix[n] && !n.logs && ir.Line(n.step) > 0 })
	}
	var kept []string
	for _, l := range filter(b.stored, func(l *ir.Local) bool { return !l.Temp }) {
		kept = append(kept, sourceName(l))
	}
	notes := []string{fmt.Sprintf("%s continues at %s, formerly %s, with the values that the old code has given to [%s]", inWords(b.in.Func), b.position(), a.position(), strings.Join(kept, " "))}
	m, after := p.newMatch(a.in.Func, b.in.Func, tolerant), steps(b)
	var added []*node
	for _, x := range steps(a) {
		i := slices.IndexFunc(after, func(y *node) bool { return slices.Equal(x.named(), y.named()) && m.sameOperation(x, y) == nil })
		if i < 0 {
			notes = append(notes, fmt.Sprintf("- %s %s", x.position(), x.summary()))
		} else {
			added, after = append(added, after[:i]...), after[i+1:]
		}
	}
	for _, y := range append(added, after...) {
		notes = append(notes, fmt.Sprintf("+ %s %s", y.position(), y.summary()))
	}
	return slices.Compact(notes)
}

// named returns the variables of the source that n mentions.
func (n *node) named() (names []string) {
	for _, name := range slices.Concat(n.sets, n.reads) {
		if l := n.in.scope.Local(name); l != nil && !l.Temp && (!l.Cell || sourceName(l) != "bound") {
			names = append(names, sourceName(l))
		}
	}
	return names
}

// summary describes n without the names that the compiler has made up.
func (n *node) summary() string {
	what := "a computation"
	switch s := n.step.(type) {
	case *ir.If, *ir.Switch:
		what = "a condition"
	case *ir.CallExtern:
		what = strings.TrimPrefix(s.Extern, "go:")
	case *ir.CallInterface:
		what = s.Method
	case *ir.Call, *ir.Invoke, *ir.Closure, *ir.Start:
		what = inWords(n.funcs[0])
	}
	with := append(slices.Compact(n.named()), n.literals...)
	for _, x := range n.vars {
		with = append(with, varOrigin(x))
	}
	if len(with) == 0 {
		return what
	}
	return what + " with " + strings.Join(with, ", ")
}
