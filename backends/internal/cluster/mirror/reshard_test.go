// This file tests the backups, the archives and the disks of shards.

package mirror_test

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/gateway/gatewaytest"
	"github.com/stateful-entities/sfc/backends/internal/archiver"
	"github.com/stateful-entities/sfc/backends/internal/cluster/mirror"
	"github.com/stateful-entities/sfc/backends/internal/feed"
	"github.com/stateful-entities/sfc/backends/storage"
	"github.com/stateful-entities/sfc/internal/base/progress"
	"github.com/stateful-entities/sfc/internal/data/archive"
	"github.com/stateful-entities/sfc/internal/data/backup"
	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/internal/testing/sample"
	"github.com/stateful-entities/sfc/runner/txn"
)

// streamBackup returns the file with a backup that a gateway has streamed.
func (m running) streamBackup() string {
	file, err := os.Create(filepath.Join(m.t.TempDir(), "backup.tar"))
	require.NoError(m.t, err)
	err = m.StreamBackup(m.t.Context(), filepath.Join(m.t.TempDir(), "copy"), "beam", func(j *backup.Joined) { require.NoError(m.t, j.Write(file)) })
	require.NoError(m.t, errors.Join(err, file.Close()))
	return file.Name()
}

// fill gives a deployment 40 accounts, 40 counters and 10 timers.
func (s *sharded) fill() {
	for i := range 40 {
		s.open(fmt.Sprint("a", i), i)
		s.call("", "NewCounter", "", fmt.Sprintf("[%d]", i-20))
	}
	for i := range 10 {
		s.remind(fmt.Sprint("a", i), 3600)
	}
}

var everything = append(slices.Clone(selections), api.Selection{Type: "Counter"})

// restoreInto restores a backup into a new deployment, through a gateway without a replica.
func restoreInto(t *testing.T, shards int, file string) *sharded {
	s := newSharded(t, shards)
	s.startAll()
	require.NoError(t, s.asker.restore(s.engine, file))
	return s
}

// restoreNative restores a backup into the target native.
func restoreNative(t *testing.T, file string) native {
	dir := t.TempDir()
	require.NoError(t, storage.Restore(file, dir, withProcesses(), gatewaytest.Text(), storage.Options{}, io.Discard))
	db, err := storage.Open(dir, withProcesses(), gatewaytest.Text(), storage.Options{Log: slog.New(slog.DiscardHandler)})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, db.Close()) })
	return native{db, t}
}

// requireFilled checks the data of [sharded.fill] on the target native.
func (n native) requireFilled() {
	found, err := n.Query(n.t.Context(), api.Selection{Type: "Account", Sum: "Balance", Where: "Balance >= 10"}, api.Selection{Type: "Counter", Key: "-20"})
	require.NoError(n.t, err)
	require.Equal(n.t, "30 735 1", fmt.Sprint(found.Select[0].Groups[0].Count, " ", string(found.Select[0].Groups[0].Sum), " ", len(found.Select[1].Entities)))
	list, _, err := n.Processes(n.t.Context(), 0, 100, false)
	require.NoError(n.t, err)
	require.Len(n.t, list, 10)
	require.Contains(n.t, []string{`"a7"`, "Expired"}, n.call("open-a7", "NewAccount", "", `["a7",7]`), "the id does not run again")
	require.Equal(n.t, "null", n.call("later", "Remind", "", `["a1",1]`))
	list, _, err = n.Processes(n.t.Context(), 10, 100, false)
	require.NoError(n.t, err)
	require.EqualValues(n.t, 11, list[0].ID)
}

