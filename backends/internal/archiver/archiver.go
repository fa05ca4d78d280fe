// This file defines the settings and the metrics of a server's archive.

// Package archiver copies the commits of a database to an archive, whose format is in package archive.
//
//	Writer.Commit     stamps a batch with its timeline and position       writer.go
//	      │           (the replicated log, if any)
//	Recorder.Commit   appends it to the spool, and commits it             recorder.go, spool.go
//	upload.ship       sends the spool to the store, once a second         upload.go
//	upload.compare    lists the archive, and raises findings              compare.go, memory.go,
//	                                                                        former.go
//	upload.maintain   prunes the archive, and writes bases                base.go
//
// Only the first two delay a commit, and neither uses the store. Standbys have a spool too, so that a new leader can upload what its
// predecessor has not.
//
// Invariant: a batch leads from the state at the position before it to the state at its own. If anything else has changed the database,
// such as a repair or an earlier release, the next batch skips a position. No restore passes a missing position, so a new base follows.
//
// Invariant: each listing of the archive is compared with what the data folder remembers of the
// previous listing. Any difference that the writer cannot explain is an [archive.Finding], and
// nothing is deleted from the archive while a finding is open. A server without replication also
// makes this comparison before it starts to serve (start.go).
package archiver

import (
	"errors"
	"flag"
	"fmt"
	"log/slog"
	"path/filepath"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"github.com/stateful-entities/sfc/internal/data/archive"
	"github.com/stateful-entities/sfc/internal/deploy/option"
	"github.com/stateful-entities/sfc/runner"
)

// Settings are the values of the flags.
type Settings struct {
	Location  string
	Retention time.Duration
	Spool     int64 // MiB

	// Only the target native has the flags for the next fields; see [Settings.StartFlags].
	check, restoreIfEmpty, resumes bool

	// [Settings.OfShard] sets the next fields.
	whole  string // the parent location, which contains the archives of all shards
	shards int
}

// StartFlags defines the flags that decide how a server without replication starts.
func (s *Settings) StartFlags(fs *flag.FlagSet) {
	option.ArchiveCheck.Flag(fs, &s.check)
	option.RestoreIfEmpty.Flag(fs, &s.restoreIfEmpty)
	option.ResumeAfterRestore.Flag(fs, &s.resumes)
}

// CheckStart returns an error if the flags of [Settings.StartFlags] do not fit the other options.
func (s Settings) CheckStart(replicates, restoresFile bool) error {
	switch {
	case s.resumes && !s.restoreIfEmpty:
		return errors.New("--resume-after-restore only applies to --restore-if-empty: add that option, or run `sfc ps resume`")
	case !s.restoreIfEmpty:
		return nil
	case s.Location == "":
		return errors.New("--restore-if-empty needs an archive: add --archive")
	case replicates:
		return errors.New("--restore-if-empty is not for --replicate, where an empty folder gets its data from the log: leave it out")
	case restoresFile:
		return errors.New("--restore-if-empty and --restore name different data: leave out one of them")
	}
	return nil
}

// Flags defines the flags.
func (s *Settings) Flags(fs *flag.FlagSet) {
	option.Archive.Flag(fs, &s.Location)
	option.ArchiveRetention.Flag(fs, &s.Retention)
	option.ArchiveSpool.Flag(fs, &s.Spool)
}

// OfShard returns the settings for one of n shards of a mirror.
func (s Settings) OfShard(shard, n int) Settings {
	if s.Location != "" && n > 1 {
		s.Location, s.whole, s.shards = archive.ShardLocation(s.Location, shard, n), s.Location, n
	}
	return s
}

// Open returns the archiver of a server, or nil if the settings name no archive. It does not access the store.
func (s Settings) Open(p *runner.Program, log *slog.Logger, metrics prometheus.Registerer) (*Archiver, error) {
	if s.Location == "" {
		return nil, nil
	}
	store, err := archive.Open(s.Location)
	if err != nil {
		return nil, fmt.Errorf("--archive: %w", err)
	}
	a := &Archiver{
		Store: store, Location: s.Location, Program: p, Retention: s.Retention, Spool: s.Spool << 20, Interval: time.Second,
		Log: log.With("archive", s.Location), Unchecked: !s.check, RestoreIfEmpty: s.restoreIfEmpty, Resumes: s.resumes,
	}
	if s.shards > 1 {
		a.shards = s.shards
		if a.whole, err = archive.Open(s.whole); err != nil {
			return nil, fmt.Errorf("--archive: %w", err)
		}
	}
	if !archive.IsS3(s.Location) {
		a.folder = s.Location
	}
	a.register(promauto.With(metrics))
	return a, nil
}

// warnIfInside logs a warning if the archive is inside the server's data folder. data is the folder
// of the database.
func (a *Archiver) warnIfInside(data string, role Role) {
	// A mirror's database is in a subfolder of the data folder.
	if role == Mirror {
		data = filepath.Dir(data)
	}
	if a.folder != "" && isInside(a.folder, data) {
		a.Log.Warn("the archive is inside the data folder, so both are lost together: put it on another disk")
	}
}

