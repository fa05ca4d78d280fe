// This file creates a data folder from a backup, for the program that is about to use it.

package storage

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/stateful-entities/sfc/backends/internal/archiver"
	"github.com/stateful-entities/sfc/backends/internal/lane"
	"github.com/stateful-entities/sfc/backends/storage/internal/database"
	"github.com/stateful-entities/sfc/internal/base/progress"
	"github.com/stateful-entities/sfc/internal/base/scratch"
	"github.com/stateful-entities/sfc/internal/data/archive"
	"github.com/stateful-entities/sfc/internal/data/backup"
	"github.com/stateful-entities/sfc/runner"
)

// Names of files in a data folder.
const (
	RestoredFile = "restored"    // has the checksum of the backup that the folder was made from
	MirrorFile   = "is-a-mirror" // says that the folder only follows another engine, and may be out of date
)

// CheckOwner returns an error if a data folder has no data of the target native, but that of another one.
func CheckOwner(dir string) error {
	has := func(name string) bool {
		_, err := os.Stat(filepath.Join(dir, name))
		return err == nil
	}
	if has(MirrorFile) || !has(Folder) && (has("mirror") || len(shardsIn(dir)) > 0 || has("LOCK") || has("kafka")) {
		return fmt.Errorf("the data folder %q belongs to statefun or beam: to get its data, start its server and run `sfc backup` without --data", dir)
	}
	return nil
}

// shardsIn returns the folders of the shards of a mirror that a server has in its data folder.
func shardsIn(dir string) (found []string) {
	entries, _ := os.ReadDir(dir) // A missing folder has no shards.
	for _, e := range entries {
		if _, n := backup.ParseShardName(e.Name()); n > 0 {
			found = append(found, filepath.Join(dir, e.Name()))
		}
	}
	return found
}

// Restore creates the data folder dir from the backup in the file name, completely or not at all.
// It shows its progress on talk. text and o are as for [Open]. If the backup has processes or the
// program consumes topics, the processes and topics are held (paused) after the restore.
//
// Restore returns an error if the folder has entities or requests, or if the program cannot use a
// state in the backup. It does nothing if it has restored the same backup to the folder before, so
// a server can be restarted with the same arguments.
func Restore(name, dir string, p *runner.Program, text []byte, o Options, talk io.Writer) error {
	return RestoreShard(name, backup.AllShards, dir, p, text, o, talk)
}

// RestoreShard is like [Restore], but restores only one shard of a backup. It is meant only for the
// mirrors in the servers that sfc generates.
func RestoreShard(name string, shard int, dir string, p *runner.Program, text []byte, o Options, talk io.Writer) error {
	sum, err := backup.Sum(name)
	if err != nil {
		return err
	}
	before, _ := os.ReadFile(filepath.Join(dir, RestoredFile)) // a new folder has no such file
	if _, err := os.Stat(filepath.Join(dir, Folder)); err == nil && string(before) == sum {
		return nil
	}
	if err := refuseReplicated(dir); err != nil {
		return fmt.Errorf("data folder %q: %w", dir, err)
	}
	if err := removeIfEmpty(dir); err != nil {
		return err
	}
	return install(dir, sum, func(whole string) (bool, error) {
		found, err := extract(name, shard, whole, p, text, o, talk)
		// Hold the processes and topics, because the original deployment may still be running. A copy
		// must not repeat outside calls, such as charging a card, nor take Kafka partitions away from the
		// original.
		return found.Processes || lane.Consumes(p), err
	})
}

// install calls create to fill a temporary data folder, and moves its database into the data folder
// dir, completely or not at all. create reports whether the processes are to be held. sum is the
// checksum of the backup, or "" for an archive.
func install(dir, sum string, create func(whole string) (holds bool, _ error)) error {
	const prefix = ".restore-"
	scratch.Clean(dir, prefix)
	if err := os.MkdirAll(dir, 0o750); err != nil {
		return err
	}
	half, err := scratch.New(dir, prefix)
	if err != nil {
		return err
	}
	defer func() { _ = half.Remove() }() // the next restore removes what is left
	whole := filepath.Join(half.Path, "data")
	holds, err := create(whole)
	if err == nil && holds {
		err = os.WriteFile(filepath.Join(dir, HeldFile), nil, 0o600)
	}
	if err == nil {
		// An existing spool belongs to a database that is gone.
		err = os.RemoveAll(filepath.Join(dir, archiver.SpoolFolder))
	}
	if err == nil {
		err = errors.Join(os.WriteFile(filepath.Join(dir, RestoredFile), []byte(sum), 0o600), database.SyncFolder(vfs.Default, dir))
	}
	if err != nil {
		return err
	}
	return errors.Join(os.Rename(filepath.Join(whole, Folder), filepath.Join(dir, Folder)), database.SyncFolder(vfs.Default, dir))
}

