// This file estimates which entities are hot, and which functions are worth gathering. Only speed depends on the estimates.

package txn

import (
	"hash/maphash"
	"sync"
	"time"

	"github.com/stateful-entities/sfc/runner"
)

const (
	heatWindow = 8192            // accesses at which all counts are halved
	minHot     = 8               // count below which an entity is cold
	calmAfter  = 2 * time.Second // without a queue, after which all entities are cold: the detour for a hot one adds latency
	wasteCost  = 16              // requests that pay for a gathering which was too large
)

// statistics describes the recent requests on a machine. It is safe for concurrent use.
type statistics struct {
	mu     sync.Mutex
	counts map[uint64]int // accesses, by the hash of the address
	total  int
	queued time.Time
	debts  map[*runner.Func]int
}

// heat counts an access. It returns the entity's share of all, in 65536ths, or 0 unless that is well above the mean.
func (s *statistics) heat(at runner.Address, now time.Time) int {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.total == heatWindow {
		s.total /= 2
		for key, n := range s.counts {
			if s.counts[key] = n / 2; n < 2 {
				delete(s.counts, key)
			}
		}
	}
	key := maphash.Comparable(cacheSeed, at)
	n := s.counts[key] + 1
	if s.counts[key], s.total = n, s.total+1; n < minHot || n*len(s.counts) < 4*s.total || now.Sub(s.queued) > calmAfter {
		return 0
	}
	return n << 16 / s.total
}

// contended notes that several transactions wait for one lock.
func (s *statistics) contended(now time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.queued = now
}

// wasted notes that a gathering for fn was too large.
func (s *statistics) wasted(fn *runner.Func) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.debts[fn] = min(s.debts[fn]+wasteCost, 16*wasteCost)
}

// mayGather counts a request for fn, and reports whether to gather it. In the long run, at most one in wasteCost is gathered in vain.
func (s *statistics) mayGather(fn *runner.Func) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.debts[fn] = max(s.debts[fn]-1, 0)
	return s.debts[fn] < 2*wasteCost
}
