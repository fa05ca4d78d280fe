// This file keeps copies of processes that another engine runs. There each has an address, and here also an id.

package storage

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/stateful-entities/sfc/backends/process"
)

// A ProcessWrite replaces the process at an address.
type ProcessWrite struct {
	Address string
	// Process is nil if the process has ended. Apply sets its fields ID, Address and Program. If ID is set already, the process with that
	// id moves to the address.
	Process *process.Process
	Ended   *process.Process // what is kept of a process that has ended, or nil
	ID      uint64           // set by Apply; 0 if there was no process and is none
	NewID   uint64           // the id to give a new process; 0 means the next id
}

func addressKey(address string) []byte { return append([]byte{prefixAddress}, address...) }

// ProcessAt returns the process with the given address, or nil.
func (e *Engine) ProcessAt(address string) (p *process.Process, err error) {
	return e.indexedProcess(addressKey(address))
}

// indexedProcess returns the process whose id is the value of key, or nil.
func (e *Engine) indexedProcess(key []byte) (*process.Process, error) {
	b, err := e.value(key)
	if b == nil {
		return nil, err
	}
	id, err := parseNumber(key, b)
	if err == nil {
		b, err = e.value(processKey(id))
	}
	if b == nil || err != nil {
		return nil, err
	}
	return e.decodeProcess(id, b)
}

// writeProcesses adds the writes to the group. Each new process takes the next id, even if a later write removes it, so the ids do not depend on how
// the writes are split into updates.
func (x *executor) writeProcesses(writes []ProcessWrite) error {
	latest := map[string]*process.Process{}
	for i := range writes {
		w := &writes[i]
		before, err := x.replaced(w, latest)
		if err != nil {
			return err
		}
		switch {
		case before != nil:
			w.ID = before.ID
		case w.Process == nil:
		case w.NewID != 0:
			w.ID = w.NewID
		default:
			x.lastProcess++
			w.ID = x.lastProcess
		}
		if p := w.Process; p != nil {
			p.ID, p.Address = w.ID, w.Address
			if p.Program, err = x.e.writers.number(x.e, p.Hash); err != nil {
				return err
			}
			if p.Program != x.e.stored.Number {
				x.group.deletes = append(x.group.deletes, keyAdopted)
			}
		}
		latest[w.Address] = w.Process
		c := processChange{before: before, after: w.Process}
		if w.Ended != nil && before != nil {
			w.Ended.ID, c.after = w.ID, w.Ended
		}
		x.changeProcess(c)
	}
	return nil
}

// replaced returns the process that w replaces, or nil. latest has those that earlier writes of the update have stored.
func (x *executor) replaced(w *ProcessWrite, latest map[string]*process.Process) (*process.Process, error) {
	if p, ok := latest[w.Address]; ok {
		return p, nil
	}
	if w.Process == nil || w.Process.ID == 0 {
		return x.e.ProcessAt(w.Address)
	}
	b, err := get(x.e.db, processKey(w.Process.ID))
	if b == nil {
		return nil, err
	}
	return decodeProcess(w.Process.ID, b)
}

// writers knows the programs that may have written the processes in a folder. It loads them when they are first needed.
type writers struct {
	mu      sync.Mutex
	adopter *adopter
	hashes  map[int]string // by the numbers of programs
}

// load must be called with w.mu locked.
func (w *writers) load(e *Engine) error {
	if w.adopter != nil {
		return nil
	}
	if !e.reading.TryRLock() { // Close waits for the lock, which the caller may hold in a view
		return e.gone()
	}
	defer e.reading.RUnlock()
	if e.closed {
		return e.gone()
	}
	programs, err := programsOf(e.db)
	if err != nil {
		return err
	}
	w.adopter, w.hashes = newAdopter(e.program, programs, programs[len(programs)-1], e.options.Log), map[int]string{}
	for _, s := range programs {
		w.hashes[s.Number] = s.hash()
	}
	w.hashes[e.stored.Number] = e.program.Hash
	return nil
}

// number returns the number of the latest program with the given hash that has opened the folder, or else its writerNumber.
func (w *writers) number(e *Engine, hash string) (int, error) {
	if hash == e.program.Hash {
		return e.stored.Number, nil
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if err := w.load(e); err != nil {
		return 0, err
	}
	for _, s := range slices.Backward(w.adopter.programs) {
		if w.hashes[s.Number] == hash && s.Number > 0 {
			return s.Number, nil
		}
	}
	return writerNumber(hash), nil
}

// Errors of [Engine.Adopt] that do not say that the process is unfit.
var (
	ErrNewer    = errors.New("a newer version of the program has written it")
	ErrPrograms = errors.New("the earlier versions of the program cannot be read")
)

// Adopt brings p into the form of the engine's program, without storing it. If that program cannot let p go on, Adopt leaves its frames as they
// are, and returns why. Either way, the fields Hash and Version then describe the frames.
func (e *Engine) Adopt(p *process.Process) error {
	next := *p
	if p.Program != e.stored.Number {
		w := &e.writers
		w.mu.Lock()
		defer w.mu.Unlock()
		err := w.load(e)
		hash, known := w.hashes[p.Program]
		switch {
		case err != nil:
			err = fmt.Errorf("%w: %w", ErrPrograms, err)
		case known:
			p.Hash, err = hash, w.adopter.adopt(&next)
		case p.Version > e.program.Version:
			err = ErrNewer
		default: // only the frames themselves can be checked
			err = w.adopter.chain.Adopt(&next, w.adopter.writer(p), e.program)
		}
		if err != nil {
			return err
		}
	}
	*p = next
	p.Program, p.Hash, p.Version = e.stored.Number, e.program.Hash, e.program.Version
	return nil
}

// CheckProcesses returns an [UnfitError] if processes wait that the engine's program cannot let go on.
func (e *Engine) CheckProcesses(ctx context.Context) error {
	if b, err := e.value(keyAdopted); err != nil || slices.Equal(b, number(uint64(e.stored.Number))) {
		return err
	}
	faults := UnfitError{}
	err := e.EachProcess(ctx, 0, func(p *process.Process) (bool, error) {
		if p.Failure == nil {
			if err := e.Adopt(p); errors.Is(err, ErrPrograms) {
				return false, err
			} else if err != nil && !errors.Is(err, ErrNewer) {
				faults.add(p.ID, err)
			}
		}
		return true, nil
	})
	if err == nil && len(faults) > 0 {
		return faults
	}
	return err
}
