// This file decides whether two versions have the same function or package variable.

package upgrade

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/stateful-entities/sfc/ir"
)

// A mode says which differences a comparison tolerates. Names of variables and positions never count.
type mode uint8

const (
	exact    mode = iota
	ahead         // tolerates the steps that skip.go finds
	tolerant      // like ahead, and ignores the bodies of the named functions that are started
	deep          // like ahead, but also compares shared functions, all that is started, and types
)

// isForPast reports whether m compares code that has already run.
func (m mode) isForPast() bool { return m == tolerant || m == deep }

// A pair compares two versions.
type pair struct {
	old, new *version
	own      [2]*ir.Func // in the mode deep, the starts of these two count as the same

	known    map[comparison]error
	assumed  []comparison // those in known without a difference, in order
	twins    map[comparison]*ir.Func
	frames   map[frameQuestion]*frameAnswer
	faults   map[any]error
	disputed map[symbol]error
	changes  func() []ir.Change
}

type comparison struct {
	f, g    *ir.Func
	mode    mode
	outcome outcome
}

func newPair(old, new *version) *pair {
	return &pair{
		old: old, new: new, known: map[comparison]error{}, twins: map[comparison]*ir.Func{}, frames: map[frameQuestion]*frameAnswer{}, faults: map[any]error{},
		changes: sync.OnceValue(func() []ir.Change { return ir.Diff(old.Program, new.Program) }),
	}
}

// A difference is the first step of the new version that does not do what the old one does. It is empty until a caller in the user's source is known.
type difference struct {
	at   *node
	what string // if set, it names what has changed instead
}

func (d difference) Error() string {
	if d.what != "" {
		return d.what + " has changed in the past of the process"
	}
	if d.at == nil {
		return "code that may have run has changed"
	}
	return fmt.Sprintf("code that may have run has changed at %s of the new version", d.at.position())
}

// locate gives a difference the position of n unless it has one in the user's source.
func locate(err error, n *node) error {
	if d, ok := errors.AsType[difference](err); ok && (d.at == nil || d.at.in.File == "") {
		return difference{n, d.what}
	}
	return err
}

func sameSignature(f, g *ir.Func) bool {
	return ir.FuncType(f).Equal(ir.FuncType(g)) && (f.Self == "") == (g.Self == "") && (f.Self == "" || f.Entity == g.Entity) && sameTypes(f.Captures, g.Captures)
}

func sameTypes(a, b []*ir.Local) bool {
	return slices.EqualFunc(a, b, func(x, y *ir.Local) bool { return x.Type.Equal(y.Type) })
}

// declaredNames returns the names of the parameters and of the results of f. Earlier releases have recorded none for an outside function.
func declaredNames(f *ir.Func) (params, results []string) {
	names := f.Names
	if names == nil && f.Outside == "" {
		for _, l := range slices.Concat(f.Params, f.Results) {
			names = append(names, l.Name)
		}
	}
	n := min(len(f.Params), len(names))
	return names[:n], names[n:]
}

// movedIn returns a name that has another place in after than in before, or "".
func movedIn(before, after []string) string {
	for i, name := range before {
		if k := slices.Index(after, name); k >= 0 && k != i && name != "_" {
			return name
		}
	}
	return ""
}

// movedParameter returns the name of a parameter that has another place in g than in f, or "".
func movedParameter(f, g *ir.Func) string {
	before, _ := declaredNames(f)
	after, _ := declaredNames(g)
	return movedIn(before, after)
}

// movedName describes a parameter or result that has another place in g than in f, or returns "".
func movedName(f, g *ir.Func) string {
	if name := movedParameter(f, g); name != "" {
		return "the parameter " + name
	}
	_, before := declaredNames(f)
	_, after := declaredNames(g)
	if name := movedIn(before, after); name != "" {
		return "the result " + name
	}
	return ""
}

// becameProcessCode reports whether the transaction f still exists, but now waits or reaches no entity.
func (p *pair) becameProcessCode(f *ir.Func) bool {
	name := origin(f)
	if waiting := "(*" + strings.Replace(name, ".", ").", 1); f.Self != "" && p.new.Func(waiting) != nil && p.old.Func(waiting) == nil {
		return true
	}
	g := p.new.Func(name)
	return g != nil && f.Outside == "" && !p.new.isShared(g)
}

