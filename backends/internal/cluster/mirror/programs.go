// This file gives the data folder the versions of the program that have written its processes, and checks a version before it is deployed.

package mirror

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/stateful-entities/sfc/backends/internal/feed"
	"github.com/stateful-entities/sfc/backends/storage"
	"github.com/stateful-entities/sfc/internal/deploy/kafka"
	"github.com/stateful-entities/sfc/runner/txn"
)

// readPrograms reads the control log if a batch may have a process of another version. That version was recorded before it ran, but the lease may be older.
func (m *Mirror) readPrograms(ctx context.Context, b kafka.Batch) (err error) {
	if slices.ContainsFunc(b.Records, func(r kafka.Record) bool {
		key, ok := strings.CutPrefix(string(r.Key), "/")
		return ok && txn.IsProcess(key) && !bytes.Contains(r.Value, []byte(m.o.Program.Hash))
	}) {
		_, err = m.o.Control.Read(ctx)
	}
	return err
}

// learn stores the programs of the control log in a replica. It leaves out newer versions that have replaced this one: an outdated gateway must leave
// their processes alone, and not make them fail. The caller must hold m.mu.
func (m *Mirror) learn(r *replica) (err error) {
	programs := m.o.Control.Last().Programs()
	if slices.Equal(programs, r.programs) {
		return nil
	}
	var list []storage.Writer
	replaced := m.deploying // whether this version comes after p
	for _, p := range slices.Backward(programs) {
		if slices.ContainsFunc(list, func(w storage.Writer) bool { return w.Hash == p.Hash }) {
			continue
		}
		w := storage.Writer{Hash: p.Hash, Version: p.Version, Deployed: p.Number}
		if replaced = replaced || p.Hash == m.o.Program.Hash; replaced || p.Version <= m.o.Program.Version {
			if w.IR, err = p.IR(); err != nil {
				return err
			}
		}
		list = append(list, w)
	}
	r.programs = programs
	return r.db.SetWriters(list)
}

// recentPrograms is the number of the latest deployments whose programs stay even without processes, because a server may still run them.
const recentPrograms = 8

// TidyPrograms removes the programs that no process needs, from the control log and the data folder. It adds those that only this mirror knows,
// from a backup or an earlier release.
func (m *Mirror) TidyPrograms(ctx context.Context) error {
	return m.Read(ctx, func(db *storage.Engine) error {
		known, used, err := db.Writers(ctx)
		if err != nil {
			return err
		}
		programs, kept := m.o.Control.Last().Programs(), map[string]bool{}
		for i, p := range slices.Backward(programs) {
			if !kept[p.Hash] && (used[p.Hash] || i >= len(programs)-recentPrograms) {
				kept[p.Hash] = true
			} else {
				err = errors.Join(err, m.o.Control.SetProgram(ctx, *p, nil))
			}
		}
		var unused []storage.Writer
		for _, w := range known {
			switch {
			case kept[w.Hash]:
			case used[w.Hash]:
				kept[w.Hash] = true
				err = errors.Join(err, m.o.Control.SetProgram(ctx, feed.Program{Hash: w.Hash, Version: w.Version}, w.IR))
			default:
				unused = append(unused, storage.Writer{Hash: w.Hash})
			}
		}
		m.mu.Lock()
		defer m.mu.Unlock()
		if m.copy != nil {
			m.copy.programs = nil // one of them may just have been deployed again
		}
		return errors.Join(err, db.SetWriters(unused))
	})
}

// CheckUpgrade catches up with the feed, and returns a [storage.UnfitError] if the program could not continue the processes. It needs no engine: if
// the feed stalls for the time patience, it checks what has arrived. The mirror must not be used in any other way.
func (m *Mirror) CheckUpgrade(ctx context.Context, patience time.Duration) (err error) {
	m.deploying = true
	barrier, err := m.o.Feed.Barrier()
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, m.replace(nil)) }()
	var behind error
	for from, moved := int64(-1), time.Now(); ; {
		failed := m.step(ctx)
		r := m.copy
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
	if err := m.copy.fault(); err != nil {
		return err
	}
	return cmp.Or(m.copy.db.CheckProcesses(ctx), behind)
}