// isInside reports whether path is the folder dir, or is below dir.
func isInside(path, dir string) bool {
	below, err := filepath.Rel(resolve(dir), resolve(path))
	return err == nil && filepath.IsLocal(below)
}

// resolve returns an absolute path without symbolic links. The path need not exist.
func resolve(path string) string {
	// Abs only fails if there is no working directory, and that can only make a warning wrong.
	path, _ = filepath.Abs(path)
	resolved, err := filepath.EvalSymlinks(path)
	if parent := filepath.Dir(path); err != nil && parent != path {
		return filepath.Join(resolve(parent), filepath.Base(path))
	}
	return resolved
}

// An Archiver is the archive of a server. It serves one database at a time. A nil Archiver archives nothing.
type Archiver struct {
	Store     archive.Store
	Location  string // for messages
	Program   *runner.Program
	Retention time.Duration
	Spool     int64         // limit in bytes
	Interval  time.Duration // between two uploads of commits
	Log       *slog.Logger

	Unchecked      bool // serve a data folder even if it is behind the archive
	RestoreIfEmpty bool
	Resumes        bool // do not hold the processes after a restore by RestoreIfEmpty

	folder string // the path of the archive, or "" if the archive is in S3

	// The next two fields are zero unless this archive belongs to one shard of a sharded mirror.
	whole  archive.Store // contains the archives of all shards
	shards int

	closed atomic.Pointer[formerFolder] // the mirror's folder that was closed last

	writer                  atomic.Pointer[Writer] // nil on a standby
	spooled, failures, gaps atomic.Int64
	findings                atomic.Int64  // number of open findings
	earliest                atomic.Int64  // earliest time that can be restored, in Unix seconds
	pruningFailed           atomic.Int64  // 1 if the last attempt to prune has failed
	isGapCounted            atomic.Bool   // a gap has been counted since the last base
	offset                  atomic.Uint64 // see Follow
	unstamped               atomic.Int64  // the time since which the leader has stamped no batch, or 0
}

// Start makes the present writer upload its timeline, unless it does. source is as in [archive.Header].
func (a *Archiver) Start(source string) error {
	if w := a.current(); w != nil {
		return w.start(source)
	}
	return nil
}

// Follow says how far a mirror will have read its feed with the next commit.
func (a *Archiver) Follow(offset int64) {
	if a != nil {
		a.offset.Store(uint64(offset))
	}
}

// Suspend must be called before a mirror commits parts of transactions. No state from then until [Archiver.Start] can be restored.
func (a *Archiver) Suspend() { a.current().suspend() }

func (a *Archiver) current() *Writer {
	if a == nil {
		return nil
	}
	return a.writer.Load()
}

// Lag returns for how long the oldest commit that cannot be restored yet has waited, and the age of the newest that can.
func (a *Archiver) Lag() (lag, age time.Duration) {
	if w := a.current(); w != nil {
		return w.progress.lag(archive.Now())
	}
	if since := a.unstamped.Load(); since != 0 {
		lag = archive.Now().Sub(archive.Time(since))
	}
	return lag, lag
}

func (a *Archiver) register(with promauto.Factory) {
	value := func(n *atomic.Int64) func() float64 { return func() float64 { return float64(n.Load()) } }
	with.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "sfc_archive_lag_seconds", Help: "Age of the oldest commit that cannot yet be restored from the archive. It is 0 if the archive has every commit, and on a standby whose leader writes the archive.",
	}, func() float64 {
		lag, _ := a.Lag()
		return lag.Seconds()
	})
	with.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "sfc_archive_age_seconds", Help: "Age of the newest archived commit, or of this server's timeline if it has none. It grows while nothing is written.",
	}, func() float64 {
		_, age := a.Lag()
		return age.Seconds()
	})
	with.NewGaugeFunc(prometheus.GaugeOpts{Name: "sfc_archive_spool_bytes", Help: "Size of the spool. It keeps uploaded commits until the next commit."}, value(&a.spooled))
	with.NewCounterFunc(prometheus.CounterOpts{Name: "sfc_archive_failures_total", Help: "Failed attempts to write, list or prune the archive."}, value(&a.failures))
	with.NewCounterFunc(prometheus.CounterOpts{Name: "sfc_archive_gaps_total", Help: "Times that the archive could only continue with a new base, as after a full spool."}, value(&a.gaps))
	ofWriter := func(n *atomic.Int64) func() float64 {
		return func() float64 {
			if a.current() == nil {
				return 0
			}
			return float64(n.Load())
		}
	}
	with.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "sfc_archive_findings", Help: "Differences between the folder and the archive that no operator has accepted; 0 on a standby.",
	}, ofWriter(&a.findings))
	with.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "sfc_archive_earliest_timestamp_seconds", Help: "Earliest time that could be restored when the server last listed the archive. It is 0 if no time can be restored, and on a standby.",
	}, ofWriter(&a.earliest))
	with.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "sfc_archive_pruning_failed", Help: "1 if the last attempt to delete expired objects has failed, and 0 if not.",
	}, ofWriter(&a.pruningFailed))
}
