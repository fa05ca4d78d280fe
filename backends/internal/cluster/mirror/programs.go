// This file gives the data folder the versions of the program that have written its processes, and
// checks a version before it is deployed.

package mirror

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/stateful-entities/sfc/backends/internal/feed"
	"github.com/stateful-entities/sfc/backends/internal/rollback"
	"github.com/stateful-entities/sfc/backends/storage"
	"github.com/stateful-entities/sfc/internal/deploy/kafka"
	"github.com/stateful-entities/sfc/runner/txn"
)

// readPrograms reads the control log if a batch may contain a process of another version of the
// program. That version was recorded in the control log before it ran, but this gateway's leased
// copy of the state may be older.
func (s *shard) readPrograms(ctx context.Context, b kafka.Batch) (err error) {
	if slices.ContainsFunc(b.Records, func(r kafka.Record) bool {
		key, ok := strings.CutPrefix(string(r.Key), "/")
		return ok && txn.IsProcess(key) && !bytes.Contains(r.Value, []byte(s.o.Program.Hash))
	}) {
		_, err = s.o.Control.Read(ctx)
	}
	return err
}

// learn stores the programs of the control log in a replica. It omits the IR of newer versions that
// have replaced this gateway's version: an outdated gateway must leave their processes alone, and
// not make them fail. The caller must hold s.mu.
func (s *shard) learn(r *replica) (err error) {
	programs := s.o.Control.Last().Programs()
	if slices.Equal(programs, r.programs) {
		return nil
	}
	var list []storage.Writer
	replaced := s.m.deploying // whether this version comes after p
	for _, p := range slices.Backward(programs) {
		if slices.ContainsFunc(list, func(w storage.Writer) bool { return w.Hash == p.Hash }) {
			continue
		}
		w := storage.Writer{Hash: p.Hash, Version: p.Version, Deployed: p.Number}
		if replaced = replaced || p.Hash == s.o.Program.Hash; replaced || p.Version <= s.o.Program.Version {
			if w.IR, err = p.IR(); err != nil {
				return err
			}
		}
		list = append(list, w)
	}
	r.programs = programs
	return r.db.SetWriters(list)
}

// recentPrograms is the number of most recently deployed programs that are kept even if no process
// needs them, because a server may still be running them.
const recentPrograms = 8

var usedOp = define(handler{name: "used programs"}, func(ctx context.Context, at site, _ none) (map[string]bool, error) {
	_, used, err := at.db.Writers(ctx)
	return used, err
})

// TidyPrograms removes the programs that no process of any shard needs from the control log and
// from the data folders. It adds to the control log the needed programs that only this gateway's
// shards know, because they came from a backup or from an earlier release.
func (m *Mirror) TidyPrograms(ctx context.Context) error {
	if len(m.shards) == 0 {
		return nil
	}
	shards, err := usedOp.read(ctx, m, none{})
	if err != nil {
		return err
	}
	used, kept := map[string]bool{}, map[string]bool{}
	for _, some := range shards {
		maps.Copy(used, some)
	}
	programs := m.o.Control.Last().Programs()
	for i, p := range slices.Backward(programs) {
		if !kept[p.Hash] && (used[p.Hash] || i >= len(programs)-recentPrograms) {
			kept[p.Hash] = true
		} else {
			err = errors.Join(err, m.o.Control.SetProgram(ctx, *p, nil))
		}
	}
	for _, s := range m.shards {
		err = errors.Join(err, s.tidyWriters(ctx, used, kept))
	}
	return err
}

