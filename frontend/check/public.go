// This file checks the names of the functions that clients call in further packages.

package check

import (
	"cmp"
	"go/types"

	"github.com/stateful-entities/sfc/frontend/source"
)

// checkPublic refuses a function of a public package that could not be declared in the program's package, because its name is taken.
func (c *Checker) checkPublic() {
	taken := map[string]types.Object{}
	for _, e := range c.SortedEntities() {
		taken[e.Name] = e.Obj
	}
	for _, r := range c.surface.Requests {
		if r.Entity != nil || r.Fn.Pkg() == c.Main.Types {
			continue
		}
		name := r.Fn.Name()
		if other := cmp.Or(c.Main.Types.Scope().Lookup(name), taken[name]); other != nil {
			c.declared("SF1007", source.Place(r.Fn), "clients would call this function as %q, but package %q has that name too", name, other.Pkg().Path()).
				WithRelated(c.Position(source.Place(other)), "it is declared here").
				WithHelp("rename or delete one of them, or hide this one with //sfc:internal")
		}
		taken[name] = r.Fn
	}
}
