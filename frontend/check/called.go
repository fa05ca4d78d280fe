// This file checks the functions with the directive //sfc:process.

package check

import (
	"go/types"
	"slices"

	"github.com/stateful-entities/sfc/frontend/source"
)

// checkCalled refuses the directive on functions that clients cannot call as processes, even if their packages are public.
func (c *Checker) checkCalled() {
	open := *c.Program
	open.Public = nil
	marked := map[*types.Func]*source.Func{}
	for fn, d := range c.Funcs {
		if !fn.Exported() || !c.IsProcess(fn) || !slices.Contains(c.Imported(), d.Pkg) {
			continue
		}
		marked[fn] = d
		if !slices.Contains(c.Outside, d.Pkg.PkgPath) {
			open.Public = append(open.Public, d.Pkg.PkgPath)
		}
	}
	if len(marked) == 0 {
		return
	}
	requested := map[*types.Func]bool{}
	for _, r := range source.FindSurface(&open).Requests {
		if recv := r.Fn.Signature().Recv(); recv == nil || c.EntityOf(source.Deref(recv.Type())) == r.Entity {
			requested[r.Fn] = r.Entity == nil || r.Fn != r.Entity.KeyMethod()
		}
	}
	for fn, d := range marked {
		switch {
		case !requested[fn]:
			c.declared("SF1006", d.Decl.Name, "//sfc:process marks a function that clients can call as a process, and %s is none", fn.Name()).
				WithHelp("mark an exported function, or a method other than Key that an entity type declares itself; it must not be generic or internal, and its values need a JSON form")
		case c.Creates(fn) != nil:
			c.declared("SF1006", d.Decl.Name, "//sfc:process marks a function or method, and %s is a constructor, which is one transaction", fn.Name()).
				WithHelp("mark a function that calls the constructor")
		}
	}
}
