// This file reads and extends the chain, and applies its valid records to the data folder. Only the loop calls its methods.

package replica

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/stateful-entities/sfc/backends/internal/archiver"
	"github.com/stateful-entities/sfc/backends/internal/chain"
	"github.com/stateful-entities/sfc/backends/internal/feed"
	"github.com/stateful-entities/sfc/internal/deploy/kafka"
)

var (
	errDeposed = errors.New("another server has become the leader: ask again with the same id")
	errGap     = errors.New("the log no longer has the records that follow the data folder")
)

// unstored is what the loop has read, and the folder lacks.
type unstored struct {
	batches [][]byte
	term    []byte
	since   time.Time
}

const fetchWait = 100 * time.Millisecond

// append writes a new record to the log. It returns nil once the record is valid and applied, and
// errDeposed if the record can never be valid. After other errors, the record may yet become valid.
// Each time append resends the record, the record gets a new id, as package chain requires.
func (n *node) append(ctx context.Context, kind chain.Kind, data []byte) error {
	first := chain.Record{Kind: kind, ID: n.last, Follows: n.state.Tip, Data: data}
	first.ID.Sequence++
	r := first
	for offset := int64(-1); ; {
		var err error
		switch {
		case offset < n.state.Next:
			n.last.Sequence++
			r.ID = n.last
			offset, err = n.send(ctx, r)
			n.verified = n.verified && offset >= n.state.Next // otherwise the log has lost notices
		case n.trustsOffsets() && n.state.IsNext(offset):
			if err = n.take(offset, r); err == nil {
				err = n.store(false)
			}
		default:
			err = n.read(ctx, &r)
		}
		switch decided, valid := n.state.Outcome(first); {
		case ctx.Err() != nil:
			return context.Cause(ctx)
		case valid:
			return nil
		case decided || errors.Is(err, errGap):
			return errDeposed
		case err != nil:
			n.verified, offset = false, -1 // the log may have lost the record since it has acknowledged it
			n.complain(err)
			feed.Sleep(ctx, n.heartbeat/4)
		}
	}
}

// trustsOffsets reports whether this server would have noticed if the log had lost the record at
// its tip. Such a loss breaks all connections to the broker, so a leader notices it. A standby
// might not, because sending its notices may have reconnected the producer. So a standby reads its
// claim back, instead of trusting the offset that the broker has returned.
func (n *node) trustsOffsets() bool { return n.verified && n.leader != nil }

// send is like [node.produce], but also calls [node.fallBack] if the record's offset shows that the
// log has become too short to contain the tip.
func (n *node) send(ctx context.Context, r chain.Record) (int64, error) {
	offset, err := n.produce(ctx, r.Encode(), n.needed)
	if err == nil && offset < n.state.Length() {
		err = n.fallBack(fmt.Sprintf("it ends at offset %d", offset))
	}
	return offset, err
}

// produce sends a record, and returns its offset, or -1 and an error. If the offset shows that the
// log is shorter than length, produce appends an objection and stops the server. Any goroutine may
// call produce.
//
// Only a write shows that the log has become shorter: a broker that has just lost the partition may
// report a stale end offset to readers.
func (n *node) produce(ctx context.Context, value []byte, length int64) (int64, error) {
	offset, err := await(ctx, n, func() (int64, error) { return n.producer.Produce(value) })
	if err == nil && offset < length {
		err = n.diverged(fmt.Sprintf("it ends at offset %d, and the folder has data from offset %d", offset, length-1))
	}
	if err != nil {
		return -1, err
	}
	return offset, nil
}

func (n *node) fetch(ctx context.Context, from int64) (kafka.Batch, error) {
	return await(ctx, n, func() (kafka.Batch, error) { return n.reader.Fetch(from, fetchWait) })
}

