// This file removes the records of programs that neither states nor processes need.

package storage

import (
	"slices"

	"github.com/cockroachdb/pebble/v2"

	"github.com/stateful-entities/sfc/backends/process"
	"github.com/stateful-entities/sfc/ir"
)

// recentPrograms is the number of the latest records that stay in any case, because a mirror may yet receive their processes.
const recentPrograms = 8

// prunePrograms adds the deletion of such records to b. all is in the order of the numbers.
func prunePrograms(db pebble.Reader, b *pebble.Batch, all []*stored) error {
	if len(all) <= recentPrograms {
		return nil
	}
	numbers, hashes := map[int]bool{}, map[string]bool{} // a cluster still has a process in the form of its hash
	err := eachStoredProcess(db, func(p *process.Process) error {
		numbers[p.Program], hashes[p.Hash] = true, p.Hash != ""
		return nil
	})
	for i, s := range all[:len(all)-recentPrograms] {
		next := all[i+1]
		if err == nil && !numbers[s.Number] && !hashes[s.hash()] && s.Layout == next.Layout && isSubset(next.Absent, s.Absent) && sameStates(s.program, next.program) {
			err = b.Delete(olderKey(s.Number), nil)
		}
	}
	return err
}

func isSubset(a, b []string) bool {
	return !slices.ContainsFunc(a, func(x string) bool { return !slices.Contains(b, x) })
}

// sameStates reports whether a check against the record of next covers the states of p. It does not if that record waives anything.
func sameStates(p, next *ir.Program) bool {
	abandons := func(d *ir.TypeDef) bool {
		return slices.ContainsFunc(d.Struct, func(f *ir.FieldDef) bool { return f.Abandoned != "" })
	}
	return !slices.ContainsFunc(next.Entities, func(e *ir.Entity) bool { return e.Unstored }) && !slices.ContainsFunc(next.Types, abandons) && !ir.StatesDiffer(p, next)
}
