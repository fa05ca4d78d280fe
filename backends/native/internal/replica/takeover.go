// This file tells a leader what its predecessors mean for outside calls: how long their attempts may run, and whether they have died.

package replica

import (
	"maps"
	"math"
	"slices"
	"time"

	"github.com/stateful-entities/sfc/backends/internal/chain"
	"github.com/stateful-entities/sfc/backends/process"
	"github.com/stateful-entities/sfc/runner/execution"
)

// quietTimes says how long after the next claim outside calls of this or an earlier leader may be running. It is in the log, because the
// next leader may have other timeouts.
//
// Quiet bounds all functions. So it is safe for a renamed one, and after a leader of release fab77b21, which drops Shorter.
type quietTimes struct {
	Quiet   time.Duration            `json:"quiet"`
	Shorter map[string]time.Duration `json:"quiet v1,omitempty"` // by function; never changed in place
}

// quietTimesOf returns the times of a leader that calls the given packages, while attempts with the times before may be running.
func quietTimesOf(packages []execution.Outside, before quietTimes) quietTimes {
	q := quietTimes{max(before.Quiet, lease+process.LongestTimeout(packages)), map[string]time.Duration{}}
	for i, p := range packages {
		own := lease + process.LongestTimeout(packages[i:i+1])
		functions := slices.AppendSeq(slices.Collect(maps.Keys(p.Linked)), maps.Keys(p.Functions()))
		for _, function := range functions {
			q.Shorter[function] = max(q.Shorter[function], own, before.quietOf(function))
		}
	}
	maps.DeleteFunc(q.Shorter, func(_ string, d time.Duration) bool { return d == q.Quiet })
	return q
}

func (q quietTimes) quietOf(function string) time.Duration {
	if d, ok := q.Shorter[function]; ok {
		return d
	}
	return q.Quiet
}

// forgetEarlierTimes leaves only this leader's times in the log. All attempts of earlier leaders must have timed out.
func (l *leader) forgetEarlierTimes() {
	t := l.n.term
	own := quietTimesOf(l.n.options.Outside, quietTimes{})
	if own.Quiet != t.Quiet || !maps.Equal(own.Shorter, t.Shorter) {
		t.quietTimes = own
		_ = l.append(chain.Term, encode(t)) // an error ends the term
	}
}

// maxFormer bounds term.Former. It is the number of deaths after which a call is given up.
const maxFormer = 5

// maxDeaths returns how many of the former leaders, from the latest on, may have died. An id stands for one start of a server, so a former leader
// that sends notices, or leads again, has only been paused or cut off.
func (n *node) maxDeaths(former []string) uint64 {
	n.mu.Lock()
	defer n.mu.Unlock()
	peers := n.livePeers()
	for i, id := range former {
		if _, alive := peers[id]; alive || id == n.self.ID {
			return uint64(i)
		}
	}
	return math.MaxUint64
}
