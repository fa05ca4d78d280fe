// This file runs the entities of a shard.

// Package shard runs the entities of a program in shards. Shard number n is partition n of the program's topics in
// Kafka. It has the entities whose keys belong to that partition, and stores them in a log, which is a topic too. It reads
// them from a local copy of the log (checkpoint.go).
//
// A shard works in turns. Suppose that BuyItem runs at User/alice in shard 0 and calls Item/pen, which is in shard 1
// on another [Host]:
//
//	shard 0   takes the request, runs BuyItem up to the call, commits alice's suspended call and a message to shard 1
//	shard 1   takes the message, runs Price, commits a lock on pen and a message to shard 0
//	shard 0   takes the message, continues BuyItem; further turns follow in the same way, until one commits the answer
//
// Package runner/txn decides what each message does. The shards guarantee that every request and message has its
// effects exactly once, because of these invariants:
//
//   - A turn ends with one Kafka transaction. It contains everything that the turn produced (answers, messages and
//     changes of the log) and the position up to which the shard has read. Consumers read only committed transactions.
//   - A shard has one owner, the process that opened it last. Opening a shard fences earlier owners (open.go).
//   - The owner's copy has the whole log before it takes a request or message. It continues at the position in the log.
//
// So the owner may fail at any time: the next one repeats what was not committed, and nobody has seen its effects.
package shard

import (
	"encoding/binary"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/stateful-entities/sfc/backends/beam/internal/group"
	gatewaykafka "github.com/stateful-entities/sfc/backends/gateway/kafka"
	"github.com/stateful-entities/sfc/internal/deploy/kafka"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/txn"
)

// Options are the options that all shards of a process share.
type Options struct {
	Kafka      *kafka.Client
	Names      Names
	Shards     int        // number of shards
	Groups     group.Rule // which keys share a shard: see [Generation]
	Generation int64      // number of the program's submission: see [Submit]
	Topics     gatewaykafka.Topics
	Horizon    time.Duration   // retention time of recorded answers
	Memory     *atomic.Int64   // approximate memory of the caches of the process, in bytes
	Commits    *atomic.Int64   // number of turns that they have committed
	Waits      *atomic.Int64   // number of times that a transaction or request has waited for a lock; may be nil
	Restarts   *atomic.Int64   // number of restarts of transactions; may be nil
	Messages   *atomic.Int64   // number of messages sent through Kafka; may be nil
	MaxMemory  int64           // size of a host's cache, in bytes; 0: the default of the option memory
	Folder     string          // for the local copies of the shards; if empty, they are in memory
	Wake       func(shard int) // called when the shard has received a record
	Shorten    bool            // the broker does not compact topics, so shards delete old records of their logs
	Log        *slog.Logger
}

// A Shard runs the entities of one partition. Its methods must not be called concurrently.
type Shard struct {
	Options
	number  int
	host    *Host
	mark    string            // identifies this owner in the log
	readers []*kafka.Reader   // of requests, and of messages
	records chan kafka.Record // received, but not taken yet
	closed  chan struct{}

	answerPartitions int // number of partitions of the topic Names.Answers

	machine    *txn.Machine // reaches the cells of the host
	position   position
	sealed     sealed
	stepped    bool  // whether the current turn has changed the position
	taken      bool  // whether a turn was sealed since clean last deleted records from Kafka
	logged     int64 // bytes written to the log since it was last shortened
	kept       int64 // bytes that the log had then
	cells      *table
	checkpoint checkpoint     // of the last commit
	end        int64          // at most the offset of the log's next record: it does not count what other producers write
	claims     []*claim       // of the current step
	latched    []*sync.Mutex  // by the current step
	messages   []txn.Message  // messages of the current record for shards of the same host
	out        []kafka.Record // records of the current step for other programs and hosts
	pending    int64          // approximately what the current step adds to the commit, in bytes: cells, messages and out
}

// sealed is the position of a shard after the last turn that has begun to commit. Between calls of Turn, it is committed.
type sealed struct {
	requests, messages int64
	text               []byte
}

func (p *position) seal() sealed { return sealed{p.Requests, p.Messages, p.text()} }

