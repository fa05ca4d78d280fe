// This file defines the requests that concern processes.

package api

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"time"
)

// A Process is a call that a request has started with a go statement or time.AfterFunc, and that has not succeeded yet.
type Process struct {
	ID        uint64          `json:"id"`
	Due       time.Time       `json:"due"`                 // when the call is made, or was made if it has failed
	Method    string          `json:"method"`              // such as Order.expire
	Entity    string          `json:"entity,omitempty"`    // Type/key
	Arguments json.RawMessage `json:"arguments,omitempty"` // by name; absent if they cannot be written as JSON
	Caller    string          `json:"caller,omitempty"`    // who sent the request that started the process
	Waits     string          `json:"waits,omitempty"`     // the function for which the process waits, such as time.Sleep or bank.Charge
	Attempts  int             `json:"attempts,omitempty"`  // calls of this function that had no outcome, since the program has started
	Code      string          `json:"code,omitempty"`      // of the error with which the process has failed; empty if it waits
	Detail    string          `json:"detail,omitempty"`    // message of this error, or of that of the last attempt
	At        string          `json:"at,omitempty"`        // file:line of the error

	OldVersion int `json:"oldVersion,omitempty"` // the version of the program whose code it runs, unless that is the present one

	State      string    `json:"state,omitempty"`    // such as [StateWaiting]
	Where      string    `json:"where,omitempty"`    // file:line at which its first goroutine waits
	Source     string    `json:"source,omitempty"`   // of that wait
	Until      time.Time `json:"until,omitzero"`     // when it goes on at the latest, if it waits
	Entities   []string  `json:"entities,omitempty"` // those among its arguments, or else one of the calls in which it waits
	Started    time.Time `json:"started,omitzero"`   // absent if an earlier release has started it
	Ended      time.Time `json:"ended,omitzero"`
	Dropped    bool      `json:"dropped,omitempty"`
	Request    string    `json:"request,omitempty"`    // the id of the request that has started it
	Parent     uint64    `json:"parent,omitempty"`     // or else of the process
	Called     bool      `json:"called,omitempty"`     // its result is the response to Request
	Cancelable bool      `json:"cancelable,omitempty"` // it has a context that its caller can cancel
}

// Processes is a part of the list of processes.
type Processes struct {
	Answer    `json:"-"` // without Value
	Processes []Process  `json:"processes"`
	Next      uint64     `json:"next,omitempty"` // id to continue after; 0 if there are no more processes
	Held      bool       `json:"held,omitempty"` // no process goes on until somebody asks for it
}

// Processes returns processes in the order of their ids. It begins after the given id. If failed is set, it returns only
// those whose call has failed.
func (c *Client) Processes(ctx context.Context, after uint64, failed bool) (list Processes, err error) {
	return c.FindProcesses(ctx, after, url.Values{"failed": {fmt.Sprint(failed)}})
}

// FindProcesses is like [Client.Processes] for the processes that match a filter.
func (c *Client) FindProcesses(ctx context.Context, after uint64, filter url.Values) (list Processes, err error) {
	list.Answer, err = c.Get(ctx, fmt.Sprintf("/v1/processes?after=%d&%s", after, filter.Encode()))
	if err != nil || list.Code != "" {
		return list, err
	}
	if err := json.Unmarshal(list.Body, &list); err != nil {
		return list, c.foreign(list.Status, list.Body)
	}
	return list, nil
}

// ChangeProcess repeats the failed call of a process if change is "retry", lets it begin again if it is "restart", and removes it if it is
// "drop".
func (c *Client) ChangeProcess(ctx context.Context, id uint64, change string) (Answer, error) {
	return c.answer(c.Raw(ctx, http.MethodPost, fmt.Sprintf("/v1/processes/%d/%s", id, change), nil, nil))
}

// ResumeProcesses lets processes go on that the program has held since it started.
func (c *Client) ResumeProcesses(ctx context.Context) (Answer, error) {
	return c.answer(c.Raw(ctx, http.MethodPost, "/v1/processes/resume", nil, nil))
}

// A Move describes the move of a process from old code into new code.
type Move struct {
	OldVersion  int      `json:"oldVersion"` // before the move; 0 if the process ran new code already
	Differences []string `json:"differences,omitempty"`
}

// MoveProcess moves a process into new code. If dry is set, it changes nothing.
func (c *Client) MoveProcess(ctx context.Context, id uint64, dry bool) (m Move, a Answer, err error) {
	a, err = c.ChangeProcess(ctx, id, fmt.Sprintf("move?dry=%t", dry))
	if err == nil && a.Code == "" && json.Unmarshal(a.Value, &m) != nil {
		err = c.foreign(a.Status, a.Body)
	}
	return m, a, err
}
