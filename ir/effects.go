// This file derives which functions read and write memory that outlives them, above all the state of their own
// entity.

package ir

import (
	"maps"
	"slices"
)

// The values of FuncFacts.Effects for functions that read or write. A function that both reads and writes has the value
// Writes. Other functions have the value "".
const (
	Reads  = "reads"
	Writes = "writes"
)

// findEffects sets Effects and ReadOnly in the facts of every function. Where it cannot exclude a write, it assumes one.
func (x *Facts) findEffects(p *Program) {
	x.findMemories(p)
	for _, f := range p.Funcs {
		facts := x.funcs[f.Name]
		switch outside := facts.memory.outside.find(); {
		case outside.written:
			facts.Effects = Writes
		case outside.read:
			facts.Effects = Reads
		}
		facts.ReadOnly = facts.Effects != Writes && !changesMore(f)
	}
	x.fixpoint(p, func(facts, of *FuncFacts, _ callee) bool {
		if !facts.ReadOnly || of.ReadOnly {
			return false
		}
		facts.ReadOnly = false
		return true
	})
}

// WritingSteps returns the steps of f that may write to the state of its entity, or to package variables.
func (x *Facts) WritingSteps(f *Func) (steps []Step) {
	if x.Func(f.Name).Effects != Writes {
		return nil
	}
	m := newMemory(x, f)
	for step := range f.Steps() {
		m.outside.find().written = false
		if m.step(step); m.outside.find().written {
			steps = append(steps, step)
		}
	}
	return steps
}

// findReached sets the facts of every function that depend on all functions which it may call, directly or not. Recursive is
// set if it is one of them itself. Locks are the types of the entities that they may change: when a transaction first touches an
// entity of one of these types, even to read it, it takes the exclusive lock. So it never has to upgrade a shared lock.
func (x *Facts) findReached(p *Program) {
	own := map[*Func]map[string]bool{}
	for _, f := range p.Funcs {
		types := map[string]bool{}
		if f.Entity != "" && x.funcs[f.Name].Effects == Writes {
			types[f.Entity] = true
		}
		s := x.graph.scopes[f.Name]
		for _, b := range f.Blocks {
			switch t := b.End.(type) {
			case *Create:
				types[entityOf(s, t.Draft)] = true
			case *Destroy:
				types[entityOf(s, t.On)] = true
			}
		}
		own[f] = types
	}
	locks := collect(x.graph, func(how) bool { return true }, func(f *Func) []string { return slices.Collect(maps.Keys(own[f])) })
	for _, f := range p.Funcs {
		facts := x.funcs[f.Name]
		facts.Recursive, facts.Locks = locks.of[f].cyclic, slices.Sorted(locks.all(f))
	}
}

// changesMore reports whether a function itself creates or deletes entities, or starts processes.
func changesMore(f *Func) bool {
	for step := range f.Steps() {
		switch step.(type) {
		case *Create, *Destroy, *Start:
			return true
		}
	}
	return false
}

// maxMemoryRounds is the number of rounds after which findMemories gives up. If the summary of a function is still
// stale then, findMemories assumes that the function writes.
const maxMemoryRounds = 20

// findMemories computes the memory summary of every function. The summary of a function depends on those of the functions
// that it calls, and functions may be recursive. So findMemories works in rounds, until no summary is stale.
func (x *Facts) findMemories(p *Program) {
	order := x.graph.calleesFirst(p.Funcs)
	for round, changed := 0, true; changed; round++ {
		changed = false
		for _, f := range order {
			facts := x.funcs[f.Name]
			if facts.memory != nil && !facts.memory.stale() {
				continue
			}
			m := newMemory(x, f)
			if round >= maxMemoryRounds {
				m.giveUp()
			}
			m.summarize()
			facts.memory, changed = m, true
		}
	}
}

// calleesFirst returns the functions in an order in which each one comes after those that it calls, except for recursion.
func (g *callGraph) calleesFirst(funcs []*Func) (order []*Func) {
	seen := map[string]bool{}
	var visit func(f *Func)
	visit = func(f *Func) {
		if seen[f.Name] {
			return
		}
		seen[f.Name] = true
		for _, c := range g.out[f.Name] {
			visit(c.to)
		}
		order = append(order, f)
	}
	for _, f := range funcs {
		visit(f)
	}
	return order
}

// LateAssignments returns the instructions that assign a package variable and are not in the init function of the program p, or in a
// function that only it can reach. The values are the names of the variables.
func (x *Facts) LateAssignments(p *Program) map[*Set]string {
	onlyInit := map[*Func]bool{}
	all := func(how) bool { return true }
	if f := p.Func(p.Init); f != nil {
		for _, g := range x.graph.reach(f, all) {
			onlyInit[g] = true
		}
	}
	reached := collect(x.graph, all, func(f *Func) []*Func {
		return slices.DeleteFunc([]*Func{f}, func(f *Func) bool { return !onlyInit[f] })
	})
	for _, f := range p.Funcs {
		if f.Exported || f.Self != "" {
			for g := range reached.all(f) {
				delete(onlyInit, g)
			}
		}
	}
	late := map[*Set]string{}
	for _, f := range p.Funcs {
		if onlyInit[f] {
			continue
		}
		for _, b := range f.Blocks {
			for _, step := range b.Do {
				if set, ok := step.(*Set); ok {
					if g, ok := rootOf(set.Place).(*Global); ok {
						late[set] = g.Name
					}
				}
			}
		}
	}
	return late
}