// maxCommit is the size of a commit after which a turn ends, in bytes. The last step may exceed it, but package txn bounds
// the effects of a step.
const maxCommit = 32 << 20

// Close closes the shard. Everything that was not committed runs again when the shard is opened the next time.
func (s *Shard) Close() error { return s.host.Close() }

// release ends the use of shards.
func release(shards ...*Shard) (err error) {
	var readers []*kafka.Reader
	for _, s := range shards {
		close(s.closed)
		readers = append(readers, s.readers...)
		if s.cells != nil {
			err = errors.Join(err, s.cells.store.Close())
		}
	}
	return errors.Join(err, kafka.Close(readers...))
}

func (s *Shard) failure(err error) error { return fmt.Errorf("shard %d: %w", s.number, err) }

// receive queues a record for the next turn. It blocks while the queue is full.
func (s *Shard) receive(r kafka.Record) {
	select {
	case s.records <- r:
		s.host.notify()
		s.Wake(s.number)
	case <-s.closed:
	}
}

// Applied returns how far the shard has processed its topics: the offsets of the next request and of the next message.
func (s *Shard) Applied() (requests, messages int64) { return s.position.Requests, s.position.Messages }

// Lag returns the number of requests and messages that the shard has not taken yet.
func (s *Shard) Lag() int64 {
	return s.readers[0].Behind(s.position.Requests) + s.readers[1].Behind(s.position.Messages)
}

// Turn processes the records that have arrived, and commits their effects. After the time end, or when the commit
// has reached maxCommit bytes, it starts no further record. If no record has arrived, Turn waits for one, but not
// longer than wait. If still none arrives, it deletes old data. worked reports whether Turn has committed anything.
// After an error the shard must be closed.
func (s *Shard) Turn(wait time.Duration, end time.Time) (worked bool, err error) {
	return s.host.takeTurn(wait, end, 0)
}

// Waiting reports whether records wait for the next turn.
func (s *Shard) Waiting() bool { return len(s.records) > 0 }

// take processes a record, which contains a request or a message.
func (s *Shard) take(r kafka.Record) (err error) {
	if err := s.Topics.Ready(); err != nil {
		return err
	}
	defer func() {
		if err != nil {
			err = fmt.Errorf("record %d of topic %q, partition %d: %w", r.Offset, r.Topic, r.Partition, err)
		}
	}()
	if r.Topic == s.Names.Requests {
		s.position.Requests = r.Offset + 1
		return s.request(r)
	}
	s.position.Messages = r.Offset + 1
	from, number, ty, body, err := openEnvelope(r.Value)
	if err != nil || from >= uint64(s.Shards) {
		return errors.Join(err, fmt.Errorf("a message of shard %d: there are %d", from, s.Shards))
	}
	if next := s.position.Received[from]; number != next {
		return fmt.Errorf("message %d of shard %d: %d comes next, so records were lost or are there twice", number, from, next)
	}
	s.position.Received[from]++
	body, complete := s.position.assemble(from, ty, body)
	if !complete {
		return nil
	}
	if ty == typeRequest {
		return s.request(kafka.Record{Topic: s.Names.Requests, Key: r.Key, Value: body})
	}
	at := runner.Address{Type: txn.Unknown, Key: string(r.Key)}
	if ty == "" {
		at.Type = runner.RequestCell
	}
	for _, t := range s.Topics.Machine.Program.Types {
		if t.Name == ty {
			at.Type = t.ID
		}
	}
	return s.message(ty+"/"+at.Key, at, body)
}

// request processes a client's request.
func (s *Shard) request(in kafka.Record) error {
	r, refusal := s.Topics.Decode(in)
	if r == nil {
		s.send(refusal...)
		return nil
	}
	at, ok := s.Topics.Machine.Home(r)
	if !ok {
		at = runner.Address{Type: txn.Unknown, Key: r.Key} // the machine refuses it
	}
	if ok && s.home(at) != s.number { // the producer does not know the groups, or partitions in another way
		s.pending += int64(len(in.Value))
		s.postAs(typeRequest, in.Key, txn.Message{To: at, Body: in.Value}) // at.Key may be too long for a record
		return nil
	}
	return s.step(s.name(at), at, func(c *txn.Cell) (txn.Effects, error) {
		return s.machine.Request(at, c, r, time.Now())
	})
}

