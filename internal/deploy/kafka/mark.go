// This file finds out whether a partition still has the records that a reader has seen.

package kafka

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"sort"

	"github.com/IBM/sarama"
)

// A Mark is the place in a partition up to which a reader has read.
//
// An offset alone does not identify a place, because Kafka reuses offsets after it has lost the
// newest records of a partition. But each batch of records has the leader epoch in which it was
// written, and epochs never decrease along a partition. So while nothing is lost, this holds:
//
//	The partition reaches Offset. No batch before Offset has an epoch above Epoch, and no batch
//	from Offset on has an epoch below Epoch.
//
// For example, a reader has the mark {10, 3}. A replica with only 7 records becomes the leader in
// epoch 4, and producers write 5 more. The partition reaches offset 10 again, but the batch at
// offset 7 has epoch 4. So the reader has not seen the records from offset 7 on.
type Mark struct {
	Offset int64 `json:"offset"` // of the first record that the reader has not seen
	// Epoch is the leader epoch of a batch next to Offset. At the end of the partition, it may also be
	// the epoch of the leader.
	Epoch int32 `json:"epoch"`
}

// A Leader reads a foreign partition within a single leader epoch. Kafka loses records only between
// epochs, so everything that one Leader returns is consistent. A Leader is safe for concurrent use.
type Leader struct {
	*Partition

	// These offsets are from the time when the Leader was opened.

	First int64 // of the oldest record that is left
	end   int64 // after the newest record
}

// ErrNewLeader says that the epoch of a [Leader] has ended.
var ErrNewLeader = errors.New("the partition has a new leader")

// Leader connects to the present leader of a partition of another program's topic. The caller must
// close the result. If Leader fails, it leaves no connection open.
func (c *Client) Leader(topic string, number int) (*Leader, error) {
	l := &Leader{Partition: c.Foreign(topic, number)}
	err := l.connected(func() (err error) {
		l.First, l.end, err = l.bounds()
		return err
	})
	l.isPinned = true
	return l, err
}

// connected calls f with a connection to the leader.
func (p *Partition) connected(f func() error) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	err := p.connect()
	if err == nil {
		err = f()
	}
	if err != nil {
		p.disconnect()
		return fmt.Errorf("reading topic %q: %w", p.topic, err)
	}
	return nil
}

// MarkAt returns the mark of a reader who has seen all records before an offset.
func (l *Leader) MarkAt(offset int64) (m Mark, err error) {
	err = l.connected(func() (err error) {
		m, err = l.batchAt(max(offset-1, l.First))
		return err
	})
	if m == noBatch {
		m.Epoch = max(l.epoch, 0)
	}
	return Mark{offset, m.Epoch}, err
}

// Align returns m if the invariant of [Mark] holds for m. Otherwise Kafka has lost records that the
// reader has seen. Align then returns the mark before the first record that was written after the
// loss. The deletion of old records by the retention or by compaction is no such loss.
//
// The result can be after m, if a second unclean election has brought back older records.
func (l *Leader) Align(m Mark) (aligned Mark, err error) {
	err = l.connected(func() (err error) {
		aligned, err = l.align(m)
		return err
	})
	return aligned, err
}

func (p *Partition) align(m Mark) (Mark, error) {
	// A broker that was frozen may still believe that it leads, and lack the newest records.
	if p.epoch >= 0 && p.epoch < m.Epoch {
		return m, fmt.Errorf("its leader has epoch %d, but epoch %d was read before: wait for the next leader, or create the topic again if Kafka was restored from a backup", p.epoch, m.Epoch)
	}
	first, end, err := p.bounds()
	if err != nil || m.Offset < first {
		return m, err
	}
	holds, err := p.holds(m, first, end)
	if err != nil || holds {
		return m, err
	}
	return p.firstAfter(m.Epoch, first, end)
}

// firstAfter returns the mark before the first batch whose epoch is greater than epoch. If there is
// no such batch, it returns the mark at the end. The partition has the offsets from first to end.
func (p *Partition) firstAfter(epoch int32, first, end int64) (found Mark, err error) {
	found = Mark{end, max(p.epoch, epoch)}
	sort.Search(int(end-first), func(i int) bool {
		start, failed := p.batchAt(first + int64(i))
		err = cmp.Or(err, failed)
		if start.Epoch > epoch && start.Offset <= found.Offset {
			found = Mark{max(start.Offset, first), start.Epoch}
		}
		return err != nil || start.Epoch > epoch
	})
	return found, err
}

// holds reports whether the invariant of [Mark] holds for m in a partition that has the offsets
// from first to end.
func (p *Partition) holds(m Mark, first, end int64) (bool, error) {
	after, err := p.batchAt(m.Offset)
	switch {
	case m.Offset > end && errors.Is(err, sarama.ErrOffsetOutOfRange):
		return false, nil
	case err != nil:
		return false, err
	case m.Offset > end: // the leader has the records, but does not know yet that they are replicated
		return false, fmt.Errorf("its leader has not reached offset %d yet", m.Offset)
	case after.Epoch < m.Epoch:
		return false, nil
	case m.Offset == first:
		return true, nil
	}
	before, err := p.batchAt(m.Offset - 1)
	if err != nil || before.Epoch <= m.Epoch {
		return err == nil, err
	}
	// If compaction has removed the batch before m, batchAt has returned a batch after m instead.
	later, err := p.firstAfter(m.Epoch, first, end)
	return later.Offset >= m.Offset, err
}

// bounds returns the offset of the oldest record, and the offset after the newest replicated
// record. A new leader refuses to answer until all its records of earlier epochs are replicated.
func (p *Partition) bounds() (first, end int64, err error) {
	if first, err = p.offsetAt(sarama.OffsetOldest); err == nil {
		end, err = p.offsetAt(sarama.OffsetNewest)
	}
	return first, end, err
}

// offsetAt asks the partition's leader for the offset sarama.OffsetOldest or sarama.OffsetNewest.
func (p *Partition) offsetAt(which int64) (int64, error) {
	request := sarama.NewOffsetRequest(p.client.client.Config().Version)
	request.AddBlock(p.topic, p.number, which, 1)
	response, err := p.leader.GetAvailableOffsets(request)
	if err != nil {
		return 0, err
	}
	block := response.GetBlock(p.topic, p.number)
	switch {
	case block == nil:
		return 0, sarama.ErrIncompleteResponse
	case !errors.Is(block.Err, sarama.ErrNoError):
		return 0, block.Err
	}
	return block.Offset, nil
}

// noBatch is the result of batchAt after the last batch.
var noBatch = Mark{math.MaxInt64, math.MaxInt32}

// batchAt returns the first offset and the epoch of the first batch that has records from the given
// offset on. Open transactions count too.
func (p *Partition) batchAt(offset int64) (Mark, error) {
	block, offset, err := p.request(sarama.FetchRequest{MaxBytes: 1}, offset)
	switch {
	case err != nil:
		return Mark{}, err
	case offset >= block.HighWaterMarkOffset:
		return noBatch, nil
	case len(block.RecordsSet) == 0:
		return Mark{}, sarama.ErrIncompleteResponse // slow tiered storage can cause this
	case block.RecordsSet[0].RecordBatch == nil:
		return Mark{Offset: offset}, nil // the formats before Kafka 0.11 have no epochs
	}
	batch := block.RecordsSet[0].RecordBatch
	return Mark{batch.FirstOffset, epochOf(batch)}, nil
}

// epochOf returns the leader epoch of a batch, or 0 if it has none.
func epochOf(batch *sarama.RecordBatch) int32 { return max(batch.PartitionLeaderEpoch, 0) }
