// This file takes over a shard from its previous owner.
//
// A shard has a transactional id, but a host commits for all its shards with an id of its own, which is random and used by only one producer.
// So a new owner fences two producers:
//
//  1. It connects with the shard's id, and writes a mark into the log.
//  2. It reads the log up to the mark. If the log names a host's id, it fences that one too. Since that host may have committed
//     after the mark, it writes a second mark and reads on.
//  3. It writes the id of its own host into the log, still with the shard's id. Only then does the host write for the shard.
//
// If step 3 succeeds, it precedes step 1 of any later owner, which therefore finds the id.

package shard

import (
	"crypto/rand"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/stateful-entities/sfc/internal/kafka"
	"github.com/stateful-entities/sfc/runner/txn"
)

// ErrReplaced is returned if there is a newer submission of the program, which owns the shards.
var ErrReplaced = errors.New("the program was submitted again: the newer submission goes on")

// Open opens a shard on a [Host] of its own, and fences its previous owner. It returns [ErrReplaced] if a newer submission of the
// program owns the shards.
func Open(o Options, number int) (*Shard, error) {
	h := NewHost(o)
	h.alone = true
	if err := h.Open(number, Progress{}); err != nil {
		return nil, err
	}
	return h.byNumber[number], nil
}

// Open is like the function [Open], but adds the shard to h, whose other shards continue meanwhile. It fails if the shard is behind
// the progress known, because Kafka has then lost records. The shard must not be open, or being opened, on h.
func (h *Host) Open(number int, known Progress) (err error) {
	o := h.options
	if err := o.current(); err != nil { // check before fencing the owner
		return err
	}
	if err := o.Topics.Ready(); err != nil {
		return err
	}
	own, err := o.connect(fmt.Sprintf("%s-%d", o.Names.Log, number))
	if err != nil {
		return err
	}
	s := &Shard{
		Options: o, host: h, number: number, records: make(chan kafka.Record, 256), closed: make(chan struct{}),
		cells: map[string]*cell{}, changed: map[string]txn.Cell{}, parts: parts{},
		position: position{Sent: make([]uint64, o.Shards), Received: make([]uint64, o.Shards)},
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, kafka.Close(s.release()...), own.Close())
		} else if !h.alone {
			_ = own.Close() // it has no open transaction
		}
	}()
	if err := s.load(own); err != nil {
		return err
	}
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

// current returns ErrReplaced if there is a newer submission.
func (o Options) current() error {
	newest, err := Newest(o.Kafka, o.Names)
	if err == nil && newest > o.Generation {
		err = ErrReplaced
	}
	return err
}

// connect returns a producer with the given transactional id, and fences the previous one.
func (o Options) connect(id string) (*kafka.Writer, error) {
	written := o.Names.written()
	if c := o.Topics.Control; c != nil && c.Epoch() != 0 {
		written = append(written, o.Topics.Feed)
	}
	return o.Kafka.Writer(id, written...)
}

// load fences the previous host of s, and reads the whole log. own is the producer with the shard's id.
func (s *Shard) load(own *kafka.Writer) (err error) {
	var previous atomic.Value // the last id of a host in what has been read
	var bad error
	mark, marks, found := rand.Text(), 0, make(chan struct{}, 2)
	join := s.parts.join(func(r kafka.Record, err error) {
		if err == nil {
			err = s.restore(r)
		}
		bad = errors.Join(bad, err)
	})
	reader, err := s.Kafka.Read(s.Names.Log, s.number, kafka.Start, func(r kafka.Record) {
		switch {
		case marks == 2 || marks == 1 && previous.Load() == nil: // from a later owner
		case string(r.Key) == keyOwner && string(r.Value) == mark:
			marks++
			found <- struct{}{}
		case string(r.Key) == keyHost && marks == 0:
			previous.Store(string(r.Value))
		default:
			join(r)
		}
	})
	if err != nil {
		return err
	}
	defer func() {
		err = errors.Join(err, kafka.Close(reader))
		err = errors.Join(err, bad)
		for name := range s.cells {
			s.forget(name)
		}
	}()
	readToMark := func() error {
		err := own.Commit(s.record(keyOwner, []byte(mark)))
		for reached := false; !reached && err == nil; {
			select {
			case <-found:
				reached = true
			case <-time.After(100 * time.Millisecond): // an open transaction of the previous host blocks the reader
			}
			if id, named := previous.Load().(string); named {
				err = s.host.fenced.add(s.Options, id)
			}
		}
		return err
	}
	if err := readToMark(); err != nil || previous.Load() == nil {
		return err
	}
	return readToMark()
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
	w, err := o.connect(id)
	if err != nil {
		return err
	}
	f.ids[id] = true
	return w.Close()
}

// add makes s take part in the turns of h. own is the producer with the shard's id.
func (h *Host) add(s *Shard, own *kafka.Writer) (err error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	switch {
	case h.closed:
		return errors.New("the host of the shard is closed")
	case h.alone:
		h.writer = own
	case h.writer == nil:
		h.id = s.Names.Log + "-host-" + rand.Text()
		h.writer, err = s.connect(h.id)
	}
	if err == nil && !h.alone {
		err = own.Commit(s.record(keyHost, []byte(h.id)))
	}
	if err != nil {
		return err
	}
	h.open, h.byNumber[s.number] = append(h.open, s), s
	h.publish(s)
	h.notify()
	return nil
}
