// This file deletes old records from Kafka, and expired states from the database.

package engine

import (
	"maps"
	"time"

	"github.com/stateful-entities/sfc/backends/statefun/wire"
)

// clean deletes old records and expired states until the engine is closed.
func (e *Engine) clean() {
	done, ends := map[string]int64{}, map[string][]int64{}
	ended := time.Now()
	swept := map[expiringState]time.Time{} // time of the last sweep
	for {
		select {
		case <-time.After(time.Second):
		case <-e.closing:
			return
		}
		if err := e.trim(done); err != nil {
			e.options.Log.Warn("requests that were read stay in Kafka", "error", err)
		}
		if time.Since(ended) > unread {
			if err := e.options.Kafka.DeleteSeen(ends, e.options.Module.Answers(), e.options.Module.DeadLetters()); err != nil {
				e.options.Log.Warn("old answers stay in Kafka", "error", err)
			}
			ended = time.Now()
		}
		for _, s := range e.expiring() {
			function, spec := s.function, s.spec
			if time.Since(swept[s]) < spec.Expires/16 {
				continue
			}
			if err := e.sweep(function, spec); err != nil {
				e.options.Log.Warn("what has expired stays on disk", "function", function, "state", spec.Name, "error", err)
			}
			swept[s] = time.Now()
		}
	}
}

// trim deletes the requests that the newest checkpoint no longer needs. Otherwise they would fill the memory, because
// the broker runs in this process. done maps each partition to the offset up to which requests were deleted; trim
// updates it.
func (e *Engine) trim(done map[string]int64) error {
	e.checkpointing.Lock()
	offsets := maps.Clone(e.stored)
	e.checkpointing.Unlock()
	for _, function := range e.options.Module.Functions {
		topic := e.options.Module.Ingress(function)
		n, err := e.options.Kafka.Partitions(topic)
		if err != nil {
			return err
		}
		for p := range n {
			name := partition(topic, p)
			if offsets[name] <= done[name] {
				continue
			}
			if err := e.options.Kafka.Delete(topic, p, offsets[name]); err != nil {
				return err
			}
			done[name] = offsets[name]
		}
	}
	return nil
}

// unread is the minimum retention time of answers and dead letters.
const unread = time.Minute

// An expiringState is a persisted state of a function whose values expire.
type expiringState struct {
	function string
	spec     wire.Spec
}

// expiring returns the persisted states whose values expire.
func (e *Engine) expiring() []expiringState {
	e.mu.Lock()
	defer e.mu.Unlock()
	var all []expiringState
	for function, specs := range e.specs {
		for _, s := range specs {
			if s.Expires > 0 {
				all = append(all, expiringState{function, s})
			}
		}
	}
	return all
}

// sweep deletes the expired values of a state in several steps. Between the steps the engine can make checkpoints, so
// sweep does not delay them for long.
func (e *Engine) sweep(function string, spec wire.Spec) error {
	moment := time.Now().Add(-spec.Expires)
	for {
		keys, err := e.store.expired(function, spec.Name, moment)
		if err != nil || len(keys) == 0 {
			return err
		}
		e.checkpointing.Lock()
		err = e.store.drop(keys, moment)
		e.checkpointing.Unlock()
		if err != nil {
			return err
		}
	}
}
