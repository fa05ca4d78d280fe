// This file bounds the log with snapshots, from which servers with a gap join.
//
// Invariant: the newest valid announcement names a whole snapshot, and the log has all records from its offset on. A leader deletes only
// what precedes a valid announcement, so even a deposed one keeps the invariant.

package replica

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"time"

	"github.com/stateful-entities/sfc/backends/internal/chain"
	"github.com/stateful-entities/sfc/backends/internal/feed"
	"github.com/stateful-entities/sfc/backends/internal/snapshot"
	"github.com/stateful-entities/sfc/backends/internal/standby"
	"github.com/stateful-entities/sfc/internal/kafka"
	"github.com/stateful-entities/sfc/internal/progress"
	"github.com/stateful-entities/sfc/internal/scratch"
)

// snapshotEvery is the longest time between snapshots. They also make brokers close the segments that have deleted ones.
const snapshotEvery = 24 * time.Hour

// A keeper is the state of the leader's work on snapshots.
type keeper struct {
	busy    chan upkeep // receives the result of the work; nil if there is none
	trimmed string      // key of the snapshot before which everything is deleted
	after   time.Time   // of the next attempt
	pause   time.Duration
}

type upkeep struct {
	trimmed string
	written announcement
	err     error
}

// keepLogBounded starts or concludes the work that is due. The loop calls it between batches.
func (l *leader) keepLogBounded() {
	n, k := l.n, &l.keeper
	if len(k.busy) > 0 {
		l.conclude(<-k.busy)
	}
	if k.busy != nil || time.Now().Before(k.after) || l.ctx.Err() != nil {
		return
	}
	last, due := n.term.Snapshot, n.isSnapshotDue()
	trims := last.Key != k.trimmed && (due || time.Since(last.Time).Abs() > n.keep)
	if !due && !trims || n.store(true) != nil {
		return
	}
	done, folder, at := make(chan upkeep, 1), n.folder, n.covered()
	k.busy = done
	n.calls.Go(func() {
		var u upkeep
		if trims { // no further snapshot is added while old ones cannot be deleted
			u.trimmed, u.err = last.Key, cmp.Or(n.reader.Delete(last.Offset), n.snapshots.Delete(last.Start))
		} else {
			u.written, u.err = n.writeSnapshot(l.ctx, folder, at)
		}
		done <- u
	})
}

func (l *leader) conclude(u upkeep) {
	n, k := l.n, &l.keeper
	switch k.busy = nil; {
	case u.err != nil:
		k.pause = min(max(2*k.pause, n.patience), time.Hour)
		k.after = time.Now().Add(k.pause)
		n.log.Warn("the log cannot be trimmed, and grows", "error", u.err, "retry", k.pause)
	case u.trimmed != "":
		k.trimmed, k.pause = u.trimmed, 0
	default:
		t := n.term
		if t.Snapshot = u.written; l.append(chain.Term, encode(t)) == nil {
			n.log.Info("a snapshot is written", "size", progress.Bytes(t.Snapshot.Size), "offset", t.Snapshot.Offset)
		}
	}
}

func (n *node) isSnapshotDue() (due bool) {
	last := n.term.Snapshot
	age := time.Since(last.Time).Abs()
	n.publish(func() {
		for _, p := range n.livePeers() {
			due = due || p.Stranded && age > n.keep
		}
	})
	erased := n.covered().Erased
	return due || n.state.Bytes-last.Bytes > max(n.snapshotMiB<<20, last.Size) || age > snapshotEvery || erased != last.Erased && age > n.erasure
}

// covered returns what a snapshot that begins now has at least. An erasure after its offset must not count: the log keeps those records.
func (n *node) covered() announcement {
	erased, _ := n.folder.Erased() // a failed disk stops the server
	return announcement{Offset: n.state.Settled.Offset, Bytes: n.state.Settled.Bytes, Erased: erased}
}

// writeSnapshot writes a snapshot, and completes a, the result of [node.covered]. The folder may be closed meanwhile.
func (n *node) writeSnapshot(ctx context.Context, folder standby.Folder, a announcement) (_ announcement, err error) {
	a.Location, err = snapshot.Write(ctx, n.snapshots, n.dir, n.program.ID, folder.Backup)
	a.Time = time.Now()
	return a, err
}

// join replaces the database by the newest snapshot. Until one is loaded whole, the folder stays as it is, and the server cannot claim.
func (n *node) join() error {
	n.election.joined, n.election.recheck = false, time.Time{}
	n.publish(func() { n.obstacle = errJoining })
	list, err := n.announced()
	if err != nil {
		return err
	}
	for _, t := range list {
		if err := n.checkOrigin(t); err != nil {
			return err
		}
		if err = n.load(t.Snapshot); !errors.Is(err, kafka.ErrDeleted) {
			break
		}
	}
	if len(list) > 0 && err == nil {
		return nil
	}
	n.publish(func() { n.obstacle = errGap })
	feed.Sleep(n.ctx, n.hold)
	return fmt.Errorf("%w, and topic %q has no snapshot to join from: a running leader writes one; otherwise restore a backup with a new --deployment (%w)",
		errGap, n.topic("snapshots"), cmp.Or(err, errors.New("none is announced")))
}

// announced returns the terms with the snapshots that the log continues, the newest first.
//
// Without the beginning of the log, nobody can tell which records are valid. But even a deposed leader's snapshot has only valid ones.
// The exception is the seed of a claim that has lost, so only the first claim, and terms that follow some record, count.
func (n *node) announced() ([]term, error) {
	first, err := await(n.ctx, n, n.reader.First)
	if err != nil {
		return nil, err
	}
	found, begun := map[string]term{}, first > 0
	err = n.scan(first, func(r chain.Record) bool {
		var t term
		if r.Kind == chain.Term && (!begun || r.Follows != chain.ID{}) && json.Unmarshal(r.Data, &t) == nil {
			if begun = true; t.Snapshot.Key != "" && t.Snapshot.Offset >= first {
				found[t.Snapshot.Key] = t
			}
		}
		n.progress.Do(func() { n.log.Info("searching the log for the newest snapshot") })
		return true
	})
	return slices.SortedFunc(maps.Values(found), func(a, b term) int { return cmp.Compare(b.Snapshot.Offset, a.Snapshot.Offset) }), err
}

// load replaces the database by a snapshot.
func (n *node) load(a announcement) error {
	const prefix = ".join-"
	scratch.Clean(n.dir, prefix)
	half, err := scratch.New(n.dir, prefix)
	if err != nil {
		return err
	}
	defer func() { _ = half.Remove() }() // the next load removes what is left
	n.log.Info("loading a snapshot", "size", progress.Bytes(a.Size))
	dir := filepath.Join(half.Path, "new")
	if err := snapshot.Load(n.ctx, loading{n.snapshots, n, a}, a.Location, dir); err != nil {
		return err
	}
	return n.halt(n.replaceDatabase(dir, filepath.Join(half.Path, "old")))
}

// loading is the log of snapshots, and reports how much of one is read.
type loading struct {
	feed.Log
	n *node
	a announcement
}

func (l loading) Fetch(from int64, wait time.Duration) (kafka.Batch, error) {
	l.n.progress.Do(func() { l.n.log.Info("loading a snapshot", "percent", 100*(from-l.a.Start)/(l.a.End-l.a.Start)) })
	return l.Log.Fetch(from, wait)
}
