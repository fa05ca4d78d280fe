// This file writes JSON without replacing invalid UTF-8. Like typed.go, it is copied into generated
// clients.

package api

import (
	"encoding/json"
	"encoding/json/jsontext"
	jsonv2 "encoding/json/v2"
	"errors"
)

// nilIsNull says whether nil slices and maps are written as null. It is false in the generated
// client of a program whose language has no nil slices and maps, such as Python.
const nilIsNull = true

// marshalExact is like [json.Marshal], but refuses strings that are not valid UTF-8. Package json
// replaces each invalid byte with U+FFFD, so two different keys could become the same key.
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
