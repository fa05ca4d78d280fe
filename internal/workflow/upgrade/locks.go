// This file checks that two versions take the same durable locks.

package upgrade

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/ir"
)

// lockOf returns the name of the durable lock that a step looks up, such as "Job.mu", or "".
func lockOf(step ir.Step) string {
	if call, ok := step.(*ir.Call); ok && strings.HasPrefix(call.Func, "sfc.MutexOf") && len(call.Args) > 0 {
		if name, ok := call.Args[0].(*ir.Lit); ok {
			return fmt.Sprint(name.Value)
		}
	}
	return ""
}

func locksOf(p *ir.Program) map[string]bool {
	names := map[string]bool{}
	for _, step := range currentSteps(p) {
		names[lockOf(step)] = true
	}
	delete(names, "")
	return names
}

// disputeLocks adds the durable locks that new code does not take, unless their entity has no mutex left that could be meant.
func (p *pair) disputeLocks() {
	before, after := locksOf(p.old.Program), locksOf(p.new.Program)
	for name := range before {
		entity, _, _ := strings.Cut(name, ".")
		_, field, _ := cutLast(name)
		had, has := mutexes(p.old.Program, entity), mutexes(p.new.Program, entity)
		isNew := func(other string) bool { return had[other] == "" }
		switch {
		case after[name]:
		case has[name] != "":
			p.disputed[symbol{durableLock, name}] = fmt.Errorf("the new code would not respect the lock %s, because it never holds it while it waits: "+
				"keep a function that does, with `var _ = f`, or remove the mutex", name)
		case isNew(name), slices.ContainsFunc(slices.Collect(maps.Keys(has)), isNew):
			p.disputed[symbol{durableLock, name}] = fmt.Errorf("the lock %s is gone: say //sfc:was %s above the mutex that takes its place", name, field)
		}
	}
}

// mutexes returns the paths of the mutexes of an entity type, by their names as durable locks. The two differ after //sfc:was.
func mutexes(p *ir.Program, entity string) map[string]string {
	paths := map[string]string{}
	var visit func(name, path string, t *ir.Type)
	visit = func(name, path string, t *ir.Type) {
		if ir.IsLock(t) {
			paths[name] = path
		}
		fields, _ := ir.Fields(p, t)
		for _, f := range fields {
			visit(name+"."+cmp.Or(f.Was, f.Name), path+"."+f.Name, f.Type)
		}
	}
	visit(entity, entity, ir.NamedType(entity))
	return paths
}

// keepLockNames renames the locks of now that old takes under their paths. Earlier releases have ignored //sfc:was there.
func keepLockNames(old, now *ir.Program) {
	taken := locksOf(old)
	for _, step := range currentSteps(now) {
		name := lockOf(step)
		if name == "" || taken[name] {
			continue
		}
		entity, _, _ := strings.Cut(name, ".")
		if path := mutexes(old, entity)[name]; taken[path] {
			step.(*ir.Call).Args[0] = &ir.Lit{Type: ir.Basic(ir.String), Value: path}
		}
	}
}
