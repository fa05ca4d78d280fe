// This file is a client of the HTTP API.

package conformance

import (
	"context"
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/stateful-entities/sfc/backends/gateway"
	"github.com/stateful-entities/sfc/internal/http/api"
)

// A Session is one client of a service.
type Session interface {
	// Call sends a request. An error means that no valid response arrived, so it is unknown whether the request ran.
	// Errors of the API are in the Answer.
	Call(ctx context.Context, r Request) (Answer, error)
	// State returns the committed state of an entity.
	State(ctx context.Context, typ, key string) (Answer, error)
	// Advance moves the clock of the service forward. The processes that become due on the way have run when it returns.
	Advance(ctx context.Context, d time.Duration) (Answer, error)
	// Query returns entities of several types from one snapshot.
	Query(ctx context.Context, selections ...Selection) (Snapshot, error)
	// Recorded returns the recorded response of a request.
	Recorded(ctx context.Context, id string) (Answer, error)
	// Raw sends an arbitrary HTTP request, such as an invalid one. The given headers replace those of the session,
	// including Authorization; a header without values is not sent.
	Raw(ctx context.Context, method, path string, header http.Header, body []byte) (*http.Response, []byte, error)
	// Open does the same as Raw, but does not read the response. The caller must close its body.
	Open(ctx context.Context, method, path string, header http.Header, body io.Reader) (*http.Response, error)
}

// The types of the API. They are declared in an internal package, so other modules need these names.
type (
	Request   api.Request // calls a method, or a function or constructor if Type is empty
	Answer    = api.Answer
	Selection = api.Selection
	Snapshot  = api.Snapshot
	Entity    = api.Entity
)

// On returns a request for a method.
func On(typ, key, method string, args ...any) Request {
	return Request{Type: typ, Key: key, Name: method, Args: args}
}

// To returns a request for a function or constructor.
func To(function string, args ...any) Request { return Request{Name: function, Args: args} }

// With returns a copy of the request r that has the given id.
func (r Request) With(id string) Request { r.ID = id; return r }

// httpSession implements Session.
type httpSession struct {
	api.Client
	stream *api.Stream // for Call; nil to send each request in an HTTP request of its own
}

// newSession returns a client with its own connections. It calls endpoint for every request, because the address may
// change when a service restarts. If stream is set, it sends requests as generated clients do.
func newSession(endpoint func() string, token string, stream bool) Session {
	transport := http.DefaultTransport.(*http.Transport).Clone()
	transport.MaxIdleConnsPerHost = 4
	transport.Proxy = nil
	s := &httpSession{Client: api.Client{Endpoint: endpoint, Token: token, HTTP: http.Client{Transport: once{transport}}}}
	if stream {
		s.stream = s.Stream()
	}
	return s
}

func (s *httpSession) Call(ctx context.Context, r Request) (Answer, error) {
	if s.stream != nil {
		a, err := s.stream.Call(ctx, api.Request(r))
		if a.Status = http.StatusOK; a.Code != "" { // as a single request would have it
			a.Status = gateway.Status(a.Code)
		}
		return a, err
	}
	return s.Client.Call(ctx, api.Request(r))
}

// once is a transport that sends each request at most once, so that the suite sees every failure. [http.Transport] alone
// may send a request a second time: if a reused connection fails, and the request's body is empty or can be read again.
type once struct{ *http.Transport }

func (o once) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.WithContext(r.Context()) // a copy: the caller may need GetBody for a redirect
	r.GetBody = nil
	if r.Body == nil || r.Body == http.NoBody {
		r.Body = io.NopCloser(strings.NewReader(""))
	}
	return o.Transport.RoundTrip(r)
}
