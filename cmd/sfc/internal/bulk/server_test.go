// This file has a server for the tests, whose memory of request ids they control.

package bulk

import (
	"bufio"
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/http/api"
)

// description has the method User.Add(amount int), and the function New with parameters of several types.
const description = `{"paths": {
"/v1/User/{key}/Add": {"post": {"operationId": "User.Add", "parameters": [{"name": "key", "schema": {"type": "string"}}],
	"x-sfc-parameters": [{"name": "amount", "schema": {"type": "integer"}}]}},
"/v1/New": {"post": {"operationId": "New", "x-sfc-parameters": [
	{"name": "firstName", "schema": {"type": "string"}},
	{"name": "price", "schema": {"oneOf": [{"type": "number"}, {"type": "string"}]}},
	{"name": "boss", "schema": {"type": "string", "nullable": true, "x-sfc-ref": "User"}},
	{"name": "tags", "optional": true, "schema": {"type": "array", "nullable": true, "items": {"type": "string"}}}]}}}}`

// A server answers streams of requests. Its fields may be used between runs.
type server struct {
	sync.Mutex
	client    *api.Client
	retention string
	recorded  map[string]string       // error codes, or "", by id
	effects   []string                // key and arguments of the requests that have taken effect, in order
	refuse    func(r api.Line) string // returns the code and the optional detail of an error that is not recorded, or ""
	fail      func(r api.Line) bool   // reports whether the method returns an error
}

func newServer(t *testing.T) *server {
	s := &server{recorded: map[string]string{}}
	h := httptest.NewServer(s)
	t.Cleanup(h.Close)
	s.client = &api.Client{Endpoint: func() string { return h.URL }}
	return s
}

func (s *server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if r.URL.Path == "/openapi.json" {
		s.Lock()
		defer s.Unlock()
		w.Header().Set(api.HeaderRetention, s.retention)
		_, _ = io.WriteString(w, description)
		return
	}
	control := http.NewResponseController(w)
	_ = control.EnableFullDuplex()
	for lines := bufio.NewScanner(r.Body); control.Flush() == nil && lines.Scan(); {
		var line api.Line
		if json.Unmarshal(lines.Bytes(), &line) != nil {
			return
		}
		if code := s.answer(line); code != "" {
			code, detail, _ := strings.Cut(code, " ")
			fmt.Fprintf(w, `{"id":%q,"code":%q,"detail":%q}`+"\n", line.ID, code, cmp.Or(detail, "no"))
		} else {
			fmt.Fprintf(w, `{"id":%q,"result":null}`+"\n", line.ID)
		}
	}
}

func (s *server) answer(r api.Line) (code string) {
	s.Lock()
	defer s.Unlock()
	if s.refuse != nil {
		if code := s.refuse(r); code != "" {
			return code
		}
	}
	code, known := s.recorded[r.ID]
	switch {
	case known:
	case s.fail != nil && s.fail(r):
		code = "Application"
	default:
		s.effects = append(s.effects, r.Key+string(r.Arguments))
	}
	s.recorded[r.ID] = code
	return code
}

// change calls f while the server does nothing.
func (s *server) change(f func()) {
	s.Lock()
	defer s.Unlock()
	f()
}

// taken returns the effects since its last call.
func (s *server) taken() (text string) {
	s.change(func() { text, s.effects = strings.Join(s.effects, " "), nil })
	return text
}

func (s *server) method(t *testing.T, name string) *Method {
	m, err := Describe(t.Context(), s.client, name)
	require.NoError(t, err)
	return m
}
