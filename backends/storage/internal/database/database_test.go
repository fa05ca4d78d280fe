// This file tests the life of a database: commits, backups, failures and closing.

package database

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/base/folder"
	"github.com/stateful-entities/sfc/internal/base/scratch"
)

func nothing(*DB) error { return nil }

// open opens a database until the end of the test, unless the test closes it.
func open(t *testing.T, dir string, o Options) *DB {
	db, err := Open(dir, o, nothing)
	require.NoError(t, err)
	t.Cleanup(func() {
		if db.inUse.Err() == nil {
			_ = db.Close() // the test may have made it fail
		}
	})
	return db
}

// batch returns a batch with n keys, which are numbered from first.
func batch(t *testing.T, db *DB, first, n int) *pebble.Batch {
	b := db.NewBatch()
	for i := range n {
		require.NoError(t, b.Set(fmt.Append(nil, "key ", first+i), bytes.Repeat([]byte("value"), 40), nil))
	}
	return b
}

func put(t *testing.T, db *DB, first, n int) {
	require.NoError(t, db.Commit(batch(t, db, first, n), pebble.Sync))
}

func count(db pebble.Reader) (keys int, err error) {
	it, err := db.NewIter(nil)
	if err != nil {
		return 0, err
	}
	for ok := it.First(); ok; ok = it.Next() {
		keys++
	}
	return keys, it.Close()
}

func size(t *testing.T, db *DB) int {
	keys, err := count(db)
	require.NoError(t, err)
	return keys
}

// check verifies a data folder, and counts its keys.
func check(dir string) (keys int, err error) {
	err = Check(dir, func(int64) {}, func(db pebble.Reader) (err error) {
		keys, err = count(db)
		return err
	}, func() error { return nil })
	return keys, err
}

func TestFolderHasOneUser(t *testing.T) {
	dir := t.TempDir()
	db := open(t, dir, Options{})
	require.ErrorIs(t, With(dir, Options{}, nothing), ErrInUse)
	require.ErrorIs(t, Read(dir, nil), ErrInUse)
	if folder.Locks {
		require.NoError(t, os.Remove(filepath.Join(dir, Folder, "LOCK")))
		require.ErrorIs(t, With(dir, Options{}, nothing), ErrInUse)
	}
	require.ErrorIs(t, Remove(dir), ErrInUse)
	require.NoError(t, db.Close())
	require.NoError(t, Remove(dir))
	require.NoError(t, Read(dir, nil), "there is nothing to read")
}

func TestFailedOpenReleasesTheFolder(t *testing.T) {
	refusal := errors.New("refused")
	o := Options{FS: vfs.NewMem()}
	require.ErrorIs(t, With("data", o, func(*DB) error { return refusal }), refusal)
	require.NoError(t, With("data", o, nothing))
	require.EqualError(t, With("data", o, func(db *DB) error { db.Fail(refusal); return nil }), "refused")
}

func TestClosedDatabaseRefusesCommitsAndBackups(t *testing.T) {
	db := open(t, "data", Options{FS: vfs.NewMem()})
	late := batch(t, db, 0, 1)
	require.NoError(t, db.Close())
	require.ErrorIs(t, db.Commit(late, pebble.Sync), ErrClosed)
	require.ErrorIs(t, db.Backup("copy"), ErrClosed)
	require.NoError(t, db.Context().Err())
}

func TestFailedDiskStopsTheDatabase(t *testing.T) {
	disk := vfs.NewCrashableMem()
	full := &errorfs.Toggle{Injector: errorfs.InjectorFunc(func(errorfs.Op) error { return syscall.ENOSPC })}
	db := open(t, "data", Options{FS: errorfs.Wrap(disk, full)})
	put(t, db, 0, 3)
	lost := batch(t, db, 3, 1)
	full.On()
	failure := db.Do(func() error { return db.Commit(lost, pebble.Sync) })
	require.ErrorContains(t, failure, "make room on the disk")
	db.Fail(errors.New("a later failure"))
	require.Equal(t, failure, context.Cause(db.Context()))
	require.Equal(t, failure, db.Backup("copy"))
	require.Equal(t, failure, db.Close())
	require.Equal(t, 3, size(t, open(t, "data", Options{FS: disk.CrashClone(vfs.CrashCloneCfg{})})))
}

func TestBackupLacksErasedKeys(t *testing.T) {
	disk := vfs.NewMem()
	db := open(t, "data", Options{FS: disk})
	put(t, db, 0, 1)
	put(t, db, 4711, 1)
	b := db.NewBatch()
	require.NoError(t, b.Delete([]byte("key 4711"), nil))
	require.NoError(t, b.Set([]byte(ErasedKey), nil, nil))
	require.NoError(t, db.Commit(b, pebble.Sync))
	require.NoError(t, db.Backup("copy"))
	names, err := disk.List("copy/db")
	require.NoError(t, err)
	for _, name := range names {
		text, err := readFile(disk, "copy/db/"+name, 1<<20)
		require.NoError(t, err)
		require.NotContains(t, string(text), "key 4711", name)
	}
	require.Equal(t, 1, size(t, open(t, "copy", Options{FS: disk})))
}

func TestCopiesOfAKilledServerAreRemoved(t *testing.T) {
	for _, prefix := range []string{".backup-", ".snapshot-", ".join-"} {
		dir := t.TempDir()
		running, err := scratch.New(dir, prefix)
		require.NoError(t, err)
		left := filepath.Join(dir, prefix+"killed")
		require.NoError(t, os.CopyFS(left, os.DirFS(running.Path)))
		require.NoError(t, With(dir, Options{}, nothing))
		require.NoDirExists(t, left)
		require.DirExists(t, running.Path, "it belongs to a process that runs")
		require.NoError(t, running.Remove())
	}
}
