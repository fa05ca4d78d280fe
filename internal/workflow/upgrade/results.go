// This file notices, at a retry or move, that a process holds the result of a transaction that has changed. New code may expect another meaning, such as cents for euros.

package upgrade

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"

	"github.com/stateful-entities/sfc/ir"
)

// valueSources returns the transactions from which n takes a result that can have a unit.
func (n *node) valueSources() []*ir.Func {
	v := n.in.of
	hasValue := func(name string) bool {
		l := n.in.scope.Local(name)
		return l != nil && hasUnit(l) && l.Type.Kind != ir.Error && l.Type.Kind != ir.Bool
	}
	if _, byHost := n.step.(*ir.CallExtern); byHost || n.logs || !slices.ContainsFunc(ir.Targets(n.step), hasValue) {
		return nil
	}
	callees := v.facts.Callees(n.in.scope, n.step)
	if n.callee() != nil {
		callees = n.funcs[:1]
	} else if call, ok := n.step.(*ir.CallInterface); ok {
		for _, e := range v.Entities {
			if m, _ := ir.MethodOf(v.Program, ir.RefType(e.Name), call.Method); m != nil {
				callees = append(callees, m)
			}
		}
	}
	return filter(callees, func(f *ir.Func) bool { return (v.isShared(f) || f.Self != "") && f.Outside == "" && !isLibrary(f) })
}

// migrations returns how many migrations set a field.
func (v *version) migrations(field *ir.FieldDef) (n int) {
	for _, e := range filter(v.Entities, func(e *ir.Entity) bool { return e.Migrations != "" && slices.Contains(v.Type(e.Name).Struct, field) }) {
		for _, name := range e.MigrationNames() {
			if ir.FieldOf(v.Program, v.Func(name).Results[0].Type, field.Name) != nil {
				n++
			}
		}
	}
	return n
}

func (v *version) resultHash(f *ir.Func) string {
	return cached(v.results, f, func() string {
		return fmt.Sprintf("%.8x", sha256.Sum256([]byte(newRecipe(false).body(v.graph(f)).String())))
	})
}

// sourcesOf returns the value sources of the given steps, and of the code of the process that these use.
func (v *version) sourcesOf(steps []*node) (list []*ir.Func) {
	var used []*ir.Func
	for _, n := range steps {
		if _, starts := n.step.(*ir.Start); !starts && !n.logs {
			used = append(used, v.uses(n)...)
		}
	}
	seen := map[*ir.Func]bool{}
	for _, f := range used {
		for _, g := range filter(v.code(f), func(g *ir.Func) bool { return !seen[g] && !v.isShared(g) }) {
			seen[g], steps = true, append(slices.Clip(steps), v.graph(g).nodes...)
		}
	}
	for _, n := range steps {
		list = append(list, n.valueSources()...)
	}
	return list
}

// resultsOf returns the hashes that the value sources of a process of f have had in the version of f.
func (v *version) resultsOf(f *ir.Func) (hashes []string) {
	if r := v.root(f); r != nil {
		return r.Results
	}
	for _, source := range v.sourcesOf(v.graph(f).nodes) {
		hashes = append(hashes, v.resultHash(source))
	}
	slices.Sort(hashes)
	return slices.Compact(hashes)
}

// sameResults returns nil if the transactions whose results the frame in q may hold are unchanged. Old code would do no better unless more than its
// logs has changed. to is where the frame continues, or nil if it has returned.
func (p *pair) sameResults(q frameQuestion, to *node) error {
	if q.policy < trusting || p.sameFunc(q.root, cmp.Or(p.successor(q.root), q.g), tolerant) == nil {
		return nil
	}
	steps, known := p.new.graph(q.g).nodes, p.old.resultsOf(q.root)
	if to != nil {
		prefix := to.prefix()
		steps = filter(steps, func(n *node) bool { return prefix[n] && (n != to || !q.inside || to.later()[to]) })
	}
	for _, source := range p.new.sourcesOf(steps) {
		if !slices.Contains(known, p.new.resultHash(source)) {
			return fmt.Errorf("the process may hold a result of %s, which has changed", described(source))
		}
	}
	return nil
}
