// This file offers the entities and processes to the garbage collector of signals.

package server

import (
	"context"
	"math"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/backends/internal/collect"
	"github.com/stateful-entities/sfc/backends/process"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/txn"
)

// signalStore implements [collect.Store]. Like a query, a view runs between two requests.
type signalStore struct {
	w  *Engine
	ty *runner.EntityType
}

func (w *Engine) newCollector() *collect.Collector {
	return collect.New(w.program, signalStore{w, collect.SignalType(w.program)}, w.virtual, w.outside.Log)
}

func (s signalStore) Revision() any {
	var r struct{ position, ids, turns uint64 }
	s.w.wait(func() {
		r.position = s.w.last
		for _, p := range s.w.processes.After(0) {
			r.ids, r.turns = r.ids+p.ID, r.turns+p.Turns
		}
	})
	return r
}

func (s signalStore) View(_ context.Context, _ *collect.Marks, f func(collect.Snapshot) error) (err error) {
	s.w.wait(func() { err = f(signalView{s, s.w.memory.Keys(s.ty)}) })
	return err
}

func (s signalStore) Delete(_ context.Context, records []collect.Record) (n int, err error) {
	s.w.wait(func() {
		var changes []runner.Change
		for _, r := range records {
			if value, err := s.encoded(s.ty, r.Key); err == nil && txn.Checksum(value) == r.Checksum {
				changes = append(changes, runner.Change{Type: s.ty, Key: r.Key})
			}
		}
		n, err = len(changes), s.w.memory.Memory.Commit(changes, math.MaxInt32)
	})
	return n, err
}

// encoded returns the state of an entity, or nil if there is none.
func (s signalStore) encoded(ty *runner.EntityType, key string) ([]byte, error) {
	state, err := s.w.memory.Load(ty, key)
	if state == nil || err != nil {
		return nil, err
	}
	return s.w.program.EncodeState(ty, state, math.MaxInt)
}

// signalView implements [collect.Snapshot].
type signalView struct {
	signalStore
	keys []string // of the signals, sorted
}

func (s signalView) Signals(prefix string, f func(key string, value []byte, page bool)) error {
	for i, _ := slices.BinarySearch(s.keys, prefix); i < len(s.keys) && strings.HasPrefix(s.keys[i], prefix); i++ {
		value, err := s.encoded(s.ty, s.keys[i])
		if err != nil {
			return err
		}
		f(s.keys[i], value, false)
	}
	return nil
}

func (s signalView) States(f func([]byte)) error {
	for _, ty := range s.w.program.Types {
		if ty == s.ty {
			continue
		}
		for _, key := range s.w.memory.Keys(ty) {
			value, err := s.encoded(ty, key)
			if err != nil {
				return err
			}
			f(value)
		}
	}
	return nil
}

func (s signalView) Processes(f func(*process.Process)) error {
	for _, p := range s.w.processes.After(0) {
		f(p)
	}
	return nil
}

// Check returns nil, because States and Signals have decoded all states.
func (signalView) Check() error { return nil }

// Settle returns nil, because no turn is running.
func (signalView) Settle() error { return nil }
