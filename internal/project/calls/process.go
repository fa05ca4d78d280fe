// This file parses and sends the requests for functions with the directive //sfc:process.

package calls

import (
	"context"
	"errors"
	"fmt"

	"github.com/stateful-entities/sfc/internal/http/api"
)

// The values of Request.Verb.
const (
	Start  = "start"  // does not wait for the result
	Attach = "attach" // waits for the result of the request with the id
	Cancel = "cancel" // ends the context of its process
)

// newVerb returns the request that consists of a verb and the words after it.
func newVerb(verb string, words []Word) (*Request, error) {
	if verb != Start {
		if len(words) != 1 {
			return nil, fmt.Errorf("want %s ID, with the id of the request that has started the process", verb)
		}
		id, err := words[0].text()
		return &Request{Verb: verb, ID: id}, err
	}
	r, err := NewRequest(words)
	if err != nil || r.Name == "" || r.Verb != "" {
		return nil, errors.New("want start Type/key Method [argument…], or start Function [argument…]")
	}
	r.Verb = verb
	return r, nil
}

// SetID gives the request an id, unless that is empty.
func (r *Request) SetID(id string) error {
	switch {
	case id == "":
	case r.Record != nil:
		return fmt.Errorf("a record has no id: remove %q", id)
	case r.Verb == Attach || r.Verb == Cancel:
		return fmt.Errorf("%s has no id of its own: remove %q", r.Verb, id)
	default:
		r.ID = id
	}
	return nil
}

// function returns the name of the function or method, such as User.Buy.
func (r *Request) function() string {
	if r.Type != "" {
		return r.Type + "." + r.Name
	}
	return r.Name
}

// IsProcess reports whether r is a request for [Surface.DoProcess].
func (s Surface) IsProcess(r *Request) bool { return r.Verb != "" || s.processes[r.function()] }

// DoProcess sends r with the given id, and does not wait: the answer to a call or to attach may be [api.Answer.Running].
func (s Surface) DoProcess(ctx context.Context, send api.Sender, r *Request, id string) (api.Answer, error) {
	switch isProcess, known := s.processes[r.function()]; {
	case r.Verb == Attach:
		return send.Poll(ctx, id)
	case r.Verb == Cancel:
		return send.Cancel(ctx, id)
	case known && !isProcess:
		return api.Answer{Code: "InvalidArgument", Detail: r.function() + " has no directive //sfc:process: call it without start"}, nil
	}
	request := s.Request(r)
	request.ID = id
	a, err := send.Start(ctx, request)
	if err != nil || a.Code != "" || r.Verb == Start {
		return a, err
	}
	return send.Poll(ctx, a.ID)
}

// A WaitError says that the client has stopped waiting for a process, which may go on.
type WaitError struct {
	ID  string // of the request
	Err error
}

func (e *WaitError) Error() string { return fmt.Sprintf("request %s: %v", e.ID, e.Err) }
func (e *WaitError) Unwrap() error { return e.Err }

// doProcess is like [Surface.DoProcess], but waits for the result. Under a virtual clock that would hang, because only a later request lets time pass.
func (c *Client) doProcess(ctx context.Context, r *Request) (api.Answer, error) {
	a, err := c.surface.DoProcess(ctx, c.Raw, r, r.ID)
	switch {
	case r.Verb == Cancel:
		return a, err
	case a.Running() && c.opened.Header.Get(api.HeaderVirtualClock) != "":
		a.Detail += ", and the clock is virtual: use `start`, then `advance` or the request that it waits for, and then `attach " + a.ID + "`"
	case a.Running():
		a, err = c.stream.Attach(ctx, a.ID)
	}
	if err != nil {
		err = &WaitError{a.ID, err}
	}
	return a, err
}
