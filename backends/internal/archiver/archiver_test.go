// This file tests the archive of a single server.

package archiver_test

import (
	"archive/zip"
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/golang/snappy"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/gateway/gatewaytest"
	"github.com/stateful-entities/sfc/backends/internal/archiver"
	"github.com/stateful-entities/sfc/backends/internal/archiver/archivetest"
	"github.com/stateful-entities/sfc/backends/storage"
	"github.com/stateful-entities/sfc/internal/data/archive"
	"github.com/stateful-entities/sfc/internal/testing/sample"
)

type server struct {
	*storage.Engine
	*archiver.Archiver
	t   *testing.T
	dir string
}

// start starts a server whose data has Counter/1. An empty dir means a new folder.
func start(t *testing.T, dir string, a *archiver.Archiver) server {
	dir = cmp.Or(dir, t.TempDir())
	e, err := storage.Open(dir, gatewaytest.Program(), gatewaytest.Text(), storage.Options{Archiver: a})
	require.NoError(t, err)
	t.Cleanup(func() { assert.NoError(t, e.Close()) })
	s := server{e, a, t, dir}
	s.call("create", "NewCounter", "", "[1]")
	return s
}

func (s server) call(id, function, key, body string) string {
	r, err := s.NewRequest(id, function, key, []byte(body))
	require.NoError(s.t, err)
	return string(s.Call(context.Background(), r).Result)
}

// bump increments the counter n times, and returns a time after that.
func (s server) bump(n int) archive.Time {
	for range n {
		require.NotEmpty(s.t, s.call("", "Counter.Bump", "1", ""))
	}
	return archive.Now()
}

func (s server) stop() { require.NoError(s.t, s.Close()) }

// count returns the value of the counter in a restored state.
func count(t *testing.T, a *archivetest.Archive, at archive.Time, timeline archive.ID) int {
	t.Helper()
	n, err := strconv.Atoi(a.Call(at, timeline, "", "Counter.Bump", "1"))
	require.NoError(t, err)
	return n - 1
}

func refused(t *testing.T, a *archivetest.Archive, at archive.Time, why string) error {
	t.Helper()
	dir, _, err := a.Restore(at, 0)
	require.ErrorContains(t, err, why)
	left, _ := os.ReadDir(dir)
	require.Empty(t, left)
	return err
}

func awaitBases(t *testing.T, a *archivetest.Archive, n int) {
	require.Eventually(t, func() bool { return len(a.Files("base-*")) >= n }, time.Minute, time.Millisecond)
}

// begin returns an archive with a base, and its server.
func begin(t *testing.T, change ...func(*archiver.Archiver)) (*archivetest.Archive, server) {
	t.Parallel()
	a := archivetest.New(t)
	x := a.Archiver()
	for _, f := range change {
		f(x)
	}
	s := start(t, "", x)
	a.Await(x)
	return a, s
}

func TestRestartsAndOutagesNeedNoBase(t *testing.T) {
	a, s := begin(t)
	random := sample.Rand(t, 0)
	var times []archive.Time
	for range 60 {
		times = append(times, s.bump(1))
		switch random.IntN(8) {
		case 0:
			a.Down.Store(!a.Down.Load())
		case 1:
			s.stop()
			s = start(t, s.dir, a.Archiver())
		}
	}
	require.Equal(t, "61", s.call("mine", "Counter.Bump", "1", ""))
	a.Down.Store(false)
	s.stop()
	require.Len(t, a.Files("base-*"), 1)
	require.NoError(t, a.Faults())
	for _, i := range random.Perm(len(times))[:10] {
		require.Equal(t, i+1, count(t, a, times[i], 0))
	}
	require.Equal(t, "61", a.Call(archive.Latest, 0, "mine", "Counter.Bump", "1"), "the id is restored")
	_ = refused(t, a, times[0].Add(-time.Hour), "the earliest time is")
}

func TestReadsUploadNothing(t *testing.T) {
	a, s := begin(t)
	s.call("", "NewAccount", "", `["ann",5]`)
	a.Await(s.Archiver)
	puts := a.Puts.Load()
	for range 3 {
		time.Sleep(110 * time.Millisecond) // so that the read stores the clock
		require.Equal(t, "5", s.call("", "Account.Balance", "ann", ""))
	}
	s.stop()
	require.Equal(t, puts, a.Puts.Load())
}

func TestLagOutlastsARestart(t *testing.T) {
	a, s := begin(t)
	a.Down.Store(true)
	committed := s.bump(1)
	s.stop()
	s = start(t, s.dir, a.Archiver())
	least := archive.Now().Sub(committed)
	lag, _ := s.Lag()
	require.Greater(t, lag, least)
}