func TestBackupsMoveBetweenNumbersOfShards(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		s := newSharded(t, 4)
		s.startAll()
		s.fill()
		want := s.asker.textOf(everything...)
		for _, shards := range []int{4, 2, 3, 1, 4} {
			file := s.replicas[0].streamBackup()
			restoreNative(t, file).requireFilled()
			s.stopAll()
			s = restoreInto(t, shards, file)
			require.Equal(t, want, s.asker.textOf(everything...), "%d shards", shards)
			require.Equal(t, upTo(10), s.asker.ids())
			require.Equal(t, `"a7"`, s.call("open-a7", "NewAccount", "", `["a7",7]`), "the recorded answer")
			require.ErrorContains(t, s.asker.restore(s.engine, twoAccounts(t)), "not empty")
		}
		s.remind("a0", 1)
		require.Equal(t, upTo(11), s.asker.ids())
		require.NoError(t, s.asker.Resume(t.Context()))
		pass(time.Hour + time.Minute)
		require.Empty(t, s.asker.ids())
		require.Equal(t, "2 10", s.balance("a0")+" "+s.balance("a9"))
	})
}

func TestRestoredShardsCountProcessesTogether(t *testing.T) {
	for _, shards := range []int{3, 6, 2, 1} {
		t.Run(strconv.Itoa(shards), func(t *testing.T) {
			deployShards(t, func(t *testing.T, s *sharded) {
				remind := func(n int) {
					for range n {
						s.remind("ann", 3600)
						pass(time.Second)
					}
				}
				s.open("ann", 0)
				remind(5)
				file := s.asker.streamBackup()
				s.stopAll()
				s = restoreInto(t, shards, file)
				remind(12)
				require.Equal(t, upTo(17), s.asker.ids())
				list, _, err := restoreNative(t, s.asker.streamBackup()).Processes(t.Context(), 0, 100, false)
				require.NoError(t, err)
				require.Len(t, list, 17)
			})
		})
	}
}

func TestTheOldestRecordsOfAllShardsExpireFirst(t *testing.T) {
	deployShards(t, func(t *testing.T, s *sharded) {
		s.open("ann", 0)
		for i := range 90 {
			s.call(fmt.Sprint("r", i), "Account.Deposit", "ann", "[1]")
			pass(time.Second)
		}
		file := s.asker.streamBackup()
		s.stopAll()
		for _, file := range []string{file, restoreInto(t, 1, file).asker.streamBackup()} {
			history, err := restoreNative(t, file).History(t.Context(), 2, 100)
			require.NoError(t, err)
			require.Len(t, history, 90)
			for i, entry := range history {
				require.Equal(t, fmt.Sprint("r", i), entry.ID)
			}
		}
	})
}

func TestLaterBackupsLeaveEarlierCopiesAndTheFeed(t *testing.T) {
	deployShards(t, func(t *testing.T, s *sharded) {
		s.fill()
		oldest := func() string { return fmt.Sprint(s.snapshots(2).(*memoryLog).oldest() > 0, s.feedLog.oldest() > 0) }
		for range 4 {
			s.asker.streamBackup()
			pass(time.Minute)
		}
		require.Equal(t, "false false", oldest())
		for range 2 {
			pass(time.Hour)
			s.asker.streamBackup()
		}
		require.Equal(t, "true true", oldest())
	})
}

func (s *sharded) stopAll() {
	for _, r := range s.replicas {
		r.close()
	}
}

func TestABackupIsAtOneBarrier(t *testing.T) {
	deployShards(t, func(t *testing.T, s *sharded) {
		a, b := s.account(0, 0), s.account(1, 0)
		s.feedLog.after.Store(new(func(key []byte) { // A transfer follows each barrier at once.
			if key[0] == 'q' {
				s.append(s.transfer(a, b, 1)...)
			}
		}))
		n := restoreNative(t, s.asker.streamBackup())
		require.Equal(t, "99 101", n.call("x", "Account.Balance", a, "[]")+" "+n.call("y", "Account.Balance", b, "[]"))
	})
}

// The file is a backup of three shards after [sharded.fill].
func TestStoredBackupOfShards(t *testing.T) {
	const stored = "testdata/shards-v3.tar.gz"
	restoreNative(t, stored).requireFilled()
	inBubble(t, func(t *testing.T) { require.Equal(t, upTo(10), restoreInto(t, 2, stored).asker.ids()) })
}

// archivers returns the option with which each shard has its folder of the archive dir.
func archivers(t *testing.T, dir string) func(*mirror.Options) { return archiversOf(t, dir, 3) }

