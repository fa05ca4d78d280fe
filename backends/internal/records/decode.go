// This file decodes requests and responses. Those that sfc has written itself have their members in a fixed order, and rarely need escapes.
// It reads them several times faster than package json, to which it leaves all others.

package records

import (
	"bytes"
	"encoding/json"

	"github.com/stateful-entities/sfc/runner/txn"
)

// DecodeRequest is like json.Unmarshal for a new request.
func DecodeRequest(text []byte) (*txn.Request, error) {
	s := scanner{rest: text}
	r := &txn.Request{ID: s.member(`{"id":`)}
	begun := len(s.rest) < len(text)
	r.Client, r.Method, r.Key = s.skip(`,"client":true`), s.member(`,"method":`), s.member(`,"key":`)
	if s.skip(`,"arguments":`) {
		r.Arguments = s.value(bytes.LastIndex(s.rest, []byte(`,"time":"`)))
	}
	if s.skip(`,"time":`) && r.Time.UnmarshalText(s.quoted()) != nil || s.skip(`,"deadline":`) && r.Deadline.UnmarshalText(s.quoted()) != nil {
		s.failed = true
	}
	if r.Caller, r.Reply = s.member(`,"caller":`), s.member(`,"reply":`); begun && s.ends() {
		return r, nil
	}
	*r = txn.Request{}
	return r, json.Unmarshal(text, r)
}

// DecodeAnswer is like json.Unmarshal for a new answer.
func DecodeAnswer(text []byte) (Answer, error) {
	s := scanner{rest: text}
	r := Answer{Reply: s.member(`{"reply":`)}
	begun := len(s.rest) < len(text)
	if r.ID = s.member(`,"id":`); s.skip(`,"changed":[`) {
		for more := true; more; more = s.skip(",") {
			r.Changed = append(r.Changed, string(s.quoted()))
		}
		s.failed = s.failed || !s.skip("]")
	}
	if s.skip(`,"result":`) {
		r.Result = s.value(len(s.rest) - 1)
	}
	if begun && s.ends() {
		return r, nil
	}
	var other Answer
	err := json.Unmarshal(text, &other)
	return other, err
}

// A scanner reads compact JSON of an expected form.
type scanner struct {
	rest   []byte
	failed bool
}

func (s *scanner) skip(prefix string) (found bool) {
	s.rest, found = bytes.CutPrefix(s.rest, []byte(prefix))
	return found
}

// member reads the string after a prefix, if that comes next.
func (s *scanner) member(prefix string) string {
	if !s.skip(prefix) {
		return ""
	}
	return string(s.quoted())
}

// quoted reads a string of printable ASCII without escapes.
func (s *scanner) quoted() (text []byte) {
	opened := s.skip(`"`)
	n := 0
	for n < len(s.rest) && s.rest[n] >= ' ' && s.rest[n] <= '~' && s.rest[n] != '"' && s.rest[n] != '\\' {
		n++
	}
	text, s.rest = s.rest[:n], s.rest[n:]
	s.failed = s.failed || !opened || !s.skip(`"`)
	return text
}

// value reads a value of n bytes.
func (s *scanner) value(n int) (v json.RawMessage) {
	if s.failed = s.failed || n < 0 || !json.Valid(s.rest[:n]); !s.failed {
		v, s.rest = bytes.Clone(bytes.TrimSpace(s.rest[:n])), s.rest[n:]
	}
	return v
}

// ends reports whether all was as expected, and only the end of the object is left.
func (s *scanner) ends() bool { return !s.failed && (string(s.rest) == "}" || string(s.rest) == "}\n") }
