// This file names the processes whose variables approach their limit, before they fail.

package process

import (
	"strconv"
	"sync"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/stateful-entities/sfc/internal/workflow/dump"
)

// maxLarge is the number of large processes that are reported at a time. They are the largest.
const maxLarge = 20

// large has the processes whose variables take at least half of the limit.
type large struct {
	Outside
	mu sync.Mutex
	of map[uint64]int // by process: its size at the last report
}

// note reports p if it has become large, or has changed by an eighth of the limit since.
func (l *large) note(p *Process) {
	limit, size := l.Limits.OrDefault().Message, len(p.Stack)
	l.mu.Lock()
	defer l.mu.Unlock()
	before, known := l.of[p.ID]
	if size < limit/2 || l.Program == nil {
		l.forget(p.ID)
		return
	}
	if max(size-before, before-size) < limit/8 || !known && !l.makeRoom(size-limit/8) {
		return
	}
	l.forget(p.ID)
	l.of[p.ID] = size
	function, variable := dump.ProcessName(l.Program, p.Function, p.Arguments), dump.Largest(l.Program, p.Stack)
	l.Log.Warn("the variables of a process approach the limit message: keep large values in entities, and bound the goroutines",
		"process", p.ID, "function", function, "bytes", size, "limit", limit, "largest", variable)
	if l.Metrics != nil {
		l.Metrics.large.WithLabelValues(strconv.FormatUint(p.ID, 10), function, variable).Set(float64(size))
	}
}

// makeRoom reports whether there is room for a process, if need be in the place of one below the given size.
func (l *large) makeRoom(below int) bool {
	for id, size := range l.of {
		if len(l.of) >= maxLarge && size < below {
			l.forget(id)
		}
	}
	return len(l.of) < maxLarge
}

func (l *large) forget(id uint64) {
	if _, known := l.of[id]; known && l.Metrics != nil {
		l.Metrics.large.DeletePartialMatch(prometheus.Labels{"process": strconv.FormatUint(id, 10)})
	}
	delete(l.of, id)
}

func (l *large) clear() {
	l.mu.Lock()
	defer l.mu.Unlock()
	for id := range l.of {
		l.forget(id)
	}
}
