// This file tests that damage in a log is distinguished from a torn end.

package database

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/testing/sample"
)

// killed returns the folder of a process that was killed some time after it had written n keys. If again is set, the folder was opened
// a second time before the second half of them.
func killed(t *testing.T, n, atOnce int, again bool) string {
	dir := t.TempDir()
	db := open(t, dir, Options{})
	put(t, db, 0, 1)
	require.NoError(t, db.Flush()) // ends the first log
	for from := 0; from < n; from += atOnce {
		if again && from == n/2 {
			require.NoError(t, db.Close())
			db = open(t, dir, Options{})
		}
		put(t, db, from, atOnce)
	}
	require.Eventually(t, func() bool { return isVouchedFor(t, dir) }, time.Minute, time.Millisecond)
	left := copyOfOpen(t, dir)
	require.NoError(t, db.Close())
	return left
}

// copyOfOpen returns a copy of the folder of an open database. It begins again if Pebble deletes an
// obsolete file meanwhile.
func copyOfOpen(t *testing.T, dir string) string {
	for tries := 1; ; tries++ {
		left := filepath.Join(t.TempDir(), "killed")
		err := os.CopyFS(left, os.DirFS(dir))
		if !os.IsNotExist(err) || tries == 100 {
			require.NoError(t, err)
			return left
		}
	}
}

// isVouchedFor reports whether the newest log ends with an empty record. Any other record is longer: a batch has a
// header and at least one entry of 14 bytes, in one or two chunks.
func isVouchedFor(t *testing.T, dir string) bool {
	path, text := newestLog(t, dir)
	number, err := strconv.Atoi(strings.TrimSuffix(filepath.Base(path), logSuffix))
	require.NoError(t, err)
	return lastBegin(text[max(0, len(text)-2*logHeader-14):], uint32(number)) >= 0
}

// newestLog returns the log that was written last, without the zeros after its end.
func newestLog(t *testing.T, dir string) (path string, text []byte) {
	logs, err := filepath.Glob(filepath.Join(dir, Folder, "*.log"))
	require.NoError(t, err)
	path = slices.Max(logs)
	text, err = os.ReadFile(path)
	require.NoError(t, err)
	number, err := strconv.Atoi(strings.TrimSuffix(filepath.Base(path), logSuffix))
	require.NoError(t, err)
	used := len(strings.TrimRight(string(text), "\x00"))
	block := max(0, used-1) / logBlock * logBlock
	return path, text[:max(used, block+validTo(text[block:min(len(text), block+logBlock)], uint32(number)))]
}

// TestDamagedLogsAreRefused flips bits of the newest log: of a new folder and of one that was opened again, of one
// block and of several, of short records and of records that span blocks. All of its keys are known to be on
// disk.
func TestDamagedLogsAreRefused(t *testing.T) {
	for _, c := range []struct {
		keys, atOnce int
		again        bool
	}{{8, 1, false}, {8, 1, true}, {400, 1, false}, {2000, 500, false}} {
		t.Run(fmt.Sprint(c.keys, c.atOnce, c.again), func(t *testing.T) {
			dir := killed(t, c.keys, c.atOnce, c.again)
			path, whole := newestLog(t, dir)
			rng := sample.Rand(t, 6)
			refused, flips := 0, int(150*sample.Effort())
			for range flips {
				bit := rng.IntN(8 * len(whole))
				hurt := append([]byte(nil), whole...)
				hurt[bit/8] ^= 1 << (bit % 8)
				hurt = append(hurt, zeros[:bit%2*len(zeros)]...)
				require.NoError(t, os.WriteFile(path, hurt, 0o600))
				found, err := check(dir)
				if err != nil {
					require.ErrorContains(t, err, filepath.Base(path))
					require.ErrorContains(t, err, "damaged")
					_, err = Open(dir, Options{}, nothing)
					require.ErrorContains(t, err, filepath.Base(path), "Open refuses what Check refuses")
					refused++
					continue
				}
				require.GreaterOrEqual(t, found, c.keys, "bit %d of %d", bit, 8*len(whole))
			}
			require.NotZero(t, refused)
			t.Logf("%d of %d flipped bits are refused", refused, flips)
		})
	}
}

// TestTornLogsAreRead truncates the newest log anywhere, as crashes do, with or without a later part. The database
// records the synced length every second; if less than that is left, the log is damaged.
func TestTornLogsAreRead(t *testing.T) {
	dir := killed(t, 8, 1, true)
	path, whole := newestLog(t, dir)
	synced, err := guardedLogs(vfs.Default, filepath.Join(dir, Folder))
	require.NoError(t, err)
	last := 0
	var lengths []int
	for n := range len(whole) - 1 {
		lengths = append(lengths, n)
	}
	for _, n := range append(sample.Of(t, lengths, 100), len(whole)-1) {
		require.NoError(t, os.WriteFile(path, whole[:n], 0o600))
		found, err := check(dir)
		if int64(n) < synced[filepath.Base(path)] {
			require.ErrorContains(t, err, "damaged", "cut at %d of %d", n, len(whole))
			continue
		}
		require.NoError(t, err, "cut at %d of %d", n, len(whole))
		require.GreaterOrEqual(t, found, last)
		last = found
	}
	require.EqualValues(t, 8, last) // only the empty record after the last commit is incomplete
}

