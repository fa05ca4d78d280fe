// This file lets commands and scripts start, await and cancel the processes of functions with the directive //sfc:process.

package api

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"time"
)

// HeaderVirtualClock is set in the response to GET /openapi.json if the server's clock stands still until a client advances it.
const HeaderVirtualClock = "Sfc-Virtual-Clock"

// Running reports whether the process of the request has only not returned yet.
func (a Answer) Running() bool { return a.Code == "Unavailable" && a.Detail == errRunning.Error() }

// Stopped reports whether the process of the request has stopped. After an operator has retried it, the same id gives its result.
func (a Answer) Stopped() bool { return hasStopped(a.Code, a.Detail) }

// Attach waits for the result of the process that the request with the given id has started.
func (s *Stream) Attach(ctx context.Context, id string) (Answer, error) {
	result, err := s.t.await(ctx, id, "")
	return answerOf(id, result, err)
}

// A Sender sends an HTTP request, like [Client.Raw]. Its methods make one attempt, and do not wait for the process.
type Sender func(ctx context.Context, method, path string, header http.Header, body []byte) (*http.Response, []byte, error)

// Start starts a process. The result is null. The Answer has the id even with an error.
func (s Sender) Start(ctx context.Context, r Request) (Answer, error) {
	x, err := requestOf(r)
	if err != nil {
		return Answer{}, err
	}
	if x.async = true; x.id == "" {
		x.id = new(ids).next(time.Now())
	}
	a, err := s.post(ctx, x.id, "/v1/requests", x.appendLine(nil))
	if a.Running() {
		a = Answer{ID: x.id, Value: json.RawMessage("null")}
	}
	return a, err
}

// Poll returns the result of a process, or an Answer that is [Answer.Running].
func (s Sender) Poll(ctx context.Context, id string) (Answer, error) {
	return s.post(ctx, id, "/v1/requests", (&request{id: id, attach: true, async: true}).appendLine(nil))
}

// Cancel ends the context of a process.
func (s Sender) Cancel(ctx context.Context, id string) (Answer, error) {
	return s.post(ctx, id, Path("requests", id, "cancel"), nil)
}

func (s Sender) post(ctx context.Context, id, path string, line []byte) (Answer, error) {
	if err := checkID(id); err != nil {
		return answerOf(id, nil, err)
	}
	resp, body, err := s(ctx, http.MethodPost, path, nil, line)
	if err != nil {
		return Answer{ID: id}, err
	}
	result, err := resultOf(body, id)
	if errors.Is(err, errRunning) {
		err = &Error{Code: "Unavailable", Message: err.Error()}
	} else if result == nil && !errors.As(err, new(*Error)) {
		err = fmt.Errorf("the response is not from the program: status %d, %.200q", resp.StatusCode, body)
	}
	return answerOf(id, result, err)
}
