// This file turns a delivery into the arguments of an ordinary request, which every target can
// decode.

package webhook

import (
	"bytes"
	"encoding/json"
	"net/http"
	"net/url"
	"reflect"
	"strings"
)

// Arguments returns the arguments of the function as a JSON array. t is the type of its first
// parameter.
func (h Hook) Arguments(t reflect.Type, header http.Header, body []byte) ([]byte, error) {
	args := []any{body}
	if t != reflect.TypeFor[[]byte]() {
		if h.Scheme == GitHub && bytes.HasPrefix(body, []byte("payload=")) {
			// Detect a form by the body, because the signature does not cover Content-Type.
			form, err := url.ParseQuery(string(body))
			if err != nil {
				return nil, err
			}
			body = []byte(form.Get("payload"))
		}
		var err error
		if args[0], err = Fitted(t, body); err != nil {
			return nil, err
		}
	}
	for _, name := range h.Headers {
		args = append(args, strings.Join(header.Values(name), ", "))
	}
	return Marshal(args)
}

// Marshal returns v as JSON. It does not escape HTML characters, since escapes such as \u003c could
// make the text six times as long.
func Marshal(v any) ([]byte, error) {
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	err := e.Encode(v)
	return bytes.TrimSpace(b.Bytes()), err
}
