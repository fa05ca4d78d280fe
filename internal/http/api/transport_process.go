// This file starts, awaits and cancels the processes of functions with the directive //sfc:process. It is part of typed clients, as typed.go is.

package api

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"time"
)

// errRunning stands for the response that a process has been started, and has not returned yet. It is no failure.
var errRunning = errors.New("the process has not returned yet")

// Behind a proxy that lets no stream pass, each wait takes a connection. Beyond maxWaitsAlone of them, callers poll.
const (
	maxWaitsAlone = 128
	pollPause     = 2 * time.Second
)

// hasStopped reports whether an error says that a process has stopped. Whatever the code, it has had effects, and only an operator can make it go on.
func hasStopped(code, message string) bool {
	return code != "Application" && strings.Contains(message, " has stopped: after `sfc ps retry ")
}

// await returns the result of the process that the request with the given id has started. Unless method is empty, it must be that of the request.
// The process outlasts a failure of the server, so await gives up only when ctx ends.
func (t *transport) await(ctx context.Context, id, method string) (json.RawMessage, error) {
	for pause := firstPause; ; pause = min(2*pause, maxPause) {
		r := &request{id: id, method: method, attach: true}
		result, err := t.send(ctx, r)
		switch running := errors.Is(err, errRunning); {
		case running && r.async:
			pause = pollPause
		case running:
			pause = firstPause
		case err == nil || !repeatable(err):
			return result, err
		}
		if !wait(ctx, retryAfter(err), pause) {
			return nil, fmt.Errorf("the wait for request %s has ended, which does not cancel its process: %w", id, ctx.Err())
		}
	}
}

// takeSlot waits until r can be sent alone. No request waits for a process in one of the usual slots, because the process may wait for another request.
func (t *transport) takeSlot(ctx context.Context, r *request) (slots chan struct{}, err error) {
	if !r.async && (r.process || r.attach) {
		select {
		case t.waits <- struct{}{}:
			return t.waits, nil
		default:
			r.async = true
		}
	}
	select {
	case t.slots <- struct{}{}:
		return t.slots, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// invokeProcess is like invoke for a function that runs as a process.
func (t *transport) invokeProcess(ctx context.Context, method, key string, arguments []any, results ...any) error {
	return t.invokeAs(ctx, &request{method: method, key: key, process: true}, arguments, results)
}

// start starts a process, and returns the id of the request.
func (t *transport) start(ctx context.Context, method, key string, arguments []any) (id string, err error) {
	r := &request{method: method, key: key, async: true}
	err = t.invokeAs(ctx, r, arguments, nil)
	return r.id, err
}

// attach waits for a process, and decodes its results into the variables that results point to.
func (t *transport) attach(ctx context.Context, id, method string, results ...any) error {
	if err := checkID(id); err != nil {
		return err
	}
	answer, err := t.await(ctx, id, method)
	return t.decode(&request{method: method}, answer, err, results)
}

// cancel ends the context of a process. method must be that of its request.
func (t *transport) cancel(ctx context.Context, id, method string) error {
	if err := checkID(id); err != nil {
		return err
	}
	path := "/v1/requests/" + strings.ReplaceAll(url.PathEscape(id), ".", "%2E") + "/cancel?method=" + url.QueryEscape(method)
	return repeat(ctx, func() (again bool, err error) {
		body, err := t.do(ctx, http.MethodPost, path, nil, silence)
		if err != nil {
			return repeatable(err), err
		}
		return false, body.Close()
	})
}

// checkID refuses an id that the response might not repeat.
func checkID(id string) error {
	if id == "" || len(id) > 255 || strings.ContainsFunc(id, func(c rune) bool { return c <= ' ' || c > '~' }) {
		return &Error{Code: "InvalidArgument", Message: fmt.Sprintf("request id %q: want 1 to 255 visible ASCII characters", id)}
	}
	return nil
}
