// This file replaces a database that the log does not continue by a snapshot.

package replica

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"
	"time"

	"github.com/stateful-entities/sfc/backends/internal/chain"
	"github.com/stateful-entities/sfc/backends/internal/feed"
	"github.com/stateful-entities/sfc/backends/internal/snapshot"
	"github.com/stateful-entities/sfc/backends/storage"
	"github.com/stateful-entities/sfc/internal/base/progress"
	"github.com/stateful-entities/sfc/internal/base/scratch"
	"github.com/stateful-entities/sfc/internal/deploy/kafka"
)

// join replaces the database by the newest snapshot. Until one is loaded whole, the folder stays as it is, and the server cannot claim.
func (n *node) join() error {
	n.election.joined, n.election.recheck = false, time.Time{}
	n.publish(func() { n.obstacle = errJoining })
	list, err := n.announced()
	if err != nil {
		return err
	}
	// A server that has not yet noticed that the log has lost records may announce a snapshot whose
	// tip is one of the lost records. Loading such a snapshot can lead to the same gap again. So try
	// first the snapshots that have been loaded least often.
	slices.SortStableFunc(list, func(a, b term) int { return n.loads[a.Snapshot.Key] - n.loads[b.Snapshot.Key] })
	for _, t := range list {
		var proven bool
		if proven, err = n.checkAncestry(t); err != nil {
			return err
		}
		err = n.load(t.Snapshot, proven)
		if errors.As(err, new(*fs.PathError)) {
			return n.halt(n.inFolder(fmt.Errorf("%w: a join needs room for a snapshot of %s beside the present database", err, progress.Bytes(t.Snapshot.Size))))
		}
		if err == nil {
			n.loads[t.Snapshot.Key]++
		}
		if err == nil || n.ctx.Err() != nil {
			return err
		}
	}
	n.publish(func() { n.obstacle = errGap })
	feed.Sleep(n.ctx, n.hold)
	return fmt.Errorf("%w, and topic %q has no snapshot to join from: a running leader writes one; otherwise restore a backup if no folder is complete, or %s (%w)",
		errGap, n.topic("snapshots"), wayBack, cmp.Or(err, errors.New("none is announced")))
}

// announced returns the terms with the snapshots that the log continues, the newest first. Their field Ends includes themselves.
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
				t.Ends = t.Ends.With(r.ID)
				found[t.Snapshot.Key] = t
			}
		}
		n.progress.Do(func() { n.log.Info("searching the log for the newest snapshot") })
		return true
	})
	return slices.SortedFunc(maps.Values(found), func(a, b term) int { return cmp.Compare(b.Snapshot.Offset, a.Snapshot.Offset) }), err
}

// load replaces the database by a snapshot. Unless it is proven that the snapshot has all of the database, that is kept in a data folder of its own.
func (n *node) load(a announcement, proven bool) error {
	const prefix = scratch.JoinPrefix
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
	old := half.Path
	if !proven {
		old = filepath.Join(n.dir, fmt.Sprint("replaced-", n.state.Offset))
		if err := n.writeMark(old); err != nil {
			return err
		}
		n.log.Warn("the former database is kept, because the log does not reach back to its term: delete it unless Kafka has lost records", "folder", old)
	}
	return n.halt(n.replaceDatabase(dir, filepath.Join(old, storage.Folder)))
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
