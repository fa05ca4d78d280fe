// This file defines an encoder that reuses its buffer.

package runner

import "fmt"

// An Encoder encodes states and arguments for a store. The results are valid until the next call. An Encoder is not
// safe for concurrent use.
type Encoder struct {
	enc   Enc
	pages *Enc // nil until it is needed
}

// NewEncoder returns an encoder for values of the program.
func (p *Program) NewEncoder() *Encoder { return &Encoder{enc: *newEnc(p)} }

// State is like [Program.EncodeState], but returns a part of the encoder's buffer instead of a copy.
func (x *Encoder) State(ty *EntityType, state any, limit int) ([]byte, error) {
	b, err := x.enc.encodeState(ty, state, limit)
	return b, stateError(ty, limit, err)
}

// Arguments encodes the arguments in a frame that has not run yet. [Program.DecodeFrame] decodes them.
func (x *Encoder) Arguments(f Frame) ([]byte, error) {
	b, err := x.enc.encode(f.Func().CopyArgs, true, maxEncoded, f.Enc)
	if err != nil {
		return nil, fmt.Errorf("frame of %s: %w", f.Func().Name, err)
	}
	return b, nil
}
