// This file refuses migrations that do more than compute with stored fields, or whose fields do not fit together.

package frontend

import (
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/ir"
)

// migrations checks the migrations of all entity types. A state may be migrated many times before it is stored again, also by queries. So the result
// must depend on the state alone.
func (c *compilation) migrations() {
	const help = "a migration only computes new fields from old ones: do the rest in a method, and call that for all entities with `sfc backfill`"
	for _, e := range c.IR.Entities {
		for _, m := range ir.Migrations(c.IR, e) {
			name := m.Func.Name
			fn, step := c.facts.Impure(c.IR, m.Func)
			switch _, starts := step.(*ir.Start); {
			case c.facts.Func(name).Suspends:
				fn, step = c.entityCall(m.Func)
				if fn.Outside != "" || fn.File == "" {
					fn, step = m.Func, nil
				}
				c.refuse("SF1124", fn, step, "migration %s reaches another entity, or waits", name).WithHelp(help)
			case starts:
				c.refuse("SF1124", fn, step, "migration %s starts a process", name).WithHelp(help)
			case c.PureCalls[step] != nil:
				c.refuse("SF1124", fn, step, "migration %s calls a pure function, whose libraries may change", name).WithHelp(help)
			case fn != nil:
				c.refuse("SF1124", fn, step, "migration %s uses the time, the caller or random numbers", name).WithHelp(help)
			}
			for _, fd := range slices.Concat(m.Reads, m.Sets) {
				if ir.FindType(c.IR, fd.Type, true, isStandIn) != nil {
					c.refuse("SF1123", m.Func, nil, "field %s of migration %s holds a channel, timer or context, which cannot be migrated", fd.Name, name).
						WithHelp("keep those in fields of their own, which the migration does not name")
					break
				}
			}
		}
		if fn, fault, help := ir.MigrationFault(c.IR, e); fn != nil {
			c.refuse("SF1123", fn, nil, "migration %s %s", fn.Name, fault).WithHelp("%s", help)
		}
	}
}

// isStandIn reports whether t is a type of package concurrent other than a lock.
func isStandIn(t *ir.Type) bool {
	return t.Kind == ir.NamedKind && strings.HasPrefix(t.Name, "sfc.") && t.Name != "sfc.Error" && !ir.IsLock(t)
}
