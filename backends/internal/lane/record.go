// This file turns records into the arguments of a consumer, which every target can decode.

package lane

import (
	"bytes"
	"encoding/json"
	"errors"
	"reflect"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/stateful-entities/sfc"
	"github.com/stateful-entities/sfc/internal/base/textfile"
	"github.com/stateful-entities/sfc/internal/http/webhook"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
	"github.com/stateful-entities/sfc/runner/jsonvalue"
)

// A Record is a record that the function of its topic can receive.
type Record struct {
	value, about []byte // the two arguments, in JSON
}

// Size returns the length of r in the arguments of a request, in bytes.
func (r Record) Size() int { return len(r.value) + len(r.about) + 2 }

// Room returns the maximum total size of the records in one commit, in bytes.
func (t *Topic) Room() int { return t.limits.Message - PositionRoom }

// Decode converts a value to a Record, after checking that the topic's function can receive it. The
// value is nil for a tombstone. An error is the fault of the record, unless its code is
// Unavailable.
func (t *Topic) Decode(value []byte, about sfc.Record) (Record, *sfc.Error) {
	tooLong := func() *sfc.Error {
		return execution.Errorf("LimitExceeded", "the record takes more than %d bytes as the arguments of %s: raise the limit message in sfc.yaml", t.Room(), t.Function)
	}
	// A value may exceed the limit if the function ignores most of its fields. mostIgnored bounds the
	// work of decoding such a value.
	const mostIgnored = 16 << 20
	if len(value) > t.Room()+mostIgnored {
		return Record{}, tooLong()
	}
	var r Record
	argument, err := t.argument(value)
	if err == nil {
		r.value, err = webhook.Marshal(argument)
	}
	if err == nil && t.takesRecord {
		r.about, err = webhook.Marshal(about)
	}
	if err != nil {
		return r, execution.Errorf("InvalidArgument", "%s cannot receive the record: %v", t.Function, err)
	}
	if r.Size() > t.Room() {
		return r, tooLong()
	}
	frame, fail := t.frame(t.arguments("", "", "", []Record{r}))
	if fail != nil {
		return r, fail
	}
	// Reject arguments that cannot be encoded or are nested too deeply. An engine would refuse them,
	// and the consumer would retry such a refusal for ever.
	if _, err := t.program.EncodeFrame(frame); err != nil {
		return r, execution.Errorf("InvalidArgument", "%s cannot receive the record: %v", t.Function, err)
	}
	if isTooDeep(r.value) {
		return r, execution.Errorf("LimitExceeded", "%s cannot receive the record: its JSON is nested too deeply", t.Function)
	}
	return r, nil
}

// isTooDeep reports whether package json would refuse a value within the envelope of a request.
func isTooDeep(value []byte) bool {
	const envelope, mostLevels = 16, 10_000
	if len(value) < mostLevels {
		return false
	}
	return !json.Valid(slices.Concat(bytes.Repeat([]byte("["), envelope), value, bytes.Repeat([]byte("]"), envelope)))
}

// argument returns a Go value whose JSON is the function's first argument.
func (t *Topic) argument(value []byte) (any, error) {
	// In the wire format of schema registries, a value begins with this byte and a 4-byte id.
	const registryMagic = 0
	isPlain := !webhook.Unmarshals(t.value)
	isBytes := isPlain && t.value.Kind() == reflect.Slice && t.value.Elem() == reflect.TypeFor[byte]()
	isText := isPlain && t.value.Kind() == reflect.String && t.value != reflect.TypeFor[json.Number]()
	switch {
	case isBytes:
		return value, nil
	case value == nil && t.value.Kind() == reflect.Pointer:
		return nil, nil
	case value == nil:
		return nil, errors.New("it is a tombstone: take a pointer or a []byte, which is then nil")
	case isText && !utf8.Valid(value):
		return nil, errors.New("its value is not valid UTF-8: take a []byte")
	case isText:
		return string(value), nil
	case len(value) > 5 && value[0] == registryMagic && value[1] == 0:
		return nil, errors.New("its value is no JSON, and seems to begin with the id of a schema: take a []byte, and decode it")
	}
	return webhook.Fitted(t.value, bytes.TrimPrefix(value, []byte(textfile.Mark)))
}

// arguments returns the arguments of the consumer as a JSON array.
func (t *Topic) arguments(lane, from, to string, records []Record) []byte {
	body, _ := webhook.Marshal([]string{lane, from, to}) // any string can be encoded
	body = body[:len(body)-1]
	addList := func(part func(Record) json.RawMessage) {
		body = append(body, ",["...)
		for i, r := range records {
			if i > 0 {
				body = append(body, ',')
			}
			body = append(body, part(r)...)
		}
		body = append(body, ']')
	}
	addList(func(r Record) json.RawMessage { return r.value })
	if t.takesRecord {
		addList(func(r Record) json.RawMessage { return r.about })
	}
	return append(body, ']')
}

// frame decodes the arguments of the consumer.
func (t *Topic) frame(body []byte) (runner.Frame, *sfc.Error) {
	left := t.limits.Bytes
	frame, err := t.codec.FrameWithin(body, t.consumer, func(n int) error {
		left -= int64(n)
		if left < 0 {
			return execution.Errorf("LimitExceeded", "the arguments of %s take more than %d bytes of memory", t.Function, t.limits.Bytes)
		}
		return nil
	})
	if err == nil {
		return frame, nil
	}
	if fail, ok := errors.AsType[*sfc.Error](err); ok {
		return nil, fail
	}
	code := "InvalidArgument"
	if fault, ok := errors.AsType[*jsonvalue.Error](err); ok {
		fault.Path = firstValue.Replace(fault.Path)
		if fault.Unavailable {
			code = "Unavailable"
		}
	}
	return nil, execution.Errorf(code, "%s cannot receive the record: %v", t.Function, err)
}

// firstValue rewrites the path in a decoding error, so that it names the record's value and not the
// first element of the consumer's list of values.
var firstValue = strings.NewReplacer("values[0]", "value")
