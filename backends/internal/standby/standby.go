// This file defines the contracts between the parts of a replicated server.

// Package standby connects replication, which links Kafka, to the storage engine and the gateway, which must not.
package standby

import (
	"context"
	"crypto/tls"
	"errors"
	"time"

	"github.com/stateful-entities/sfc/backends/internal/tracker"
	"github.com/stateful-entities/sfc/internal/data/backup"
	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/internal/workflow/upgrade"
	"github.com/stateful-entities/sfc/runner/execution"
)

// MarkFile is the name of a file in a data folder. While it exists, only the log that it names may change the folder. Backups do not contain it.
const MarkFile = "replicated"

// A Folder is a data folder that follows a log. It runs no entity code, so it can follow any version of the program.
type Folder interface {
	// Position returns the last position and term that Apply has stored.
	Position() (position, term []byte, err error)
	// Apply stores write batches and a position atomically and durably. A nil term keeps the stored one. Calls must not be concurrent.
	Apply(position, term []byte, batches ...[]byte) error
	// Check returns an error if the program cannot serve the data. It changes nothing.
	Check() error
	// Lead starts an engine whose writes all go through the log. The previous engine must be closed.
	Lead(Term) (Engine, error)
	// Succeed takes over what the server has learned with a closed folder, whose database a snapshot has replaced.
	Succeed(old Folder)
	// Erased returns a value that changes with each erasure.
	Erased() (string, error)
	// Seed prepares a folder that was not replicated to be the first state of a log. It makes the checks of Check first.
	Seed() error
	// Detach is the inverse of Seed.
	Detach() (Detached, error)
	Backup(dir string) error
	Close() error
}

// Detached describes a folder that has left its log.
type Detached struct {
	Position    uint64 // of the newest request
	Offset      int64  // log offset of the folder's last change of data, or of a later record
	Held        bool   // whether processes are held
	Unpublished int    // messages in the outbox
}

// A Log is the log as its leader writes it. Commit fails only if the term has ended, and the others also if ctx has.
type Log interface {
	// Commit appends a write batch, and applies it to the folder once it is valid. After an error, it may still do both.
	Commit(batch []byte) error
	// Confirm waits for a valid record that is first sent after the call. The folder then has all writes that were acknowledged before the call.
	Confirm(ctx context.Context) error
	// Lease returns at a moment when no successor has begun an outside call, or will before an attempt that begins now has timed out.
	Lease(ctx context.Context) error
}

// A Term is a period in which a server is the leader.
type Term struct {
	Log
	Context context.Context // ends with the term
	// QuietUntil returns the time until which an earlier leader's calls of an outside function may be running. It is nil if there are none at all.
	QuietUntil func(function string) time.Time
	// MaxDeaths returns how many of the preceding leaders in a row may have died. It is set if QuietUntil is.
	MaxDeaths func() uint64
	Change    ChangeFunc // nil if changes are not published
}

// An Upgrader is an executor whose processes outlive a version of their program.
type Upgrader interface {
	// Census returns nil if this server does not know the processes.
	Census(ctx context.Context) (*upgrade.Census, error)
	// Move takes a process from old code into new code, unless dry is set. The error is Conflict if its variables do not fit.
	Move(ctx context.Context, id uint64, dry bool) (api.Move, error)
}

// A Streamer is an executor whose data may be on other servers, so that it must stream its backups
// instead of copying the data to a folder.
type Streamer interface {
	// StreamsBackups reports whether StreamBackup must take the place of [execution.Backuper].
	StreamsBackups() bool
	// StreamBackup calls send with a backup for the given target. It may create the folder dir for
	// temporary files.
	StreamBackup(ctx context.Context, dir, target string, send func(*backup.Joined)) error
}

// An Engine is the storage engine during a term. Methods that read without running a request must follow [Log.Confirm].
type Engine interface {
	execution.ProcessExecutor
	execution.Queuer
	execution.Watcher
	execution.Finalizer
	execution.Eraser
	execution.Backuper
	tracker.Provider
	Upgrader
	Outbox
	// Drain begins no further outside calls, and lets the running ones finish; see process.Scheduler.Drain.
	Drain(ctx context.Context)
	// Stop commits the waiting requests, and refuses later ones. It reports whether outside calls of this or an earlier term may be running.
	Stop() (calling bool)
}

// A Route says where a gateway sends requests.
type Route struct {
	Context context.Context // ends when the route changes
	Local   bool            // this server is the leader
	URL     string          // of another server that is
	// HoldUntil is the time until which requests wait if there is no leader. Then they go to the executor, which refuses them with the reason.
	HoldUntil time.Time
}

// A Probe returns an error unless the leader answers at a URL.
type Probe func(ctx context.Context, url string) error

// ErrSlow is the error of a [Probe] that has connected.
var ErrSlow = errors.New("it does not respond in time")

// A Router is the executor of a replicated server.
type Router interface {
	Route() Route
	// Peers returns the name of the deployment, and the configuration for HTTPS connections to its servers.
	Peers() (deployment string, config *tls.Config)
	// UseProbe is called once, before the server takes requests.
	UseProbe(Probe)
	// Ready returns an error if the server would refuse requests, or if a rolling upgrade must not continue.
	Ready() error
	// Drain is called when the server is about to stop, while it still takes requests. Outside calls get the given time to finish.
	Drain(limit time.Duration)
	// Resign hands the leadership over, if the server has it, and leaves the deployment.
	Resign()
}
