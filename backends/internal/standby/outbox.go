// This file defines how a leader exchanges records with topics exactly once.

package standby

import (
	"context"
	"encoding/json"

	"github.com/stateful-entities/sfc/runner/execution"
)

// An Outbox is a transactional outbox: messages are committed together with the transaction that causes them, and numbered from 1 in that order.
type Outbox interface {
	// Consume runs inputs in their order, and waits until they are committed. After an error, a prefix of them may be.
	Consume(source string, inputs []Input) error
	// Consumed returns Input.Cursor of the last committed input of a source, or nil.
	Consumed(source string) ([]byte, error)
	// Outgoing returns some consecutive messages with numbers above after, and the number of the last.
	Outgoing(ctx context.Context, after uint64) (messages [][]byte, last uint64, err error)
	// Forget deletes the messages with the numbers first to last.
	Forget(first, last uint64) error
}

// An Input is a record of a source, such as a partition.
type Input struct {
	Cursor  []byte                          // its position in the source
	Request *execution.Request              // nil if there is nothing to run
	Reply   func(execution.Response) []byte // returns the message for the outbox
}

// A ChangeFunc returns the messages for a committed state. The state is nil if the entity was deleted, or if there is an error.
type ChangeFunc func(entity string, state json.RawMessage, err error) [][]byte
