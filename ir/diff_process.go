// This file compares what clients can do with the functions that have the key process.

package ir

import "strings"

// process compares whether an exported function starts a process, and whether clients can cancel that.
func (d *differ) process(f, g *Func) {
	switch {
	case !f.Process && g.Process:
		d.note(false, "now has //sfc:process: clients get the result of a process")
	case f.Process && !g.Process:
		d.note(true, "has no //sfc:process any more: clients cannot start it and attach later")
	case f.Process && passesContext(f) && !passesContext(g):
		d.note(true, "has no context any more: clients cannot cancel it")
	}
}

func passesContext(starter *Func) bool {
	for step := range starter.Steps() {
		if s, ok := step.(*Start); ok && strings.HasSuffix(s.Func, "[context]") {
			return true
		}
	}
	return false
}
