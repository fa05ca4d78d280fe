// This file answers probes, which are requests that touch no entity.

package kafka

import (
	"crypto/sha256"
	"fmt"

	"github.com/stateful-entities/sfc/backends/internal/cluster"
	"github.com/stateful-entities/sfc/internal/kafka"
	"github.com/stateful-entities/sfc/runner/txn"
)

const probeKind = cluster.ProbeKind

// A Status is the response to a probe. It describes the process that runs the entities of the probe's partition.
type Status = cluster.Status

// A Reporter returns the status of its process.
type Reporter interface{ Status() Status }

// Fingerprint returns a short hash of the Go values' text forms.
func Fingerprint(values ...any) string {
	return fmt.Sprintf("%.6x", sha256.Sum256(fmt.Appendln(nil, values...)))
}

// probed returns the response to a probe.
func (t Topics) probed(r *txn.Request, offset int64) kafka.Record {
	var s Status
	if t.Reporter != nil {
		s = t.Reporter.Status()
	}
	s.Offset = offset
	return t.Answer(txn.Answer{Reply: r.Reply, ID: r.ID, Result: mustJSON(s)})
}
