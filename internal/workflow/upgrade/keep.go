// This file copies the code of processes from one version of a program into the next.

package upgrade

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/internal/base/clone"
	"github.com/stateful-entities/sfc/ir"
)

// A Builder compiles the new version of a program. retain is for frontend.Options.
type Builder func(retain []string) (*ir.Program, error)

// Keep returns now with the old code that the processes in c may need, and with its version number. If that code uses declarations which now lacks,
// Keep calls rebuild, unless that is nil, because the source may still have them. Code that no longer fits becomes a placeholder; [Compare] tells which
// processes that affects.
func Keep(c *Census, now *ir.Program, rebuild Builder) (*ir.Program, error) {
	if !slices.ContainsFunc(c.Versions, func(v *Version) bool { return len(ir.Started(v.Program)) > 0 }) {
		return now, nil
	}
	now, renames := c.withFormerNames(now, rebuild)
	wanted := map[string]bool{}
	kept, err := c.keepAll(now, wanted)
	if len(wanted) > 0 && rebuild != nil {
		if larger, refused := rebuild(append(renames, slices.Sorted(maps.Keys(wanted))...)); refused == nil {
			kept, err = c.keepAll(larger, wanted)
		}
	}
	if err != nil {
		return nil, fmt.Errorf("the old code of processes cannot be kept: %w", err)
	}
	previous := c.Latest()
	newPair(newVersion(previous), newVersion(kept)).notePasts()
	if changed := ir.Hash(kept) != ir.Hash(previous); changed && (rebuild != nil || kept.Version > previous.Version) {
		kept.Version = max(now.Version, previous.Version+1)
	} else if rebuild != nil {
		kept.Version = previous.Version
	}
	return kept, nil
}

// withFormerNames returns the program now, rebuilt so that its renamed types have their former
// names. It also returns the entries that must be passed to rebuild to give the types these names.
func (c *Census) withFormerNames(now *ir.Program, rebuild Builder) (*ir.Program, []string) {
	isGone := func(d *ir.TypeDef) bool { return now.Type(d.Name) == nil }
	if rebuild == nil || !slices.ContainsFunc(c.Latest().Types, isGone) {
		return now, nil
	}
	renames := newPair(newVersion(c.Latest()), newVersion(now)).renamedTypes()
	if len(renames) == 0 {
		return now, nil
	}
	renamed, refused := rebuild(renames)
	if refused != nil {
		return now, nil
	}
	return renamed, renames
}

// keepAll keeps the code of the latest version, and that of earlier ones whose processes have found no place in it.
func (c *Census) keepAll(now *ir.Program, wanted map[string]bool) (_ *ir.Program, err error) {
	chain := c.chain()
	last := len(c.Versions) - 1
	keepLockNames(c.Latest(), now)
	now = reordered(chain.version(last), now)
	for i, needed := range slices.Backward(c.needed(chain)) {
		if i < last && len(needed) == 0 {
			continue
		}
		old := chain.version(i)
		for _, f := range filter(old.Funcs, func(f *ir.Func) bool { return needed[f.Name] }) { // it may yet start old code
			for _, g := range old.reach(f, func(n *node) bool { return n.in.Kept != nil }) {
				needed[g.Name] = needed[g.Name] || old.started[g]
			}
		}
		isNeeded := func(f *ir.Func) bool { // the latest version may yet start its own functions
			return !c.Drop && (needed[f.Name] || i == last && (!c.Complete || f.Kept == nil && old.root(f) == nil))
		}
		if now, err = keep(old, now, isNeeded, wanted); err != nil {
			return nil, err
		}
	}
	return now, nil
}

// keep returns now with the needed roots of old. It tries again without each declaration that the verifier refuses.
func keep(old *version, now *ir.Program, needed func(*ir.Func) bool, wanted map[string]bool) (*ir.Program, error) {
	p := newPair(old, newVersion(now))
	for unfit := map[any][]string{}; ; {
		k := &copier{pair: p, out: clone.Of(now), unfit: unfit, wanted: wanted, names: map[any]string{}, sources: map[string]any{}}
		k.copyRoots(needed)
		if len(k.sources) == 0 && len(k.out.Roots) == len(now.Roots) {
			return now, nil
		}
		if again, err := k.finish(); !again {
			return k.out, err
		}
	}
}

// copyRoots copies all that stored processes and states may refer to.
func (k *copier) copyRoots(needed func(*ir.Func) bool) {
	k.lasting = true
	for _, d := range k.old.Types { // states hold these
		if strings.HasPrefix(d.Name, timerPrefix) || isLibraryType(d.Name) && k.old.Entity(d.Name) != nil {
			k.typ(ir.NamedType(d.Name))
		}
	}
	k.lasting = false
	owners := ir.Owners(k.old.Program)
	for _, f := range k.old.Funcs {
		if r := k.old.root(f); r != nil && r.Closure && needed(f) {
			k.addRoot(&ir.Root{Func: k.function(f), Closure: true})
		}
		if !k.old.started[f] || !needed(f) {
			continue
		}
		k.addRoot(&ir.Root{Func: k.root(f), Owners: owners[f.Name], Arguments: k.old.argumentsOf(f), Results: k.old.resultsOf(f)})
		for _, held := range k.old.handedOut(f) {
			k.addRoot(&ir.Root{Func: k.function(held), Closure: true})
		}
	}
	for name, s := range k.old.errorSymbols() { // a process may hold one that no code mentions any more
		if _, err := k.heldErrors([]string{name}); err != nil {
			k.want(map[string]string{errorVariable: "var", dynamicType: "type"}[s.kind], name)
		}
	}
	for _, name := range []string{"sfc.abandon", "sfc.abandonTimer", "sfc.cancelCall"} { // see execution.Process.Abandon and called.CancelFunc
		if f := k.old.Func(name); f != nil && len(k.out.Roots) > 0 {
			k.function(f)
		}
	}
}

