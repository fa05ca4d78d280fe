// This file holds processes: after a restore, so that a copy charges no cards, and when somebody asks for it. It also checks whether a
// changed program can let the stored processes go on.

package storage

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/cockroachdb/pebble/v2"

	"github.com/stateful-entities/sfc/backends/process"
	"github.com/stateful-entities/sfc/ir"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
)

// HeldFile is the name of a file in a data folder. While it exists, programs that open the folder let no process go on.
const HeldFile = "held"

// findHeld reads from the options and the data folder whether processes are held.
func (e *Engine) findHeld() error {
	held, err := e.hasMark(HeldFile)
	final, failed := e.hasMark(finalFile)
	e.held.Store(e.options.Hold || held)
	e.final.Store(final)
	return errors.Join(err, failed)
}

// Held reports whether no process goes on.
func (e *Engine) Held() bool { return e.held.Load() || e.final.Load() }

// Resume lets the processes go on that are held. It returns an error if the program does not fit them.
func (e *Engine) Resume(ctx context.Context) error {
	e.finalizing.Lock()
	defer e.finalizing.Unlock()
	if e.final.Load() {
		return execution.Final()
	}
	if !e.held.Load() {
		return nil
	}
	if e.hasFailed() {
		return e.gone()
	}
	programs, err := programsOf(e.db)
	if err != nil {
		return err
	}
	b := e.db.NewBatch()
	defer b.Close()
	if err := adoptProcesses(e.db, b, e.program, programs, programs[len(programs)-1]); err != nil {
		return err
	}
	if err := e.commitBatch(b, pebble.Sync); err != nil {
		return err
	}
	if err := e.setMark(HeldFile, false); err != nil {
		return err
	}
	e.held.Store(false)
	if e.options.VirtualClock != nil { // processes go on when the clock is moved, and no function outside is called
		return nil
	}
	return e.scheduler.Resume(ctx)
}

// An adopter brings processes that older programs have written into the form of the present one.
type adopter struct {
	program  *runner.Program
	now      *stored           // the same program
	programs []*stored         // all that may have written processes
	facts    map[int]*ir.Facts // by the numbers of programs
	known    map[function]successor
}

// A function of an older program, which has begun or not.
type function struct {
	program int
	name    string
	begun   bool
}

// A successor is what a function has become in the present program.
type successor struct {
	name string // "" if it is not known
	why  string // why a call cannot go on, or ""
}

func newAdopter(p *runner.Program, programs []*stored, now *stored) *adopter {
	return &adopter{p, now, programs, map[int]*ir.Facts{}, map[function]successor{}}
}

// adopt changes p. It returns an error if the program cannot let p go on.
func (a *adopter) adopt(p *process.Process) error {
	i := slices.IndexFunc(a.programs, func(s *stored) bool { return s.Number == p.Program })
	if p.Program == a.now.Number || i < 0 {
		return nil
	}
	err := p.Renew(a.program, func(name string, begun bool) (string, string) {
		f := function{p.Program, name, begun}
		if _, ok := a.known[f]; !ok {
			a.known[f] = a.successor(a.programs[i], f)
		}
		return a.known[f].name, a.known[f].why
	})
	if err == nil {
		p.Program = a.now.Number
	}
	return err
}

// successor finds out what the function f of the program old has become.
func (a *adopter) successor(old *stored, f function) successor {
	for _, s := range []*stored{old, a.now} {
		if a.facts[s.Number] == nil {
			a.facts[s.Number] = ir.Analyze(s.program)
		}
	}
	name := ir.Successor(a.facts[old.Number], a.facts[a.now.Number], f.name)
	if name == "" {
		return successor{why: ir.LostLiteral(old.program.Func(f.name))}
	}
	return successor{name, ir.FrameFault(old.program, a.now.program, f.name, name, f.begun)}
}

// adopt brings one process into the form of the present program. The error is Conflict if the program cannot let it go on.
func (e *Engine) adopt(p *process.Process) error {
	if err := e.Adopt(p); err != nil {
		return OtherVersion(p.ID, err)
	}
	p.Hash, p.Version = "", 0 // the field Program tells the same
	return nil
}

// OtherVersion returns the error for a process that an operator cannot change, because [Engine.Adopt] has returned why.
func OtherVersion(id uint64, why error) error {
	return execution.Errorf("Conflict", "process %d comes from another version of the program: %v", id, why)
}

// StartsProcesses reports whether the program with the IR text can start processes.
func StartsProcesses(text []byte) bool {
	p, err := ir.Decode(text, "program.ir.json")
	return err == nil && len(ir.Started(p)) > 0
}

// adoptProcesses adds the stored processes to the batch b, in the form of the program now, which is older or newer than the one that wrote
// them. programs has all programs that may have written some. adoptProcesses returns an error if the program cannot let them go on.
func adoptProcesses(db *pebble.DB, b *pebble.Batch, p *runner.Program, programs []*stored, now *stored) error {
	it, err := db.NewIter(&pebble.IterOptions{LowerBound: []byte{prefixProcess}, UpperBound: []byte{prefixProcess + 1}})
	if err != nil {
		return err
	}
	defer it.Close()
	a := newAdopter(p, programs, now)
	faults := UnfitError{}
	for ok := it.First(); ok; ok = it.Next() {
		id, err := parseNumber(it.Key(), it.Key()[1:])
		if err != nil {
			return err
		}
		x, err := decodeProcess(id, it.Value())
		if err != nil {
			return err
		}
		if x.Program == now.Number {
			continue
		}
		if err := a.adopt(x); err != nil {
			if x.Failure == nil { // a process that has failed keeps nobody from starting the program
				faults.add(id, err)
			}
			continue
		}
		text, err := json.Marshal(x)
		if err = errors.Join(err, b.Set(processKey(id), text, nil)); err != nil {
			return err
		}
	}
	if len(faults) > 0 {
		return faults
	}
	return errors.Join(it.Error(), b.Set(keyAdopted, number(uint64(now.Number)), nil))
}

// An UnfitError says that a program cannot continue some processes that wait. It has their ids for each reason.
type UnfitError map[string][]uint64

func (u UnfitError) add(id uint64, why error) { u[why.Error()] = append(u[why.Error()], id) }

// Error lists the reasons with the first ids, and the ways out.
func (u UnfitError) Error() string {
	var list []string
	for why, ids := range u {
		shown := strings.Trim(fmt.Sprint(ids[:min(len(ids), 10)]), "[]")
		if len(ids) > 10 {
			shown += " …"
		}
		list = append(list, fmt.Sprintf("%s (%d waiting: %s)", why, len(ids), shown))
	}
	slices.Sort(list)
	return "this program cannot continue some processes: " + strings.Join(list, "; ") + ". There are three ways out: keep the old code under its old name " +
		"(with `var _ = f` if nothing calls it); let the old program finish these processes; or, while processes are held (--hold), use `sfc ps restart` or `sfc ps drop` on them"
}