func TestFullSpool(t *testing.T) {
	a, s := begin(t, func(x *archiver.Archiver) { x.Spool = 16 << 10 })
	before := s.bump(1)
	s.bump(1)
	a.Await(s.Archiver)
	a.Down.Store(true)
	during := s.bump(50)
	s.bump(200)
	lag, _ := s.Lag()
	require.Positive(t, lag)
	require.Eventually(t, func() bool {
		files, err := os.ReadDir(filepath.Join(s.dir, archiver.SpoolFolder))
		var size int64
		for _, f := range files {
			if info, err := f.Info(); err == nil {
				size += info.Size()
			}
		}
		return err == nil && size < 17<<10
	}, time.Minute, time.Millisecond)
	a.Down.Store(false)
	a.Await(s.Archiver)
	s.stop()
	require.NoError(t, a.Faults())
	require.Equal(t, 1, count(t, a, before, 0))
	require.Equal(t, 252, count(t, a, archive.Latest, 0))
	_ = refused(t, a, during, "were not archived: restore with --at")
}

func TestChangesBehindTheArchiver(t *testing.T) {
	spool := func(dir string) string { return filepath.Join(dir, archiver.SpoolFolder) }
	for name, c := range map[string]struct {
		change  func(t *testing.T, dir string)
		balance string
	}{
		"a server without the option": {func(t *testing.T, dir string) {
			s := start(t, dir, nil)
			s.call("", "Account.Deposit", "ann", "[2]")
			s.stop()
			files, _ := filepath.Glob(filepath.Join(spool(dir), "0*"))
			require.Empty(t, files)
		}, "7"},
		"a repair": {func(t *testing.T, dir string) { require.NoError(t, storage.WriteState(dir, "Account/ann", nil)) }, "NotFound"},
		"a power failure": {func(t *testing.T, dir string) {
			files, _ := filepath.Glob(filepath.Join(spool(dir), "0*"))
			require.NoError(t, os.Truncate(files[len(files)-1], 50))
		}, "5"},
		"a spool that cannot be written": {func(t *testing.T, dir string) {
			require.NoError(t, errors.Join(os.RemoveAll(spool(dir)), os.WriteFile(spool(dir), nil, 0o600)))
		}, "5"},
	} {
		t.Run(name, func(t *testing.T) {
			a, s := begin(t)
			a.Down.Store(true)
			s.call("", "NewAccount", "", `["ann",5]`)
			s.stop()
			c.change(t, s.dir)
			a.Down.Store(false)
			s = start(t, s.dir, a.Archiver())
			a.Await(s.Archiver)
			s.stop()
			require.Equal(t, c.balance, a.Call(archive.Latest, 0, "", "Account.Balance", "ann"))
			require.NoError(t, a.Faults())
		})
	}
}

func TestEachFaultIsNamed(t *testing.T) {
	t.Parallel()
	a, s := archivetest.New(t), start(t, "", nil)
	s.stop()
	e, err := storage.Open(s.dir, gatewaytest.Program(), gatewaytest.Text(), storage.Options{Passive: true})
	require.NoError(t, err)
	large := storage.Write{Type: gatewaytest.Program().Types[0], Key: "fills a part", State: make([]byte, 4<<20)}
	require.NoError(t, errors.Join(e.Apply(storage.Update{Writes: []storage.Write{large}}), e.Close()))
	for range 2 {
		s.stop()
		s = start(t, s.dir, a.Archiver())
		for range 2 {
			a.Await(s.Archiver)
			s.bump(1)
		}
	}
	s.stop()
	require.NotEmpty(t, a.Files("part-*"))
	named := map[string]int{}
	last := slices.MaxFunc(a.Files("commits-*"), byName)
	for _, file := range a.Files("*") {
		whole, err := os.ReadFile(file)
		require.NoError(t, err)
		kind, _, _ := strings.Cut(filepath.Base(file), "-")
		name := filepath.Base(filepath.Dir(file)) + "/" + filepath.Base(file)
		check := func(says string) {
			_, _, err := a.Restore(archive.Latest, 0)
			if err == nil {
				require.Equal(t, 4, count(t, a, archive.Latest, 0), "the restore does not need %s", name)
				return
			}
			named[kind]++
			require.ErrorContains(t, err, says)
			require.ErrorContains(t, a.Faults(), says)
		}
		flipped := slices.Clone(whole)
		flipped[len(flipped)-5] ^= 1
		require.NoError(t, os.WriteFile(file, flipped, 0o600))
		require.ErrorContains(t, a.Faults(), name)
		check(name + `" is damaged`)
		if file != last { // that cannot be told from a lost machine
			require.NoError(t, os.Remove(file))
			check("/" + kind)
		}
		require.NoError(t, os.WriteFile(file, whole, 0o600))
	}
	require.ElementsMatch(t, []string{"base", "commits", "part", "timeline"}, slices.Collect(maps.Keys(named)))
}

