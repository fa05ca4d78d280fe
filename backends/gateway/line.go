// This file parses the lines of a stream of requests.

package gateway

import (
	"bytes"
	"encoding/json"

	"github.com/stateful-entities/sfc/internal/http/api"
)

// parseLine is like [json.Unmarshal], but the arguments may share memory with text.
func parseLine(text []byte) (api.Line, error) {
	if x, ok := usualLine(text); ok {
		return x, nil
	}
	var x api.Line
	err := json.Unmarshal(text, &x)
	return x, err
}

// usualLine parses a line as generated clients write it, without reflection. It returns false for any other form.
func usualLine(text []byte) (x api.Line, ok bool) {
	rest := text
	member := func(start string) string { // consumes a member whose value is a string of printable ASCII without escapes
		value, found := bytes.CutPrefix(rest, []byte(start))
		for i := 0; found && i < len(value) && value[i] >= ' ' && value[i] <= '~' && value[i] != '\\'; i++ {
			if value[i] == '"' {
				rest = value[i+1:]
				return string(value[:i])
			}
		}
		return ""
	}
	x.ID = member(`{"id":"`)
	x.Method = member(`,"method":"`)
	x.Key = member(`,"key":"`)
	x.Deadline = member(`,"deadline":"`)
	if after, found := bytes.CutPrefix(rest, []byte(`,"wait":1`)); found {
		x.Wait, rest = 1, after
	}
	rest, ok = bytes.CutPrefix(rest, []byte(`,"arguments":`))
	rest, ends := bytes.CutSuffix(rest, []byte("}\n"))
	x.Arguments = bytes.TrimSpace(rest)
	return x, ok && ends && x.ID != "" && json.Valid(rest)
}
