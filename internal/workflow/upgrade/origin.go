// This file describes how a value is computed, for the places where no match can tell.

package upgrade

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/ir"
)

// A recipe is the text of the steps that a value depends on.
type recipe struct {
	strings.Builder
	loose  bool // it ends at the variables of the source, and has no literals
	seen   map[any]int
	before map[*node]bool // of these steps, the conditions and the changes through pointers count too
}

func newRecipe(loose bool) *recipe { return &recipe{loose: loose, seen: map[any]int{}} }

// isNew writes the number of x, and reports whether x occurs for the first time.
func (r *recipe) isNew(x any) bool {
	known := len(r.seen)
	fmt.Fprint(r, " ", cached(r.seen, x, func() int { return known }))
	return len(r.seen) > known
}

func (r *recipe) step(n *node) *recipe {
	v := n.in.of
	if r.WriteString(n.shape); !r.loose {
		fmt.Fprint(r, n.literals)
	}
	for _, f := range n.fields {
		fmt.Fprint(r, cmp.Or(f.Was, f.Name), v.migrations(f))
	}
	for _, x := range n.vars {
		r.WriteString(varOrigin(x))
	}
	_, starts := n.step.(*ir.Start)
	for _, f := range v.uses(n) {
		if r.loose && slices.Contains(n.funcs, f) || v.isShared(f) || starts {
			r.WriteString(around(f))
		} else {
			r.body(v.graph(f))
		}
	}
	for _, f := range n.valueSources() {
		r.body(v.graph(f))
	}
	for _, name := range n.reads {
		r.variable(n.in, name)
	}
	return r
}

func (r *recipe) body(g *graph) *recipe {
	if !r.loose && r.isNew(g) {
		for _, n := range filter(g.nodes, func(n *node) bool { return !n.logs && !n.isJump() }) {
			r.step(n)
		}
	}
	return r
}

func (r *recipe) variable(g *graph, name string) *recipe {
	l := g.scope.Local(name)
	switch {
	case l == nil || !r.isNew(l):
	case r.loose && !l.Temp:
		r.WriteString(sourceName(l))
	case l.Type.Kind == ir.RefKind:
	default:
		fmt.Fprint(r, slices.Index(filter(g.Params, func(p *ir.Local) bool { return p.Type.Equal(l.Type) }), l))
		for _, n := range filter(g.nodes, func(n *node) bool { return n.writes(name) || r.before[n] && (n.lends(l) || n.decides(l)) }) {
			fmt.Fprint(r, slices.Index(n.sets, name))
			if r.before[n] && n.lends(l) && len(n.sets) > 0 {
				r.variable(g, n.sets[0])
			}
			for _, m := range append(filter(n.deferred(), func(m *node) bool { return m.callee() != nil }), n) {
				r.step(m)
			}
		}
	}
	return r
}

// writes reports whether n may change the variable, or the memory that it refers to directly.
func (n *node) writes(name string) bool {
	switch n.step.(type) {
	case *ir.Set, *ir.MapSet, *ir.MapDel, *ir.Copy, *ir.Clear:
		if len(n.sets) == 0 && len(n.reads) > 0 && n.reads[0] == name {
			return true
		}
	}
	return slices.Contains(n.sets, name) || slices.Contains(ir.Targets(n.step), name)
}

// lends reports whether n lets other code change l, or the memory that it refers to.
func (n *node) lends(l *ir.Local) bool {
	if n.logs || !hasUnit(l) || !slices.Contains(n.reads, l.Name) {
		return false
	}
	switch p := n.in.of.Program; n.step.(type) {
	case *ir.Closure:
		return true
	case *ir.Set, *ir.MapGet, *ir.Assert:
		return n.takesAddress() || len(n.sets) > 0 && n.in.isValue(n.sets[0]) && ir.HasPointers(p, l.Type) && ir.HasPointers(p, n.in.scope.Local(n.sets[0]).Type)
	case *ir.Call, *ir.CallExtern, *ir.CallFunc, *ir.CallInterface:
		return (n.takesAddress() || ir.HasPointers(p, l.Type)) && !n.onlyReads()
	}
	return false
}

// decides reports whether n is a branch that chooses among changes of l. A way on which l is not read again, such as an early return, is no choice.
func (n *node) decides(l *ir.Local) bool {
	if len(n.next) < 2 || n.logs {
		return false
	}
	var ways [][]*node
	for _, next := range n.next {
		if rest := next.later(); slices.ContainsFunc(n.in.nodes, func(m *node) bool { return (rest[m] || m == next) && !m.logs && slices.Contains(m.reads, l.Name) }) {
			way := closure([]*node{next}, func(m *node) []*node { return filter(m.next, func(to *node) bool { return to != n }) })
			ways = append(ways, filter(n.in.nodes, func(m *node) bool { return way[m] && (m.writes(l.Name) || m.lends(l)) }))
		}
	}
	return len(slices.CompactFunc(ways, slices.Equal)) > 1
}

