// This file decides through which arguments the calls of pure functions may write.
//
// The compiler cannot see what a library writes: validate.Struct(&x) only reads x, whereas
// defaults.Set(&x) fills it. So at first a call is permitted to write to all memory that its
// arguments lead to. Where such a write would have another effect than in plain Go, the call loses
// that permission.
//
// Invariant: the runner applies only the permitted writes, and fails the request if the call makes
// any other write. So the analysis knows of every write that takes effect, and a function that only
// reads can be given any argument.

package frontend

import (
	"maps"
	"slices"

	"github.com/stateful-entities/sfc/frontend/alias"
	"github.com/stateful-entities/sfc/frontend/internal/pure"
	"github.com/stateful-entities/sfc/ir"
)

// decideWrites finds the arguments of pure calls through which a write is only assumed, and would
// get the program refused. It lowers the [pure.Reach] of each such argument by one level.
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

// seemsToRead reports whether a step calls a pure function whose source shows no write through an
// argument. The writes of such a call are only assumed, so they should cause no warnings.
func (c *compilation) seemsToRead(step ir.Step) bool {
	arguments, isPure := c.PureCalls[step]
	return isPure && !slices.ContainsFunc(arguments, func(a pure.Argument) bool { return a.Least > pure.Nothing })
}
