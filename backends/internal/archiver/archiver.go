// This file defines the settings and the metrics of a server's archive.

// Package archiver copies the commits of a database to an archive, whose format is in package archive.
//
//	Writer.Commit     stamps a batch with its timeline and position       writer.go
//	      │           (the replicated log, if any)
//	Recorder.Commit   appends it to the spool, and commits it             recorder.go, spool.go
//	upload.ship       sends the spool to the store, once a second         upload.go
//	upload.maintain   lists the archive, prunes it, and writes bases      base.go
//
// Only the first two delay a commit, and neither uses the store. Standbys have a spool too, so that a new leader can upload what its
// predecessor has not.
//
// Invariant: a batch leads from the state at the position before it to the state at its own. If anything else has changed the database,
// such as a repair or an earlier release, the next batch skips a position. No restore passes a missing position, so a new base follows.
package archiver

import (
	"flag"
	"fmt"
	"log/slog"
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
}

// Flags defines the flags.
func (s *Settings) Flags(fs *flag.FlagSet) {
	option.Archive.Flag(fs, &s.Location)
	option.ArchiveRetention.Flag(fs, &s.Retention)
	option.ArchiveSpool.Flag(fs, &s.Spool)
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
	a := &Archiver{Store: store, Program: p, Retention: s.Retention, Spool: s.Spool << 20, Interval: time.Second, Log: log.With("archive", s.Location)}
	if !archive.IsS3(s.Location) {
		a.folder = s.Location
	}
	a.register(promauto.With(metrics))
	return a, nil
}

// An Archiver is the archive of a server. It serves one database at a time. A nil Archiver archives nothing.
type Archiver struct {
	Store     archive.Store
	Program   *runner.Program
	Retention time.Duration
	Spool     int64         // limit in bytes
	Interval  time.Duration // between two uploads of commits
	Log       *slog.Logger

	folder string // the location, unless it is in S3

	writer                  atomic.Pointer[Writer] // nil on a standby
	spooled, failures, gaps atomic.Int64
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
		Name: "sfc_archive_lag_seconds", Help: "Time for which the oldest commit that the archive cannot restore has waited; 0 if there is none, and on a standby whose leader archives.",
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
	with.NewCounterFunc(prometheus.CounterOpts{Name: "sfc_archive_gaps_total", Help: "Times that commits were dropped, because the spool was full or has failed."}, value(&a.gaps))
}