// TestLogsEndingInZerosAreRead crashes with logs that have been extended, of which the later ones are recycled.
func TestLogsEndingInZerosAreRead(t *testing.T) {
	fs, rng, extended := vfs.NewCrashableMem(), sample.Rand(t, 7), 0
	db := open(t, "data", Options{FS: fs})
	for i := 1; i <= 6000; i++ {
		put(t, db, i, 1)
		if i%250 != 0 {
			continue
		}
		left := fs.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: 50, RNG: rng})
		logs, err := guardedLogs(left, "data/"+Folder)
		require.NoError(t, err)
		for name := range logs {
			if text, _ := readFile(left, "data/"+Folder+"/"+name, 1<<30); strings.HasSuffix(string(text), string(zeros[:logBlock])) {
				extended++
			}
		}
		again := open(t, "data", Options{FS: left})
		require.Equal(t, i, size(t, again))
		require.NoError(t, again.Close())
	}
	require.NotZero(t, extended)
}

// TestBackupsEndWithTheLastRecord backs up logs that have been extended or recycled.
func TestBackupsEndWithTheLastRecord(t *testing.T) {
	fs := vfs.NewCrashableMem()
	db := open(t, "data", Options{FS: fs})
	for i := 1; i <= 6000; i++ {
		put(t, db, i, 1)
		if i%500 != 0 {
			continue
		}
		dir := fmt.Sprint("copy", i)
		require.NoError(t, db.Backup(dir))
		names, err := fs.List(dir + "/" + Folder)
		require.NoError(t, err)
		for _, name := range names {
			if number, err := strconv.Atoi(strings.TrimSuffix(name, logSuffix)); err == nil {
				text, err := readFile(fs, dir+"/"+Folder+"/"+name, 1<<30)
				require.NoError(t, err)
				last := text[max(0, len(text)-1)/logBlock*logBlock:]
				require.LessOrEqual(t, len(last)-validTo(last, uint32(number)), 2*logHeader, "bytes after the last record of %s/%s", dir, name)
			}
		}
		again := open(t, dir, Options{FS: fs})
		require.Equal(t, i, size(t, again))
		require.NoError(t, again.Close())
	}
}

// TestLogsCutAfterIdlenessAreRefused checks that no commit can disappear from a log if the database was idle after it for a
// while, even if it had been idle before too.
func TestLogsCutAfterIdlenessAreRefused(t *testing.T) {
	dir := killed(t, 8, 1, false)
	db := open(t, dir, Options{})
	put(t, db, 8, 1)
	path, text := newestLog(t, dir)
	require.Eventually(t, func() bool {
		synced, err := guardedLogs(vfs.Default, filepath.Join(dir, Folder))
		require.NoError(t, err)
		_, text = newestLog(t, dir)
		return isVouchedFor(t, dir) && synced[filepath.Base(path)] >= int64(len(text))
	}, time.Minute, time.Millisecond)
	left := copyOfOpen(t, dir)
	require.NoError(t, db.Close())
	path, text = newestLog(t, left)
	for n := range len(text) - 2*logHeader { // less than that can only cut the empty record at the end
		require.NoError(t, os.WriteFile(path, text[:n], 0o600))
		_, err := check(left)
		require.ErrorContains(t, err, "damaged", "cut at %d of %d", n, len(text))
	}
}

// TestPebbleWritesLogsAsExpected fails if a new version of Pebble writes logs that wal.go does not understand: the database would
// refuse healthy folders. If it fails, compare the package record of Pebble with wal.go.
func TestPebbleWritesLogsAsExpected(t *testing.T) {
	require.Equal(t, pebble.FormatValueSeparation, pebble.FormatNewest, "databases have a new format: logs may have changed, too")
	var path string
	var log []byte
	for n := 2600; n < 10_000 && len(log) <= 3*logBlock; n += 1300 { // where Pebble begins a new log depends on the sizes of the batches
		path, log = newestLog(t, killed(t, n, 650, true))
	}
	number, err := strconv.Atoi(strings.TrimSuffix(filepath.Base(path), logSuffix))
	require.NoError(t, err)
	require.Greater(t, len(log), 3*logBlock)
	for block := range slices.Chunk(log, logBlock) {
		require.Equal(t, len(block), validTo(block, uint32(number)))
		require.Contains(t, []byte{kindSynced, kindSynced + 1, kindSynced + 2, kindSynced + 3}, block[6])
	}
}
