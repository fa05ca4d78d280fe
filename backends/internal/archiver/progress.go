// This file tracks how far the archive is behind a writer.

package archiver

import (
	"cmp"
	"sync"
	"time"

	"github.com/stateful-entities/sfc/internal/data/archive"
)

// positions says how far the commits of a writer have come.
type positions struct {
	committed archive.Point
	shipped   archive.Point // the commits up to it are uploaded or given up
	gap       uint64        // the last commit that was given up
	base      archive.Point // the last base that was begun
	verified  uint64        // the last listing has shown that this commit can be restored; 0 if none can
}

// isRestorable reports whether the commit s.shipped can be restored.
func (s positions) isRestorable() bool { return s.verified > 0 && s.verified >= s.gap }

// progressState guards the positions. Its lock is never held during I/O, so metrics do not wait for a disk.
type progressState struct {
	mu      sync.Mutex
	now     positions
	waiting archive.Time // no commit that cannot be restored is older; 0 if there is none
	newest  archive.Time // of the last commit that can be restored
}

func (p *progressState) begin(s stamp, waiting archive.Time) {
	p.now = positions{committed: s.Point, shipped: archive.Point{Position: s.Shipped}}
	p.waiting, p.newest = waiting, waiting
}

func (p *progressState) get() positions {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.now
}

func (p *progressState) update(change func(*positions)) {
	p.mu.Lock()
	defer p.mu.Unlock()
	change(&p.now)
	p.waiting = cmp.Or(p.waiting, archive.Now())
	if !p.now.isRestorable() {
		return
	}
	p.newest = cmp.Or(p.now.shipped.Time, p.newest)
	p.waiting = max(p.waiting, p.newest)
	if p.now.shipped.Position == p.now.committed.Position {
		p.waiting = 0
	}
}

func (p *progressState) lag(now archive.Time) (lag, age time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.waiting != 0 {
		lag = max(1, now.Sub(p.waiting))
	}
	return lag, max(0, now.Sub(p.newest))
}
