// This file starts, stops and recovers an engine.

// Package engine runs remote functions as Apache Flink StateFun does, but without Java. It uses the same protocol over
// HTTP, reads requests from Kafka and writes answers to it.
//
// Each address, such as User/alice, has persisted states and a queue of messages. A client's request is processed in
// these steps:
//
//	ingress.go      reads the request from Kafka and adds it to the queue of User/alice
//	send.go         sends the queue and the states of User/alice to the functions
//	                applies the response: new states, messages to other addresses, and records for Kafka
//	checkpoint.go   stores all changes in a checkpoint, then writes the records to Kafka
//
// The engine gives the same guarantees as StateFun:
//
//   - An address has at most one request to the functions under way. Messages that arrive meanwhile are sent with the
//     next one, however many they are. A long backlog pauses the ingress, but not the messages from other addresses.
//   - A record without a key or without a value stops the ingress, and the engine restarts until the record is deleted.
//   - A response is applied as a whole or not at all.
//   - A checkpoint contains the states, all messages whose response has not been applied, and the offsets up to which
//     Kafka was read. After a failure the engine continues from the newest checkpoint. Functions may then run again,
//     but each message has its effects exactly once.
//   - Records are written to Kafka only after a checkpoint contains the changes that belong to them.
package engine

import (
	"errors"
	"log/slog"
	"math/rand/v2"
	"net/http"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/stateful-entities/sfc/backends/internal/rollback"
	"github.com/stateful-entities/sfc/backends/statefun/module"
	"github.com/stateful-entities/sfc/backends/statefun/wire"
	"github.com/stateful-entities/sfc/internal/deploy/kafka"
)

// Options are the options of an Engine.
type Options struct {
	Module  module.Module
	Program []byte // the program's IR as JSON, to check that the data in Dir belongs to it
	URL     string // of the function server
	Kafka   *kafka.Client
	Cluster string   // identifies the Kafka cluster: stored offsets are only valid for the same one
	Dir     string   // folder for checkpoints; empty to keep them in memory
	Logs    []string // topics whose records are not written to Kafka, but kept with the checkpoints: see [Engine.Log]
	// Rollback lets Program replace a later version.
	Rollback rollback.Check
	// Interval is the time between the first record that waits for a checkpoint, and the checkpoint.
	Interval time.Duration
	// Shuffle, if not nil, randomly reorders messages of different senders, and chooses how many are sent together.
	Shuffle *rand.Rand
	Log     *slog.Logger
	Metrics prometheus.Registerer // for the number of recoveries; nil for none
}

// An Engine runs the functions of one module.
type Engine struct {
	options Options
	starts  prometheus.Counter // number of recoveries
	store   *store
	client  *http.Client
	work    sync.WaitGroup

	checkpointing sync.Mutex       // locked during a checkpoint and during recovery
	stored        map[string]int64 // offsets in the newest checkpoint; guarded by checkpointing
	wake          chan struct{}    // contains a token if records wait for a checkpoint

	mu      sync.Mutex // guards the fields below
	changes *sync.Cond // signals changes of ready and closed
	room    *sync.Cond // signals that backlogs have become shorter, and changes of run and closed
	closed  bool
	closing chan struct{}
	run     int              // number of recoveries; responses to requests of earlier runs are ignored
	halted  int              // the last run in which the ingress has stopped at a record
	cells   map[string]*cell // by function and id; contains at least those that have messages or differ from the store
	ready   []*cell          // cells with messages and without a request under way
	waiting int              // number of messages in all cells
	last    uint64           // number of the newest message
	saved   uint64           // number of the newest message in a snapshot
	specs   map[string][]wire.Spec
	records []wire.Record    // records that wait for the next checkpoint
	offsets map[string]int64 // offset of the next record, by partition
	readers []*kafka.Reader
}

const (
	workers    = 64               // maximum number of concurrent requests to the functions
	maxWaiting = 30_000           // number of messages beyond which the engine reads no more records
	callTime   = 10 * time.Second // timeout of a request; failed requests are repeated for this time
)

// Start starts an engine from the newest checkpoint in o.Dir. The topics of the module must exist.
func Start(o Options) (*Engine, error) {
	s, err := openStore(o.Dir, o.Program, o.Rollback)
	if err != nil {
		return nil, err
	}
	transport := &http.Transport{MaxIdleConnsPerHost: workers, IdleConnTimeout: time.Minute}
	e := &Engine{
		options: o, store: s, client: &http.Client{Transport: transport, Timeout: callTime},
		wake: make(chan struct{}, 1), closing: make(chan struct{}), specs: map[string][]wire.Spec{},
	}
	e.starts = prometheus.NewCounter(module.Recoveries)
	if o.Metrics != nil {
		o.Metrics.MustRegister(e.starts)
	}
	e.changes, e.room = sync.NewCond(&e.mu), sync.NewCond(&e.mu)
	if err := e.recover(0); err != nil {
		return nil, errors.Join(err, e.Close())
	}
	for range workers {
		e.work.Go(e.send)
	}
	e.work.Go(e.checkpoints)
	e.work.Go(e.clean)
	return e, nil
}

// Close stops the engine without making another checkpoint. The next start continues from the newest checkpoint.
func (e *Engine) Close() error {
	e.mu.Lock()
	e.closed = true
	close(e.closing)
	readers := e.readers
	e.changes.Broadcast()
	e.room.Broadcast()
	e.mu.Unlock()
	err := kafka.Close(readers...)
	e.work.Wait()
	e.client.CloseIdleConnections()
	return errors.Join(err, e.store.close())
}

// recover discards everything that is not in the newest checkpoint, and starts a new run from this checkpoint. run is
// the number of the run that has failed. If this run has already ended, recover does nothing.
func (e *Engine) recover(run int) error {
	e.checkpointing.Lock()
	defer e.checkpointing.Unlock()
	e.mu.Lock()
	if e.run != run || e.closed {
		e.mu.Unlock()
		return nil
	}
	e.run++
	readers := e.readers
	e.readers, e.ready = nil, nil // the new run must not send requests of the old one
	e.room.Broadcast()
	e.mu.Unlock()
	if err := kafka.Close(readers...); err != nil {
		return err
	}
	messages, offsets, err := e.store.load(e.options.Cluster)
	if err != nil {
		return err
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.closed {
		return nil
	}
	e.cells, e.ready, e.waiting, e.records, e.offsets = map[string]*cell{}, nil, 0, nil, offsets
	for _, m := range messages {
		e.last = m.number - 1
		e.deliver(e.cell(m.function, m.id), m.Invocation)
	}
	e.saved = e.last
	return e.read()
}
