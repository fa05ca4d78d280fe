// This file handles the suspects: initializers that may change a variable of entity code, although
// their source shows no write, as in
//
//	func init() { sort.Sort(byName(tables.Rows)) }
//
// Such an initializer runs if it is valid entity code. Otherwise it is left out with a warning
// rather than an error, because it may just as well only read. It is left out before any other fact
// is learned from its obstacles (the constructs that entity code cannot have), so it has no
// influence on which code runs outside.

package frontend

import (
	"go/token"
	"go/types"

	"github.com/stateful-entities/sfc/frontend/source"
	"github.com/stateful-entities/sfc/internal/compile/diag"
)

// suspects returns the suspect initializers that the program includes or, if included is false,
// those that it leaves out.
func (c *compilation) suspects(included bool) (list []types.Object) {
	for o, is := range c.checked.Pending.Suspects {
		if is == included {
			list = append(list, o)
		}
	}
	return list
}

// leaveOutSuspects leaves out the suspect initializers that lead to one of the obstacles. It also
// leaves out those that use a variable which an initializer that is already left out may change. It
// reports whether it has left out any.
func (c *compilation) leaveOutSuspects(obstacles []token.Pos) bool {
	included, code := c.suspects(true), c.OutsideCode()
	if len(included) == 0 {
		return false
	}
	blocked := code.Blocked(included, containsAny(obstacles))
	for _, absent := range c.suspects(false) {
		changed := code.ChangedByInit(c.Package[absent.Pkg()], absent)
		isChanged := func(o types.Object) bool {
			v, _ := o.(*types.Var)
			return changed[v] && !c.isLibrary(v.Pkg())
		}
		for _, o := range included {
			if code.Needs(o, isChanged) {
				blocked = append(blocked, o)
			}
		}
	}
	c.Settings.LeftOut = append(c.Settings.LeftOut, blocked...)
	return len(blocked) > 0
}

func (c *compilation) warnOfSuspects() {
	for _, o := range c.suspects(false) {
		name := "the initializer of " + o.Name()
		if _, isFunc := o.(*types.Func); isFunc {
			name = "this init function"
		}
		c.Diags.Add(diag.New("SF1204", c.Position(source.Place(o)), "%s may change a package variable, but cannot run as entity code, which would not see the change", name).
			WithHelp("make the change in an initializer that only computes; if there is none, put `//sfc:copy` on this line").AsWarning())
	}
	c.Diags.Sort()
}
