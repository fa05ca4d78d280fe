// Package api is a client of the HTTP API of sfc.
package api

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"
)

// Headers of the API.
const (
	HeaderID       = "Idempotency-Key" // the request's id
	HeaderDeadline = "Sfc-Deadline"    // RFC 3339; the request does not start after this time
	HeaderSize     = "Sfc-Backup-Size" // total length of the files in a backup, in bytes

	// HeaderRetention says for how many seconds the server knows a request id. The response to GET /openapi.json has it if the target forgets ids.
	HeaderRetention = "Sfc-Id-Retention"
)

// A Client sends requests to an endpoint. It is safe for concurrent use.
type Client struct {
	Endpoint func() string // returns the URL, such as http://127.0.0.1:8484; called for each request
	Token    string        // bearer token; empty for none
	HTTP     http.Client
}

// A Request calls a method or, if Type is empty, a function or constructor.
type Request struct {
	ID        string // if empty, the endpoint generates one
	Type, Key string
	Name      string
	Args      []any // encoded as JSON; json.RawMessage is sent unchanged
	Deadline  time.Time
}

// A Line is a request in the body of POST /v1/requests.
type Line struct {
	ID        string          `json:"id"`
	Method    string          `json:"method"`              // such as User.Buy, or a function or constructor
	Key       string          `json:"key,omitempty"`       // of the entity
	Arguments json.RawMessage `json:"arguments,omitempty"` // as in the body of a single request
	Deadline  string          `json:"deadline,omitempty"`  // RFC 3339
	Async     bool            `json:"async,omitempty"`     // like the header Prefer: respond-async
	Wait      uint32          `json:"wait,omitempty"`      // like the header Prefer: wait=N, unless it is 0
	Attach    bool            `json:"attach,omitempty"`    // like GET /v1/requests/ID/result
}

// An Answer is the response to a request.
type Answer struct {
	ID     string
	Value  json.RawMessage `json:"-"` // result or state; nil for an error
	Code   string          // error code; empty for success
	Detail string          // error message
	Entity string          // Type/key; like Method and At, empty if the error does not name it
	Method string
	At     string      // file:line in the program
	Hint   string      // what to do about an exceeded limit; may be empty
	Errors []string    // names of the program's error variables that the error is or wraps
	Status int         `json:"-"` // HTTP status
	Header http.Header `json:"-"` // HTTP headers
	Body   []byte      `json:"-"` // the complete body
}

// A Selection says which entities of a type a query wants.
type Selection struct {
	Type  string `json:"type"`
	Key   string `json:"key,omitempty"`   // of a single entity; empty for all
	Where string `json:"where,omitempty"` // CEL expression over the fields of the state; empty for all
	After string `json:"after,omitempty"` // only entities with greater keys; with Order, Found.Next of the previous page
	Limit int    `json:"limit,omitempty"` // maximum number of entities; 0 for the endpoint's default

	Order      string `json:"order,omitempty"`      // field that the entities are ordered by, instead of their keys
	Descending bool   `json:"descending,omitempty"` // the greatest first
	Count      bool   `json:"count,omitempty"`      // only the number of entities
	Sum        string `json:"sum,omitempty"`        // only the number of entities and the sum of this field
	// Group asks for a count and a sum for each value of this field or expression.
	Group string `json:"group,omitempty"`

	Args     Args `json:"args,omitempty"`     // values that Where and Group can name
	KeysOnly bool `json:"keysOnly,omitempty"` // the entities of the result have no states

	// Strict makes the query fail if it compares an enumeration with a string that is not the text of
	// any of its values. It is set for sfc.Select: if an upgrade changes a text, the loop over the
	// results must fail, rather than find no more matches and end early.
	Strict bool `json:"-"`
}

// Args is the text of a JSON object. It is a string so that a Selection is comparable with ==.
type Args string

// MarshalJSON returns the object itself.
func (a Args) MarshalJSON() ([]byte, error) { return []byte(cmp.Or(a, "null")), nil }

// UnmarshalJSON stores the text.
func (a *Args) UnmarshalJSON(text []byte) error {
	*a = Args(text)
	return nil
}

