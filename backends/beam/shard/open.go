// This file takes over a shard from its previous owner.
//
// A shard has a transactional id, but a host commits for all its shards with an id of its own, which is random and used by only one producer.
// So a new owner fences two producers:
//
//  1. It connects with the shard's id, and writes a mark into the log.
//  2. It reads what its local copy lacks, up to the mark. If the log names a host's id, it fences that one too. Since that host may have committed
//     after the mark, it writes a second mark and reads on.
//  3. It writes the id of its own host into the log, still with the shard's id. Only then does the host write for the shard.
//
// If step 3 succeeds, it precedes step 1 of any later owner, which therefore finds the id.

package shard

import (
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/stateful-entities/sfc/internal/deploy/kafka"
)

// ErrReplaced is returned if there is a newer submission of the program, which owns the shards.
var ErrReplaced = errors.New("the program was submitted again: the newer submission goes on")

var errClosed = errors.New("the host of the shard is closed")

// Open opens a shard on a [Host] of its own, and fences its previous owner. It returns [ErrReplaced] if a newer submission of the
// program owns the shards.
func Open(o Options, number int) (*Shard, error) {
	h := NewHost(o)
	h.alone = true
	if err := h.Open(number, Progress{}); err != nil {
		return nil, errors.Join(err, h.Close())
	}
	return h.byNumber[number], nil
}

// Open is like the function [Open], but adds the shard to h, whose other shards continue meanwhile. It fails if the shard is behind
// the progress known, because Kafka has then lost records. The shard must not be open, or being opened, on h.
func (h *Host) Open(number int, known Progress) (err error) {
	if !h.beginOpen() {
		return errClosed
	}
	defer h.opening.Done()
	o := h.options
	if err := o.current(); err != nil { // check before fencing the owner
		return err
	}
	if err := o.Topics.Ready(); err != nil {
		return err
	}
	answerPartitions, err := o.Kafka.Partitions(o.Names.Answers)
	if err != nil {
		return err
	}
	own, err := o.connect(fmt.Sprintf("%s-%d", o.Names.Log, number))
	if err != nil {
		return err
	}
	s := &Shard{
		Options: o, host: h, number: number, records: make(chan kafka.Record, 256), closed: make(chan struct{}), answerPartitions: answerPartitions,
		mark: rand.Text(), position: position{Sent: make([]uint64, o.Shards), Received: make([]uint64, o.Shards)},
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, release(s), own.Close())
		} else if !h.alone {
			_ = own.Close() // it has no open transaction
		}
	}()
	if err := s.load(own); err != nil {
		return err
	}
	s.machine, s.sealed = o.Topics.Machine.WithNeighbors(s.neighbor), s.position.seal()
	if at := s.position; at.Requests < known.Requests || at.Messages < known.Messages {
		return fmt.Errorf("it has taken %d requests and %d messages, and Kafka knows of %d and %d: its topics were lost", known.Requests, known.Messages, at.Requests, at.Messages)
	}
	if err := o.current(); err != nil { // a newer submission was made meanwhile: leave the shard to it
		return err
	}
	for _, from := range []kafka.Record{{Topic: o.Names.Requests, Offset: s.position.Requests}, {Topic: o.Names.Messages, Offset: s.position.Messages}} {
		r, err := o.Kafka.Read(from.Topic, number, from.Offset, s.receive)
		if err != nil {
			return fmt.Errorf("what the shard has not taken yet cannot be read: %w", err)
		}
		s.readers = append(s.readers, r)
	}
	return h.add(s, own)
}

// beginOpen adds one to h.opening, unless h is closed.
func (h *Host) beginOpen() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	if !h.closed {
		h.opening.Add(1)
	}
	return !h.closed
}

// current returns ErrReplaced if there is a newer submission.
func (o Options) current() error {
	newest, err := Newest(o.Kafka, o.Names)
	if err == nil && newest > o.Generation {
		err = ErrReplaced
	}
	return err
}

// connect returns a producer with the given transactional id, and fences the previous one.
func (o Options) connect(id string) (*kafka.Writer, error) { return o.Kafka.Writer(id, o.written()...) }

// written returns the topics to which producers write.
func (o Options) written() []string {
	written := o.Names.written()
	if c := o.Topics.Control; c != nil && c.Epoch() != 0 {
		written = append(written, o.Topics.Feed)
	}
	return written
}

