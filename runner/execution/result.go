// This file encodes results, states and arguments as JSON, for executors.

package execution

import (
	"encoding/json"
	"errors"

	"github.com/stateful-entities/sfc"
	"github.com/stateful-entities/sfc/internal/workflow/track"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/jsonvalue"
)

// Result returns the results in a frame as JSON: null, one value, or an array. It omits the last result if that is
// declared as error. Executors call Result before they commit, so that a result that cannot be encoded aborts the
// request. The error is LimitExceeded if the JSON has more than longest bytes, and Panic if the result cannot be
// written as JSON.
func Result(c *jsonvalue.Codec, f runner.Frame, longest int) (json.RawMessage, *sfc.Error) {
	if f.Func().Process {
		return []byte(track.Accepted), nil
	}
	results := f.Results()
	if f.Func().HasError {
		results = results[:len(results)-1]
	}
	var text []byte
	var err error
	switch len(results) {
	case 0:
		text = []byte("null")
	case 1:
		text, err = c.Variable(results[0], longest)
	default:
		text, err = array(c, results, longest)
	}
	return text, encodeFailure("result", err)
}

// array encodes several results as a JSON array. It encodes each result separately. If it encoded them together, as a
// []any, a result whose type implements error would become its error message.
func array(c *jsonvalue.Codec, results []any, longest int) ([]byte, error) {
	text := []byte{'['}
	for i, r := range results {
		if i > 0 {
			text = append(text, ',')
		}
		one, err := c.Variable(r, longest-len(text))
		if err != nil {
			return nil, err
		}
		text = append(text, one...)
	}
	return append(text, ']'), nil
}

func encodeFailure(what string, err error) *sfc.Error {
	if err == nil {
		return nil
	}
	var e *jsonvalue.Error
	if errors.As(err, &e) && e.TooLong {
		return Errorf("LimitExceeded", "%s: %v", what, err)
	}
	return Errorf("Panic", "the %s cannot be written as JSON: %v", what, err)
}

// StateOf returns a state as JSON.
func StateOf(c *jsonvalue.Codec, state any) (json.RawMessage, *sfc.Error) {
	text, err := c.State(state, maxState)
	return text, encodeFailure("state", err)
}

// maxState is the maximum length of a state in JSON, in bytes. This is much more than runner.Limits.State allows by default
// for the encoded state.
const maxState = 64 << 20

// ArgumentsOf returns the arguments of a request as a JSON object, whose members are named after the parameters.
// encoded is the frame of the request, which was encoded before the request ran. The result is nil if the arguments
// cannot be decoded or have no JSON form.
func ArgumentsOf(p *runner.Program, c *jsonvalue.Codec, f *runner.Func, encoded []byte) json.RawMessage {
	frame, err := p.DecodeFrame(f, encoded)
	if err != nil {
		return nil
	}
	return byName(c, f.Params, frame.Args())
}

// byName returns a JSON object with the values that args point to, or nil if one has no JSON form.
func byName(c *jsonvalue.Codec, names []string, args []any) json.RawMessage {
	text := []byte{'{'}
	for i, a := range args {
		if i > 0 {
			text = append(text, ',')
		}
		name, err := json.Marshal(names[i])
		if err != nil {
			return nil
		}
		value, err := c.Argument(a, maxState)
		if err != nil {
			return nil
		}
		text = append(append(append(text, name...), ':'), value...)
	}
	return append(text, '}')
}
