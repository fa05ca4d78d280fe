// This file defines what mirrors need of the storage engine, beyond its public API.

// Package mirrordb is the contract between the storage engine and the mirrors of a cluster.
package mirrordb

import (
	"time"

	"github.com/stateful-entities/sfc/backends/process"
)

// A DB is the data folder of a mirror.
type DB interface {
	// DueExcept is like Due of [process.Store], but leaves out the processes for which skip returns
	// true, without decoding them. The list ends as soon as isFull returns true for its length.
	DueExcept(now time.Time, skip func(id uint64) bool, isFull func(length int) bool) (list []*process.Process, next time.Time, err error)
}
