// This file finds the functions that wait.

package ir

// findWaiting finds the functions that wait: those that the engine provides, and those that may call one that waits.
func (x *Facts) findWaiting(p *Program) {
	callers := map[string][]string{} // by callee
	for _, f := range p.Funcs {
		if f.Kept != nil {
			x.funcs[f.Name].Waits = f.Kept.Waits || f.Outside != ""
		}
		if f.Outside == "" {
			continue
		}
		if len(callers) == 0 {
			callers = x.callers(p)
		}
		for list := []string{f.Name}; len(list) > 0; list = list[1:] {
			if facts := x.funcs[list[0]]; !facts.Waits && facts.of.Kept == nil {
				facts.Waits = true
				list = append(list, callers[list[0]]...)
			}
		}
	}
}

// callers returns the callers of each function, by name. The host library is none: it cannot wait.
func (x *Facts) callers(p *Program) map[string][]string {
	callers := map[string][]string{}
	for _, f := range p.Funcs {
		s := x.graph.scopes[f.Name]
		values := x.FuncValues(s)
		for step := range f.Steps() {
			callees := x.Callees(s, step)
			switch i := step.(type) {
			case *CallFunc:
				callees = values.of(i.Fn)
			case *CallExtern:
				callees = nil
			}
			for _, g := range callees {
				callers[g.Name] = append(callers[g.Name], f.Name)
			}
		}
	}
	return callers
}

// IsLock reports whether t is the type of mutexes. A field of an entity with this type is not stored.
func IsLock(t *Type) bool { return t.Kind == NamedKind && t.Name == "sfc.Mutex" }
