// This file sends requests over HTTP: to the gateway of an engine, and to a handler that does almost nothing.

package bench

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"time"

	"github.com/stateful-entities/sfc/backends/bench/plan/ledger"
	"github.com/stateful-entities/sfc/internal/http/api"
)

// An endpoint is an HTTP server that serves the accounts.
type endpoint struct {
	title   string
	records *records
	base    string // URL that the paths of the API are relative to
	client  *http.Client
}

func newEndpoint(title, url string, x *records, clients int) *endpoint {
	return &endpoint{title, x, url + "/v1/", &http.Client{Transport: &http.Transport{
		MaxIdleConns: clients, MaxIdleConnsPerHost: clients, MaxConnsPerHost: clients, DisableCompression: true,
	}}}
}

func (e *endpoint) name() string { return e.title }

func (e *endpoint) session() session { return &httpClient{endpoint: e} }

// A server serves a handler on the loopback interface, with the defaults of net/http. The clients run in the same
// process.
type server struct {
	*endpoint
	http   *http.Server
	failed chan error
}

func serve(title string, h http.Handler, x *records, clients int) (*server, error) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	s := &server{
		endpoint: newEndpoint(title, "http://"+l.Addr().String(), x, clients),
		http:     &http.Server{Handler: h, ReadHeaderTimeout: time.Minute}, failed: make(chan error, 1),
	}
	go func() { s.failed <- s.http.Serve(l) }()
	return s, nil
}

func (s *server) close() error {
	s.client.CloseIdleConnections()
	err := s.http.Close()
	if served := <-s.failed; !errors.Is(served, http.ErrServerClosed) {
		err = errors.Join(err, served)
	}
	return err
}

// httpClient sends the requests of one client over HTTP.
type httpClient struct {
	*endpoint
	body, answer bytes.Buffer
}

// methods are the last path segments of requests, by kind.
var methods = [kinds]string{read: "/Read", update: "/Update", transfer: "/Transfer"}

func (c *httpClient) do(ctx context.Context, o *operation) (bool, error) {
	c.body.Reset()
	o.writeArguments(&c.body, c.records, "")
	err := c.ask(ctx, http.MethodPost, "Account/"+c.records.names[o.a]+methods[o.kind])
	var p *problem
	if errors.As(err, &p) && isAbort(o.kind, p.Code) {
		return true, nil
	}
	return false, err
}

// ask sends a request with c.body as its body, and reads the response into c.answer. It returns an error if the status
// of the response is not 200.
func (c *httpClient) ask(ctx context.Context, method, path string) error {
	req, err := http.NewRequestWithContext(ctx, method, c.base+path, bytes.NewReader(c.body.Bytes()))
	if err != nil {
		return err
	}
	resp, err := c.client.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	c.answer.Reset()
	if _, err := c.answer.ReadFrom(resp.Body); err != nil || resp.StatusCode == http.StatusOK {
		return err
	}
	p := &problem{status: resp.StatusCode}
	if err := json.Unmarshal(c.answer.Bytes(), p); err != nil {
		return fmt.Errorf("status %d: %s", resp.StatusCode, c.answer.Bytes())
	}
	return p
}

// A streamed side sends the requests of all clients over one connection, as typed clients do.
type streamed struct {
	*measuredServer
	*api.Stream
}

func openStream(s *measuredServer) *streamed {
	c := &api.Client{Endpoint: func() string { return strings.TrimSuffix(s.base, "/v1/") }}
	return &streamed{s, c.Stream()}
}

func (s *streamed) session() session { return &streamClient{Stream: s.Stream, records: s.records} }

// A streamClient is one of the clients of a stream.
type streamClient struct {
	*api.Stream
	records   *records
	arguments bytes.Buffer
}

func (c *streamClient) do(ctx context.Context, o *operation) (bool, error) {
	c.arguments.Reset()
	o.writeArguments(&c.arguments, c.records, "")
	a, err := c.CallRaw(ctx, "Account."+methods[o.kind][1:], c.records.names[o.a], c.arguments.Bytes())
	if err == nil && a.Code != "" && !isAbort(o.kind, a.Code) {
		err = &problem{a.Status, a.Code, a.Detail}
	}
	return a.Code != "", err
}

// A problem is an error response.
type problem struct {
	status       int
	Code, Detail string
}

// Error returns the status, code and detail of the response.
func (p *problem) Error() string { return fmt.Sprintf("status %d: %s: %s", p.status, p.Code, p.Detail) }

// bareHandler is a baseline for HTTP. It decodes the JSON of a request and encodes a response of the same form, but
// does nothing else.
type bareHandler struct {
	id     string
	fields [ledger.Fields]string
}

func newBareHandler(x *records) *bareHandler {
	h := &bareHandler{id: newID()}
	copy(h.fields[:], x.values)
	return h
}

// answer is the JSON form of a response.
type answer struct {
	ID     string `json:"id"`
	Result any    `json:"result"`
}

func (h *bareHandler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	var args []any
	if err == nil {
		err = json.Unmarshal(body, &args)
	}
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	out := answer{ID: h.id}
	if strings.HasSuffix(r.URL.Path, methods[read]) {
		out.Result = &h.fields
	}
	text, err := json.Marshal(out)
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	w.Write(text)
}
