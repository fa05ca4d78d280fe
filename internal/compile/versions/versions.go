// Package versions makes a program the successor of its previous version: it continues the version
// number, the lock order and the initial values of fields.
package versions

import (
	"cmp"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/ir"
)

// Rank sets the rank of each entity type of p, its place in the lock order. Types of the previous
// program, which may be nil, keep their ranks. New types follow in the order of wanted.
func Rank(p *ir.Program, wanted map[string]int, previous *ir.Program) {
	old := map[string]int{}
	next := 0
	if previous != nil {
		for _, e := range previous.Entities {
			old[e.Name] = e.Rank
			next = max(next, e.Rank)
		}
	}
	var fresh []*ir.Entity
	for _, e := range p.Entities {
		if r, ok := old[e.Name]; ok {
			e.Rank = r
		} else {
			fresh = append(fresh, e)
		}
	}
	slices.SortStableFunc(fresh, func(a, b *ir.Entity) int {
		return cmp.Or(wanted[a.Name]-wanted[b.Name], strings.Compare(a.Name, b.Name))
	})
	for i, e := range fresh {
		e.Rank = next + i + 1
	}
}

// Number sets the version number of p. If p has the same [ir.Hash] as previous, it gets the same
// number, and otherwise the next number. Number does nothing if previous is nil.
func Number(p, previous *ir.Program) {
	if previous == nil {
		return
	}
	p.Version = previous.Version
	if ir.Hash(p) != ir.Hash(previous) {
		p.Version++
	}
}

// Follow makes p, which comes from an IR file, the successor of previous. Both programs must have
// been passed to [ir.Complete]. If the file has a higher version number than p would get, p keeps
// the higher number.
func Follow(p, previous *ir.Program) {
	chosen := p.Version
	keepInitialValues(p, previous)
	Rank(p, ir.Ranks(p), previous)
	Number(p, previous)
	p.Version = max(p.Version, chosen)
}

// keepInitialValues gives the fields of p the initial values that they have in previous.
//
// If a stored state lacks a field, the field gets its initial value each time the state is read,
// until the state is written again. Suppose that version 2 adds the field limit with the initial
// value 5, and that version 3 changes the value to 7 for new entities. An entity stored by version
// 1 has shown 5 under version 2, so it must still show 5 under version 3.
func keepInitialValues(p, previous *ir.Program) {
	if !p.Strict {
		return
	}
	var entities []string
	for _, e := range p.Entities {
		entities = append(entities, e.Name)
	}
	successors := ir.Carried(previous, p, entities) // also through types that have been renamed
	for _, before := range previous.Types {
		for _, old := range before.Struct {
			for _, to := range successors[ir.FieldRef{Type: before.Name, Field: old.Name}] {
				fields := p.Type(to.Type).Struct
				f := fields[slices.IndexFunc(fields, func(f *ir.FieldDef) bool { return f.Name == to.Field })]
				f.Initial = cmp.Or(old.Initial, f.Initial)
			}
		}
	}
}