// root returns the name of the function that takes the stored processes of f if the new code cannot.
func (k *copier) root(f *ir.Func) string {
	g := k.new.namesake(f)
	if g != nil && !k.old.waits(f) && !isPart(f) && k.fitsArguments(f, g) == nil { // it is one transaction
		return g.Name
	}
	return k.function(f)
}

func (k *copier) addRoot(r *ir.Root) {
	g := k.new.Func(r.Func)
	isKnown := k.new.closures[g] || k.new.started[g] || slices.ContainsFunc(k.out.Roots, func(other *ir.Root) bool { return other.Func == r.Func })
	if !isKnown && k.out.Func(r.Func) != nil {
		k.out.Roots = append(k.out.Roots, r)
	}
}

// handedOut returns the function literals that a process of f may get from shared functions.
func (v *version) handedOut(f *ir.Func) (list []*ir.Func) {
	for _, g := range v.code(f) {
		t := ir.FuncType(g)
		if v.waits(f) && v.isShared(g) && slices.ContainsFunc(slices.Concat(t.Params, t.Results), v.hasFunc) {
			all := v.reach(g, func(n *node) bool { return !n.isStart() && n.in.Self == "" })
			list = append(list, filter(all, func(h *ir.Func) bool { return v.closures[h] })...)
		}
	}
	return list
}

// finish completes and verifies the program. It returns true if it has found further declarations that do not fit.
func (k *copier) finish() (again bool, err error) {
	p := k.out
	k.callInitializers()
	slices.SortFunc(p.Roots, func(a, b *ir.Root) int { return strings.Compare(a.Func, b.Func) })
	p.Edges = nil
	for _, f := range p.Funcs {
		f.Suspends, f.Recursive, f.Effects = false, false, ""
		for _, b := range f.Blocks {
			b.Live = nil
		}
	}
	found := map[any]string{}
	err = ir.Verify(p)
	problems, _ := errors.AsType[ir.Problems](err)
	for _, problem := range slices.Backward(problems) {
		for where, source := range k.sources {
			if rest, ok := strings.CutPrefix(problem.Where, where); ok && (rest == "" || rest[0] == ',' || rest[0] == ' ') {
				found[source] = problem.Message
			}
		}
	}
	if err == nil {
		ir.Complete(p)
		k.findUnguarded(newVersion(p), found)
	}
	for source, why := range found {
		k.unfit[source] = append(k.unfit[source], why)
	}
	return len(found) > 0, err
}

// findUnguarded adds the initializers and types to found whose code may reach a placeholder. That code can run without a process having been placed in it.
func (k *copier) findUnguarded(v *version, found map[any]string) {
	for _, source := range k.sources {
		var code []string
		switch d := source.(type) {
		case *ir.Var:
			code = []string{v.Var(k.names[d]).Kept.Init}
			if x := k.changedBy(v, v.Func(code[0])); x != nil {
				found[source] = "its initializer changes " + x.Name
			}
		case *ir.TypeDef:
			for _, m := range v.Type(d.Name).Methods {
				code = append(code, m.Func)
			}
		}
		for _, name := range code {
			if f := v.Func(name); f != nil && v.missingIn(f) != nil {
				found[source] = v.missingIn(f).Kept.Missing
			}
		}
	}
}

// changedBy returns a variable of the new version that a copied initializer changes, or nil. init may be nil.
func (k *copier) changedBy(v *version, init *ir.Func) *ir.Var {
	if init == nil {
		return nil
	}
	calls := func(n *node) (list []*node) {
		for _, f := range slices.Concat(n.funcs, v.methods(n)) {
			list = append(list, v.graph(f).nodes...)
		}
		return list
	}
	for n := range closure(v.graph(init).nodes, calls) {
		if x := n.assigned(); x != nil && k.new.Var(x.Name) != nil {
			return x
		}
		for _, x := range n.vars {
			if k.new.Var(x.Name) != nil && ir.HasPointers(v.Program, x.Type) && n.leadsToStore() {
				return x
			}
		}
	}
	return nil
}

// callInitializers lets the program set the copied variables after its own.
func (k *copier) callInitializers() {
	if len(k.inits) == 0 {
		return
	}
	if k.out.Init == "" {
		k.out.Init = "init"
		k.out.Funcs = append(k.out.Funcs, &ir.Func{Name: "init", Blocks: []*ir.Block{{Name: "b0", End: &ir.Return{}}}})
	}
	for _, b := range k.out.Func(k.out.Init).Blocks {
		if _, returns := b.End.(*ir.Return); returns {
			for _, name := range k.inits {
				b.Do = append(b.Do, &ir.Call{Func: name})
			}
		}
	}
}
