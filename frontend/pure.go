// This file decides through which arguments the calls of pure functions may write.
//
// The compiler cannot see what a library writes: validate.Struct(&x) only reads x, and
// defaults.Set(&x) fills it. So a call may at first write to all that its arguments lead to. Where
// such a write would not have the effect that it has in Go, the call loses that permission.
//
// Invariant: the runner applies only the permitted writes, and fails the request after any other.
// So the analysis knows of every write that takes effect, and a function that only reads can get
// any argument.

package frontend

import (
	"maps"
	"slices"

	"github.com/stateful-entities/sfc/frontend/alias"
	"github.com/stateful-entities/sfc/frontend/internal/pure"
	"github.com/stateful-entities/sfc/ir"
)

// decideWrites reduces the reach of the arguments whose assumed writes would be refused.
func (c *compilation) decideWrites() outcome {
	if !slices.ContainsFunc(slices.Collect(maps.Keys(c.PureCalls)), c.assumesWrites) {
		return next
	}
	reduced := pure.Writes{}
	c.memory.Excuse(func(write alias.Place) bool {
		arguments := c.PureCalls[write.Step]
		if write.Argument >= len(arguments) {
			return false
		}
		a := arguments[write.Argument]
		reach := c.plan.Writes.Of(a)
		if reach > a.Least {
			reduced[a] = reach - 1
		}
		return reach > a.Least
	})
	if len(reduced) == 0 {
		return next
	}
	maps.Copy(c.plan.Writes, reduced)
	return c.learn(sharing, "arguments that pure functions must not write to")
}

// assumesWrites reports whether a step is a pure call that may write more than its source shows.
func (c *compilation) assumesWrites(step ir.Step) bool {
	return slices.ContainsFunc(c.PureCalls[step], func(a pure.Argument) bool {
		param := c.IR.Extern(step.(*ir.CallExtern).Extern).Params[a.Index]
		return c.plan.Writes.Of(a) > a.Least && ir.HasPointers(c.IR, param)
	})
}

// seemsToRead reports whether a step is a pure call whose source shows no write through an
// argument. Its assumed writes deserve no warnings.
func (c *compilation) seemsToRead(step ir.Step) bool {
	arguments, isPure := c.PureCalls[step]
	return isPure && !slices.ContainsFunc(arguments, func(a pure.Argument) bool { return a.Least > pure.Nothing })
}