func archiversOf(t *testing.T, dir string, shards int) func(*mirror.Options) {
	return func(o *mirror.Options) {
		o.Archivers = map[int]*archiver.Archiver{}
		for shard := range shards {
			settings := archiver.Settings{Location: dir, Retention: time.Hour, Spool: 1 << 10}.OfShard(shard, shards)
			var err error
			o.Archivers[shard], err = settings.Open(o.Program, o.Log, nil)
			require.NoError(t, err)
		}
	}
}

// restoreArchive returns the data of an archive at a time.
func restoreArchive(t *testing.T, location string, at archive.Time, ids ...archive.ID) (n native, _ error) {
	dir := t.TempDir()
	if _, err := restoreArchiveTo(t, dir, location, at, ids...); err != nil {
		return n, err
	}
	return openNative(t, dir, storage.Options{Log: slog.New(slog.DiscardHandler)}), nil
}

func loadShards(t *testing.T, location string) []archive.Shard {
	store, err := archive.Open(location)
	require.NoError(t, err)
	shards, err := archive.LoadShards(t.Context(), store, location, func(error) {})
	require.NoError(t, err)
	return shards
}

func restoreArchiveTo(t *testing.T, dir, location string, at archive.Time, ids ...archive.ID) (r archive.Restored, _ error) {
	plan, err := archive.PlanShards(t.Context(), loadShards(t, location), at, ids...)
	if err != nil {
		return r, err
	}
	work := progress.Start(io.Discard, "", nil)
	defer work.Stop()
	return storage.RestoreArchive(t.Context(), plan, dir, work)
}

func TestAnOrderlyStopArchivesAllRequests(t *testing.T) {
	dir := t.TempDir()
	deployShards(t, func(t *testing.T, s *sharded) {
		s.open("ann", 1)
		pass(5 * time.Second)
		s.deposit("ann", 1)
		pass(300 * time.Millisecond)
		s.deposit("ann", 100)
		s.stopAll()
		n, err := restoreArchive(t, dir, archive.Latest)
		require.NoError(t, err)
		require.Equal(t, "102", n.call("x", "Account.Balance", "ann", "[]"))
	}, archivers(t, dir))
}

func TestARestoreWarnsOfAShardThatEndsEarly(t *testing.T) {
	dir := t.TempDir()
	deployShards(t, func(t *testing.T, s *sharded) {
		s.fill()
		doubts := func(at archive.Time) string {
			r, err := restoreArchiveTo(t, t.TempDir(), dir, at)
			require.NoError(t, err)
			return fmt.Sprint(r.Doubts)
		}
		work := func() {
			for i := range 200 {
				s.deposit(fmt.Sprint("a", i%40), 1)
				pass(100 * time.Millisecond)
			}
		}
		pass(time.Minute)
		work()
		before := archive.Now().Add(-5 * time.Second)
		require.Equal(t, "[]", doubts(archive.Latest))
		s.replicas[1].close()
		work()
		require.Equal(t, "[]", doubts(before))
		require.Contains(t, doubts(archive.Latest), "shard 1: its archive lags behind those of the other shards, so the restore may lack their later requests")
		require.Contains(t, doubts(archive.Now().Add(-5*time.Second)), "shard 1: its archive lags")
		doubt, err := archive.CheckShards(t.Context(), loadShards(t, dir))
		require.NoError(t, err)
		require.ErrorContains(t, doubt, "shard 1: its archive lags")
	}, archivers(t, dir))
}

func TestARestoreWarnsIfTheOtherShardsHaveCaughtUpAtOnce(t *testing.T) {
	dir := t.TempDir()
	deployShards(t, func(t *testing.T, s *sharded) {
		s.open("ann", 0)
		pass(5 * time.Second)
		s.replicas[0].close()
		s.replicas[2].close()
		s.deposit("ann", 1)
		pass(5 * time.Second)
		s.replicas[1].close()
		s.deposit("ann", 1)
		pass(time.Minute)
		s.restart(0)
		s.restart(2)
		pass(time.Minute)
		r, err := restoreArchiveTo(t, t.TempDir(), dir, archive.Latest)
		require.NoError(t, err)
		require.Contains(t, fmt.Sprint(r.Doubts), "shard 1: its archive lags")
	}, archivers(t, dir))
}