// A Snapshot is the response to a query. All entities in it have the state that they had directly after the request at
// Position.
type Snapshot struct {
	Answer   `json:"-"` // without Value
	Position uint64     `json:"position"`
	Select   []Found    `json:"select"` // by selection

	// Deprecated: Entities has the field Entities of each element of Select.
	Entities [][]Entity `json:"-"`
	// Deprecated: More and Next have the field Next of each element of Select.
	More, Next []string `json:"-"`
}

// A Found is the result for one selection.
type Found struct {
	Type     string   `json:"type"`
	Entities []Entity `json:"entities"`
	Groups   []Group  `json:"groups,omitempty"` // instead of entities, if the selection has Count, Sum or Group; ordered by value
	Next     string   `json:"next,omitempty"`   // Selection.After for the next page; empty if there are no more entities
}

// A Group summarizes entities that have the same value in the field Selection.Group, or all if that is empty.
type Group struct {
	Value json.RawMessage `json:"value,omitempty"`
	Count int             `json:"count"`
	Sum   json.RawMessage `json:"sum,omitempty"`
}

// An Entity is an entity with its state, or with an error if the state has no JSON form.
type Entity struct {
	Key   string          `json:"key"`
	State json.RawMessage `json:"state,omitempty"`
	Error string          `json:"error,omitempty"`
}

// Call sends a request. An error means that no valid response arrived, so it is unknown whether the request ran. Errors
// of the API are in the Answer.
func (c *Client) Call(ctx context.Context, r Request) (Answer, error) {
	header := http.Header{}
	if r.ID != "" {
		header.Set(HeaderID, r.ID)
	}
	if !r.Deadline.IsZero() {
		header.Set(HeaderDeadline, r.Deadline.Format(time.RFC3339Nano))
	}
	path := Path(r.Name)
	if r.Type != "" {
		path = Path(r.Type, r.Key, r.Name)
	}
	return c.post(ctx, path, header, append([]any{}, r.Args...))
}

// State returns the committed state of an entity.
func (c *Client) State(ctx context.Context, typ, key string) (Answer, error) {
	return c.Get(ctx, Path(typ, key))
}

// Recorded returns the recorded response of a request.
func (c *Client) Recorded(ctx context.Context, id string) (Answer, error) {
	return c.Get(ctx, Path("requests", id))
}

// Advance moves the clock of the program forward by d. The processes that become due on the way have run when it returns.
func (c *Client) Advance(ctx context.Context, d time.Duration) (Answer, error) {
	return c.post(ctx, "/clock", http.Header{}, map[string]string{"advance": d.String()})
}

// An Outside says what a function outside of the program returns in a test.
type Outside struct {
	Function string            `json:"function"` // such as bank.Charge
	Results  []json.RawMessage `json:"results"`  // without a last result of type error
	Error    string            `json:"error"`    // name of the error variable that it returns, such as bank.ErrDeclined; empty for none
}

// SetOutside sets what a function outside of the program returns from now on.
func (c *Client) SetOutside(ctx context.Context, o Outside) (Answer, error) {
	return c.post(ctx, "/outside", http.Header{}, o)
}

// Query returns entities of several types from one snapshot.
func (c *Client) Query(ctx context.Context, selections ...Selection) (s Snapshot, err error) {
	s.Answer, err = c.post(ctx, "/query", http.Header{}, map[string]any{"select": selections})
	if err != nil || s.Code != "" {
		return s, err
	}
	if err := json.Unmarshal(s.Body, &s); err != nil || len(s.Select) != len(selections) {
		return s, c.foreign(s.Status, s.Body)
	}
	SetFormerFields(&s)
	return s, nil
}

// Backup requests a backup. It returns the tar stream, which the caller must close, and the total size of the files in
// it. If the API answers with an error, the stream is nil, and the error is in the Answer.
func (c *Client) Backup(ctx context.Context) (stream io.ReadCloser, size int64, a Answer, err error) {
	resp, err := c.Open(ctx, http.MethodGet, "/backup", nil, nil)
	if err != nil || resp.StatusCode != http.StatusOK {
		a, err = c.answer(read(resp, err))
		return nil, 0, a, err
	}
	if size, err = strconv.ParseInt(resp.Header.Get(HeaderSize), 10, 64); err != nil {
		resp.Body.Close()
		return nil, 0, a, c.foreign(resp.StatusCode, []byte("a backup without the header "+HeaderSize))
	}
	return resp.Body, size, a, nil
}

