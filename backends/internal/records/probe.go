// This file answers probes, which are requests that touch no entity.

package records

import (
	"github.com/stateful-entities/sfc/internal/deploy/kafka"
	"github.com/stateful-entities/sfc/runner/txn"
)

// ProbeKind is the kind of a probe. Servers that do not know it answer with NotFound.
const ProbeKind txn.Kind = "probe"

// A Status is the response to a probe. It describes the process that runs the entities of the
// probe's partition.
type Status struct {
	Version string `json:"version"`          // of the program that it runs
	Worker  string `json:"worker,omitempty"` // identifies the process; set if the counters are

	Offset   int64 `json:"offset,omitempty"` // of the probe
	Commits  int64 `json:"commits,omitempty"`
	Memory   int64 `json:"memory,omitempty"`
	Waits    int64 `json:"waits,omitempty"`    // for locks
	Restarts int64 `json:"restarts,omitempty"` // of transactions
	Messages int64 `json:"messages,omitempty"` // sent through Kafka
}

// Status returns s, so that a constant Status can serve as a [Reporter].
func (s Status) Status() Status { return s }

// A Reporter returns the status of its process.
type Reporter interface{ Status() Status }

// probed returns the response to a probe.
func (t Topics) probed(r *txn.Request, offset int64) kafka.Record {
	var s Status
	if t.Reporter != nil {
		s = t.Reporter.Status()
	}
	s.Offset = offset
	return t.Answer(txn.Answer{Reply: r.Reply, ID: r.ID, Result: mustJSON(s)})
}