func TestARestoreWarnsOfOneRequestAfterAShardHasStopped(t *testing.T) {
	dir := t.TempDir()
	deployShards(t, func(t *testing.T, s *sharded) {
		s.open("ann", 0)
		pass(5 * time.Second)
		s.replicas[1].close()
		for _, want := range []int{0, 1} {
			pass(20 * time.Minute)
			r, err := restoreArchiveTo(t, t.TempDir(), dir, archive.Latest)
			require.NoError(t, err)
			require.Len(t, r.Doubts, want)
			s.deposit("ann", 1)
		}
		s.stopAll()
		foreign := archive.ShardLocation(dir, 1, 3)
		require.NoError(t, errors.Join(os.RemoveAll(foreign), os.CopyFS(foreign, os.DirFS(archive.ShardLocation(dir, 0, 3)))))
		_, err := archive.CheckShards(t.Context(), loadShards(t, dir))
		require.ErrorContains(t, err, "shard 1: its folder has the archive of another shard")
	}, archivers(t, dir))
}

func TestAnArchiveOfSeveralLayoutsNeedsAChoice(t *testing.T) {
	dir := t.TempDir()
	for _, shards := range []int{3, 1, 2} {
		inBubble(t, func(t *testing.T) {
			s := newSharded(t, shards)
			s.options = append(s.options, archiversOf(t, dir, shards))
			s.startAll()
			s.open("ann", shards)
			pass(5 * time.Second)
			s.stopAll()
		})
	}
	_, err := restoreArchive(t, dir, archive.Latest)
	require.ErrorContains(t, err, "different histories, of deployments with 1 and with 2 shards")
	for _, shard := range loadShards(t, dir) {
		n, err := restoreArchive(t, dir, archive.Latest, shard.Timelines[0].ID)
		require.NoError(t, err)
		require.Equal(t, strconv.Itoa(shard.Of), n.call("x", "Account.Balance", "ann", "[]"))
		require.Equal(t, shard.Of != 3, len(shard.OpenFindings()) == 1, "each later deployment has a finding")
	}
}