// marksOf returns the marks that a restore has left in the data folder dir.
func marksOf(dir string) archiver.Marks {
	var marks archiver.Marks
	if info, err := os.Stat(filepath.Join(dir, HeldFile)); err == nil {
		marks.IsHeld, marks.At = true, archive.Time(info.ModTime().UnixNano())
	}
	if info, err := os.Stat(filepath.Join(dir, RestoredFile)); err == nil {
		// If the checksum cannot be read, the only effect is that the folder seems older.
		sum, _ := os.ReadFile(filepath.Join(dir, RestoredFile))
		marks.Backup, marks.At = string(sum), archive.Time(info.ModTime().UnixNano())
	}
	return marks
}

// removeIfEmpty removes the database in a data folder, if there is one. It returns an error unless that is empty.
func removeIfEmpty(dir string) error {
	if _, err := os.Stat(filepath.Join(dir, Folder)); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	err := Check(dir, nil, func(c *Contents) error {
		if c.Position > 0 || c.Entities > 0 {
			return errors.New("it has entities or requests: restore to a new folder, or add --fresh to `sfc run` if you give no --data")
		}
		return nil
	})
	if err != nil {
		return err
	}
	return Remove(dir)
}

// extract creates a data folder from the backup in the file name, and checks it.
func extract(name string, shard int, dir string, p *runner.Program, text []byte, o Options, talk io.Writer) (found Summary, err error) {
	err = unpack(name, shard, dir, p, talk, func(folder string) (err error) {
		found, err = checkBackup(folder, p, text, o)
		return err
	})
	return found, err
}

// unpack creates a data folder from a backup of the program p in the file name, unless check returns an error for it.
func unpack(name string, shard int, dir string, p *runner.Program, talk io.Writer, check func(folder string) error) error {
	file, err := os.Open(name)
	if err != nil {
		return err
	}
	defer func() { _ = file.Close() }() // it is only read
	work := progress.Start(talk, "reading the backup "+name, progress.Bytes)
	defer work.Stop()
	seen := func(l *backup.List) { work.Total(l.Size()) }
	from := io.TeeReader(file, work)
	// Read the file directly, so that the other shards can be skipped by seeking.
	if shard != backup.AllShards {
		from = file
	}
	return backup.RestoreShard(from, shard, dir, seen, func(folder string, l *backup.List) error {
		switch {
		case !l.IsPortable():
			return fmt.Errorf("the backup is of the target %q, which has its own format", l.Target)
		case l.Program != p.ID:
			return fmt.Errorf("the backup is of the program %q, not of %q", l.Program, p.ID)
		}
		work.Note("checking")
		if err := JoinShards(folder); err != nil {
			return err
		}
		return check(folder)
	})
}

// checkBackup returns an error unless the program can read and write all states in a restored folder.
func checkBackup(dir string, p *runner.Program, text []byte, o Options) (Summary, error) {
	if err := Check(dir, nil, func(*Contents) error { return nil }); err != nil {
		return Summary{}, err
	}
	e, err := Open(dir, p, text, Options{Hold: true, Passive: true, AcceptLoss: o.AcceptLoss, Log: o.Log, Clock: o.Clock, Horizon: o.Horizon, Blocks: 1 << 20})
	if err != nil {
		return Summary{}, errors.Unwrap(err) // without the name of the temporary folder
	}
	limit := o.Limits.OrDefault().State
	err = e.EachState(context.Background(), func(w Write) error {
		if len(w.State) > limit {
			return fmt.Errorf("the state of %s/%s has %d bytes, and this server allows %d: raise limits.state in sfc.yaml if the target permits it, or shrink the state and make another backup",
				w.Type.Name, w.Key, len(w.State), limit)
		}
		return nil
	})
	found, failed := e.Summary(context.Background())
	return found, errors.Join(err, failed, e.Close())
}
