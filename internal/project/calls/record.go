// This file parses the lines that send a record to the function of a topic.

package calls

import (
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/internal/http/api"
)

// newRecord returns the request for the words TOPIC KEY VALUE, and optionally an object of headers.
func newRecord(words []Word) (*Request, error) {
	if len(words) != 3 && len(words) != 4 {
		return nil, errors.New(`want record TOPIC KEY VALUE, and optionally headers such as {"unit":"kW"}`)
	}
	topic, err1 := words[0].text()
	key, err2 := words[1].bytes()
	value, err3 := words[2].bytes()
	r := &Request{Topic: topic, Record: &api.TopicRecord{Key: key, Value: value}}
	if len(words) == 4 {
		var headers map[string]string
		if json.Unmarshal([]byte(words[3].Text), &headers) != nil {
			return nil, fmt.Errorf(`want headers such as {"unit":"kW"}, got %s`, words[3].Text)
		}
		for _, name := range slices.Sorted(maps.Keys(headers)) {
			r.Record.Headers = append(r.Record.Headers, api.TopicHeader{Name: name, Value: []byte(headers[name])})
		}
	}
	return r, errors.Join(err1, err2, err3)
}

// bytes returns the word as the key or the value of a record. The result is nil for null, the
// contents for a quoted string, the decoded bytes for a word that begins with "base64:", and
// otherwise the word's own text.
func (w Word) bytes() ([]byte, error) {
	encoded, isBinary := strings.CutPrefix(w.Text, "base64:")
	switch {
	case w.Bare && w.Text == "null":
		return nil, nil
	case w.Bare && isBinary:
		data, err := base64.StdEncoding.DecodeString(encoded)
		if err != nil {
			return nil, fmt.Errorf("%q: %w", w.Text, err)
		}
		return data, nil
	case !w.Bare && w.Text[0] == '"':
		text, err := w.text()
		return []byte(text), err
	}
	return []byte(w.Text), nil
}