func TestArchivesOfShardsRestoreWholeTransactions(t *testing.T) {
	dir := t.TempDir()
	deployShards(t, func(t *testing.T, s *sharded) {
		l := &load{sharded: s, random: sample.Rand(t, 0).IntN}
		for i := range 6 {
			l.accounts = append(l.accounts, s.account(i%3, i/3))
		}
		l.queues = make([][]txn.Part, len(l.accounts)+1)
		pass(5 * time.Second)
		times := []archive.Time{archive.Latest}
		// The replicas cut at random times, so a restore only has to have the transactions that
		// were written three seconds earlier. It must have none that were decided after its time.
		var due uint64
		dueAt, decidedAt := map[archive.Time]uint64{}, map[archive.Time]uint64{}
		for step := range 200 {
			l.decideOne()
			l.writeSome(l.random(6))
			pass(time.Duration(l.random(200)) * time.Millisecond)
			switch step {
			case 20, 100, 130, 170:
				l.writeSome(10_000)
				pass(3 * time.Second)
				due = uint64(s.last)
			case 50:
				s.hold(1)
			case 80:
				s.replicas[1].release()
			case 110:
				s.restart(2)
			case 140: // A new replica begins with a base of its own.
				old := s.replicas[0]
				s.replicas[0] = s.startReplica(0, t.TempDir())
				pass(5 * time.Second)
				old.close()
			}
			if step%15 == 0 {
				now := archive.Now()
				times = append(times, now)
				dueAt[now], decidedAt[now] = due, uint64(s.last)
			}
		}
		l.writeSome(10_000)
		pass(5 * time.Second)
		objects := sizeOf(t, dir)
		pass(time.Minute)
		require.Equal(t, objects, sizeOf(t, dir), "an idle deployment archives nothing")

		decidedAt[archive.Latest] = uint64(s.last)
		var positions []uint64
		for _, at := range times {
			n, err := restoreArchive(t, dir, at)
			require.NoError(t, err)
			found, err := n.Query(t.Context(), api.Selection{Type: "Account", Sum: "Balance"})
			require.NoError(t, err)
			require.Equal(t, "600", string(found.Select[0].Groups[0].Sum), "at %v", at)
			require.GreaterOrEqual(t, found.Position, dueAt[at], "at %v", at)
			require.LessOrEqual(t, found.Position, decidedAt[at], "at %v", at)
			positions = append(positions, found.Position)
		}
		require.EqualValues(t, s.last, positions[0], "the latest state has all transactions")
		require.True(t, slices.IsSorted(positions[1:]), "%v", positions)

		_, err := restoreArchive(t, archive.ShardLocation(dir, 1, 3), archive.Latest)
		require.ErrorContains(t, err, `it is the folder "shard-1-of-3" of a larger archive`)
		s.stopAll()
		require.NoError(t, os.RemoveAll(archive.ShardLocation(dir, 1, 3)))
		_, err = restoreArchive(t, dir, archive.Latest)
		require.ErrorContains(t, err, `it lacks the folder "shard-1-of-3"`)
		_, err = archive.CheckShards(t.Context(), loadShards(t, dir))
		require.ErrorContains(t, err, `its shards cannot be restored together: it lacks the folder "shard-1-of-3"`)
	}, archivers(t, dir))
}

// sizeOf returns the size of the files below a folder. It leaves out write-ahead logs, whose size
// depends on the moment of the last flush.
func sizeOf(t testing.TB, dir string) (size int64) {
	require.NoError(t, filepath.WalkDir(dir, func(name string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() || filepath.Ext(name) == ".log" {
			return err
		}
		info, err := d.Info()
		if err == nil {
			size += info.Size()
		}
		return err
	}))
	return size
}

// follow applies the feed of d to one of n shards, and returns the shard's data folder. The shard
// gets a control log of its own.
func follow(t testing.TB, d *deployment, shard, n int) string {
	control, dir := newLog(), t.TempDir()
	_, err := control.Append([]byte("first"), fmt.Appendf(nil, `{"version":2,"first":%d,"shards":%d}`, d.control.Epoch(), n))
	require.NoError(t, err)
	m := d.startWith(mirror.Options{
		Dir: dir, Program: gatewaytest.Program(), IR: gatewaytest.Text(), Horizon: time.Hour, Timeout: 10 * time.Minute, SnapshotAfter: 1 << 40,
		Shards: n, Keeps: func(i int) bool { return i == shard }, Control: feed.NewControl(control), Feed: d.feedLog,
	})
	require.NoError(t, m.Read(t.Context(), func(*storage.Engine) error { return nil }))
	m.stop()
	return dir
}

// withAccounts returns a deployment whose feed has n requests for the given number of accounts.
func withAccounts(t testing.TB, accounts, n int) *deployment {
	d := newDeployment(t)
	require.NoError(t, d.control.Begin(t.Context()))
	for i := range accounts {
		d.open(strconv.Itoa(i), i)
	}
	for i := range n - accounts {
		d.call(strconv.Itoa(i), "Account.Deposit", strconv.Itoa(i%accounts), "[1]")
	}
	return d
}

func TestAShardTakesItsShareOfTheDisk(t *testing.T) {
	sample.Heavy(t)
	const accounts = 200_000
	d := withAccounts(t, accounts, accounts)
	whole := sizeOf(t, follow(t, d, 0, 1))
	for shard := range 4 {
		size := sizeOf(t, follow(t, d, shard, 4))
		t.Logf("shard %d takes %d of %d bytes: %.3f", shard, size, whole, float64(size)/float64(whole))
		require.LessOrEqual(t, float64(size), 0.3*float64(whole))
	}
}
