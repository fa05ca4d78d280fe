// This file bounds the log with snapshots, from which servers with a gap join.
//
// Invariant: the newest valid announcement names a whole snapshot, and the log has all records from its offset on. A leader deletes only
// what precedes a valid announcement, so even a deposed one keeps the invariant. Kafka can break it, so the leader checks it regularly, and
// then writes another snapshot.

package replica

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/stateful-entities/sfc/backends/internal/chain"
	"github.com/stateful-entities/sfc/backends/internal/snapshot"
	"github.com/stateful-entities/sfc/backends/internal/standby"
	"github.com/stateful-entities/sfc/internal/base/progress"
)

// snapshotEvery is the longest time between snapshots. They also make brokers close the segments that have deleted ones.
const snapshotEvery = 24 * time.Hour

// A keeper is the state of the leader's work on snapshots.
type keeper struct {
	busy    chan upkeep // receives the result of the work; nil if there is none
	trimmed string      // key of the snapshot before which everything is deleted
	after   time.Time   // of the next attempt
	pause   time.Duration
	checked time.Time // when the invariant was
}

type upkeep struct {
	onlyChecked bool
	trimmed     string
	written     announcement
	err         error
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
	var work func() upkeep
	switch lost := n.isSnapshotLost(); {
	case !lost && time.Since(k.checked) > n.trimEvery:
		k.checked = time.Now()
		work = func() upkeep { return upkeep{onlyChecked: true, err: n.checkSnapshot(last)} }
	case !lost && last.Key != k.trimmed && (due || time.Since(last.Time).Abs() > n.keep): // no snapshot is added while old ones cannot be deleted
		work = func() upkeep { return upkeep{trimmed: last.Key, err: n.trim(l.ctx, last)} }
	case lost || due:
		if err := n.store(true); err != nil {
			return
		}
		folder, at := n.folder, n.covered()
		work = func() (u upkeep) {
			u.written, u.err = n.writeSnapshot(l.ctx, folder, at)
			return u
		}
	default:
		return
	}
	done := make(chan upkeep, 1)
	k.busy = done
	n.calls.Go(func() { done <- work() })
}

var errNoSnapshot = errors.New("no server can join, because Kafka has lost the newest snapshot or the records after it: check the retention of the topics")

// id tells announcements apart, also the one without a snapshot.
func (a announcement) id() string { return "snapshot " + a.Key }

// isSnapshotLost reports whether the invariant is known to be broken. The caller is the loop, or holds n.mu.
func (n *node) isSnapshotLost() bool { return n.lost == n.term.Snapshot.id() }

// checkSnapshot returns errNoSnapshot if records are missing that a joining server would need. If
// the log has no snapshot yet, checkSnapshot makes sure that the topic of snapshots has a marker,
// from which [node.checkUnused] learns that the deployment has had a log.
func (n *node) checkSnapshot(a announcement) error {
	topic := n.topic("snapshots")
	partitions, err := n.client.Exists(topic)
	if err == nil && partitions == 0 {
		err = n.client.CreateLogs(topic)
	}
	end, err1 := n.client.End(topic, 0)
	first, err2 := n.reader.First()
	if err := cmp.Or(err, err1, err2); err != nil {
		return err
	}
	found := true
	if a.Key != "" {
		found, err = snapshot.Exists(n.snapshots, a.Location)
	} else if end == 0 {
		_, err = n.snapshots.Barrier()
	}
	if err == nil && (!found || first > a.Offset) {
		return errNoSnapshot
	}
	return err
}

// trim deletes what a snapshot replaces, after it has read the snapshot back.
func (n *node) trim(ctx context.Context, a announcement) error {
	err := n.checkSnapshot(a)
	log, err1 := n.reader.First()
	snapshots, err2 := n.snapshots.First()
	if err := cmp.Or(err, err1, err2); err != nil || log == a.Offset && snapshots == a.Start {
		return err
	}
	whole, err := snapshot.IsWhole(ctx, n.snapshots, a.Location)
	if !whole {
		return cmp.Or(err, errNoSnapshot)
	}
	return cmp.Or(n.reader.Delete(a.Offset), n.snapshots.Delete(a.Start))
}

func (l *leader) conclude(u upkeep) {
	n, k := l.n, &l.keeper
	switch k.busy = nil; {
	case u.err == errNoSnapshot:
		k.after = time.Now().Add(k.pause) // the first replacement is written at once
		k.pause = min(max(2*k.pause, n.patience), time.Hour)
		n.log.Error(u.err.Error())
		n.publish(func() { n.lost = n.term.Snapshot.id() })
	case u.err != nil && u.onlyChecked: // the next check follows soon
		n.log.Warn("the newest snapshot cannot be checked", "error", u.err)
	case u.err != nil:
		k.pause = min(max(2*k.pause, n.patience), time.Hour)
		k.after = time.Now().Add(k.pause)
		n.log.Warn("the log cannot be trimmed, and grows", "error", u.err, "retry", k.pause)
	case u.trimmed != "":
		k.trimmed, k.pause = u.trimmed, 0
	case !u.onlyChecked:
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
