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

// A recipe is the text of the steps that a value depends on, without their conditions.
type recipe struct {
	strings.Builder
	loose bool // it ends at the variables of the source, and has no literals
	seen  map[any]int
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
		r.WriteString(cmp.Or(f.Was, f.Name))
	}
	for _, x := range n.vars {
		r.WriteString(varOrigin(x))
	}
	for _, f := range v.uses(n) {
		if r.loose && slices.Contains(n.funcs, f) || v.isShared(f) {
			r.WriteString(around(f))
		} else if !r.loose && r.isNew(f) {
			for _, m := range filter(v.graph(f).nodes, func(m *node) bool { return !m.logs && !m.isJump() }) {
				r.step(m)
			}
		}
	}
	for _, name := range n.reads {
		r.variable(n.in, name)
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
		for _, n := range filter(g.nodes, func(n *node) bool { return n.writes(name) }) {
			fmt.Fprint(r, slices.Index(n.sets, name))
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

// sourceName returns the name of a variable without the number that tells it from others of that name.
func sourceName(l *ir.Local) string {
	name, _, _ := strings.Cut(l.Name, ".")
	return name
}

// starts returns the steps that start f. Those of old code do not count for new code.
func (v *version) starts(f *ir.Func) (list []*node) {
	for _, in := range filter(v.Funcs, func(in *ir.Func) bool { return in.Kept == nil || f.Kept != nil }) {
		for i, step := range slices.Collect(in.Steps()) {
			if s, ok := step.(*ir.Start); ok && s.Func == f.Name {
				list = append(list, v.graph(in).nodes[i])
			}
		}
	}
	return list
}

// argumentsOf returns a hash of the recipe of the arguments for each start of f. Entities and channels have no unit that could change, and are left out.
func (v *version) argumentsOf(f *ir.Func) []string {
	return cached(v.arguments, f, func() (hashes []string) {
		if r := v.root(f); r != nil {
			return r.Arguments
		}
		for _, n := range v.starts(f) {
			r := newRecipe(false)
			for i, x := range n.step.(*ir.Start).Args {
				if t := f.Params[i].Type; t.Kind != ir.RefKind && !isLibraryType(t.Name) {
					r.step(newNode(n.in, &ir.Eval{X: x}))
				}
			}
			sum := sha256.Sum256([]byte(r.String()))
			hashes = append(hashes, fmt.Sprintf("%x", sum[:8]))
		}
		slices.Sort(hashes)
		return slices.Compact(hashes)
	})
}

// sameArguments returns nil if the new version could have started g with any arguments that f has been started with.
func (p *pair) sameArguments(f, g *ir.Func) error {
	for _, hash := range p.old.argumentsOf(f) {
		if now := p.new.argumentsOf(g); !slices.Contains(now, hash) {
			return fmt.Errorf("the arguments of %s are computed in another way", described(g))
		}
	}
	return nil
}
