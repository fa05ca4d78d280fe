// This file defines what mirrors need of the storage engine, beyond its public API.

// Package mirrordb is the contract between the storage engine and the mirrors of a cluster.
package mirrordb

import (
	"context"
	"time"

	"github.com/stateful-entities/sfc/backends/process"
	"github.com/stateful-entities/sfc/internal/query"
	"github.com/stateful-entities/sfc/runner/execution"
)

// A DB is the data folder of a mirror, or of one of its shards.
type DB interface {
	// DueExcept is like Due of [process.Store], but leaves out the processes for which skip returns
	// true, without decoding them. The list ends as soon as isFull returns true for its length.
	DueExcept(now time.Time, skip func(id uint64) bool, isFull func(length int) bool) (list []*process.Process, next time.Time, err error)
	// Listens reports whether a process is listening for the given token.
	Listens(token string) (bool, error)
	// Wakes returns the times of the stored wakes of other shards, by their tokens.
	Wakes() (map[string]time.Time, error)
	// ForgetWakes removes those wakes.
	ForgetWakes() error
	// Counts returns the id of the process that was started last, and the number of requests that the
	// history no longer has.
	Counts() (lastProcess, trimmed uint64, err error)
	// Pin takes a snapshot, which the caller must release.
	Pin() (Pin, error)
	// Select is like the engine's method Query, but returns partial results, to be merged with those
	// of other shards. work must be unused, and may limit each page to this shard's expected share.
	Select(ctx context.Context, selections []execution.Selection, work query.Work) (position uint64, _ []query.Partial, _ error)
	// CopyTo adds a share of the data to the data folder dir, and creates that folder if it is
	// missing. The shares that one folder gets must not overlap.
	CopyTo(dir string, share Share) error
}

// A Pin is a snapshot of a [DB]. The DB can be closed while a Pin exists; reads of the Pin then
// fail.
type Pin interface {
	// In returns a context with which the engine's methods read the snapshot.
	In(context.Context) context.Context
	// Backup writes the snapshot to the new data folder dir.
	Backup(dir string) error
	Release()
}

// A Share is a part of the entities, requests and processes in a data folder.
type Share struct {
	// Has reports whether the share has an address. The type is empty for requests and processes.
	Has func(ty, key string) bool
	// HasProcess reports whether the share has a live or ended process, which may lack an address.
	HasProcess func(*process.Process) bool
	// Trimmed is the position after which the history of a new folder begins. It must not be 0 if any
	// of the folders that contribute a share to the new folder has trimmed its history.
	Trimmed uint64
	// IsLast says that this is the last share for the folder. The folder cannot be used until it has
	// received its last share.
	IsLast bool
}
