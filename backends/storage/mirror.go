// This file offers a passive engine to the mirrors of a cluster.

package storage

import (
	"time"

	"github.com/stateful-entities/sfc/backends/internal/mirrordb"
	"github.com/stateful-entities/sfc/backends/process"
)

// ForMirror is for the mirrors in the servers that sfc generates.
func ForMirror(e *Engine) mirrordb.DB { return mirrorDB{e} }

type mirrorDB struct{ e *Engine }

func (m mirrorDB) DueExcept(now time.Time, skip func(uint64) bool, isFull func(int) bool) ([]*process.Process, time.Time, error) {
	return m.e.dueExcept(now, skip, isFull)
}
