// This file makes checkpoints.
//
// A checkpoint is one atomic write to the database, and contains only what has changed since the previous one. Suppose
// that the functions have processed BuyItem at User/alice, and that the message to Item/pen waits. The checkpoint then
// contains the new states of User/alice, the message, and the Kafka offset after BuyItem. Two rules make this safe:
//
//   - snapshot and take lock Engine.mu. So a checkpoint contains either a message, or all effects of processing it.
//   - The records of the snapshot are written to Kafka after the checkpoint. So no recovery can undo what a client was
//     told. If the engine fails between the two, the records may be lost. A client then repeats its request with the
//     same id, and gets the recorded answer.

package engine

import (
	"maps"
	"slices"
	"time"

	"github.com/stateful-entities/sfc/backends/statefun/wire"
	"github.com/stateful-entities/sfc/internal/deploy/kafka"
)

// idle is the time between checkpoints while no record waits to be written to Kafka, unless [Options.Interval] is longer.
const idle = time.Second

// checkpoints makes checkpoints until the engine is closed.
func (e *Engine) checkpoints() {
	for {
		select {
		case <-e.wake:
			select {
			case <-time.After(e.options.Interval):
			case <-e.closing:
				return
			}
		case <-time.After(max(idle, e.options.Interval)):
		case <-e.closing:
			return
		}
		e.mu.Lock()
		run := e.run
		e.mu.Unlock()
		if err := e.checkpoint(); err != nil {
			e.fail(run, err)
		}
	}
}

// checkpoint stores what has changed since the previous checkpoint, and writes the waiting records to Kafka.
func (e *Engine) checkpoint() error {
	e.checkpointing.Lock()
	defer e.checkpointing.Unlock()
	cells, offsets, records := e.snapshot()
	if len(cells) == 0 && len(records) == 0 {
		return nil
	}
	var logged []wire.Record
	records = slices.DeleteFunc(records, func(r wire.Record) bool {
		kept := slices.Contains(e.options.Logs, r.Topic)
		if kept {
			logged = append(logged, r)
		}
		return kept
	})
	if err := e.store.save(cells, e.options.Cluster, offsets, logged...); err != nil {
		return err
	}
	e.stored = offsets
	e.forget(cells)
	return e.emit(records)
}

// emit writes records to Kafka.
func (e *Engine) emit(records []wire.Record) error {
	if len(records) == 0 {
		return nil
	}
	out := make([]kafka.Record, len(records))
	for i, r := range records {
		out[i] = kafka.Record{Topic: r.Topic, Key: []byte(r.Key), Value: r.Value}
	}
	return e.options.Kafka.Send(out...)
}

// snapshot returns everything that has changed since the previous snapshot. The returned cells are copies that contain
// only changes. offsets contains the offset up to which each partition of the requests was read. records contains the
// records that wait to be written to Kafka.
func (e *Engine) snapshot() (changed []*cell, offsets map[string]int64, records []wire.Record) {
	e.mu.Lock()
	defer e.mu.Unlock()
	for key, c := range e.cells {
		if c.clean() { // its messages have changed nothing, so forget will not see it
			delete(e.cells, key)
			continue
		}
		copied := &cell{function: c.function, id: c.id, states: map[string]state{}, gone: c.gone}
		c.gone = nil
		for _, m := range c.waiting {
			if m.number > e.saved {
				copied.waiting = append(copied.waiting, m)
			}
		}
		for name, s := range c.states {
			if s.changed {
				copied.states[name] = s
				s.changed = false
				c.states[name] = s
			}
		}
		if !copied.clean() {
			changed = append(changed, copied)
		}
	}
	e.saved = e.last
	records, e.records = e.records, nil
	return changed, maps.Clone(e.offsets), records
}

// forget removes the given cells, which have just been saved, from memory. It keeps those that have messages or have
// changed again.
func (e *Engine) forget(saved []*cell) {
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, s := range saved {
		key := s.function + "/" + s.id
		if c := e.cells[key]; c != nil && c.clean() {
			delete(e.cells, key)
		}
	}
}
