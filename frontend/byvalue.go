// This file checks the functions that take an entity by value.

package frontend

import (
	"go/types"

	"github.com/stateful-entities/sfc/frontend/internal/inplace"
)

// entityValues refuses a function that takes an entity by value if the entity may change during the
// call. The compiled function reads the entity itself instead of a copy, so it would see a change
// that it does not see in plain Go.
func (c *compilation) entityValues() {
	byValue := map[any]bool{}
	for fn, d := range c.Funcs {
		for v := range fn.Signature().Params().Variables() {
			if named, ok := v.Type().(*types.Named); ok && c.Entities[named.Obj()] != nil {
				byValue[d.Decl.Name] = true
			}
		}
	}
	for _, fn := range c.IR.Funcs {
		if !byValue[c.Nodes[fn]] || !inplace.Is(fn) || !c.calls.Waits(fn) && !c.calls.Values.ChangesFields(fn) {
			continue
		}
		const text = "%s gets a copy of a whole %s, but the original may change before it returns"
		_ = c.unlessImprecise(c.refuse("SF1110", fn, nil, text, inWords(fn.Name), fn.Entity)).
			WithHelp("pass a *%s, and copy the fields whose old values are needed", fn.Entity)
	}
}
