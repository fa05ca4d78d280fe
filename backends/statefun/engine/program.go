// This file checks whether a program can use the data in a folder.

package engine

import (
	"errors"
	"fmt"

	"github.com/cockroachdb/pebble/v2"

	"github.com/stateful-entities/sfc/backends/internal/rollback"
	"github.com/stateful-entities/sfc/backends/statefun/module"
	"github.com/stateful-entities/sfc/internal/deploy/topics"
	"github.com/stateful-entities/sfc/ir"
	"github.com/stateful-entities/sfc/runner"
)

// Adopt does the check of [Start] for states that Flink stores. It keeps the versions of the program, which is given as JSON, in dir.
// It cannot see the states, so it assumes that every entity type has some.
func Adopt(dir string, program []byte) error { return AdoptWith(dir, program, rollback.Check{}) }

// AdoptWith is like [Adopt], but allows the losses that back accepts.
func AdoptWith(dir string, program []byte, back rollback.Check) error {
	s, err := openDatabase(dir)
	if err != nil {
		return err
	}
	return errors.Join(s.adopt(program, func(string) (bool, error) { return true, nil }, back, nil), s.close())
}

// hasStates reports whether the store has a state of an entity type.
func (s *store) hasStates(entity string) (bool, error) {
	return s.any("s" + topics.Escape(entity) + "/" + module.Value + "/")
}

// adopt stores a program, given as JSON, as the newest version. It returns an error if the data belongs to a program
// with another id, or if the program cannot read the stored states. states may be nil.
func (s *store) adopt(text []byte, hasStates func(entity string) (bool, error), back rollback.Check, states rollback.States) error {
	now, err := ir.Decode(text, "program.ir.json")
	if err != nil {
		return err
	}
	versions, err := s.programs()
	if err != nil {
		return err
	}
	number := len(versions)
	if number > 0 {
		newest := versions[number-1]
		if newest.ID != now.ID {
			return fmt.Errorf("it holds the states of program %q, not of %q: give another folder with --data, or delete them with `sfc run --fresh`", newest.ID, now.ID)
		}
		if !ir.StatesDiffer(newest, now) {
			number--
		}
	}
	versions = append(versions, now)
	var entities []string
	for _, v := range versions {
		for _, e := range v.Entities {
			some, err := hasStates(e.Name)
			if err != nil {
				return err
			}
			if some {
				entities = append(entities, e.Name)
			}
		}
	}
	noted, err := back.Allow(versions, entities, states, func() error { return ir.CheckStates(versions, entities, nil) })
	if err != nil {
		return err
	}
	b := s.db.NewBatch()
	defer b.Close()
	for i, text := range noted {
		err = errors.Join(err, b.Set(fmt.Appendf(nil, "p%08d", i), text, nil))
	}
	if err := errors.Join(err, b.Set(fmt.Appendf(nil, "p%08d", number), text, nil)); err != nil {
		return err
	}
	return b.Commit(s.sync)
}

// statesOf returns the stored states whose entity types the program has.
func (s *store) statesOf(p *runner.Program) rollback.States {
	return func(visit func(string, []byte, runner.Pages)) (err error) {
		for _, ty := range p.Types {
			err = errors.Join(err, s.each("s"+topics.Escape(ty.Name)+"/"+module.Value+"/", func(_, value []byte) (bool, error) {
				visit(ty.Name, value[min(len(value), 8):], nil) // after the time of the write
				return true, nil
			}))
		}
		return err
	}
}

// programs returns the versions of the program that may have written stored states, the newest last.
func (s *store) programs() (all []*ir.Program, err error) {
	err = s.each("p", func(_, text []byte) (bool, error) {
		p, err := ir.Decode(text, "program.ir.json")
		all = append(all, p)
		return true, err
	})
	return all, err
}

// any reports whether there is a key with the given prefix.
func (s *store) any(prefix string) (some bool, err error) {
	err = s.each(prefix, func(_, _ []byte) (bool, error) {
		some = true
		return false, nil
	})
	return some, err
}

// each calls f for all keys with the given prefix, in order, until f returns false or an error. The prefix must not end
// with the byte 255.
func (s *store) each(prefix string, f func(key, value []byte) (bool, error)) error {
	end := []byte(prefix)
	end[len(end)-1]++
	iter, err := s.db.NewIter(&pebble.IterOptions{LowerBound: []byte(prefix), UpperBound: end})
	if err != nil {
		return err
	}
	more := true
	for ok := iter.First(); ok && more && err == nil; ok = iter.Next() {
		more, err = f(iter.Key(), iter.Value())
	}
	if closed := iter.Close(); err == nil {
		err = closed
	}
	return err
}