// methods is like version.methods for a step of the old version, with the transactions that have become code of processes.
func (p *pair) methods(n *node) []*ir.Func {
	if _, ok := n.step.(*ir.CallInterface); !ok {
		return nil
	}
	return append(p.old.methods(n), filter(p.old.facts.Callees(n.in.scope, n.step), func(m *ir.Func) bool {
		return m.Self == "" && p.old.isShared(m) && !isLibrary(m) && p.becameProcessCode(m)
	})...)
}

// latest returns the function of the new version that old code calls in place of the shared function f, or nil.
func (p *pair) latest(f *ir.Func) *ir.Func {
	g := p.new.namesake(f)
	if g == nil || !sameSignature(f, g) || movedName(f, g) != "" || p.becameProcessCode(f) || (f.Outside == "") != (g.Outside == "") && !isMissing(f) {
		return nil
	}
	return g
}

// sameFunc returns nil if a call of f does what a call of g does.
func (p *pair) sameFunc(f, g *ir.Func, m mode) error { return p.sameCall(f, g, m, outcome{}) }

// sameCall is like sameFunc, but only compares the paths that a call of f with the outcome o can
// take.
//
// A comparison that is under way counts as successful, so that recursion ends. If it fails, the results that may rest on it are withdrawn.
func (p *pair) sameCall(f, g *ir.Func, m mode, o outcome) error {
	key := comparison{f, g, m, o}
	if err, ok := p.known[key]; ok {
		return err
	}
	mark := len(p.assumed)
	p.known[key], p.assumed = nil, append(p.assumed, key)
	err := p.compareFuncs(f, g, m, o)
	if err != nil {
		for _, withdrawn := range p.assumed[mark:] {
			delete(p.known, withdrawn)
		}
		p.known[key], p.assumed = err, p.assumed[:mark]
	}
	return err
}

func (p *pair) compareFuncs(f, g *ir.Func, m mode, o outcome) error {
	shared := p.old.isShared(f)
	switch {
	case shared && p.latest(f) == g && (m != deep || isRuntime(f) || f.Outside != "" && sameSource(f, g)):
		return nil
	case m == deep && f.Outside != "":
		return difference{what: inWords(f)}
	case !sameSignature(f, g):
	case isMissing(g):
		if origin(f) == origin(g) && (shared || p.old.originalLayout(f) == g.Kept.Layout) {
			return nil
		}
	case shared && p.new.isShared(g) && m != deep, f.Outside != g.Outside, p.old.waits(f) != p.new.waits(g), p.old.closures[f] != p.new.closures[g]:
	case p.old.facts.Func(f.Name).Suspends && !p.new.facts.Func(g.Name).Suspends && m == exact: // the caller would lack a split point
	case m.isForPast() && p.namesAlike(f, g):
		return nil
	default:
		return p.newMatch(f, g, m).along(o).run()
	}
	return difference{}
}

func (v *version) originalLayout(f *ir.Func) string {
	if f.Kept != nil {
		return f.Kept.Layout
	}
	if v.Func(f.Name) == nil { // an initializer
		return ""
	}
	return v.layout(f)
}

// sameVar returns nil if the package variables x and y have the same value.
func (p *pair) sameVar(x, y *ir.Var, m mode) error {
	renamed := y.Kept == nil && (y.Was == varOrigin(x) || x.Was != "" && p.new.Var(x.Name) == nil && (x.Was == y.Name || x.Was == y.Was))
	sameName := x.Name == y.Name || renamed
	if varOrigin(x) != varOrigin(y) && !renamed || !x.Type.Equal(y.Type) {
		return difference{}
	}
	switch f, g := p.old.initOf(x), p.new.initOf(y); {
	case m == deep && f != nil && g != nil:
		return p.sameFunc(f, g, m)
	case p.old.isSharedVar(x) && sameName, f == nil && g == nil:
		return nil
	case f == nil || g == nil:
		return difference{}
	case sameName && p.old.registersShared(x):
		return nil
	case y.Kept != nil:
		return p.sameFunc(p.old.ownInit(x), p.new.ownInit(y), m)
	default:
		return p.sameFunc(f, g, m)
	}
}

