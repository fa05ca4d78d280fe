// This file deals with HTTP proxies between a client and the program. It is part of typed clients, as typed.go is.

package api

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"time"
)

// A proxyError is a response that does not come from the program. It is never an [*Error], because no status proves that the request has not
// run: nginx, for example, answers 404 if it has lost the program's response and its page for 502 is missing.
type proxyError struct {
	status int
	body   []byte
	after  time.Duration // from the header Retry-After
}

func (e *proxyError) Error() string {
	return fmt.Sprintf("status %d %s: %.200q", e.status, http.StatusText(e.status), e.body)
}

// temporary reports whether a later attempt may pass.
func (e *proxyError) temporary() bool {
	return e.status >= http.StatusInternalServerError ||
		e.status == http.StatusRequestTimeout || e.status == http.StatusTooEarly || e.status == http.StatusTooManyRequests
}

// retryAfter returns the pause that a proxy has asked for with err, or 0.
func retryAfter(err error) time.Duration {
	if p := (*proxyError)(nil); errors.As(err, &p) {
		return p.after
	}
	return 0
}

// refusal returns the error in a response whose status is not 200.
func refusal(resp *http.Response) error {
	text, err := io.ReadAll(io.LimitReader(resp.Body, 1<<20))
	var problem struct {
		Error
		Status int
	}
	if err == nil && json.Unmarshal(text, &problem) == nil && problem.Code != "" && problem.Status == resp.StatusCode {
		return &problem.Error
	}
	p, after := &proxyError{status: resp.StatusCode, body: text}, resp.Header.Get("Retry-After")
	if seconds, err := strconv.ParseUint(after, 10, 31); err == nil {
		p.after = time.Duration(seconds) * time.Second
	} else if date, err := http.ParseTime(after); err == nil {
		p.after = max(0, time.Until(date))
	}
	return p
}

// keepMethod follows only redirects that keep the method. The response to a GET says nothing about the POST that it has replaced.
func keepMethod(r *http.Request, via []*http.Request) error {
	if r.Method != via[0].Method || len(via) >= 10 {
		return http.ErrUseLastResponse
	}
	return nil
}

// isProxied reports whether the response to a stream has passed an HTTP proxy. The program sets neither Server nor Via, and nginx removes
// X-Accel-Buffering.
func isProxied(h http.Header) bool {
	return h.Get("Server") != "" || h.Get("Via") != "" || h.Get("X-Accel-Buffering") == ""
}

// admit returns errNoStream for a large request behind a proxy. Once a response has begun, nginx stops forwarding the body for good when its
// socket to the program is full. It also limits the length of the whole stream.
func (c *connection) admit(ctx context.Context, r *request) error {
	if len(r.arguments) <= socketRoom {
		return nil
	}
	select {
	case <-c.opened:
	case <-ctx.Done():
		return ctx.Err()
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.proxied && c.err == nil {
		return errNoStream
	}
	return c.err
}

var errStalled = errors.New("a proxy has stopped forwarding the stream of requests")

// probeID is not a valid id, so every release of the program refuses it as soon as it reads the line.
const probeID = "stream probe"

// hasStalled counts a heartbeat, which does not prove that requests arrive. After one without an answer it sends a probe, and after another
// it returns true. A stream that is full of slow requests looks the same, but to repeat those is safe.
func (c *connection) hasStalled() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.proxied || len(c.calls) == 0 {
		return false
	}
	if c.beats++; c.calls[probeID] == nil {
		c.add(&request{id: probeID}, &pending{done: make(chan struct{})})
	}
	return c.beats > 1
}