// message processes a message from this shard or another one.
func (s *Shard) message(name string, at runner.Address, body []byte) error {
	return s.step(name, at, func(c *txn.Cell) (txn.Effects, error) {
		return s.machine.Step(at, c, body, time.Now())
	})
}

// count adds n to a counter, unless the counter is nil.
func count(counter *atomic.Int64, n int) {
	if counter != nil && n > 0 {
		counter.Add(int64(n))
	}
}

// post adds a message to the records that the next commit writes.
func (s *Shard) post(m txn.Message) { s.postAs(s.typeName(m.To), []byte(m.To.Key), m) }

// typeRequest is the type in the envelope of a request that a shard forwards to the shard of its address.
const typeRequest = "request v1"

// postAs is like post, but the envelope has the type last, and the records have the given key.
func (s *Shard) postAs(last string, key []byte, m txn.Message) {
	to := s.home(m.To)
	count(s.Messages, 1)
	pieces := cut(m.Body)
	for i, body := range pieces {
		ty := typePart
		if i == len(pieces)-1 {
			ty = last
		}
		value := envelope(uint64(s.number), s.position.Sent[to], ty, body)
		s.position.Sent[to]++
		s.out = append(s.out, kafka.Record{Topic: s.Names.Messages, Partition: to, Key: key, Value: value})
	}
}

// send adds records for gateways and other programs to those that the next commit writes.
func (s *Shard) send(records ...kafka.Record) {
	for _, r := range records {
		switch r.Topic {
		case s.Topics.Feed:
		case s.Names.Answers:
			r.Partition = kafka.PartitionOf(string(r.Key), s.answerPartitions)
		default:
			r.Partition = kafka.PartitionOf(string(r.Key), s.Shards)
		}
		s.out = append(s.out, r)
		s.pending += int64(len(r.Value))
	}
}

// seal ends the shard's part of a turn, and returns the records for its log. If they cannot be committed, the shard must be closed.
func (s *Shard) seal() []kafka.Record {
	s.sealed = s.position.seal()
	changes := s.changes()
	s.cells.seal()
	s.logged += bytesIn(changes)
	s.stepped, s.taken = false, true
	return changes
}

// home returns the number of the shard that stores the address a. Gateways write requests for a to the partition with
// the same number, since both use the hash of the key's group.
func (s *Shard) home(a runner.Address) int { return kafka.PartitionOf(s.Groups.Of(a.Key), s.Shards) }

// name returns the name of an address in the log: Type/key for an entity, /id for a request.
func (s *Shard) name(a runner.Address) string { return s.typeName(a) + "/" + a.Key }

func (s *Shard) typeName(a runner.Address) string {
	if a.Type < 0 {
		return ""
	}
	return s.Topics.Machine.Program.Types[a.Type].Name
}

// envelope encodes a message to another shard. from is the number of the sending shard. number counts the messages from
// that shard to the receiver, which uses it to detect lost and repeated messages. ty is the name of the entity type, or
// empty if the message is for the id of a request, or typePart or typeRequest.
func envelope(from, number uint64, ty string, body []byte) []byte {
	b := make([]byte, 0, len(ty)+len(body)+3*binary.MaxVarintLen64)
	b = binary.AppendUvarint(binary.AppendUvarint(b, from), number)
	b = append(binary.AppendUvarint(b, uint64(len(ty))), ty...)
	return append(b, body...)
}

// openEnvelope decodes a message that envelope has encoded.
func openEnvelope(b []byte) (from, number uint64, ty string, body []byte, err error) {
	var numbers [3]uint64
	for i := range numbers {
		n := 0
		if numbers[i], n = binary.Uvarint(b); n <= 0 {
			return 0, 0, "", nil, errors.New("it is no message")
		}
		b = b[n:]
	}
	if numbers[2] > uint64(len(b)) {
		return 0, 0, "", nil, errors.New("it is no message")
	}
	return numbers[0], numbers[1], string(b[:numbers[2]]), b[numbers[2]:], nil
}
