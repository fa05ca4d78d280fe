// This file writes JSON without repairing text. It is part of typed clients, as typed.go is.

package api

import (
	"encoding/json"
	"encoding/json/jsontext"
	jsonv2 "encoding/json/v2"
	"errors"
)

// nilIsNull is false in the client of a program without nil slices and maps, such as one in Python.
const nilIsNull = true

// marshalExact is like [json.Marshal], but refuses text that is not valid UTF-8. Package json
// replaces each invalid byte, so that different keys would become one.
func marshalExact(v any) ([]byte, error) {
	text, err := jsonv2.Marshal(v, json.DefaultOptionsV1(), jsontext.AllowInvalidUTF8(false),
		jsonv2.FormatNilSliceAsNull(nilIsNull), jsonv2.FormatNilMapAsNull(nilIsNull))
	if err == nil {
		return text, nil
	}
	if _, err := json.Marshal(v); err != nil {
		return nil, err
	}
	return nil, errors.New("a string is not valid UTF-8: send binary data as []byte, or encode it as text")
}
