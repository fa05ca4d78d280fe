// This file brings the processes that other versions of the program have stored into the form of the present one; see package upgrade.

package storage

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/cockroachdb/pebble/v2"

	"github.com/stateful-entities/sfc/backends/internal/standby"
	"github.com/stateful-entities/sfc/backends/process"
	"github.com/stateful-entities/sfc/backends/storage/internal/database"
	"github.com/stateful-entities/sfc/internal/data/backup"
	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/internal/workflow/upgrade"
	"github.com/stateful-entities/sfc/ir"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
)

// An adopter knows the programs that may have written processes.
type adopter struct {
	program  *runner.Program
	now      *stored   // the same program
	programs []*stored // ends with now
	chain    *upgrade.Chain
}

func newAdopter(p *runner.Program, programs []*stored, now *stored, log *slog.Logger) *adopter {
	programs = append(slices.DeleteFunc(slices.Clone(programs), func(s *stored) bool { return s.Number == now.Number }), now)
	var versions []*ir.Program
	for _, s := range programs {
		versions = append(versions, s.program)
	}
	chain := upgrade.NewChain(versions...)
	chain.Warn = func(text string) { log.Warn(text + " (SF2007)") }
	return &adopter{p, now, programs, chain}
}

// writer returns the index of the program that has written p, or upgrade.Unknown.
func (a *adopter) writer(p *process.Process) int {
	return slices.IndexFunc(a.programs, func(s *stored) bool { return s.Number == p.Program })
}

// adopt changes p. It returns an error if the program cannot let p go on.
func (a *adopter) adopt(p *process.Process) error {
	if p.Program == a.now.Number || a.writer(p) == upgrade.Unknown {
		return nil
	}
	err := a.chain.Adopt(p, a.writer(p), a.program)
	if err == nil {
		p.Program = a.now.Number
	}
	return err
}

// TakeNewCode moves an adopted process from old code into new code, without storing it; see [upgrade.Chain.Move].
func (e *Engine) TakeNewCode(p *process.Process, retry bool) (differences []string, err error) {
	w := &e.writers
	w.mu.Lock()
	defer w.mu.Unlock()
	if err := w.load(e); err != nil {
		return nil, err
	}
	return w.adopter.chain.Move(p, e.program, retry)
}

// Moved returns what [Engine.Move] makes of p, without storing it.
func (e *Engine) Moved(p *process.Process) (after *process.Process, move api.Move, err error) {
	after = new(*p)
	if err := e.Adopt(after); err != nil {
		return nil, move, OtherVersion(p.ID, err)
	}
	move.OldVersion = after.OldVersion()
	if move.Differences, err = e.TakeNewCode(after, false); err != nil {
		return nil, move, execution.Errorf("Conflict", "process %d does not fit the new code: %v", p.ID, err)
	}
	after.Turns++
	after.Moves++
	return after, move, nil
}

// Census returns the versions of the program that matter for its processes, and where these are.
func (e *Engine) Census(ctx context.Context) (c *upgrade.Census, err error) {
	err = e.view(ctx, func(*view) (err error) {
		c, err = censusOf(e.db)
		return err
	})
	return c, err
}

// ReadCensus is like [Engine.Census] for the data folder of any target. It does not change the folder, which no server may have open. It returns nil if
// there is no database. A mirror or replica may be out of date, so its census is not complete.
func ReadCensus(dir string) (c *upgrade.Census, err error) {
	if shards := shardsIn(dir); len(shards) > 0 {
		return censusOfShards(shards)
	}
	has := func(names ...string) bool {
		_, err := os.Stat(filepath.Join(dir, filepath.Join(names...)))
		return err == nil
	}
	if has("mirror", MirrorFile) {
		dir = filepath.Join(dir, "mirror")
	}
	err = database.Read(dir, func(db pebble.Reader) (err error) {
		c, err = censusOf(db)
		return err
	})
	if errors.Is(err, database.ErrInUse) {
		return nil, fmt.Errorf("%w; if a server runs, give its URL", err)
	}
	if c != nil && (has(MirrorFile) || has(standby.MarkFile)) {
		c.Complete = false
	}
	return c, err
}