func (s *Shard) isMark(r kafka.Record) bool {
	return string(r.Key) == keyOwner && string(r.Value) == s.mark
}

// load fences the previous host of s, and brings the local copy up to date. own is the producer with the shard's id.
func (s *Shard) load(own *kafka.Writer) error {
	begin := time.Now()
	if err := own.Commit(s.record(keyOwner, []byte(s.mark))); err != nil {
		return err
	}
	from, err := s.openCopy()
	if err != nil {
		return err
	}
	records, err := s.replay(own, from)
	if err != nil || s.checkpoint.Position == nil { // the shard has never committed
		return err
	}
	if err := json.Unmarshal(s.checkpoint.Position, &s.position); err != nil {
		return err
	}
	s.Log.Info("read the changelog of a shard", "shard", s.number, "rebuilt", from == kafka.Start, "records", records, "took", time.Since(begin).Round(time.Millisecond))
	s.cells.seal()
	return s.save()
}

// replay is step 2. It reads the log from an offset on, and returns the number of records.
func (s *Shard) replay(own *kafka.Writer, from int64) (records int, err error) {
	var previous atomic.Value // the last id of a host in what has been read
	if s.checkpoint.Host != "" {
		previous.Store(s.checkpoint.Host)
	}
	var bad error
	marks, found := 0, make(chan error, 2) // receives nil for each mark, or bad
	join := whole(func(r kafka.Record, err error) {
		if bad = err; bad == nil {
			bad = s.restore(r)
		}
		if bad != nil {
			found <- bad
		}
	})
	reader, err := s.Kafka.Read(s.Names.Log, s.number, from, func(r kafka.Record) {
		switch {
		case bad != nil:
		case marks == 2 || marks == 1 && previous.Load() == nil: // from a later owner
		case s.isMark(r):
			marks, s.end = marks+1, r.Offset+1
			found <- nil
		case string(r.Key) == keyHost && marks == 0:
			s.checkpoint.Host = string(r.Value)
			previous.Store(s.checkpoint.Host)
		default:
			records++
			join(r)
		}
	})
	if err != nil {
		return 0, err
	}
	readToMark := func() (err error) {
		for reached := false; !reached && err == nil; {
			select {
			case err = <-found:
				reached = true
			case <-time.After(100 * time.Millisecond): // an open transaction of the previous host blocks the reader
				if reader.Ended() {
					err = errors.New("records of the changelog were deleted while it was read")
				}
			}
			if id, named := previous.Load().(string); named && err == nil {
				err = s.host.fenced.add(s.Options, id)
			}
		}
		return err
	}
	if err = readToMark(); err == nil && previous.Load() != nil {
		if err = own.Commit(s.record(keyOwner, []byte(s.mark))); err == nil {
			err = readToMark()
		}
	}
	err = errors.Join(err, kafka.Close(reader))
	return records, err
}

// fenced is a set of the transactional ids of hosts that have been fenced.
type fenced struct {
	mu  sync.Mutex // also held during the fencing, since two attempts would fence each other
	ids map[string]bool
}

// add fences the host with the given id, and aborts its open transaction.
func (f *fenced) add(o Options, id string) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.ids[id] {
		return nil
	}
	// The host's other shards may have moved to other new owners, which fence the same id at the same
	// time. Fence tolerates that.
	err := o.Kafka.Fence(id, o.written()...)
	f.ids[id] = err == nil
	return err
}

// add makes s take part in the turns of h. own is the producer with the shard's id.
func (h *Host) add(s *Shard, own *kafka.Writer) (err error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	switch {
	case h.closed:
		return errClosed
	case h.alone:
		h.writer = own
	case h.writer == nil:
		h.id = s.Names.Log + "-host-" + rand.Text()
		h.writer, err = s.connect(h.id)
	}
	if err == nil && !h.alone {
		s.checkpoint.Host = h.id
		err = own.Commit(s.record(keyHost, []byte(h.id)))
	}
	if err != nil {
		return err
	}
	h.open, h.byNumber[s.number] = append(h.open, s), s
	h.opened = time.Now()
	h.publish(s)
	h.notify()
	return nil
}
