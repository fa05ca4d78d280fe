// This file makes single disk operations fail.

package storage

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/gateway/gatewaytest"
	"github.com/stateful-entities/sfc/internal/base/scratch"
	"github.com/stateful-entities/sfc/internal/testing/sample"
	"github.com/stateful-entities/sfc/runner/execution"
)

// kinds are the operations that can fail, by their names in error messages.
var kinds = map[string][]errorfs.OpKind{
	"write":  {errorfs.OpFileWrite},
	"sync":   {errorfs.OpFileSync, errorfs.OpFileSyncData, errorfs.OpFileSyncTo},
	"create": {errorfs.OpCreate, errorfs.OpReuseForWrite},
	"rename": {errorfs.OpRename},
	"remove": {errorfs.OpRemove},
	"open":   {errorfs.OpOpen, errorfs.OpOpenDir},
	"read":   {errorfs.OpFileRead, errorfs.OpFileReadAt},
}

// A fault makes the n-th operation of a kind fail, and no other.
type fault struct {
	kinds []errorfs.OpKind
	n     int
	with  error

	mu    sync.Mutex
	seen  int
	path  string       // of the operation that failed
	again []errorfs.Op // later operations on the same file
}

func (f *fault) String() string { return "fault" }

func (f *fault) MaybeError(op errorfs.Op) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.path == op.Path && op.Kind != errorfs.OpFileClose && op.Kind != errorfs.OpGetDiskUsage { // Pebble may still ask how much room there is
		f.again = append(f.again, op)
	}
	if !slices.Contains(f.kinds, op.Kind) || !strings.HasPrefix(op.Path, "data") {
		return nil
	}
	if f.seen++; f.seen != f.n {
		return nil
	}
	f.path = op.Path
	return &fs.PathError{Op: "some operation on", Path: op.Path, Err: f.with}
}

// A disk is one run on a disk with a fault: what the clients have learned, and how the engine ended.
type disk struct {
	fs     *vfs.MemFS
	ledger *ledger
	fault  *fault
	opened error    // of Open
	fatal  []string // calls of Fatal
}

// work opens an engine twice. Each time, clients work while tables are written and compacted, and while entities are
// read that are not in memory.
func work(t *testing.T, f *fault) *disk {
	d := &disk{fs: crashable(), ledger: &ledger{acked: map[string]string{}}, fault: f}
	var mu sync.Mutex
	told := make(chan struct{}, 16)
	for half := range 2 {
		o := Options{
			fs: errorfs.Wrap(d.fs, f), Group: 16, HistoryCount: 1000, Cache: 2 << 10, Blocks: 1 << 10,
			Fatal: func(err error) {
				mu.Lock()
				defer mu.Unlock()
				d.fatal = append(d.fatal, err.Error())
				told <- struct{}{}
			},
		}
		e, err := Open("data", gatewaytest.Program(), gatewaytest.Text(), o)
		if err != nil {
			d.opened = err
			return d
		}
		d.halfOfRequests(t, e, half)
		if e.Close() != nil {
			break
		}
	}
	if f.happened() && (f.with == syscall.EIO || f.with == syscall.ENOSPC) { // Close may return just before Fatal is called
		select {
		case <-told:
		case <-time.After(30 * time.Second): // the test then reports the missing message
		}
	}
	mu.Lock()
	defer mu.Unlock()
	return d
}

func (f *fault) happened() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.path != ""
}

// halfOfRequests runs half of the requests. Meanwhile it flushes and compacts the database three times.
func (d *disk) halfOfRequests(t *testing.T, e *Engine, half int) {
	var wg sync.WaitGroup
	for c := range crashClients {
		wg.Go(func() {
			for i := half * crashRequests / 2; i < (half+1)*crashRequests/2; i++ {
				id := fmt.Sprintf("%d-%d", c, i)
				got := request(t, e, id)
				if got == "Unavailable" {
					return
				}
				d.ledger.mu.Lock()
				d.ledger.acked[id] = got
				d.ledger.mu.Unlock()
			}
		})
	}
	for range 3 {
		done := make(chan struct{})
		go func() { // it may end with the goroutine
			defer close(done)
			if e.db.Flush() == nil {
				_ = raw(e.db).Compact(context.Background(), []byte("a"), []byte("z"), false)
			}
		}()
		select {
		case <-done:
		case <-e.failed:
		}
	}
	wg.Wait()
}

