// This file has the engine's side of the Kafka protocol between gateways and engines.

package kafka

import (
	"crypto/sha256"
	"fmt"

	"github.com/stateful-entities/sfc/backends/internal/records"
)

type (
	// Topics decodes requests, and creates the Kafka records that an engine writes while it runs a
	// program: answers, committed states and dead letters. It contains the names of their topics.
	Topics = records.Topics
	// Answer is the value of a Kafka record that contains the answer to a request.
	Answer = records.Answer
	// Change is the value of a record with the new state of an entity.
	Change = records.Change
	// DeadLetter is the value of a record that describes an invalid record in a topic of requests.
	DeadLetter = records.DeadLetter
	// A Status is the response to a probe. It describes the process that runs the entities of the
	// probe's partition.
	Status = records.Status
	// A Reporter returns the status of its process.
	Reporter = records.Reporter
)

// Fingerprint returns a short hash of the Go values' text forms.
func Fingerprint(values ...any) string {
	return fmt.Sprintf("%.6x", sha256.Sum256(fmt.Appendln(nil, values...)))
}
