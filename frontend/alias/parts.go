// This file divides a program that is too large for one analysis into parts.
//
// All channels, timers and contexts of a program are kept by the same few entities of the library. In one analysis, each workflow therefore seems
// to exchange pointers with every other, and the work grows with the square of their number.
//
// Pointers only get from one request to another through the fields of entities. Package variables are constant, and an entity of the library can
// only be found through a handle, such as a channel, which contains pointers too. A root is a sharer of an entity type if it can influence
// what these fields point to; see sharing.go.
//
// Invariant: a part has all sharers of each entity type whose pointers it uses. Its analysis then finds all that an analysis of the whole
// program would find in its roots. Parts may overlap: the methods of an account belong to the part of each workflow that calls them.

package alias

import (
	"cmp"
	"maps"
	"slices"

	"github.com/stateful-entities/sfc/ir"
)

// workForFunction is what each function of a program adds to the limit of the work on all parts together.
const workForFunction = 500_000

// rootsOf returns the functions at which an analysis begins.
func rootsOf(p *ir.Program) []*ir.Func {
	return slices.DeleteFunc(slices.Clone(p.Funcs), func(f *ir.Func) bool { return !isRoot(f) })
}

// isRoot reports whether requests or other entities can call f.
func isRoot(f *ir.Func) bool { return f.Exported || f.Entity != "" && len(f.Captures) == 0 }

// ofLibrary reports whether the named entity type exists and belongs to the library.
func ofLibrary(p *ir.Program, entity string) bool {
	return entity != "" && p.Func(p.Entity(entity).Key).File == ""
}

// A need is a root, or an entity type that stands for all its sharers.
type need struct {
	root   *ir.Func
	entity string
}

// needs is a graph in which a node leads to those that must be analyzed with it. It only grows.
type needs map[need]map[need]bool

func (g needs) add(from, to need) {
	cached(g, from, func() map[need]bool { return map[need]bool{} })[to] = true
}

// closure returns root and the roots that it leads to, sorted by name.
func (g needs) closure(root *ir.Func) (roots []*ir.Func) {
	seen := map[need]bool{}
	for list := []need{{root: root}}; len(list) > 0; list = list[1:] {
		if n := list[0]; !seen[n] {
			if seen[n], list = true, slices.AppendSeq(list, maps.Keys(g[n])); n.root != nil {
				roots = append(roots, n.root)
			}
		}
	}
	slices.SortFunc(roots, func(f, g *ir.Func) int { return cmp.Compare(f.Name, g.Name) })
	return roots
}

// cover returns closures that together contain all the roots, the largest first. Each begins with the root whose closure it is.
func (g needs) cover(roots []*ir.Func) [][]*ir.Func {
	var all [][]*ir.Func
	for _, f := range roots {
		all = append(all, append([]*ir.Func{f}, slices.DeleteFunc(g.closure(f), func(other *ir.Func) bool { return other == f })...))
	}
	slices.SortStableFunc(all, func(x, y []*ir.Func) int { return len(y) - len(x) })
	covered := map[*ir.Func]bool{}
	return slices.DeleteFunc(all, func(closure []*ir.Func) bool {
		was := covered[closure[0]]
		for _, f := range closure {
			covered[f] = true
		}
		return was
	})
}

// analyzeApart analyzes each part of p, and returns nil if there is only one, or if that is too much work too.
//
// What a root needs is only certain after its analysis, which builds the call graph. So a part whose closure has grown is analyzed again.
func analyzeApart(p *ir.Program, types *types, roots []*ir.Func) (parts []*part, work int) {
	type version struct {
		root *ir.Func
		size int // of its closure
	}
	roots = slices.DeleteFunc(slices.Clone(roots), func(f *ir.Func) bool { return ofLibrary(p, f.Entity) })
	s := newSharing(p, types, roots)
	known := map[version]*part{}
	for changed := true; changed; {
		changed, parts = false, nil
		for _, closure := range s.cover(roots) {
			if len(closure) == len(roots) {
				return nil, work
			}
			v := version{closure[0], len(closure)}
			if known[v] == nil {
				x := analyze(p, types, closure)
				if work += x.work; !x.ok || work > workForFunction*len(p.Funcs) {
					return nil, work
				}
				s.learn(x.a, closure)
				known[v], changed = x, true
			}
			parts = append(parts, known[v])
		}
	}
	return parts, work
}
