// This file checks the functions that consume topics, where the check needs the source because the
// IR does not have the information.

package frontend

import (
	"go/types"
	"slices"

	"github.com/stateful-entities/sfc/ir"
)

// topicResults refuses the function of a topic if it returns an error in any other way than as its
// last result, of type error. A client would get such an error as an ordinary result. But nobody
// gets the results of a call for a record, so the error would be lost.
func (c *compilation) topicResults() {
	errorType := types.Universe.Lookup("error").Type()
	for _, t := range c.IR.Topics {
		fn := c.IR.Func(t.Function)
		results := c.declaredResults(fn)
		for i, v := range results {
			isReported := i == len(results)-1 && types.Identical(v.Type(), errorType)
			isError := types.AssignableTo(v.Type(), errorType) && c.RefTo(v.Type()) == nil
			if isError && !isReported {
				name := types.TypeString(v.Type(), types.RelativeTo(v.Pkg()))
				c.refuse("SF1003", fn, nil, "nobody would see the %s that %s returns, so a failed record of topic %q would count as done", name, t.Function, t.Name).
					WithHelp("return it as the last result, with the type `error`")
			}
		}
	}
}

// declaredResults returns the results of fn as the source declares them. It returns nil if clients
// cannot request fn.
func (c *compilation) declaredResults(fn *ir.Func) []*types.Var {
	decl := c.declaration(fn.File, fn.At)
	for _, r := range c.surface.Requests {
		if f := c.Funcs[r.Fn]; f != nil && f.Decl == decl {
			return slices.Collect(r.Fn.Signature().Results().Variables())
		}
	}
	return nil
}