func TestFork(t *testing.T) {
	a, original := begin(t)
	good := original.bump(2)
	bad := original.bump(10)
	a.Await(original.Archiver)
	dir, _, err := a.Restore(good, 0)
	require.NoError(t, err)
	restored := start(t, dir, a.Archiver())
	for range 3 {
		original.bump(1)
		restored.bump(1)
	}
	_, err = restored.Erase(t.Context(), gatewaytest.Program().Types[0], "forces a base")
	require.NoError(t, err)
	awaitBases(t, a, 2)
	original.stop()
	restored.stop()
	_ = refused(t, a, archive.Latest, "choose one with --timeline")
	heads := a.Catalog().Heads(archive.Latest)
	for _, head := range heads {
		require.NotZero(t, a.Catalog().Coverage(head.ID).Rival, "each must show that it is alive")
	}
	require.Equal(t, 15, count(t, a, archive.Latest, heads[0].ID))
	require.Equal(t, 5, count(t, a, archive.Latest, heads[1].ID))
	require.Equal(t, 12, count(t, a, bad, 0), "there was one history then")
	require.Equal(t, 2, count(t, a, bad, heads[1].ID))
	require.NoError(t, a.Faults())

	week := restored.Retention
	require.NoError(t, a.Catalog().Prune(t.Context(), heads[1].ID, bad.Add(week)))
	require.Equal(t, 15, count(t, a, archive.Latest, heads[0].ID))
	require.NoError(t, a.Catalog().Prune(t.Context(), heads[1].ID, archive.Now().Add(week)))
	require.Equal(t, 5, count(t, a, archive.Latest, 0), "the abandoned history has expired")
	require.NoDirExists(t, filepath.Join(a.Dir, heads[0].ID.String()))
	require.NoError(t, a.Faults())
}

func TestALostMachineIsNoFork(t *testing.T) {
	a, s := begin(t)
	s.bump(2)
	a.Await(s.Archiver)
	a.Down.Store(true)
	s.bump(10)
	s.stop()
	a.Down.Store(false)
	dir, _, err := a.Restore(archive.Latest, 0)
	require.NoError(t, err)
	s = start(t, dir, a.Archiver())
	s.bump(1)
	a.Await(s.Archiver)
	require.Equal(t, 3, count(t, a, archive.Latest, 0))
}

func TestAnEmptyServerDeletesNoOtherData(t *testing.T) {
	a, s := begin(t)
	s.bump(2)
	s.stop()
	x := a.Archiver()
	x.Unchecked = true
	s = start(t, "", x)
	a.Await(s.Archiver)
	s.stop()
	require.Contains(t, a.Findings(), "the data of different folders")
	heads := a.Catalog().Heads(archive.Latest)
	require.NoError(t, a.Catalog().Prune(t.Context(), heads[1].ID, archive.Now().Add(100*s.Retention)))
	_ = refused(t, a, archive.Latest, "different histories")
	require.Equal(t, 2, count(t, a, archive.Latest, heads[0].ID))
	require.Equal(t, 0, count(t, a, archive.Latest, heads[1].ID))
}

func TestRetentionAndHealing(t *testing.T) {
	a, s := begin(t, func(x *archiver.Archiver) { x.Retention = 300 * time.Millisecond })
	s.bump(5)
	a.Await(s.Archiver)
	minimal := func() bool {
		return len(a.Files("*")) == 2 && len(a.Files("base-*")) == 1 && len(a.Files("timeline")) == 1
	}
	require.Eventually(t, minimal, time.Minute, time.Millisecond)
	require.NoError(t, os.RemoveAll(filepath.Dir(a.Files("timeline")[0])))
	require.Eventually(t, func() bool { return a.Findings() != "" }, time.Minute, time.Millisecond)
	a.Accept()
	require.Eventually(t, minimal, time.Minute, time.Millisecond)
	s.stop()
	require.Equal(t, 5, count(t, a, archive.Latest, 0))
}