// SetFinal makes the program refuse writes, for a final backup, or accept them again.
func (c *Client) SetFinal(ctx context.Context, final bool) (Answer, error) {
	method := http.MethodDelete
	if final {
		method = http.MethodPut
	}
	return c.answer(c.Raw(ctx, method, "/backup/final", nil, nil))
}

// Get sends a GET request for path, and decodes the response of the API.
func (c *Client) Get(ctx context.Context, path string) (Answer, error) {
	return c.answer(c.Raw(ctx, http.MethodGet, path, nil, nil))
}

// Marshal is like [json.Marshal], but refuses text that is not valid UTF-8.
func Marshal(v any) ([]byte, error) { return marshalExact(v) }

// post sends v as JSON in a POST request, and decodes the response of the API.
func (c *Client) post(ctx context.Context, path string, header http.Header, v any) (Answer, error) {
	body, err := marshalExact(v)
	if err != nil {
		return Answer{}, err
	}
	header.Set("Content-Type", "application/json")
	return c.answer(c.Raw(ctx, http.MethodPost, path, header, body))
}

// Raw sends an arbitrary HTTP request, such as an invalid one, and returns the response and its body. The given headers
// replace those of the client, including Authorization; a header without values is not sent.
func (c *Client) Raw(ctx context.Context, method, path string, header http.Header, body []byte) (*http.Response, []byte, error) {
	return read(c.Open(ctx, method, path, header, bytes.NewReader(body)))
}

// Open sends an HTTP request as Raw does, but does not read the response. The caller must close its body.
func (c *Client) Open(ctx context.Context, method, path string, header http.Header, body io.Reader) (*http.Response, error) {
	endpoint := c.Endpoint()
	req, err := http.NewRequestWithContext(ctx, method, strings.TrimSuffix(endpoint, "/")+path, body)
	if err != nil {
		return nil, fmt.Errorf("endpoint %q: %w", endpoint, err)
	}
	if c.Token != "" {
		req.Header.Set("Authorization", "Bearer "+c.Token)
	}
	maps.Copy(req.Header, header)
	return c.HTTP.Do(req)
}

// maxAnswer is the maximum length of a response that is read, in bytes.
const maxAnswer = 256 << 20

// read reads the body of the response that Open has returned. err is the error of Open, which read passes on.
func read(resp *http.Response, err error) (*http.Response, []byte, error) {
	if err != nil {
		return nil, nil, err
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(io.LimitReader(resp.Body, maxAnswer))
	return resp, text, err
}

// answer decodes a response of the API. Its arguments are the results of read. If err is not nil, answer passes it on.
func (c *Client) answer(resp *http.Response, body []byte, err error) (Answer, error) {
	if err != nil {
		return Answer{}, err
	}
	var a struct {
		Answer
		Result, State json.RawMessage
	}
	if err := json.Unmarshal(body, &a); err != nil || (resp.StatusCode == http.StatusOK) != (a.Code == "") {
		return Answer{}, c.foreign(resp.StatusCode, body)
	}
	if a.Value = a.Result; a.Value == nil {
		a.Value = a.State
	}
	a.Status, a.Header, a.Body = resp.StatusCode, resp.Header, body
	return a.Answer, nil
}

// foreign returns the error for a response that does not come from the API of sfc.
func (c *Client) foreign(status int, body []byte) error {
	return fmt.Errorf("%s does not speak the API of sfc: status %d, %.200q", c.Endpoint(), status, body)
}

// Path returns the path of an entity, method or function. It percent-encodes the parts.
func Path(parts ...string) string {
	path := "/v1"
	for _, part := range parts {
		if part = url.PathEscape(part); part == "." || part == ".." {
			part = strings.ReplaceAll(part, ".", "%2E") // servers would resolve these
		}
		path += "/" + part
	}
	return path
}