// sourceName returns the name of a variable without the number that tells it from others of that name.
func sourceName(l *ir.Local) string {
	name, _, _ := strings.Cut(l.Name, ".")
	return name
}

// callers returns the steps that may call f, start it, or make a closure of it. Those of old code do not count for new code.
func (v *version) callers(f *ir.Func) (list []*node) {
	for _, in := range filter(v.Funcs, func(in *ir.Func) bool { return in.Kept == nil || f.Kept != nil }) {
		for i, step := range slices.Collect(in.Steps()) {
			if name, given := target(step); name == f.Name || name == "" && given != nil && slices.Contains(v.facts.Callees(v.graph(in).scope, step), f) {
				list = append(list, v.graph(in).nodes[i])
			}
		}
	}
	return list
}

// target returns the function that a step names, if any, and its arguments or cells.
func target(step ir.Step) (name string, given []ir.Expr) {
	switch s := step.(type) {
	case *ir.Start:
		return s.Func, s.Args
	case *ir.Call:
		return s.Func, s.Args
	case *ir.Invoke:
		return s.Method, s.Args
	case *ir.CallFunc:
		return "", s.Args
	case *ir.CallInterface:
		return "", append([]ir.Expr{s.Recv}, s.Args...)
	case *ir.Closure:
		for _, cell := range s.Cells {
			given = append(given, &ir.Name{Name: cell})
		}
		return s.Func, given
	}
	return "", nil
}

func (v *version) starts(f *ir.Func) []*node {
	return filter(v.callers(f), func(n *node) bool { _, ok := n.step.(*ir.Start); return ok })
}

// argumentsOf returns a hash of the recipe of the arguments for each start of f.
func (v *version) argumentsOf(f *ir.Func) []string {
	return cached(v.arguments, f, func() (hashes []string) {
		if r := v.root(f); r != nil {
			return r.Arguments
		}
		for _, n := range v.starts(f) {
			hashes = append(hashes, v.passed(f, []*node{n}, "", func(*ir.Local) bool { return true })...)
		}
		slices.Sort(hashes)
		return slices.Compact(hashes)
	})
}

// maxCallers bounds the chains of calls through which an argument is followed.
const maxCallers = 6

// passed returns hashes of the recipes of what the step path[0] gives to the parameters or captures of f that count, one for each chain of its callers. The
// rest of path leads from there to a start, and inner is its hash.
func (v *version) passed(f *ir.Func, path []*node, inner string, counts func(*ir.Local) bool) (hashes []string) {
	n, r := path[0], newRecipe(false)
	_, given := target(n.step)
	to := f.Params
	if _, ok := n.step.(*ir.Closure); ok {
		to = f.Captures
	}
	r.before = closure(n.prev, func(m *node) []*node { return m.prev })
	delete(r.before, n)
	for i, x := range given[len(given)-len(to):] { // an entity is no parameter of its method
		if counts(to[i]) && hasUnit(to[i]) {
			r.step(newNode(n.in, &ir.Eval{X: x}))
		}
	}
	hash := fmt.Sprintf("%.8x", sha256.Sum256([]byte(inner+r.String())))
	isRead := func(l *ir.Local) bool { _, ok := r.seen[l]; return ok && hasUnit(l) }
	if len(path) < maxCallers && slices.ContainsFunc(slices.Concat(n.in.Params, n.in.Captures), isRead) {
		for _, caller := range filter(v.callers(n.in.Func), func(m *node) bool { return !slices.Contains(path, m) }) {
			hashes = append(hashes, v.passed(n.in.Func, append([]*node{caller}, path...), hash, isRead)...)
		}
	}
	if hashes == nil || n.in.Exported {
		hashes = append(hashes, hash)
	}
	return hashes
}

// hasUnit reports whether the meaning of a value of l could change. That of entities and channels cannot.
func hasUnit(l *ir.Local) bool { return l.Type.Kind != ir.RefKind && !isLibraryType(l.Type.Name) }

// sameArguments returns nil if the new version could have started g with any arguments that f has been started with.
func (p *pair) sameArguments(f, g *ir.Func) error {
	for _, hash := range p.old.argumentsOf(f) {
		if now := p.new.argumentsOf(g); !slices.Contains(now, hash) {
			return fmt.Errorf("the arguments of %s are computed in another way", described(g))
		}
	}
	return nil
}