// TestDiskFaults makes one operation fail per run, at seeded places. The engine must stop, say what failed and what
// to do, and not retry. When the disk works again, nothing may be missing.
func TestDiskFaults(t *testing.T) {
	rng := sample.Rand(t, 1)
	for _, kind := range slices.Sorted(maps.Keys(kinds)) { // so that the places depend only on the seeds
		ops := kinds[kind]
		total := work(t, &fault{kinds: ops}).fault.seen
		require.NotZero(t, total, kind)
		t.Logf("%s: %d operations", kind, total)
		const parts = 12 // the number of operations depends on the scheduler, so a case is a part of them
		for _, part := range sample.Of(t, rng.Perm(parts), 3) {
			n, with := 1+int((float64(part)+rng.Float64())*float64(total)/parts), syscall.EIO
			if part%4 == 3 && (kind == "write" || kind == "create" || kind == "sync") {
				with = syscall.ENOSPC
			}
			t.Run(fmt.Sprintf("%s-%d", kind, part), func(t *testing.T) {
				t.Logf("operation %d fails", n)
				d := work(t, &fault{kinds: ops, n: n, with: with})
				d.check(t, kind, sample.Rand(t, uint64(part)))
			})
		}
	}
}

func (d *disk) check(t *testing.T, kind string, rng *rand.Rand) {
	d.fault.mu.Lock()
	path, again := d.fault.path, d.fault.again
	d.fault.mu.Unlock()
	said := d.fatal
	if d.opened != nil {
		said = append(said, d.opened.Error())
	}
	cfg := vfs.CrashCloneCfg{UnsyncedDataPercent: rng.IntN(3) * 50, RNG: rng}
	checkCrash(t, crash{d.ledger.copy(), d.fs.CrashClone(cfg)})
	if path == "" { // runs differ: this one had fewer operations, so none failed
		require.Empty(t, said)
		return
	}
	require.Len(t, said, 1, "the engine says once that it has stopped")
	require.Contains(t, said[0], path)
	require.Contains(t, said[0], d.fault.with.Error())
	if d.fault.with == syscall.ENOSPC {
		require.Contains(t, said[0], "make room on the disk, then start again")
	} else {
		require.Contains(t, said[0], "check the disk, then start again")
	}
	// Several goroutines may read or open a file, or sync the database's folder, before the engine has noticed that one of them failed.
	if kind != "read" && kind != "open" && path != d.fs.PathJoin("data", Folder) {
		require.Empty(t, again, "nothing is tried again on %s", path)
	}
}

// TestLackIsNoFault checks that the engine waits and goes on when the process has no descriptor or memory for an
// operation.
func TestLackIsNoFault(t *testing.T) {
	rng := sample.Rand(t, 1)
	for _, kind := range sample.Of(t, []string{"create", "rename", "remove", "open", "read"}, 2) {
		total := work(t, &fault{kinds: kinds[kind]}).fault.seen
		for i, lack := range []syscall.Errno{syscall.EMFILE, syscall.ENFILE, syscall.ENOMEM} {
			f := &fault{kinds: kinds[kind], n: 1 + rng.IntN(total*9/10), with: lack}
			t.Run(fmt.Sprintf("%s-%d", kind, i), func(t *testing.T) {
				t.Logf("operation %d fails", f.n)
				d := work(t, f)
				require.NoError(t, d.opened)
				require.Empty(t, d.fatal)
				require.Len(t, d.ledger.acked, crashClients*crashRequests, "all requests are answered")
				checkCrash(t, crash{d.ledger.copy(), crashed(d.fs)})
			})
		}
	}
}

// renames crashes a run before and after each sync of a folder that follows a rename in it.
type renames struct {
	fs     *vfs.MemFS
	ledger *ledger

	mu      sync.Mutex
	renamed bool // and not synced yet
	synced  int
	crashes []crash
}

func (r *renames) String() string { return "renames" }

