// This file lets a step change the cells of other addresses.

package txn

import (
	"fmt"
	"slices"

	"github.com/stateful-entities/sfc/runner"
)

// WithNeighbors returns a machine for an engine that can change several cells atomically. A request whose entities are all within reach then takes one step.
//
// A step calls neighbor with addresses other than its own. It returns their cell, or nil if that is out of reach at present. No other step
// may use a returned cell until this one has ended, and the engine must treat it like the step's own cell.
func (m *Machine) WithNeighbors(neighbor func(runner.Address) *Cell) *Machine {
	with := *m
	with.neighbor = neighbor
	return &with
}

// open returns a step that works on a copy of c.
//
// It refuses a cell in which a token of a newer version waits. This version could neither run the
// token nor write it back, because the token may name entity types that this version lacks.
func (m *Machine) open(at runner.Address, c *Cell) (*step, error) {
	s := &step{Machine: m, at: at, stored: c, next: *c}
	if s.c = &s.next; c.Log != nil {
		if err := decodeVersioned(m.Program, c.Log, func(c coder) { c.cell(&s.cell) }); err != nil {
			return nil, fmt.Errorf("cell of %v: %w", at, err)
		}
	}
	isNewerToken := func(x message) bool { return x.kind != ask && x.version > m.Program.Version }
	if slices.ContainsFunc(s.cell.queue, isNewerToken) {
		return nil, ErrNewer
	}
	return s, nil
}

// reach returns the step that has the cell of an address, or nil if that is out of reach. Only s itself sends messages.
func (s *step) reach(at runner.Address) (*step, error) {
	if at == s.at {
		return s, nil
	}
	for _, n := range s.reached {
		if n.at == at {
			return n, nil
		}
	}
	if s.neighbor == nil || s.effort > maxEffort {
		return nil, nil
	}
	c := s.neighbor(at)
	if c == nil {
		return nil, nil
	}
	n, err := s.open(at, c)
	if err != nil {
		return nil, err
	}
	n.now, s.reached, s.effort = s.now, append(s.reached, n), s.effort+len(c.Log)+1<<10
	return n, nil
}

// close replaces all cells that the step has used by its copies, or none.
func (s *step) close() (err error) {
	all := append(s.reached, s)
	for _, n := range all {
		if n.c.Log = nil; !n.cell.empty() {
			if n.c.Log, err = encodeVersioned(s.Program, func(c coder) { c.cell(&n.cell) }); err != nil {
				return err
			}
		}
	}
	for _, n := range all {
		*n.stored = *n.c
	}
	return nil
}
