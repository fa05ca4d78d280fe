// This file divides a backup among the shards of a deployment, which may have a different number of
// shards than the backup. Besides the shards that the server keeps, its disk holds only one shard
// of the backup and one of the deployment at a time.

package mirror

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math/big"
	"os"
	"path/filepath"
	"time"

	"github.com/stateful-entities/sfc/backends/internal/cluster/leader"
	"github.com/stateful-entities/sfc/backends/internal/mirrordb"
	"github.com/stateful-entities/sfc/backends/process"
	"github.com/stateful-entities/sfc/backends/storage"
	"github.com/stateful-entities/sfc/internal/data/backup"
	"github.com/stateful-entities/sfc/internal/workflow/track"
	"github.com/stateful-entities/sfc/runner/txn"
)

// A source is a backup that is being restored.
type source struct {
	m         *Mirror
	name, sum string // the name of the backup file, and its checksum
	shards    int
	dir       string // for temporary folders
	talk      io.Writer

	trimmed uint64 // number of requests that were trimmed from the histories of its shards
	// lastProcess is the highest count of processes among the backup's shards. The counts can differ,
	// because a shard stores its count only when it commits changes of its own.
	lastProcess uint64
	wakes       []wakeInShard

	isChecked bool  // check has run, so the messages about each shard have been shown
	loaded    int64 // number of values that were loaded into the engine

	db     *storage.Engine // the shard that was extracted last, or nil
	number int             // of that shard
}

// A wakeInShard is a wake in the backup, with the shard of the deployment to which it will belong.
type wakeInShard struct {
	leader.Offer
	shard int
}

func (b *source) extracted() string { return filepath.Join(b.dir, "extracted") }

// open returns a shard of the backup, which is valid until the next call.
func (b *source) open(shard int) (_ *storage.Engine, err error) {
	if b.db != nil && b.number == shard {
		return b.db, nil
	}
	b.close()
	if err := os.RemoveAll(b.extracted()); err != nil {
		return nil, err
	}
	o, which := b.m.storageOptions(), shard
	o.AcceptLoss = b.m.o.AcceptLoss
	if b.shards == 1 {
		which = backup.AllShards
	}
	talk := b.talk
	if b.isChecked {
		o.Log, talk = slog.New(slog.DiscardHandler), io.Discard
	}
	if err := storage.RestoreShard(b.name, which, b.extracted(), b.m.o.Program, b.m.o.IR, o, talk); err != nil {
		return nil, err
	}
	b.number = shard
	b.db, err = storage.Open(b.extracted(), b.m.o.Program, b.m.o.IR, b.m.storageOptions())
	return b.db, err
}

func (b *source) close() {
	if b.db != nil {
		_ = b.db.Close() // If Close fails, so do all later uses of the folder.
		b.db = nil
	}
}

// check returns an error if the program cannot use the backup, and otherwise the summary of all
// shards.
func (b *source) check(ctx context.Context) (all storage.Summary, _ error) {
	// Go backwards, so that shard 0, which the restore needs next, stays extracted.
	for shard := b.shards - 1; shard >= 0; shard-- {
		db, err := b.open(shard)
		if err != nil {
			return all, err
		}
		found, unsummed := db.Summary(ctx)
		lastProcess, trimmed, uncounted := storage.ForMirror(db).Counts()
		unfit := b.eachProcess(ctx, db, func(p *process.Process, _ []byte) error {
			if wake, isWake := leader.WakeOf(b.m.o.Program, p); isWake {
				b.wakes = append(b.wakes, wakeInShard{wake, shardOf("", p.Address, b.m.o.Shards)})
			}
			return nil
		})
		if err := errors.Join(unsummed, uncounted, unfit); err != nil {
			return all, err
		}
		b.trimmed, b.lastProcess = b.trimmed+trimmed, max(b.lastProcess, lastProcess)
		all.Processes = all.Processes || found.Processes
		if found.Clock.After(all.Clock) {
			all.Clock = found.Clock
		}
		if found.Forgotten.After(all.Forgotten) {
			all.Forgotten = found.Forgotten
		}
	}
	b.isChecked = true
	return all, nil
}

// wakesOutside returns the due times, by token, of the wakes that will belong to shards other than
// the given one.
func (b *source) wakesOutside(shard int) map[string]time.Time {
	wakes := map[string]time.Time{}
	for _, w := range b.wakes {
		first, isKnown := wakes[w.Token]
		if w.shard != shard && (!isKnown || w.Due.Before(first)) {
			wakes[w.Token] = w.Due
		}
	}
	return wakes
}

// addressOf returns the address that a process of the backup gets. In a backup of several shards it
// keeps its address, and with that its shard.
func (b *source) addressOf(p *process.Process) string {
	switch {
	case p.Track.Called != "":
		return track.Address(p.Track.Request)
	case b.shards > 1:
		return p.Address
	}
	return txn.ProcessKey(fmt.Sprint(b.sum, " ", p.ID), 0)
}

// folderOf returns the folder that gather creates for a shard.
func (b *source) folderOf(shard int) string { return filepath.Join(b.dir, fmt.Sprint("share-", shard)) }

// gather returns a new data folder with the share of one of the deployment's shards.
func (b *source) gather(shard int) (dir string, _ error) {
	dir, n := b.folderOf(shard), b.m.o.Shards
	if n == b.shards {
		if _, err := b.open(shard); err != nil {
			return "", err
		}
		b.close()
		return dir, os.Rename(b.extracted(), dir)
	}
	// A key's shard in the backup and its shard in the deployment are both remainders of the key's
	// hash, so they are equal modulo the greatest common divisor of the two shard counts. For example,
	// with 4 shards in the backup and 6 in the deployment, shard 3 only gets keys from the shards 1
	// and 3.
	divisor := int(new(big.Int).GCD(nil, nil, big.NewInt(int64(n)), big.NewInt(int64(b.shards))).Int64())
	for from := shard % divisor; from < b.shards; from += divisor {
		db, err := b.open(from)
		if err != nil {
			return "", err
		}
		share := b.share(from, shard)
		share.IsLast = from+divisor >= b.shards
		if err := storage.ForMirror(db).CopyTo(dir, share); err != nil {
			return "", err
		}
	}
	return dir, os.WriteFile(filepath.Join(dir, storage.RestoredFile), []byte(b.sum), 0o600)
}

// share returns the part of the backup's shard from that goes to the given shard of the deployment.
func (b *source) share(from, shard int) mirrordb.Share {
	n := b.m.o.Shards
	// Round up, because the sum of the shards' positions must not shrink.
	x := mirrordb.Share{Trimmed: (b.trimmed + uint64(n) - 1) / uint64(n)}
	x.Has = func(ty, key string) bool { return shardOf(ty, key, n) == shard }
	x.HasProcess = func(p *process.Process) bool {
		if address := b.addressOf(p); address != "" {
			return x.Has("", address)
		}
		return from%n == shard // The process has ended, and any one shard can keep it.
	}
	return x
}
