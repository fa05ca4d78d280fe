// This file sends requests as typed clients do.

package api

import (
	"context"
	"embed"
	"encoding/json"
	"errors"
	"time"
)

// Typed has the sources that are part of typed clients.
//
//go:embed transport.go transport_process.go transport_proxy.go transport_text.go typed.go
var Typed embed.FS

// A Stream sends requests of many callers over one connection, as typed clients do: it repeats them until they have an answer. It is safe
// for concurrent use.
type Stream struct{ t *transport }

// Stream returns a stream to the endpoint of c.
func (c *Client) Stream() *Stream { return &Stream{newTransport(c.Endpoint, WithToken(c.Token))} }

// Call sends a request. An error means that no valid response arrived, so it is unknown whether the request ran. Errors of the API are in
// the Answer.
func (s *Stream) Call(ctx context.Context, r Request) (Answer, error) {
	x, err := requestOf(r)
	if err != nil {
		return Answer{}, err
	}
	result, err := s.t.call(ctx, x)
	return answerOf(x.id, result, err)
}

// CallOnce sends a request like [Stream.Call], but over a connection of its own, and only once.
func (s *Stream) CallOnce(ctx context.Context, r Request) (Answer, error) {
	x, err := requestOf(r)
	if err != nil {
		return Answer{}, err
	}
	if x.id == "" {
		x.id = s.t.ids.next(time.Now())
	}
	line, err := s.t.sendAlone(ctx, x)
	if err != nil {
		return answerOf(x.id, nil, err)
	}
	result, err := resultOf(line, x.id)
	if errors.Is(err, errRunning) {
		return s.Attach(ctx, x.id)
	}
	return answerOf(x.id, result, err)
}

// CallRaw sends a request for a method such as User.Buy, with arguments in JSON.
func (s *Stream) CallRaw(ctx context.Context, method, key string, arguments []byte) (Answer, error) {
	x := &request{method: method, key: key, arguments: arguments}
	result, err := s.t.call(ctx, x)
	return answerOf(x.id, result, err)
}

func requestOf(r Request) (*request, error) {
	arguments, err := marshalExact(append([]any{}, r.Args...))
	x := &request{id: r.ID, method: r.Name, key: r.Key, arguments: arguments, deadline: r.Deadline}
	if r.Type != "" {
		x.method = r.Type + "." + r.Name
	}
	return x, err
}

// answerOf returns the Answer that stands for the outcome of a request.
func answerOf(id string, result json.RawMessage, err error) (Answer, error) {
	if e := (*Error)(nil); errors.As(err, &e) {
		return Answer{ID: id, Code: e.Code, Detail: e.Message, Entity: e.Entity, Method: e.Method, At: e.At, Hint: e.Hint, Errors: e.Errors}, nil
	}
	return Answer{ID: id, Value: result}, err
}

// MigrationFailed reports whether the request has failed because one of its entities cannot be migrated. Its id is still unused.
func (a Answer) MigrationFailed() bool { return a.Code == "Unavailable" && migrationFailed(a.Detail) }

// Close closes the connection.
func (s *Stream) Close() { s.t.close() }
