// This file decides about the initializers that may change a variable of entity code, although their
// source shows no write, as in
//
//	func init() { sort.Sort(byName(tables.Rows)) }
//
// Such an initializer runs if it can be entity code. Otherwise it is left out with a warning, because
// it may as well only read. It is left out before any other fact is learned from its obstacles, so
// it does not decide which code runs outside.

package frontend

import (
	"go/token"

	"github.com/stateful-entities/sfc/frontend/source"
	"github.com/stateful-entities/sfc/internal/compile/diag"
)

// leaveOutSuspects leaves out those of these initializers that lead to one of the obstacles, and
// reports whether there are any.
func (c *compilation) leaveOutSuspects(obstacles []token.Pos) bool {
	if len(c.checked.Pending.Suspects) == 0 {
		return false
	}
	blocked := c.OutsideCode().Blocked(c.checked.Pending.Suspects, containsAny(obstacles))
	c.Settings.LeftOut = append(c.Settings.LeftOut, blocked...)
	return len(blocked) > 0
}

func (c *compilation) warnOfSuspects() {
	for _, o := range c.Settings.LeftOut {
		if at := source.Place(o); !c.Accepts(at) {
			c.Diags.Add(diag.New("SF1204", c.Position(at), "%s gets memory of a package variable, but is no entity code, so entity code would not see a change", o.Name()).
				WithHelp("make changes in an initializer of their own; if it only reads, put `//sfc:copy` on this line").AsWarning())
		}
	}
}
