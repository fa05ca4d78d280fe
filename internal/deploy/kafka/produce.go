// This file writes single records with the least latency.

package kafka

import (
	"errors"
	"fmt"
	"io"
	"net"
	"time"

	"github.com/IBM/sarama"
)

// produceTimeout is how long a broker may wait for the replicas of a record.
const produceTimeout = 3 * time.Second

// Produce sends a record once, and returns its offset when all in-sync replicas have it. After an error the record may be stored, even
// later. Produce waits for a running [Partition.Fetch], so a writer should have a Partition of its own.
func (p *Partition) Produce(value []byte) (int64, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	offset, err := p.produce(value)
	if err != nil {
		p.disconnect()
		return 0, fmt.Errorf("writing to topic %q: %w", p.topic, err)
	}
	return offset, nil
}

func (p *Partition) produce(value []byte) (int64, error) {
	if err := p.connect(); err != nil {
		return 0, err
	}
	now := time.Now().Truncate(time.Millisecond)
	request := &sarama.ProduceRequest{Version: 7, RequiredAcks: sarama.WaitForAll, Timeout: int32(produceTimeout.Milliseconds())}
	request.AddBatch(p.topic, p.number, &sarama.RecordBatch{
		Version: 2, FirstTimestamp: now, MaxTimestamp: now, ProducerID: -1, ProducerEpoch: -1, FirstSequence: -1, Records: []*sarama.Record{{Value: value}},
	})
	response, err := p.leader.Produce(request)
	if err != nil {
		return 0, err
	}
	switch block := response.GetBlock(p.topic, p.number); {
	case block == nil:
		return 0, sarama.ErrIncompleteResponse
	case block.Err != sarama.ErrNoError:
		return 0, block.Err
	default:
		return block.Offset, nil
	}
}

// First returns the offset of the oldest record that is not deleted.
func (p *Partition) First() (int64, error) {
	return p.client.client.GetOffset(p.topic, p.number, Start)
}

// IsUnreachable reports whether an error says that no broker has answered, and not that one has refused something.
func IsUnreachable(err error) bool {
	if op, ok := errors.AsType[*net.OpError](err); ok {
		return op.Op != "remote error" // an alert of TLS
	}
	return errors.Is(err, io.EOF) || errors.Is(err, sarama.ErrLeaderNotAvailable) || errors.Is(err, sarama.ErrControllerNotAvailable) ||
		errors.Is(err, sarama.ErrRequestTimedOut) || errors.Is(err, errStarting)
}