func (r *renames) MaybeError(op errorfs.Op) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	take := func() {
		if len(r.crashes) < 60 {
			acked := r.ledger.copy()
			r.crashes = append(r.crashes, crash{acked, crashed(r.fs)})
		}
	}
	switch {
	case op.Kind == errorfs.OpRename:
		r.renamed = true
	case r.renamed && op.Kind == errorfs.OpFileSync && op.Path == "data/db": // the rename may be lost in a crash
		r.renamed = false
		r.synced++
		take()
	case r.synced > 0 && op.Kind.ReadOrWrite() == errorfs.OpIsWrite: // the rename is durable
		r.synced = 0
		take()
	}
	return nil
}

// deafFS claims to sync folders, but does not.
type deafFS struct{ vfs.FS }

type deafFolder struct{ vfs.File }

func (d deafFS) OpenDir(name string) (vfs.File, error) {
	f, err := d.FS.OpenDir(name)
	return deafFolder{f}, err
}

func (deafFolder) Sync() error     { return nil }
func (deafFolder) SyncData() error { return nil }

// TestRenamesAndFolders crashes an engine between the renames of its files and the syncs of their folder, and just
// after the syncs. Nothing may be missing. With a file system that ignores syncs of folders something must be
// missing, which shows that the syncs are needed.
func TestRenamesAndFolders(t *testing.T) {
	r := &renames{fs: crashable(), ledger: &ledger{acked: map[string]string{}}}
	run := func(fs vfs.FS) {
		d := &disk{fs: r.fs, ledger: r.ledger}
		e := open(t, "data", Options{fs: errorfs.Wrap(fs, r), Group: 16, Cache: 2 << 10, HistoryCount: 1000})
		d.halfOfRequests(t, e, 0)
		require.NoError(t, e.Close())
	}
	run(r.fs)
	require.Greater(t, len(r.crashes), 10)
	for i, x := range sample.Of(t, r.crashes, 5) {
		t.Run(fmt.Sprint(i), func(t *testing.T) { checkCrash(t, x) })
	}
	t.Logf("%d crashes", len(r.crashes))

	r = &renames{fs: crashable(), ledger: &ledger{acked: map[string]string{}}}
	run(deafFS{r.fs})
	require.NotEmpty(t, r.ledger.acked)
	e, err := Open("data", gatewaytest.Program(), gatewaytest.Text(), Options{fs: crashed(r.fs)})
	if err == nil {
		history, err := e.History(context.Background(), 0, 10_000)
		require.NoError(t, err)
		require.Less(t, len(history), len(r.ledger.acked), "without syncing folders something must be missing")
		require.NoError(t, e.Close())
	}
}

// noSpace makes every write to a backup fail.
type noSpace struct{}

func (noSpace) String() string { return "no space" }

func (noSpace) MaybeError(op errorfs.Op) error {
	if strings.Contains(op.Path, execution.BackupPrefix) && op.Kind == errorfs.OpFileWrite {
		return &fs.PathError{Op: "write", Path: op.Path, Err: syscall.ENOSPC}
	}
	return nil
}

// TestBackupsCannotStopTheEngine checks that the engine continues after a backup has failed for lack of space, although it was
// made in the data folder.
func TestBackupsCannotStopTheEngine(t *testing.T) {
	e := open(t, "data", Options{fs: errorfs.Wrap(crashable(), noSpace{}), Fatal: func(err error) { t.Error(err) }})
	require.Equal(t, "1", call(t, e, "", "NewCounter", "", `[1]`))
	require.ErrorIs(t, e.Backup(filepath.Join("data", execution.BackupPrefix+"1", "copy")), syscall.ENOSPC)
	require.Equal(t, "1", call(t, e, "", "Counter.Bump", "1", ``))
	require.NoError(t, e.Close())
}

// TestInterruptedBackupsAreRemoved checks that an engine removes what a killed process has left of a backup before it writes
// anything, because that may fill the disk.
func TestInterruptedBackupsAreRemoved(t *testing.T) {
	dir := t.TempDir()
	half, err := scratch.New(dir, execution.BackupPrefix)
	require.NoError(t, err)
	left := filepath.Join(dir, execution.BackupPrefix+"killed")
	require.NoError(t, os.CopyFS(left, os.DirFS(half.Path)))
	require.NoError(t, os.WriteFile(filepath.Join(left, "large"), []byte("states"), 0o600))
	e := open(t, dir, Options{})
	require.NoDirExists(t, left)
	require.DirExists(t, half.Path, "it belongs to a process that runs")
	require.NoError(t, errors.Join(e.Close(), half.Remove()))
}