// twinVar returns the variable of the new version that has the value of x, or nil.
func (p *pair) twinVar(x *ir.Var) *ir.Var {
	if i := slices.IndexFunc(p.new.Vars, func(y *ir.Var) bool { return p.sameVar(x, y, exact) == nil }); i >= 0 {
		return p.new.Vars[i]
	}
	return nil
}

// twin returns a function of the new version that does the same as f, or nil. A literal may stand anywhere. It prefers new code to old, and near code to far.
func (p *pair) twin(f *ir.Func, m mode) *ir.Func {
	return cached(p.twins, comparison{f: f, mode: m}, func() *ir.Func {
		distance := func(g *ir.Func) (d int) {
			for _, far := range []bool{p.new.missingIn(g) != nil, g.Kept != nil, around(f) != around(g), origin(f) != origin(g)} {
				if d *= 2; far {
					d++
				}
			}
			return d
		}
		namesake := p.new.namesake(f)
		all := filter(p.new.Funcs, func(g *ir.Func) bool {
			nearby := isPart(f) && isPart(g) && (m == exact || around(f) == around(g) || p.new.present(around(f)) == around(g))
			return (origin(f) == origin(g) || g == namesake || nearby) && sameSignature(f, g)
		})
		slices.SortStableFunc(all, func(a, b *ir.Func) int { return cmp.Compare(distance(a), distance(b)) })
		if i := slices.IndexFunc(all, func(g *ir.Func) bool { return p.sameFunc(f, g, m) == nil }); i >= 0 {
			return all[i]
		}
		return nil
	})
}

// keepsName reports whether f is the body of a function with //sfc:process that both versions declare. So it has not been renamed, even if it has
// another form, such as one with a context.
func (p *pair) keepsName(f *ir.Func) bool {
	before, after := p.old.Func(inWords(f)), p.new.Func(inWords(f))
	return before != nil && after != nil && (before.Process || after.Process)
}

// successor returns the function of the new code that f has become, or nil. An edited literal has one only if no other literal of its kind in the same
// function has been edited, added or removed. The same goes for a started function whose name is gone, among those of the whole program.
func (p *pair) successor(f *ir.Func) *ir.Func {
	switch {
	case f == nil:
		return nil
	case !isPart(f) && (p.new.namesake(f) != nil || !p.old.started[f] || isLibrary(f) || f.Outside != "" || p.keepsName(f)):
		return p.new.namesake(f)
	case f.Kept != nil && p.old == p.new:
		return p.new.Func(f.Kept.Next)
	case f.Kept != nil:
		if next := p.old.Func(f.Kept.Next); next != nil && next.Kept == nil {
			return p.successor(next)
		}
		return nil
	}
	return cached(p.twins, comparison{g: f}, func() *ir.Func {
		alike := func(v *version) []*ir.Func {
			return filter(v.Funcs, func(g *ir.Func) bool {
				if !isPart(f) {
					return g.Kept == nil && !isPart(g) && !isLibrary(g) && v.started[g] && sameSignature(f, g) && (p.old.Func(g.Name) == nil || p.new.Func(g.Name) == nil) &&
						!p.keepsName(g)
				}
				return g.Kept == nil && isPart(g) && around(g) == v.present(around(f)) && sameSignature(f, g) && v.closures[g] == p.old.closures[f]
			})
		}
		before, after := alike(p.old), alike(p.new)
		var found *ir.Func
		pairOff := func(m mode, sameName bool) {
			before = slices.DeleteFunc(before, func(x *ir.Func) bool {
				i := slices.IndexFunc(after, func(y *ir.Func) bool { return (!sameName || x.Name == y.Name) && p.sameFunc(x, y, m) == nil })
				if i >= 0 && x == f {
					found = after[i]
				}
				after = slices.Delete(after, max(i, 0), i+1)
				return i >= 0
			})
		}
		pairOff(exact, true)
		pairOff(exact, false)
		pairOff(tolerant, true)
		if callee := ir.CheckedCall(f); callee != "" { // it stands for the named function of a go statement
			before = filter(before, func(x *ir.Func) bool { return ir.CheckedCall(x) == callee })
			after = filter(after, func(y *ir.Func) bool { return ir.CheckedCall(y) == p.new.present(callee) })
		}
		if found == nil && len(before) == 1 && len(after) == 1 {
			return after[0]
		}
		return found
	})
}
