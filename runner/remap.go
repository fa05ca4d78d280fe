// This file rewrites the stored frames of a process for other code.

package runner

import (
	"errors"

	"github.com/stateful-entities/sfc/internal/workflow/stack"
)

// OutlineStack returns the goroutines in a TurnEnd.Stack. It needs no generated code: items returns the number of values in a frame, and may rename it.
func OutlineStack(b []byte, items func(f *stack.Frame, layout string) (int, error)) (all []stack.Goroutine, err error) {
	d := &Dec{b: b}
	rest := func(f stack.Frame, layout string) stack.Frame {
		f.PC = d.Pc()
		n, err := items(&f, layout)
		if err != nil {
			d.fail("%v", err)
		}
		for range n {
			d.Skip()
		}
		return f
	}
	pending := func(frames []stack.Frame) []stack.Frame {
		if d.Bool() {
			return append(frames, rest(stack.Frame{Func: d.String(), Pending: true}, ""))
		}
		return frames
	}
	state := func() bool { // see goroutines.encode
		main, _, _, _ := d.Bool(), d.String(), d.Bool(), pending(nil)
		return main
	}
	suspended := func(main bool) { // see suspended.encode
		if d.Nil() {
			d.Skip()
		}
		d.Bool()
		var frames []stack.Frame
		for range d.Array() {
			d.ArrayOf(3)
			frames = append(frames, rest(stack.Frame{Func: d.String()}, d.String()))
		}
		if frames = pending(pending(frames)); frames != nil {
			all = append(all, stack.Goroutine{Main: main, Frames: frames})
		}
	}
	err = d.run(func(d *Dec) {
		main := true
		if d.hasGoroutines() {
			_, _, main = d.Uint(), d.Uint(), state()
			for range d.Array() {
				other, _, _ := state(), d.Uint(), d.Time()
				suspended(other)
			}
		}
		suspended(main)
	})
	return all, withoutOffset(err)
}

func withoutOffset(err error) error {
	if fault, ok := errors.AsType[*DecodeError](err); ok {
		return errors.New(fault.Why)
	}
	return err
}

// RemapStack decodes a TurnEnd.Stack as m says, and encodes it in the form of p.
func RemapStack(p *Program, b []byte, m *stack.Mapping) ([]byte, error) {
	return p.rewriteStack(b, func(t *Thread, d *Dec) {
		d.remap = &remap{Mapping: m, input: b}
		for _, g := range m.Goroutines {
			d.remap.frames = append(d.remap.frames, g.Frames...)
		}
		t.decodeStack(d, sameName)
	})
}

// RemapCall is like [RemapStack] for the arguments of a call of the named function.
func RemapCall(p *Program, function string, b []byte, m *stack.Mapping) ([]byte, error) {
	var f Frame
	err := p.Decode(b, func(d *Dec) {
		d.remap, f = &remap{Mapping: m}, d.funcNamed(function).New()
		f.Dec(d)
	})
	if err != nil {
		return nil, withoutOffset(err)
	}
	return p.EncodeFrame(f)
}

func (p *Program) rewriteStack(b []byte, read func(*Thread, *Dec)) (rewritten []byte, err error) {
	t := newThread(p)
	t.limits, t.process = DefaultLimits(), &waitingProcess{}
	t.limits.Message = maxEncoded // the next turn applies the server's limit
	if err := p.Decode(b, func(d *Dec) { read(t, d) }); err != nil {
		return nil, withoutOffset(err)
	}
	t.attempt(func() { rewritten = t.saveStack() })
	if t.stopped != nil {
		return nil, &t.stopped.Error
	}
	return rewritten, nil
}

// remap is the state of a decoder that follows a mapping.
type remap struct {
	*stack.Mapping
	input   []byte
	frames  []stack.Frame // that have not been read
	current *stack.Frame  // nil between frames
	starts  []int         // of its stored values, followed by their end
	next    int           // index in current.Values
}

// remapFrame reads the next frame of the mapping, whose stored name has been read.
func (d *Dec) remapFrame() Frame {
	r := d.remap
	r.current, r.frames, r.starts, r.next = &r.frames[0], r.frames[1:], nil, 0
	f := d.funcNamed(r.current.Func).New()
	if f.Dec(d); r.current.Values != nil {
		if r.next != len(r.current.Values) {
			d.fail("an earlier release of sfc has generated the code of %s: compile it again", r.current.Func)
		}
		d.seek(r.current.Stored)
	}
	r.current = nil
	return f
}

// seek goes to a stored value of the current frame. It skips all values first, so that each finds the memory that it shares with another.
func (d *Dec) seek(value int) {
	r := d.remap
	if r.starts == nil {
		for r.starts = []int{d.i}; len(r.starts) <= r.current.Stored; r.starts = append(r.starts, d.i) {
			d.Skip()
		}
	}
	if value >= 0 {
		d.b, d.i = r.input, r.starts[value]
		return
	}
	arguments := &Dec{b: r.Arguments}
	for range 1 + stack.Argument(value) { // the first item is the pc
		arguments.Skip()
	}
	d.b, d.i = r.Arguments, arguments.i
}

// Variable precedes each variable at a split point of a function that waits. It reports whether the variable has a value to read.
func (d *Dec) Variable() bool {
	r := d.remap
	if r == nil || r.current == nil || r.current.Values == nil {
		return true
	}
	value := r.current.Values[r.next]
	if r.next++; value != stack.Zero {
		d.seek(value)
	}
	return value != stack.Zero
}

// constantName reads the name of a place in a package variable.
func (d *Dec) constantName() string {
	if d.remap != nil {
		return d.remap.Constant(d.String())
	}
	return d.String()
}
