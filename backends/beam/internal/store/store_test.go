// This file tests stores on disks that fail.

package store

import (
	"fmt"
	"log/slog"
	"math"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/testing/sample"
	"github.com/stateful-entities/sfc/runner/txn"
)

func cache(t *testing.T) *Cache {
	c := NewCache(4<<20, 1)
	t.Cleanup(c.Close)
	return c
}

func opened(t *testing.T, root string) *Store {
	s, err := Open(root, 1, cache(t), slog.New(slog.DiscardHandler))
	require.NoError(t, err)
	return s
}

func checkpointOf(t *testing.T, s *Store) string {
	text, err := s.Checkpoint()
	require.NoError(t, err)
	return string(text)
}

// add writes answer number i, and the number of answers as the checkpoint.
func add(s *Store, i int) error {
	c := Cell{txn.Cell{Value: make([]byte, 50_000)}, int64(i)}
	return s.Write(map[string]Change{fmt.Sprint("/", i): {After: c}}, []byte(strconv.Itoa(i+1)))
}

func TestPowerLossKeepsWholeWrites(t *testing.T) {
	fs := vfs.NewCrashableMem()
	s, err := open(fs, nil, cache(t))
	require.NoError(t, err)
	random, kept := sample.Rand(t, 0), 0
	for i := range 40 {
		require.NoError(t, add(s, i))
		after, err := open(fs.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: 50, RNG: random}), nil, cache(t))
		require.NoError(t, err)
		kept, _ = strconv.Atoi(checkpointOf(t, after))
		names, err := after.Due(Answers, math.MaxInt64, 100)
		require.NoError(t, err)
		require.Len(t, names, kept)
		require.NoError(t, after.Close())
	}
	require.Positive(t, kept)
	require.NoError(t, s.Close())
}

func TestFullDiskIsAnError(t *testing.T) {
	for _, file := range []string{".sst", "MANIFEST"} {
		var full atomic.Bool
		s, err := open(errorfs.Wrap(vfs.NewMem(), errorfs.InjectorFunc(func(op errorfs.Op) error {
			if full.Load() && op.Kind == errorfs.OpFileWrite && strings.Contains(op.Path, file) {
				return syscall.ENOSPC
			}
			return nil
		})), nil, cache(t))
		require.NoError(t, err)
		for i := 0; i < 100 && err == nil; i++ {
			full.Store(i > 20)
			err = add(s, i)
		}
		require.ErrorContains(t, err, "free space")
		time.Sleep(50 * time.Millisecond) // Pebble tries again meanwhile
		require.NoError(t, s.Close())
	}
}

func TestDamagedStoreIsDeleted(t *testing.T) {
	for _, pattern := range []string{"*.sst", "MANIFEST-*"} {
		root := t.TempDir()
		s := opened(t, root)
		require.NoError(t, add(s, 0))
		require.NoError(t, s.Close())
		files, err := filepath.Glob(filepath.Join(root, "*", pattern))
		require.NoError(t, err)
		for _, file := range files {
			text, err := os.ReadFile(file)
			require.NoError(t, err)
			text[20]++
			require.NoError(t, os.WriteFile(file, text, 0o600))
		}
		s = opened(t, root)
		c, _ := s.Get("/0") // the damage may show only now
		require.Zero(t, c)
		require.NoError(t, s.Close())
		s = opened(t, root)
		require.Empty(t, checkpointOf(t, s))
		require.Len(t, copies(root, 1), 1)
		require.NoError(t, s.Close())
	}
}

func TestFoldersInUse(t *testing.T) {
	root := t.TempDir()
	frozen, next := opened(t, root), opened(t, root)
	require.NoError(t, add(next, 0))
	require.NoError(t, next.Close())
	require.NoError(t, Sweep(root, time.Now().Add(-time.Hour)))
	next = opened(t, root)
	require.Equal(t, "1", checkpointOf(t, next))
	require.NoError(t, frozen.Close())
	require.NoError(t, Sweep(root, time.Now().Add(time.Hour)))
	require.Equal(t, []string{next.folder.Name()}, copies(root, 1))
	require.NoError(t, next.Close())
}

// The sample must never change.
func TestVersion1(t *testing.T) {
	const at7 = "\x00\x00\x00\x00\x00\x00\x00\x07"
	stored := map[string]string{
		"v":    "cells v1\n{}",
		"cA/a": at7 + "\x00\x00\x00\x01\x00\x00\x00\x00",
		"c/r":  at7 + "\x00\x00\x00\x03\x00\x00\x00\x05okused", "a" + at7 + "/r": "",
		"c/s": at7 + "\x00\x00\x00\x00\x00\x00\x00\x05used", "t" + at7 + "/s": "",
	}
	changes := map[string]Change{
		"A/a": {After: Cell{txn.Cell{Value: []byte{}}, 7}},
		"/r":  {After: Cell{txn.Cell{Value: []byte("ok"), Log: []byte("used")}, 7}},
		"/s":  {After: Cell{txn.Cell{Log: []byte("used")}, 7}},
	}
	root := t.TempDir()
	s := opened(t, root)
	write := func() map[string]string {
		require.NoError(t, s.Write(changes, []byte("{}")))
		all := map[string]string{}
		for first := range byte(255) {
			require.NoError(t, s.scan([]byte{first}, func(k, v []byte) bool { all[string(k)] = string(v); return true }))
		}
		return all
	}
	require.Equal(t, stored, write())
	for name, change := range changes {
		c, err := s.Get(name)
		require.NoError(t, err)
		require.Equal(t, change.After, c)
		changes[name] = Change{Before: c}
	}
	require.Len(t, write(), 1, "deleted cells leave nothing")

	require.NoError(t, s.db.Set([]byte("v"), []byte("cells v2\n{}"), pebble.NoSync))
	require.NoError(t, s.Close())
	s = opened(t, root)
	require.Empty(t, checkpointOf(t, s), "another version is rebuilt")
	require.NoError(t, s.Close())
}

func TestExpiredCellsLeaveTheDisk(t *testing.T) {
	sample.Slow(t, "it writes 100 MB")
	const rounds, each, alive, size = 500, 200, 10, 1000
	s, random := opened(t, ""), sample.Rand(t, 0)
	for round := range int64(rounds) {
		changes := map[string]Change{}
		names, err := s.Due(Answers, round-alive, 2*each)
		require.NoError(t, err)
		for _, name := range names {
			c, err := s.Get(name)
			require.NoError(t, err)
			changes[name] = Change{Before: c}
		}
		for i := range each {
			value := make([]byte, size)
			for i := range value {
				value[i] = byte(random.Uint32())
			}
			changes[fmt.Sprintf("/%04d-%d", round, i)] = Change{After: Cell{txn.Cell{Value: value}, round}}
		}
		require.NoError(t, s.Write(changes, nil))
	}
	require.Eventually(t, func() bool { return s.db.Metrics().DiskSpaceUsage() < 5*alive*each*size }, time.Minute, 10*time.Millisecond)
	require.NoError(t, s.Close())
}
