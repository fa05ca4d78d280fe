// This file encodes states and frames, and copies the values that cross an invocation.

package runner

import (
	"bytes"
	"fmt"
)

// EncodeState encodes a state for the store. If ty.Graph is set, memory that
// several paths lead to is still shared after decoding. The error is a [Stop] of code LimitExceeded if the encoding is
// longer than limit bytes, and wraps an [*EncodeError] if a value has no encoding.
func (p *Program) EncodeState(ty *EntityType, state any, limit int) ([]byte, error) {
	encoders := &p.tables().encoders // pooled: growing a buffer takes as long as writing
	e := encoders.Get().(*Enc)
	b, err := e.encodeState(ty, state, limit)
	if err != nil {
		return nil, stateError(ty, limit, err)
	}
	b = bytes.Clone(b)
	if !ty.Graph { // an encoder that has seen a graph holds pointers into it
		encoders.Put(e)
	}
	return b, nil
}

// stateError returns the error of EncodeState for err, an error that occurred while a state was encoded. It names the entity
// type.
func stateError(ty *EntityType, limit int, err error) error {
	switch {
	case err == nil:
		return nil
	case err == errTooLong:
		return exceeded("bytes of the state of "+ty.Name, int64(limit))
	}
	return fmt.Errorf("state of %s: %w", ty.Name, err)
}

// DecodeState decodes a stored state. Slices in it have no capacity beyond their length, except those of p.Capacities.
func (p *Program) DecodeState(ty *EntityType, b []byte) (state any, err error) {
	err = p.Decode(b, func(d *Dec) { state = ty.Dec(d) })
	if err != nil {
		return nil, fmt.Errorf("state of %s: %w", ty.Name, err)
	}
	return state, nil
}

// encodeState encodes the state of a new entity. It stops the request on an error.
func (t *Thread) encodeState(ty *EntityType, state any) []byte {
	b, err := t.prog.EncodeState(ty, state, t.limits.State)
	if err != nil {
		t.stop(asStop(err))
	}
	return b
}

func (t *Thread) decodeState(ty *EntityType, b []byte) any {
	state, err := t.prog.DecodeState(ty, b)
	if err != nil {
		t.stop(asStop(err))
	}
	return state
}

// encodeFrame encodes the arguments or results of a frame, and stops the request on an error. The parameter what says
// which of them, for error messages: "arguments" or "results". Unless keep is set, the encoding is valid only until the
// next one is made. graph must be set if the values may hold slices, maps or pointers.
func (t *Thread) encodeFrame(f Frame, graph, keep bool, what string) []byte {
	b, err := t.enc.encode(graph, true, t.limits.Message, f.Enc)
	switch {
	case err == errTooLong:
		t.stop(exceeded(fmt.Sprintf("bytes of the %s of %s", what, f.Func().Name), int64(t.limits.Message)))
	case err != nil:
		t.stop(asStop(fmt.Errorf("%s of %s: %w", what, f.Func().Name, err)))
	}
	if keep {
		b = append([]byte(nil), b...)
	}
	return b
}

// The cost of passing arguments or results between entities: one step for every encodedPerStep bytes of their encoding,
// except the first encodedFree bytes.
const (
	encodedPerStep = 4
	encodedFree    = 64
)

// payCrossing charges for the arguments or results that were encoded last.
func (t *Thread) payCrossing() {
	if n := t.enc.looked + len(t.enc.buf) - encodedFree; n > 0 {
		t.Spend(int64(n) / encodedPerStep)
	}
}

// decodeFrame decodes a frame that was encoded in this process. It stops the request on an error.
func (t *Thread) decodeFrame(fn *Func, b []byte) Frame {
	f := t.New(fn)
	if err := t.prog.read(b, f.Dec); err != nil {
		t.stop(Stop{Code: "Unavailable", Message: fmt.Sprintf("frame of %s: %v", fn.Name, err)})
	}
	return f
}

// handIn returns the frame that the root function runs: a copy of f if the arguments may hold slices, maps or
// pointers, otherwise f. All arguments are copied as one graph. f itself is not changed.
func (t *Thread) handIn(f Frame, fn *Func) Frame {
	if !t.facts.funcs[fn.ID].args {
		return f
	}
	return t.crossed(f, fn, fn.CopyArgs, "arguments")
}

// crossed returns a copy of the frame if reachMemory is set. Otherwise it returns f itself, and only checks that the
// encoding is not too long. The parameter what is for error messages, as in encodeFrame.
func (t *Thread) crossed(f Frame, fn *Func, reachMemory bool, what string) Frame {
	b := t.encodeFrame(f, reachMemory, false, what)
	if !reachMemory {
		return f
	}
	return t.decodeFrame(fn, b)
}

// copyPanic copies a panic that leaves an entity.
func (p *Program) copyPanic(x *Panic) (*Panic, error) {
	q := &Panic{Val: x.Val, At: x.At, Entity: x.Entity, Method: x.Method}
	b, err := p.encodePanic(q)
	if err == nil {
		err = p.read(b, func(d *Dec) { q = d.Panic() })
	}
	q.traceback = x.traceback
	return q, err
}

func (p *Program) encodePanic(x *Panic) ([]byte, error) {
	b, err := p.Encode(true, func(e *Enc) { e.Panic(x) })
	if err != nil {
		return nil, fmt.Errorf("value of a panic: %w", err)
	}
	return b, nil
}

func (p *Program) decodePanic(b []byte) (x *Panic, err error) {
	err = p.Decode(b, func(d *Dec) { x = d.Panic() })
	return x, err
}

// EncodeFrame encodes a frame: its arguments before it has run, its results after it has returned. Equal arguments
// have equal encodings. What package variables lead to is written by name.
func (p *Program) EncodeFrame(f Frame) ([]byte, error) {
	b, err := p.encodeWithConstants(true, f.Enc)
	if err != nil {
		return nil, fmt.Errorf("frame of %s: %w", f.Func().Name, err)
	}
	return b, nil
}

func (p *Program) encodeWithConstants(clip bool, write func(*Enc)) ([]byte, error) {
	e := newEnc(p)
	if len(p.Variables) > 0 {
		e.constants = p.tables().constants
	}
	return e.encode(true, clip, maxEncoded, write)
}

// DecodeFrame decodes a frame of fn.
func (p *Program) DecodeFrame(fn *Func, b []byte) (Frame, error) {
	f := fn.New()
	if err := p.Decode(b, f.Dec); err != nil {
		return nil, fmt.Errorf("frame of %s: %w", fn.Name, err)
	}
	return f, nil
}
