// This file divides a program that is too large for one analysis into independent parts.
//
// All channels, timers and contexts of a program are kept by the same few entities of the library. In one analysis, each workflow therefore seems
// to exchange pointers with every other, and the work grows with the square of their number.
//
// Pointers only get from one request to another through a state. Package variables are constant, and an entity of the library can only be
// found through a value that comes from its creator. So two roots that reach no common entity type of the program have no influence on each other.

package alias

import (
	"slices"

	"github.com/stateful-entities/sfc/ir"
)

// workForFunction is what each function of a program adds to the limit of the work on all parts together.
const workForFunction = 2_000_000

// rootsOf returns the functions at which an analysis begins: those that requests or other entities can call.
func rootsOf(p *ir.Program) []*ir.Func {
	return slices.DeleteFunc(slices.Clone(p.Funcs), func(f *ir.Func) bool { return !f.Exported && (f.Entity == "" || len(f.Captures) > 0) })
}

// A group is a set of roots that must be analyzed together.
type group struct {
	roots  []*ir.Func
	result *part  // nil if roots has grown since
	into   *group // that has absorbed it
}

func (g *group) find() *group {
	for g.into != nil {
		g = g.into
	}
	return g
}

// analyzeApart analyzes each independent part of p, and returns nil if there is only one, or if that is too much work too.
//
// What a root reaches is only known after its analysis, which builds the call graph. So the methods of each entity type begin as one group, and each
// other root as another. A group absorbs the groups of the entities that it reaches, and is analyzed again, until none grows.
func analyzeApart(p *ir.Program, types *types, roots []*ir.Func) (parts []*part, work int) {
	var library []*ir.Func
	var groups []*group
	ofEntity := map[string]*group{}
	for _, f := range roots {
		name := f.Entity
		if name == "" && len(f.Results) > 0 && f.Results[0].Type.Kind == ir.RefKind { // a constructor, which saves a round
			name = f.Results[0].Type.Name
		}
		switch g := ofEntity[name]; {
		case f.Entity != "" && p.Func(p.Entity(f.Entity).Key).File == "":
			library = append(library, f)
		case g != nil:
			g.roots = append(g.roots, f)
		default:
			g = &group{roots: []*ir.Func{f}}
			if groups = append(groups, g); name != "" {
				ofEntity[name] = g
			}
		}
	}
	for slices.ContainsFunc(groups, func(g *group) bool { return g.result == nil }) {
		if len(groups) == 1 {
			return nil, work
		}
		for _, g := range groups {
			if g.result != nil {
				continue
			}
			g.result = analyze(p, types, slices.Concat(g.roots, library))
			if work += g.result.work; !g.result.ok || work > workForFunction*len(p.Funcs) {
				return nil, work
			}
		}
		groups = absorb(groups, ofEntity)
	}
	for _, g := range groups {
		parts = append(parts, g.result)
	}
	return parts, work
}

// absorb lets each group absorb those of the entities that it reaches, and returns the groups that are left.
func absorb(groups []*group, ofEntity map[string]*group) []*group {
	for _, g := range groups {
		for _, name := range g.result.a.reached() {
			if other := ofEntity[name]; other != nil && other.find() != g.find() {
				other.find().into = g.find()
			}
		}
	}
	for _, g := range groups {
		if to := g.find(); to != g {
			to.roots, to.result, g.result = append(to.roots, g.roots...), nil, nil
		}
	}
	return slices.DeleteFunc(groups, func(g *group) bool { return g.into != nil })
}

// reached returns the entity types that the analyzed code calls or creates.
func (a *analysis) reached() (names []string) {
	for _, in := range a.insts {
		names = append(names, in.f.fn.Entity)
		for o := range in.f.ops() {
			if o.kind == opCreate {
				names = append(names, o.name)
			}
		}
	}
	return names
}
