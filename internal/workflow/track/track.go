// This file defines what is stored with a process for its callers and for operators.

// Package track has the origin, the history and the response of a process. None of them affects how the process runs.
package track

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/stateful-entities/sfc"
)

// Accepted is the recorded result of a request for a function with the directive //sfc:process. Gateways replace it by the response of the process.
const Accepted = `{"$process":"started"}`

// A Track is stored with a process, as JSON. Its slices and maps are never changed in place, so a copy of the struct is independent.
type Track struct {
	Started int64  `json:",omitempty"` // in nanoseconds since 1970; 0 for a process of an earlier release
	Request string `json:",omitempty"` // the id of the request that has started it
	Parent  uint64 `json:",omitempty"` // or else of the process
	ID      uint64 `json:",omitempty"` // its own id, in engines that only know its address

	Called   string    `json:",omitempty"` // the function that Request has called, if its client gets the result
	Signal   string    `json:",omitempty"` // the id of the signal that cancels its context, if it has one
	Response *Response `json:",omitempty"` // set once, when the called function returns or the process is dropped

	On      bool   `json:",omitempty"` // whether steps are recorded; the scheduler sets it for each turn
	History []byte `json:",omitempty"` // see history.go

	Touched map[string]keySet `json:"Touched v1,omitempty"` // by entity type, even if On is not set; see touched.go
	Labels  []string          `json:",omitempty"`           // of its arguments, once it has ended; see called.Mentions

	Ended   int64 `json:",omitempty"` // like Started; 0 while the process lives
	Dropped bool  `json:",omitempty"`

	Name      string `json:"Name v1,omitempty"`      // once it has ended, if it has stood for a call; see runner.Callee
	Restarted bool   `json:"Restarted v1,omitempty"` // an earlier run may have had effects

	// The rest only lasts for a turn.

	Outcomes []Outcome `json:",omitempty"` // from the scheduler
	Pending  []Step    `json:",omitempty"` // from the runner, until [Track.Commit]
	Returned *Response `json:",omitempty"` // from the runner
}

// A Response is what the callers of a process get.
type Response struct {
	Result []byte     `json:",omitempty"` // JSON
	Labels []string   `json:",omitempty"` // of Result; see called.Mentions
	Err    *sfc.Error `json:",omitempty"`
}

// An Outcome is what the scheduler knows of an outside call.
type Outcome struct {
	Call     uint64 // see [Step]
	Attempts int
	Last     string // the error of the last attempt that had no outcome
	Error    string // the one that the process gets
	Answered bool
	Noted    bool // it is in the history
}

// HasEnded reports whether the process has ended. It is then only kept for its response and its history.
func (t *Track) HasEnded() bool { return t.Ended != 0 }

// IsExpired reports whether the process has ended longer ago than the horizon.
func (t *Track) IsExpired(now time.Time, horizon time.Duration) bool {
	return t.HasEnded() && now.Sub(time.Unix(0, t.Ended)) > horizon
}

// Tell adds an outcome for the next turn.
func (t *Track) Tell(o Outcome) {
	o.Last, o.Error = shortened(o.Last), shortened(o.Error)
	t.Outcomes = append(slices.Clip(t.Outcomes), o)
}

// OutcomeOf returns the outcome of a call. It is zero if the scheduler has told none.
func (t *Track) OutcomeOf(call uint64) Outcome {
	if i := slices.IndexFunc(t.Outcomes, func(o Outcome) bool { return o.Call == call }); i >= 0 {
		return t.Outcomes[i]
	}
	return Outcome{}
}

// recordPrefix begins the results of [RecordID]. No valid request id begins with it.
const recordPrefix = " ended "

// RecordID returns the name of an ended process in a list of request ids whose records are to be erased.
func RecordID(id uint64, t Track) string {
	if t.Called == "" {
		return fmt.Sprint(recordPrefix, id)
	}
	return fmt.Sprint(recordPrefix, id, " ", t.Request)
}

// ParseRecordID returns the id of the process that [RecordID] has named, or 0. request is the id under which it was called, if it was.
func ParseRecordID(name string) (id uint64, request string) {
	if rest, ok := strings.CutPrefix(name, recordPrefix); ok {
		rest, request, _ = strings.Cut(rest, " ")
		id, _ = strconv.ParseUint(rest, 10, 64)
	}
	return id, request
}

// Address returns the address of the process that a request has called, in engines that keep each process at one; see txn.ProcessKey.
func Address(request string) string {
	return fmt.Sprintf(" process %x", sha256.Sum256([]byte(request)))
}