// censusOfShards adds up the censuses of the mirror's shards in the given folders. The remaining
// shards may be on other servers, in which case the sum is marked as incomplete.
func censusOfShards(folders []string) (*upgrade.Census, error) {
	var all []*upgrade.Census
	for _, folder := range folders {
		c, err := ReadCensus(folder)
		if err != nil {
			return nil, err
		}
		if c != nil {
			all = append(all, c)
		}
	}
	sum := upgrade.Sum(all)
	_, n := backup.ParseShardName(filepath.Base(folders[0]))
	if sum != nil && len(all) < n {
		sum.Complete, sum.Empty = false, nil
	}
	return sum, nil
}

func censusOf(db pebble.Reader) (*upgrade.Census, error) {
	programs, err := programsOf(db)
	if err != nil {
		return nil, err
	}
	a, c := newAdopter(nil, programs, programs[len(programs)-1], slog.New(slog.DiscardHandler)), &upgrade.Census{Complete: true}
	for _, s := range a.programs {
		c.Versions = append(c.Versions, &upgrade.Version{IR: s.IR, Program: s.program})
	}
	for _, e := range c.Latest().Entities {
		some, err := hasEntities(db, e.Name)
		if err != nil {
			return nil, err
		}
		if !some {
			c.Empty = append(c.Empty, e.Name)
		}
	}
	err = eachStoredProcess(db, func(p *process.Process) error { c.Add(a.chain, p, a.writer(p)); return nil })
	for len(c.Versions) > 1 && !c.Versions[0].Matters() {
		c.Versions = c.Versions[1:]
	}
	return c, err
}

func eachStoredProcess(db pebble.Reader, visit func(*process.Process) error) error {
	it, err := db.NewIter(&pebble.IterOptions{LowerBound: []byte{prefixProcess}, UpperBound: []byte{prefixProcess + 1}})
	if err != nil {
		return err
	}
	for ok := it.First(); ok && err == nil; ok = it.Next() {
		var id uint64
		var p *process.Process
		if id, err = parseNumber(it.Key(), it.Key()[1:]); err == nil {
			p, err = decodeProcess(id, it.Value())
		}
		if err == nil {
			err = visit(p)
		}
	}
	return errors.Join(err, it.Error(), it.Close())
}

// adopt brings a process that is retried or restarted into the form of the present program. The error is Conflict if the program cannot let it go on.
func (e *Engine) adopt(p *process.Process) error {
	if err := e.Adopt(p); err != nil {
		return OtherVersion(p.ID, err)
	}
	if _, err := e.TakeNewCode(p, true); err != nil {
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
func adoptProcesses(db pebble.Reader, b *pebble.Batch, p *runner.Program, programs []*stored, now *stored, log *slog.Logger) error {
	a, faults := newAdopter(p, programs, now, log), UnfitError{}
	err := eachStoredProcess(db, func(x *process.Process) error {
		if x.Program == now.Number {
			return nil
		}
		if err := a.adopt(x); err != nil {
			if x.Failure == nil { // a process that has failed keeps nobody from starting the program
				faults.add(x.ID, err)
			}
			return nil
		}
		text, err := json.Marshal(x)
		return errors.Join(err, b.Set(processKey(x.ID), text, nil))
	})
	if err == nil && len(faults) > 0 {
		return faults
	}
	return errors.Join(err, b.Set(keyAdopted, number(uint64(now.Number)), nil))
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
	return "this program cannot continue some processes: " + strings.Join(list, "; ") + ". You can also let the old program finish these processes, " +
		"or use `sfc ps restart` or `sfc ps drop` on them while this one runs with --hold"
}