// read takes the next records, if some arrive soon. It stops at the one that decides the record own, which may be nil: an engine must not
// see the writes of its successor.
func (n *node) read(ctx context.Context, own *chain.Record) error {
	if !n.verified {
		n.state.Rewind()
		n.election.silence = 0 // it is counted again
	}
	from, verifies := n.state.Next, !n.verified && !n.state.IsEmpty()
	if verifies {
		from = n.state.Offset
	}
	b, err := n.fetch(ctx, from)
	if errors.Is(err, kafka.ErrDeleted) {
		n.verified = false
		if first, failed := await(ctx, n, n.reader.First); failed == nil && first > from {
			return errGap
		}
		_, failed := n.send(ctx, chain.Record{}) // a write shows whether the log ends before the tip
		return cmp.Or(failed, err)
	}
	if n.verified = err == nil && (!verifies || len(b.Records) > 0); !n.verified {
		return err
	}
	for i, stored := range b.Records {
		r, err := chain.Decode(stored.Value)
		switch {
		case err != nil:
			err = n.halt(fmt.Errorf("record %d of topic %q: %w", stored.Offset, stored.Topic, err))
		case verifies && i == 0 && r.ID != n.state.Tip:
			return n.fallBack(fmt.Sprintf("it has another record at offset %d", from))
		case stored.Offset >= n.state.Next:
			err = n.take(stored.Offset, r)
		}
		if err != nil {
			return err
		}
		if own != nil && n.state.Tip != own.Follows {
			break
		}
	}
	n.publish(func() { n.end = b.End })
	return n.store(false)
}

// take takes the next record of the log.
func (n *node) take(offset int64, r chain.Record) error {
	if err := n.heed(r); err != nil {
		return err
	}
	next := n.term
	if r.Kind == chain.Term && r.Follows == n.state.Tip {
		next = term{}
		if err := json.Unmarshal(r.Data, &next); err != nil {
			return n.halt(fmt.Errorf("record %d of topic %q: %w", offset, n.topic("log"), err))
		}
		if err := n.checkOrigin(next); err != nil {
			return err
		}
		if next.Origin != n.term.Origin && next.Snapshot.Key != "" { // another folder has seeded the log
			return errGap
		}
		n.unstored.term = r.Data
		n.earlier = cmp.Or(n.earlier, new(n.term))
	}
	batch, valid := n.state.Step(offset, r, archiver.OnlyRemembers)
	if batch != nil {
		n.unstored.batches = append(n.unstored.batches, batch)
	}
	if n.state.Tip == n.state.Changed.Tip {
		n.earlier = nil
	}
	n.publish(func() {
		if n.term, n.next = next, n.state.Next; valid {
			n.heard, n.seeds, n.needed = time.Now(), false, n.state.Changed.Length()
		}
		if r.ID.Writer == n.writer || r.ID.Writer == n.last.Writer {
			n.trouble = nil
		}
		n.observe(r)
	})
	return nil
}

// store applies what was taken. If that changes only the position, it does so only from time to time, unless always is set.
func (n *node) store(always bool) error {
	u := n.unstored
	if !always && u.batches == nil && u.term == nil && time.Since(u.since) < n.noteEvery {
		return nil
	}
	n.unstored = unstored{since: time.Now()}
	position := encodePosition(n.state, n.earlier)
	return n.halt(n.inFolder(n.folder.Apply(position, u.term, u.batches...)))
}

// scan calls f for the records from an offset on, valid or not, until it returns false. It includes all that were written before the call.
func (n *node) scan(from int64, f func(chain.Record) bool) error {
	end, err := n.produce(n.ctx, chain.Record{}.Encode(), 0)
	for from < end && err == nil {
		var b kafka.Batch
		b, err = n.fetch(n.ctx, from)
		for _, stored := range b.Records {
			if r, err := chain.Decode(stored.Value); err != nil {
				return n.halt(fmt.Errorf("record %d of topic %q: %w", stored.Offset, stored.Topic, err))
			} else if !f(r) {
				return nil
			}
		}
		from = b.Next
	}
	return err
}
