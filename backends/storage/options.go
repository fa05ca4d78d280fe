// This file defines the options of an engine.

package storage

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"log/slog"
	"runtime"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/stateful-entities/sfc/backends/internal/archiver"
	"github.com/stateful-entities/sfc/backends/storage/internal/database"
	"github.com/stateful-entities/sfc/internal/deploy/option"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
)

// Defaults of the options that have no flag.
const (
	defaultGroup  = 1024
	defaultBlocks = 64 << 20
)

// Options configure an engine. A zero field means its default; negative values are refused.
type Options struct {
	Limits runner.Limits // of each request; default runner.DefaultLimits
	// Queue is how many requests may wait to run, default 4096. Further ones are refused as Overloaded.
	Queue int
	// Workers is how many long requests and turns of processes run in parallel, default GOMAXPROCS and at least 2. With 1, all run
	// one after another.
	Workers int
	// ForceWorkers runs even the shortest requests on workers, for tests.
	ForceWorkers bool
	// Group is the maximum number of requests in one commit, default 1024.
	Group int
	// Cache is the memory for entities in bytes, default 256 MiB. It is an estimate, computed from the length of the
	// encoded states. Entities whose changes are not committed yet may exceed it.
	Cache int64
	// Blocks is the size of the database's block cache in bytes, default 64 MiB.
	Blocks int64
	// PageSize is the length of the pages in which large lists and maps of entities are stored, in bytes, default 1 KiB.
	PageSize int
	// Horizon and HistoryCount bound the history: an entry is deleted when it is older than Horizon, default 24
	// hours, or when there are HistoryCount newer ones, default 10 million. A request with the id of a deleted entry
	// is refused as Expired. The engine warns if HistoryCount deletes an entry before Horizon.
	Horizon      time.Duration
	HistoryCount uint64
	// ForgetIDs is the time after which the engine forgets an id that a client has chosen, so that a request with this id runs
	// again. It must be at least Horizon. By default, and in a passive engine, such ids are kept for ever.
	ForgetIDs time.Duration

	Clock func() time.Time // default time.Now
	Log   *slog.Logger     // default: discard
	// Metrics is where the engine registers its metrics (sfc_engine_*) until it is closed. By default it registers
	// none.
	Metrics prometheus.Registerer
	// Fatal is called once if the engine stops because the disk failed, is full, or returned damaged data. Pending
	// requests are then answered Unavailable. The default does nothing: the engine refuses all further requests.
	Fatal func(error)
	// Chaos encodes, discards and decodes all frames and states at each suspension, to test that nothing gets lost.
	Chaos bool

	// NoProcessHistory turns off the histories of processes.
	NoProcessHistory bool
	// Hold is whether no process goes on until Engine.Resume is called.
	Hold bool
	// AcceptLoss lists fields of stored states that the program lacks and whose values may be lost, as in "Customer.Tier,Address.Zip".
	AcceptLoss string
	// Outside has the packages whose functions processes call outside of the program.
	Outside []execution.Outside
	// VirtualClock, if set, replaces Clock. It stands still until Engine.Advance moves it.
	VirtualClock *execution.Clock
	// Passive is for a folder that is only read, or only gets updates: no process ever goes on, and no outside call is taken up.
	Passive bool
	// Archiver is set by servers that have the option archive.
	Archiver *archiver.Archiver

	fs vfs.FS // replaced by tests
}

func (o Options) orDefault() Options {
	o.Limits = o.Limits.OrDefault()
	o.Queue = cmp.Or(o.Queue, option.Queue.Default)
	if o.Workers = cmp.Or(o.Workers, max(2, runtime.GOMAXPROCS(0))); o.Passive { // updates bypass the store
		o.Workers = 1
	}
	o.Group = cmp.Or(o.Group, defaultGroup)
	o.Cache = cmp.Or(o.Cache, option.Cache.Default<<20)
	o.Blocks = cmp.Or(o.Blocks, defaultBlocks)
	o.PageSize = cmp.Or(o.PageSize, option.PageSize.Default)
	o.Horizon = cmp.Or(o.Horizon, option.Horizon.Default)
	o.HistoryCount = cmp.Or(o.HistoryCount, option.History.Default)
	if o.VirtualClock != nil {
		o.Clock = o.VirtualClock.Now
	}
	if o.Clock == nil {
		o.Clock = time.Now
	}
	if o.Log == nil {
		o.Log = slog.New(slog.NewTextHandler(io.Discard, nil))
	}
	if o.Fatal == nil {
		o.Fatal = func(error) {}
	}
	if o.fs == nil {
		o.fs = vfs.Default
	}
	return o
}

// check returns an error if a field is negative, or if ids would be forgotten before their responses.
func (o Options) check() error {
	for _, x := range []struct {
		name string
		of   int64
	}{{"Queue", int64(o.Queue)}, {"Workers", int64(o.Workers)}, {"Group", int64(o.Group)}, {"Cache", o.Cache}, {"Blocks", o.Blocks}, {"PageSize", int64(o.PageSize)}, {"Horizon", int64(o.Horizon)}} {
		if x.of < 0 {
			return fmt.Errorf("option %s: want more than nothing, got %d", x.name, x.of)
		}
	}
	horizon := cmp.Or(o.Horizon, option.Horizon.Default)
	if o.ForgetIDs != 0 && o.ForgetIDs < horizon {
		return fmt.Errorf("option forget-ids: %v is shorter than the horizon of %v: raise it, or lower the option horizon", o.ForgetIDs, horizon)
	}
	return nil
}

// report tells the user of an engine why it has stopped.
func (o Options) report(failure error) {
	o.Log.Error(failure.Error())
	o.Fatal(failure)
}

// reportFailureOf calls report when db fails.
func (o Options) reportFailureOf(db *database.DB) {
	context.AfterFunc(db.Context(), func() { o.report(context.Cause(db.Context())) })
}
