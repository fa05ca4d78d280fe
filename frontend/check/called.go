// This file checks the functions with the directive //sfc:process.

package check

import (
	"go/types"

	"github.com/stateful-entities/sfc/frontend/source"
)

// checkCalled refuses the directive on functions that clients cannot call as processes.
func (c *Checker) checkCalled() {
	requested := map[*types.Func]bool{}
	for _, r := range c.surface.Requests {
		if recv := r.Fn.Signature().Recv(); recv == nil || c.EntityOf(source.Deref(recv.Type())) == r.Entity {
			requested[r.Fn] = r.Entity == nil || r.Fn != r.Entity.KeyMethod()
		}
	}
	for fn, d := range c.Funcs {
		switch {
		case !c.IsProcess(fn) || !fn.Exported():
		case !requested[fn]:
			c.declared("SF1006", d.Decl.Name, "//sfc:process marks a function that clients can call as a process, and %s is none", fn.Name()).
				WithHelp("mark an exported function of package %s, or a method other than Key that an entity type declares itself; it must not be generic or internal, and its values need a JSON form", c.Main.Types.Name())
		case c.Creates(fn) != nil:
			c.declared("SF1006", d.Decl.Name, "//sfc:process marks a function or method, and %s is a constructor, which is one transaction", fn.Name()).
				WithHelp("mark a function that calls the constructor")
		}
	}
}
