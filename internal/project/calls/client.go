// This file sends the requests of scripts to an endpoint over HTTP.

package calls

import (
	"context"
	"fmt"
	"strings"
	"sync"

	"github.com/stateful-entities/sfc/internal/http/api"
)

// A Client sends the requests of scripts to an endpoint. In a script, strings need no quotes, so 5 may be a number or a
// string. To decide this, the client asks the endpoint for the types of all parameters. A Client is safe for concurrent
// use.
type Client struct {
	api.Client
	stream  *api.Stream
	once    sync.Once
	surface Surface
	opened  api.Answer // answer to the request for /openapi.json
	failed  error      // error of that request
}

// NewClient returns a client of the endpoint with the given URL. token may be empty.
func NewClient(endpoint, token string) *Client {
	c := &Client{Client: api.Client{Endpoint: func() string { return endpoint }, Token: token}}
	c.stream = c.Stream()
	return c
}

// load requests /openapi.json, which contains the types of all parameters. It does so only once. It returns the
// endpoint's answer, which may be an error of the API.
func (c *Client) load(ctx context.Context) (api.Answer, error) {
	c.once.Do(func() {
		if c.opened, c.failed = c.Get(ctx, "/openapi.json"); c.failed == nil && c.opened.Code == "" {
			c.surface, c.failed = ReadSurface(c.opened.Body)
		}
	})
	return c.opened, c.failed
}

// Do sends a request and returns the answer, which may be an error of the API. It returns an error if there is no
// valid answer. If r expects an error variable, all those in the answer have their packages, as in scripts.
func (c *Client) Do(ctx context.Context, r *Request) (api.Answer, error) {
	a, err := c.do(ctx, r)
	for i, name := range a.Errors {
		if r.Want.isVariable() && !strings.Contains(name, ".") {
			a.Errors[i] = c.surface.name + "." + name
		}
	}
	return a, err
}

func (c *Client) do(ctx context.Context, r *Request) (api.Answer, error) {
	switch {
	case r.Get:
		return c.State(ctx, r.Type, r.Key)
	case r.Advance != nil:
		return c.Advance(ctx, *r.Advance)
	case r.Outside != nil:
		return c.SetOutside(ctx, *r.Outside)
	}
	if a, err := c.load(ctx); err != nil || a.Code != "" {
		return a, err
	}
	if r.Record != nil {
		return c.SendRecord(ctx, r.Topic, *r.Record)
	}
	if r.Type == "" && c.surface.types[r.Name] {
		return api.Answer{Code: "InvalidArgument", Detail: keyMissing(r)}, nil
	}
	if c.surface.IsProcess(r) {
		return c.doProcess(ctx, r)
	}
	return c.stream.CallOnce(ctx, c.surface.Request(r))
}

// keyMissing returns the error message for a request such as `Account Deposit 5`, which names an entity type instead of
// an entity.
func keyMissing(r *Request) string {
	method := "Method"
	if len(r.Args) > 0 && r.Args[0].Bare {
		method = r.Args[0].Text
	}
	return fmt.Sprintf("%s is an entity type: name one of its entities, as %s/KEY %s", r.Name, r.Name, method)
}
