// This file creates a data folder from an archive.

package storage

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/stateful-entities/sfc/backends/internal/archiver"
	"github.com/stateful-entities/sfc/backends/storage/internal/database"
	"github.com/stateful-entities/sfc/internal/base/folder"
	"github.com/stateful-entities/sfc/internal/base/progress"
	"github.com/stateful-entities/sfc/internal/data/archive"
	"github.com/stateful-entities/sfc/internal/data/backup"
	"github.com/stateful-entities/sfc/runner"
)

// RestoreArchive implements the command `sfc restore` for an archive. It creates the data folder dir completely or not at all, with
// its processes held.
func RestoreArchive(ctx context.Context, plan *archive.Plan, dir string, work *progress.Work) (r archive.Restored, err error) {
	work.Total(plan.Size())
	fill := func(db *database.DB) (err error) {
		if len(plan.Shards) == 0 {
			if r.Point, err = replay(ctx, plan, db, work); err != nil {
				return err
			}
			r.Doubts = plan.Doubts(r.Point)
		}
		work.Note("checking")
		found, err := contentsOf(db)
		if err != nil {
			return err
		}
		r.Program, r.Version = found.Program, found.Version
		undone, faults, err := plan.Undone(ctx, r.Point)
		r.Doubts = append(r.Doubts, faults...)
		if err == nil && len(undone) > 0 {
			r.Undone, err = findErased(db, undone)
			r.Unnamed = undone.Others(r.Undone, r.Time)
		}
		return cmp.Or(err, ctx.Err())
	}
	err = backup.Create(dir, func(folder string) error {
		if err := replayShards(ctx, plan.Shards, folder, work, &r); err != nil {
			return err
		}
		if err := database.With(folder, database.Options{Blocks: 8 << 20}, fill); err != nil {
			return err
		}
		return fileMarks{vfs.Default, folder}.setMark(HeldFile, true) // the original may still run, and a copy must not charge cards again
	})
	return r, err
}

// replayShards restores the shards of a mirror, if there are any, and joins them in the folder dir.
// It sets r.Point to the last commit of the first shard, because that shard has seen all erasures.
// It adds the doubts of all shards to r.Doubts.
func replayShards(ctx context.Context, plans []*archive.Plan, dir string, work *progress.Work, r *archive.Restored) error {
	for shard, plan := range slices.Backward(plans) {
		err := database.With(filepath.Join(dir, backup.ShardName(shard, len(plans))), database.Options{Blocks: 8 << 20}, func(db *database.DB) (err error) {
			r.Point, err = replay(ctx, plan, db, work)
			return err
		})
		if err != nil {
			return fmt.Errorf("shard %d: %w", shard, err)
		}
		for _, doubt := range plan.Doubts(r.Point) {
			r.Doubts = append(r.Doubts, fmt.Errorf("shard %d: %w", shard, doubt))
		}
	}
	work.Note("joining the shards")
	return JoinShards(dir)
}

// beginFromArchive does nothing if the data folder dir has a database. Otherwise, depending on the
// options of the archive, it may restore the archive to dir or refuse to use the empty folder.
func beginFromArchive(dir string, o Options) error {
	files, err := folder.Entries(filepath.Join(dir, Folder))
	isEmpty := len(files) == 0 && (err == nil || errors.Is(err, fs.ErrNotExist))
	if !isEmpty {
		return nil
	}
	ctx := context.Background()
	plan, err := o.Archiver.Begin(ctx)
	if plan == nil {
		return err
	}
	_ = os.Remove(filepath.Join(dir, Folder)) // If the database's folder exists, it is empty.
	log := o.Archiver.Log
	log.Info("the data folder is empty, so the archive is restored", "bytes", plan.Size())
	return install(dir, "", func(whole string) (holds bool, _ error) {
		work := progress.Start(io.Discard, "", nil)
		defer work.Stop()
		r, err := RestoreArchive(ctx, plan, whole, work)
		if err != nil {
			return false, fmt.Errorf("--restore-if-empty: archive %q: %w", o.Archiver.Location, err)
		}
		log.Info("the archive is restored", "to", r.Time.String(), "timeline", r.Timeline.String())
		for _, doubt := range r.Doubts {
			log.Warn(doubt.Error())
		}
		return !o.Archiver.Resumes, nil
	})
}

// replay fills an empty database, and returns its last commit.
func replay(ctx context.Context, plan *archive.Plan, db *database.DB, work *progress.Work) (archive.Point, error) {
	reached, err := plan.Replay(ctx, func(data []byte) error {
		var b pebble.Batch
		if err := b.SetRepr(data); err != nil {
			return err
		}
		return db.Commit(&b, pebble.NoSync)
	}, work.Add)
	if err != nil {
		return reached, err
	}
	return reached, archiver.Restored(db, reached, plan.Ends())
}

// findErased returns the erased entities that a database has, or that its history names, each with the time of its erasure.
func findErased(db pebble.Reader, erasures archive.Erasures) (map[string]archive.Time, error) {
	it, err := db.NewIter(&pebble.IterOptions{LowerBound: []byte{prefixEntity}, UpperBound: []byte{prefixHistory + 1}})
	if err != nil {
		return nil, err
	}
	found := map[string]archive.Time{}
	for ok := it.First(); ok; ok = it.Next() {
		for _, entity := range entitiesIn(it.Key(), it.Value()) {
			if erased := erasures.Find(entity); erased != 0 {
				found[entity] = erased
			}
		}
	}
	return found, it.Close()
}

// entitiesIn returns the entities that a key and its value may concern, as Type/key. It needs no program.
func entitiesIn(key, value []byte) (entities []string) {
	switch key[0] {
	case prefixEntity:
		ty, rest, _ := strings.Cut(string(key[1:]), "\x00")
		entities = append(entities, ty+"/"+rest)
		if number, err := keyText(&runner.EntityType{IntKey: true}, []byte(rest)); err == nil {
			entities = append(entities, ty+"/"+number)
		}
	case prefixHistory:
		if entry, err := decodeEntry(0, value); err == nil { // contentsOf has reported other entries
			ty, _, _ := strings.Cut(entry.Function, ".")
			entities = append(entry.Changed, ty+"/"+entry.Key)
			if entry.Err != nil {
				entities = append(entities, entry.Err.Entity)
			}
		}
	}
	return entities
}
