// This file defines the full description of a process, the result of GET /v1/processes/ID.

package api

import (
	"context"
	"encoding/json"
	"fmt"
	"time"
)

// The states of a process.
const (
	StateRunning  = "running"  // it is due, or makes an outside call
	StateRetrying = "retrying" // an attempt of an outside call has failed
	StateWaiting  = "waiting"  // for a time, a channel or a lock
	StateFailed   = "failed"   // it has stopped, and waits for an operator
	StateEnded    = "ended"
)

// A Dump is a process with its goroutines and its history.
type Dump struct {
	Process
	Goroutines []Goroutine     `json:"goroutines"`           // the main one first; none before it has begun and after it has ended
	Unreadable string          `json:"unreadable,omitempty"` // why the goroutines are missing
	Variables  bool            `json:"variables"`            // whether the token may see variables and the result
	Bytes      int             `json:"bytes"`                // of the stored variables
	History    []Event         `json:"history"`              // oldest first
	Omitted    int             `json:"omitted,omitempty"`    // the number of steps that it has lost
	Result     json.RawMessage `json:"result,omitempty"`     // that its callers get
	Error      string          `json:"error,omitempty"`      // likewise
}

// A Goroutine is a goroutine of a process.
type Goroutine struct {
	Main   bool    `json:"main,omitempty"`
	Waits  *Wait   `json:"waits,omitempty"` // nil if it can go on
	Frames []Frame `json:"frames"`          // innermost first
}

// A Frame is a call on the stack of a goroutine.
type Frame struct {
	Function  string     `json:"function"`
	At        string     `json:"at"`                  // file:line
	Variables []Variable `json:"variables,omitempty"` // those that the function still needs
}

// A Variable has the beginning of a value, as text.
type Variable struct {
	Name  string `json:"name"`
	Value string `json:"value"`
}

// A Wait is what a goroutine waits for.
type Wait struct {
	Kind      string     `json:"kind"`             // select, receive, send, or a function, such as time.Sleep, WaitGroup.Wait or bank.Charge
	Source    string     `json:"source,omitempty"` // such as <-j.approval
	Cases     []Case     `json:"cases,omitempty"`  // of a select
	Until     time.Time  `json:"until,omitzero"`   // its first deadline
	Outside   bool       `json:"outside,omitempty"`
	Arguments []Variable `json:"arguments,omitempty"`
	Attempts  int        `json:"attempts,omitempty"` // of the outside call that have failed
	Last      string     `json:"last,omitempty"`     // the error of the last one
	Call      uint64     `json:"-"`
}

// A Case is a case of a select.
type Case struct {
	Source string    `json:"source"`
	Until  time.Time `json:"until,omitzero"` // when its timer fires, or the deadline of its context passes
}

// An Event is a step in the history of a process.
type Event struct {
	Time     time.Time `json:"time"`
	Kind     string    `json:"kind"` // transaction, outside, answered, given up, wait, start, failed, retried, restarted or returned
	At       string    `json:"at,omitempty"`
	Function string    `json:"function,omitempty"`
	Entity   string    `json:"entity,omitempty"`
	Since    time.Time `json:"since,omitzero"`     // for answered and given up: when the call began
	Attempts int       `json:"attempts,omitempty"` // likewise
	Last     string    `json:"last,omitempty"`     // the error of the last attempt that was repeated
	Error    string    `json:"error,omitempty"`
}

// ShowProcess returns the full description of a process.
func (c *Client) ShowProcess(ctx context.Context, id uint64) (d Dump, a Answer, err error) {
	a, err = c.Get(ctx, fmt.Sprint("/v1/processes/", id))
	if err == nil && a.Code == "" && json.Unmarshal(a.Value, &d) != nil {
		err = c.foreign(a.Status, a.Body)
	}
	return d, a, err
}
