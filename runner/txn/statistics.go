// This file estimates which entities are hot, and which functions are worth gathering. Only speed depends on the estimates.

package txn

import (
	"hash/maphash"
	"math/bits"
	"sync"
	"time"

	"github.com/stateful-entities/sfc/runner"
)

const (
	heatWindow = 8192            // accesses at which all counts are halved
	minHot     = 8               // count below which an entity is cold
	calmAfter  = 2 * time.Second // without a queue, after which all entities are cold: the detour for a hot one adds latency
	wasteCost  = 16              // requests that pay for a gathering in vain
)

// statistics describes the recent requests on a machine. It is safe for concurrent use.
type statistics struct {
	mu     sync.Mutex
	counts map[uint64]accesses // by the hash of the address
	total  int
	queued time.Time
	debts  map[string]int
}

type accesses struct{ count, heat int }

// heat counts an access. It returns the binary logarithm of the entity's share of all, in 65536ths, or 0 unless that is well above the mean.
// It has hysteresis, because gatherings that disagree on the order of two entities make each other restart.
func (s *statistics) heat(at runner.Address, now time.Time) int {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.total == heatWindow {
		s.total /= 2
		for key, a := range s.counts {
			if s.counts[key] = (accesses{a.count / 2, a.heat}); a.count < 2 {
				delete(s.counts, key)
			}
		}
	}
	key := maphash.Comparable(cacheSeed, at)
	a := s.counts[key]
	a.count++
	s.total++
	heatOf := func(count int) int {
		if count < minHot || count*len(s.counts) < 4*s.total {
			return 0
		}
		return bits.Len(uint(count << 16 / s.total))
	}
	if a.heat < heatOf(a.count*3/4) || a.heat > heatOf(a.count*4/3) {
		a.heat = heatOf(a.count)
	}
	if s.counts[key] = a; now.Sub(s.queued) > calmAfter {
		return 0
	}
	return a.heat
}

// contended notes that several transactions wait for one lock.
func (s *statistics) contended(now time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.queued = now
}

// wasted notes that a gathering for fn was in vain.
func (s *statistics) wasted(fn *runner.Func) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.debts[fn.Name] = min(s.debts[fn.Name]+wasteCost, 16*wasteCost)
}

// mayGather counts a request for fn, and reports whether to gather it. In the long run, at most one in wasteCost is gathered in vain.
func (s *statistics) mayGather(fn *runner.Func) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.debts[fn.Name] = max(s.debts[fn.Name]-1, 0)
	return s.debts[fn.Name] < 2*wasteCost
}
