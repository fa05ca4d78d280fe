// This file takes a process through all versions since the one that has stored it.

package upgrade

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/stateful-entities/sfc/internal/workflow/stack"
	"github.com/stateful-entities/sfc/ir"
)

// A Chain is the versions of a program in the order of their deployment. It analyzes them on first use.
type Chain struct {
	// Warn, if not nil, gets each warning of [Chain.Adopt] once; see Report.Warnings.
	Warn func(string)

	warned   map[string]bool
	programs []*ir.Program
	versions map[int]*version
	pairs    map[[2]int]*pair
}

// NewChain returns the chain of the given versions. The last one is the present program.
func NewChain(programs ...*ir.Program) *Chain {
	return &Chain{nil, map[string]bool{}, programs, map[int]*version{}, map[[2]int]*pair{}}
}

func (c *Chain) last() int { return len(c.programs) - 1 }

func (c *Chain) version(i int) *version {
	return cached(c.versions, i, func() *version { return newVersion(c.programs[i]) })
}

func (c *Chain) pair(from, to int) *pair {
	return cached(c.pairs, [2]int{from, to}, func() *pair { return newPair(c.version(from), c.version(to)) })
}

func acceptAny(*stack.Mapping) error { return nil }

// place returns where a process continues that the version with the index writer has stored. accept can refuse a placement
// because of the values of the variables.
//
// A cluster rewrites a process only at its next turn. So that it ends up in the same code as on a server that rewrites it at each start, it passes
// through each version in between. A version in which it has no place, or from which it gets no further, is left out.
func (c *Chain) place(writer int, stored *stack.Mapping, accept func(*stack.Mapping) error) (placement, error) {
	versions, mappings := []int{writer}, []*stack.Mapping{stored}
	for next := writer + 1; next < c.last(); next++ {
		if to, err := c.step(versions[0], next, mappings[0], acceptAny); err == nil {
			versions, mappings = slices.Insert(versions, 0, next), slices.Insert(mappings, 0, to.Mapping)
		}
	}
	var first error
	for i, m := range mappings {
		to, err := c.step(versions[i], c.last(), m, accept)
		if err == nil {
			return to, nil
		}
		first = cmp.Or(first, err)
	}
	return placement{}, fmt.Errorf("%s: %w", c.version(writer).wait(stored.Outline), first)
}

// step places a process of the version from in the version to.
//
// If the process has rested since its past first changed, that change may have been undone. So step first takes it back to the version that has
// really run it, which is possible because the code ahead of it has stayed the same, and compares that version.
func (c *Chain) step(from, to int, m *stack.Mapping, accept func(*stack.Mapping) error) (placement, error) {
	if ran := c.ranBy(m.Past, from); ran >= 0 {
		back, err := c.pair(from, ran).place(m, false, acceptAny)
		if err == nil && back.Verdict == Unchanged && placeOf(back.Outline) == m.Past.Place {
			back.Past = stack.Past{}
			if found, err := c.pair(ran, to).place(back.Mapping, false, acceptAny); err == nil && found.Past.Changed == "" && accept(found.Mapping) == nil {
				return found, nil
			}
		}
	}
	return c.pair(from, to).place(m, false, accept)
}

// ranBy returns the index of the version that past names, among those before the given one, or -1.
func (c *Chain) ranBy(past stack.Past, before int) int {
	for i := before - 1; i >= 0 && past.Program != ""; i-- {
		if c.version(i).hash() == past.Program {
			return i
		}
	}
	return -1
}

// move returns the mapping for [Chain.Move].
func (c *Chain) move(stored *stack.Mapping, retry bool) (m *stack.Mapping, differences []string, err error) {
	p := c.pair(c.last(), c.last())
	x := &placer{pair: p, policy: forced, root: p.old.Func(stored.Func)}
	g := p.successor(x.root)
	if g == nil || retry && p.mayBeAnother(x.root, g) {
		return nil, nil, p.identify(x.root, g, true)
	}
	if err := p.sameArguments(x.root, g); err != nil && retry {
		return nil, nil, err
	} else if err != nil {
		x.notes = []string{err.Error()}
	}
	if inWords(x.root) != inWords(g) {
		x.notes = append(x.notes, fmt.Sprintf("%s takes the place of %s", described(g), inWords(x.root)))
	}
	if retry {
		x.policy = retrying
	}
	m, err = x.process(stored, g)
	return m, x.notes, err
}