// tidyWriters does the part of TidyPrograms for one data folder. kept has the programs in the
// control log.
func (s *shard) tidyWriters(ctx context.Context, used, kept map[string]bool) error {
	r, err := s.reach(ctx, 0, s.isCurrent)
	if err != nil {
		return err
	}
	known, _, err := r.db.Writers(ctx)
	if err != nil {
		return err
	}
	var unused []storage.Writer
	for _, w := range known {
		switch {
		case kept[w.Hash]:
		case used[w.Hash]:
			kept[w.Hash] = true
			err = errors.Join(err, s.o.Control.SetProgram(ctx, feed.Program{Hash: w.Hash, Version: w.Version}, w.IR))
		default:
			unused = append(unused, storage.Writer{Hash: w.Hash})
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	// Make learn run again, because an unused program may just have been deployed again.
	r.programs = nil
	return errors.Join(err, r.db.SetWriters(unused))
}

// checkOp needs replicas that run the asker's version of the program, because only that version can
// tell whether it could continue a process.
var checkOp = define(handler{name: "check processes", versions: ownVersion}, func(ctx context.Context, at site, _ none) (storage.UnfitError, error) {
	err := at.db.CheckProcesses(ctx)
	if unfit, ok := errors.AsType[storage.UnfitError](err); ok {
		return unfit, nil
	}
	return nil, err
})

// checkProcesses returns a [storage.UnfitError] if the given shards have processes that the program
// could not continue. If shards is nil, it asks all shards.
func (m *Mirror) checkProcesses(ctx context.Context, shards []int) error {
	results, err := checkOp.ask(ctx, m, audience{shards: shards}, none{})
	all := storage.UnfitError{}
	for _, r := range results {
		for why, ids := range r.value {
			all[why] = slices.Sorted(slices.Values(append(all[why], ids...)))
		}
	}
	if len(all) > 0 {
		return all
	}
	return err
}

// CheckProcesses is like [Mirror.CheckFolder] for replicas that have caught up. It also returns the
// errors of reads.
func (m *Mirror) CheckProcesses(ctx context.Context) error {
	var shards []int
	for _, s := range m.shards {
		shards = append(shards, s.number)
	}
	if len(shards) == 0 {
		return nil
	}
	if err := m.admit(ctx); err != nil {
		return err
	}
	return m.checkProcesses(ctx, shards)
}

// CheckFolder returns a [storage.UnfitError] if a data folder, as the last server has left it, has
// processes that the program cannot continue. It returns a [rollback.LossError] if a folder has
// values that the program would lose. In both cases the folder is unchanged, so the previous
// program can still use it. CheckFolder must be called before [Mirror.Run], which deals with all
// other errors.
func (m *Mirror) CheckFolder() error {
	for _, s := range m.shards {
		if err := s.checkFolder(); err != nil {
			return err
		}
	}
	return nil
}

func (s *shard) checkFolder() error {
	if _, err := os.Stat(s.folder()); err != nil {
		return nil
	}
	o := s.m.storageOptions()
	o.Hold, o.AcceptLoss, o.Archiver = false, s.o.AcceptLoss, s.archiver
	db, err := storage.Open(s.folder(), s.o.Program, s.o.IR, o)
	if unfit := (storage.UnfitError{}); errors.As(err, &unfit) {
		return unfit
	}
	if loss := new(rollback.LossError); errors.As(err, &loss) {
		return loss
	}
	if err != nil {
		return nil
	}
	return db.Close()
}

// ErrNoVerdict is wrapped in the error of [Mirror.CheckUpgrade] if a replica on another gateway has
// not answered.
var ErrNoVerdict = errors.New("no other gateway has checked the waiting processes for this version")

// CheckUpgrade catches up with the feed, and returns a [storage.UnfitError] if the program could
// not continue the processes. It needs no engine: if the feed stalls for the duration patience,
// CheckUpgrade checks what has arrived. For the shards of other gateways, it asks a replica that
// already runs the program, unless patience is 0. The mirror must not be used in any other way.
func (m *Mirror) CheckUpgrade(ctx context.Context, patience time.Duration) error {
	m.deploying = true
	defer m.stopAsking()
	var errs []error
	var others []int
	for number := range m.o.Shards {
		if s := m.own(number); s != nil {
			errs = append(errs, s.checkUpgrade(ctx, patience))
		} else if patience > 0 {
			others = append(others, number)
		}
	}
	if len(others) > 0 {
		err := m.checkProcesses(ctx, others)
		if err != nil && !errors.As(err, new(storage.UnfitError)) {
			err = fmt.Errorf("%w: %w", ErrNoVerdict, err)
		}
		errs = append(errs, err)
	}
	if i := slices.IndexFunc(errs, func(err error) bool { return errors.As(err, new(storage.UnfitError)) }); i >= 0 {
		return errs[i]
	}
	return errors.Join(errs...)
}

func (s *shard) checkUpgrade(ctx context.Context, patience time.Duration) (err error) {
	barrier, err := s.o.Feed.Barrier()
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.replace(nil)) }()
	var behind error
	for from, moved := int64(-1), time.Now(); ; {
		failed := s.step(ctx)
		r := s.copy
		if r != nil && r.from != from && from < barrier {
			from, moved = r.from, time.Now()
			continue
		}
		if r != nil {
			behind = r.waitsFor(barrier)
		}
		if r != nil && behind == nil || time.Since(moved) >= patience || ctx.Err() != nil {
			if r == nil {
				return cmp.Or(failed, ErrNoFeed)
			}
			break
		}
		if failed != nil {
			feed.Sleep(ctx, fetchWait)
		}
	}
	if err := s.copy.fault(); err != nil {
		return err
	}
	return cmp.Or(s.copy.db.CheckProcesses(ctx), behind)
}