func TestErasure(t *testing.T) {
	a, s := begin(t)
	const owner = "ann@example.com"
	unborn := s.bump(1)
	s.call("", "NewAccount", "", `["`+owner+`",5]`)
	s.call("", "NewCounter", "", "[-7]")
	alive := archive.Now()
	s.bump(1)
	s.stop()
	require.NoError(t, errors.Join(storage.WriteState(s.dir, "Account/"+owner, nil), storage.WriteState(s.dir, "Counter/-7", nil)))
	s = start(t, s.dir, a.Archiver())
	a.Await(s.Archiver)
	deleted := s.bump(1)
	for i, key := range []string{owner, "-7"} {
		bases := len(a.Files("base-*"))
		_, err := s.Erase(t.Context(), gatewaytest.Program().Types[i], key)
		require.NoError(t, err)
		awaitBases(t, a, bases+1)
	}
	s.stop()
	both := "[Account/" + owner + " Counter/-7] 0"
	for at, want := range map[archive.Time]string{unborn: "[] 2", alive: both, deleted: both, archive.Latest: "[] 0"} {
		_, r, err := a.Restore(at, 0)
		require.NoError(t, err)
		require.Equal(t, want, fmt.Sprint(slices.Sorted(maps.Keys(r.Undone)), len(r.Unnamed)))
	}
	require.NoError(t, os.Remove(a.Files("erasure-*")[0]))
	_, r, err := a.Restore(alive, 0)
	require.NoError(t, err)
	require.Contains(t, fmt.Sprint(r.Doubts), `/erasure-*" is missing`)
	require.ErrorContains(t, a.Faults(), `/erasure-*" is missing`)
	mentions := func(file string) bool {
		data, err := os.ReadFile(file)
		require.NoError(t, err)
		data, err = snappy.Decode(nil, data[len("sfc-archive/v1\n"):len(data)-4])
		require.NoError(t, err)
		return bytes.Contains(data, []byte(owner))
	}
	require.True(t, slices.ContainsFunc(a.Files("*"), mentions))
	c := a.Catalog()
	require.NoError(t, c.Prune(t.Context(), c.Heads(archive.Latest)[0].ID, archive.Now().Add(s.Retention)))
	require.False(t, slices.ContainsFunc(a.Files("*"), mentions))
	require.Empty(t, a.Files("erasure-*"))
	require.Equal(t, 3, count(t, a, archive.Latest, 0))
}

func TestATimeWithoutTheArchiveIsRefused(t *testing.T) {
	a, s := begin(t)
	s.stop()
	s = start(t, s.dir, nil)
	during := s.bump(1)
	s.stop()
	s = start(t, s.dir, a.Archiver())
	a.Await(s.Archiver)
	_ = refused(t, a, during, "the data was changed without the archive")
}

func TestACopyLeavesAnIdleOriginalAlone(t *testing.T) {
	a, original := begin(t)
	original.bump(3)
	a.Await(original.Archiver)
	dir, r, err := a.Restore(archive.Latest, 0)
	require.NoError(t, err)
	hasty := a.Archiver()
	hasty.Retention = 100 * time.Millisecond
	s := start(t, dir, hasty)
	s.bump(1)
	awaitBases(t, a, 2)
	s.stop()
	_, copied, err := a.Restore(archive.Latest, 0)
	require.NoError(t, err)
	require.Contains(t, fmt.Sprint(copied.Doubts), "this is the history of a copy")
	require.NoError(t, a.Catalog().Prune(t.Context(), copied.Timeline, archive.Now().Add(time.Hour)))
	original.bump(5)
	original.stop()
	require.Equal(t, 8, count(t, a, archive.Latest, r.Timeline))
}

func TestADamagedBaseReplacesNoOther(t *testing.T) {
	a, s := begin(t)
	s.bump(2)
	_, err := s.Erase(t.Context(), gatewaytest.Program().Types[0], "forces a base")
	require.NoError(t, err)
	awaitBases(t, a, 2)
	s.stop()
	require.NoError(t, os.Truncate(a.Files("base-*")[1], 0))
	c := a.Catalog()
	require.ErrorContains(t, c.Prune(t.Context(), c.Timelines[0].ID, archive.Now().Add(s.Retention)), "is damaged")
	require.NoError(t, os.Remove(a.Files("base-*")[1]))
	require.Equal(t, 2, count(t, a, archive.Latest, 0))
}

// unpack returns the archive and the data folder in a sample.
func unpack(t *testing.T, sample string) (*archivetest.Archive, string) {
	z, err := zip.OpenReader(sample)
	require.NoError(t, err)
	defer func() { _ = z.Close() }()
	a, dir := archivetest.New(t), t.TempDir()
	for name, to := range map[string]string{"archive": a.Dir, "data": dir} {
		sub, err := fs.Sub(z, name)
		require.NoError(t, errors.Join(err, os.CopyFS(to, sub)))
	}
	return a, dir
}

// The sample has an archive, and a data folder whose spool has two more commits. It must never
// change.
func TestSampleOfVersion1(t *testing.T) {
	t.Parallel()
	a, dir := unpack(t, "testdata/v1.zip")
	require.NoError(t, a.Faults())
	require.Equal(t, 4, count(t, a, archive.Latest, 0))
	second := a.Catalog().Timelines[1]
	_, r, err := a.Restore(second.Began-1, 0)
	require.NoError(t, err)
	require.Contains(t, r.Undone, "Account/ann")
	x := a.Archiver()
	x.Retention = 200 * 365 * 24 * time.Hour
	s := start(t, dir, x)
	a.Await(x)
	s.stop()
	require.Equal(t, 6, count(t, a, archive.Latest, second.ID))
	require.Empty(t, a.Findings())
}
