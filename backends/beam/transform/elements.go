// This file defines the elements that the transform reads and writes.

package transform

import (
	"encoding/json"
	"strings"
	"time"

	"github.com/stateful-entities/sfc/internal/http/api"
)

// A Place is where a request stands in a file. It is zero if the request is not from a file.
type Place struct {
	File string `json:"file,omitempty"`
	Line int64  `json:"line,omitempty"` // counts from 1
}

// A Line is a line of a file; see [ReadLines].
type Line struct {
	Place
	Text string
}

// ReadState is the kind of a request that returns the state of an entity. Its Method is the name of the entity type.
const ReadState = "state"

// unencodable is the kind of a request whose arguments have no JSON form. Its Arguments say why.
const unencodable = "unencodable"

// A Request calls a method, a constructor or a function of the program.
type Request struct {
	// ID makes the request take effect once within its group: a request that repeats the id gets the same response. It may be empty.
	ID        string          `json:"id,omitempty"`
	Kind      string          `json:"kind,omitempty"`      // empty, or ReadState
	Method    string          `json:"method"`              // such as Account.Deposit, or the name of a constructor or function
	Key       string          `json:"key,omitempty"`       // of the entity whose method is called
	Arguments json.RawMessage `json:"arguments,omitempty"` // an array, or an object by parameter name
	Time      time.Time       `json:"time,omitzero"`       // what time.Now returns; it also orders bounded input
	Caller    string          `json:"caller,omitempty"`    // what sfc.Caller returns
	Place
}

// NewRequest returns a request whose arguments are the JSON forms of Go values. If one has no JSON form, the transform rejects the request.
func NewRequest(method, key string, arguments ...any) Request {
	text, err := api.Marshal(append([]any{}, arguments...))
	if err != nil {
		text, _ = json.Marshal(strings.TrimPrefix(err.Error(), "json: "))
		return Request{Kind: unencodable, Method: method, Key: key, Arguments: text}
	}
	return Request{Method: method, Key: key, Arguments: text}
}

// WithID returns the request with an id.
func (r Request) WithID(id string) Request {
	r.ID = id
	return r
}

// At returns the request with a time.
func (r Request) At(t time.Time) Request {
	r.Time = t
	return r
}

// A Ref is a reference to an entity in generated code. Its JSON form is that of its key.
type Ref[K any] struct{ Key K }

// MarshalJSON returns the key as JSON.
func (r Ref[K]) MarshalJSON() ([]byte, error) { return api.Marshal(r.Key) }

// UnmarshalJSON reads a key.
func (r *Ref[K]) UnmarshalJSON(text []byte) error { return json.Unmarshal(text, &r.Key) }

// A Response is the outcome of a request. It repeats the fields that identify the request.
type Response struct {
	ID       string          `json:"id,omitempty"`
	Method   string          `json:"method"`
	Key      string          `json:"key,omitempty"`
	Result   json.RawMessage `json:"result,omitempty"`   // null, the value of a single result, or an array of several
	Error    *Error          `json:"error,omitempty"`    // set if the request has failed, and so has had no effect
	Repeated bool            `json:"repeated,omitempty"` // an earlier request with the id has run, and this is its outcome
	Time     time.Time       `json:"time"`
	Place
}

// OutsideGroup is the code of the error of a request that needs an entity of another group.
const OutsideGroup = "OutsideGroup"

// An Error says why a request has failed. Its fields are those of sfc.Error, except Fields.
type Error struct {
	Code    string `json:"code"`
	Message string `json:"detail,omitempty"`
	Entity  string `json:"entity,omitempty"`
	Method  string `json:"method,omitempty"`
	At      string `json:"at,omitempty"`
	Errors  string `json:"errors,omitempty"`
}

// Error returns the code and the message.
func (e *Error) Error() string { return e.Code + ": " + e.Message }

// A Change is the state of an entity after a request.
type Change struct {
	Type    string          `json:"type"`
	Key     string          `json:"key"`
	State   json.RawMessage `json:"state,omitempty"`
	Deleted bool            `json:"deleted,omitempty"`
	Error   string          `json:"error,omitempty"` // why the state has no JSON form
	// Sequence numbers the requests that have changed the entity's group, from 1. The entity's newest change has the highest number.
	Sequence int64     `json:"sequence"`
	Time     time.Time `json:"time"`         // of the request
	ID       string    `json:"id,omitempty"` // of the request
}

// A Rejection is an element of the input that is not a request of the program.
type Rejection struct {
	Place
	Reason string `json:"reason"`
	Record string `json:"record"` // the element as text
}
