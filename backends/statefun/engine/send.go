// This file sends messages to the functions and applies their responses.

package engine

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"time"

	"github.com/stateful-entities/sfc/backends/statefun/module"
	"github.com/stateful-entities/sfc/backends/statefun/wire"
)

// send sends requests to the functions and applies the responses, one after another, until the engine is closed. The
// engine runs send on several goroutines.
func (e *Engine) send() {
	for {
		c, r, run, err := e.next()
		if c == nil && err == nil {
			return
		}
		if err == nil {
			var answer *wire.Response
			answer, err = e.ask(r, run)
			if err == nil && e.options.Module.AtLeastOnce {
				err, answer.Records = e.emit(answer.Records), nil
			}
			if err == nil {
				err = e.take(c, r, answer, run)
			}
		}
		if err != nil {
			e.fail(run, err)
		}
	}
}

// next waits until an address has messages and no request under way. It returns the cell of the address, a request with
// all its messages, and the number of the current run. If the engine is closed, the cell and the
// error are nil.
func (e *Engine) next() (*cell, *wire.Request, int, error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	for len(e.ready) == 0 && !e.closed {
		e.changes.Wait()
	}
	if e.closed {
		return nil, nil, 0, nil
	}
	c := e.ready[0]
	e.ready = e.ready[1:]
	c.sent = len(c.waiting)
	if e.options.Shuffle != nil {
		c.sent = e.shuffle(c)
	}
	e.room.Broadcast()
	r := &wire.Request{
		Target: wire.Address{Namespace: e.options.Module.Name, Type: c.function, ID: c.id},
	}
	for _, m := range c.waiting[:c.sent] {
		r.Invocations = append(r.Invocations, m.Invocation)
	}
	for _, spec := range e.specs[c.function] {
		v, err := e.state(c, spec)
		if err != nil {
			return c, nil, e.run, err
		}
		r.States = append(r.States, wire.State{Name: spec.Name, Value: v})
	}
	return c, r, e.run, nil
}

// current reports whether the given run is still active.
func (e *Engine) current(run int) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.run == run && !e.closed
}

// ask sends a request to the functions and returns the response. If this fails, ask tries again until callTime has
// passed, and then returns the last error. It gives up earlier, with errObsolete, if the given run has ended.
func (e *Engine) ask(r *wire.Request, run int) (*wire.Response, error) {
	body := r.Append(nil)
	end := time.Now().Add(callTime)
	for pause := 2 * time.Millisecond; ; pause *= 2 {
		answer, err := e.post(body)
		if err == nil {
			return answer, nil
		}
		if !e.current(run) {
			return nil, errObsolete
		}
		if time.Now().Add(pause).After(end) {
			return nil, fmt.Errorf("%s/%s: %w", r.Target.Type, r.Target.ID, err)
		}
		select {
		case <-time.After(pause):
		case <-e.closing:
			return nil, errObsolete
		}
	}
}

// errObsolete is the error for a request whose response no longer matters, because the engine has started a new run or
// is closed.
var errObsolete = errors.New("the engine has gone on without this request")

// post sends an encoded request to the functions once, and returns the response.
func (e *Engine) post(body []byte) (*wire.Response, error) {
	answer, err := e.client.Post(e.options.URL, wire.ContentType, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	if err != nil {
		return nil, err
	}
	if answer.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("the function server answers %s: %.300s", answer.Status, text)
	}
	if len(text) > module.MaxPayload {
		return nil, fmt.Errorf("the function server answers with %d bytes: %d are allowed", len(text), module.MaxPayload)
	}
	return wire.DecodeResponse(text)
}

// take applies a response to the cell c and to the engine's messages and records. It ignores a response that belongs to
// an earlier run. The functions may answer that they need states which the request did not contain. take then registers
// these states, and the engine sends the same messages again together with them.
func (e *Engine) take(c *cell, r *wire.Request, answer *wire.Response, run int) error {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.run != run || e.closed {
		return nil
	}
	if len(answer.Missing) > 0 {
		e.register(c.function, answer.Missing)
		e.ready = append(e.ready, c)
		c.sent = 0
		e.changes.Signal()
		return nil
	}
	for _, s := range answer.States {
		if !slices.ContainsFunc(e.specs[c.function], func(spec wire.Spec) bool { return spec.Name == s.Name }) {
			return fmt.Errorf("%s/%s changes the state %q, which is not registered", c.function, c.id, s.Name)
		}
		c.states[s.Name] = state{value: bytes.Clone(s.Value.Data), written: time.Now(), changed: true}
	}
	for _, m := range c.waiting[:c.sent] {
		if m.number <= e.saved {
			c.gone = append(c.gone, m.number)
		}
	}
	c.waiting = c.waiting[c.sent:]
	e.waiting -= c.sent
	c.sent = 0
	if len(c.waiting) > 0 {
		e.ready = append(e.ready, c)
	}
	for _, m := range answer.Messages {
		if _, ok := e.options.Module.Type(m.Target.Type); !ok || m.Target.Namespace != e.options.Module.Name {
			return fmt.Errorf("%s/%s sends to %s/%s, which is no function", c.function, c.id, m.Target.Namespace, m.Target.Type)
		}
		e.deliver(e.cell(m.Target.Type, m.Target.ID), wire.Invocation{Caller: &r.Target, Argument: m.Argument})
	}
	if e.records = append(e.records, answer.Records...); len(answer.Records) > 0 {
		select {
		case e.wake <- struct{}{}:
		default:
		}
	}
	e.changes.Broadcast()
	e.room.Broadcast()
	return nil
}

// register adds persisted states to those that the engine sends with each request to the given function. It skips
// states that are registered already.
func (e *Engine) register(function string, missing []wire.Spec) {
	for _, spec := range missing {
		if !slices.ContainsFunc(e.specs[function], func(known wire.Spec) bool { return known.Name == spec.Name }) {
			e.specs[function] = append(slices.Clip(e.specs[function]), spec)
		}
	}
}

// fail ends the given run because of err, and starts a new one from the newest checkpoint. If several requests of a run
// fail, only the first call has an effect.
func (e *Engine) fail(run int, err error) {
	for e.current(run) {
		e.starts.Inc()
		e.options.Log.Error("the engine starts again from its newest checkpoint", "error", err)
		if err = e.recover(run); err == nil {
			return
		}
		run++ // recover started a new run before it failed
		select {
		case <-time.After(time.Second):
		case <-e.closing:
		}
	}
}
