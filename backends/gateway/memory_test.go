// This file tests that requests together take a limited amount of memory, and that slow clients cannot keep others out.

package gateway

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"math"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/gateway/gatewaytest"
	"github.com/stateful-entities/sfc/runner"
)

func TestShares(t *testing.T) {
	m := newMemory(1 << 20)
	first, second := &share{of: m}, &share{of: m}
	require.NoError(t, first.take(3<<20), "it is alone")
	require.ErrorContains(t, second.take(smallShare+1), "Overloaded")
	first.release()
	require.NoError(t, first.take(1<<20))
	require.NoError(t, second.take(smallShare), "a small request")
	require.ErrorContains(t, second.take(1), "Overloaded")
	first.release()
	require.NoError(t, second.take(1))
	second.release()
	require.Zero(t, m.used)
	require.NoError(t, Take(context.Background(), 1<<40), "there is no request")
}

// A large executor returns large responses.
type large struct {
	closing
	size int
}

func (l large) text() json.RawMessage {
	return json.RawMessage(`"` + strings.Repeat("x", l.size) + `"`)
}

func (l large) Call(_ context.Context, r Request) Response {
	return Response{ID: r.ID, Result: l.text()}
}

func (l large) State(context.Context, *runner.EntityType, string) (json.RawMessage, error) {
	return l.text(), nil
}

// TestSlowClients fills the memory with clients that do not read their responses, or do not send the rest of their requests.
// Other clients are then refused, but only until the gateway has disconnected the slow ones.
func TestSlowClients(t *testing.T) {
	const size = 16 << 20 // more than the buffers of a connection
	for _, tc := range []struct {
		name    string
		clients int
		used    int64 // what they take at least
		request string
	}{
		{"response", 1, 1 << 20, "GET /v1/Account/ann HTTP/1.1\r\nHost: x\r\n\r\n"},
		{"request", 1, 3<<20 - 4, fmt.Sprintf("POST /v1/Account/ann/Deposit HTTP/1.1\r\nHost: x\r\nContent-Length: %d\r\n\r\n%s", 1<<20, strings.Repeat(" ", 1<<20-1))},
		{"header", 4, 4 * headerCopies * 16000, "GET /v1/Account/ann HTTP/1.1\r\nHost: x\r\n" + strings.Repeat("a:"+strings.Repeat("b", 36)+"\r\n", 400)},
	} {
		t.Run(tc.name, func(t *testing.T) {
			h := NewHandler(gatewaytest.Program(), nil, large{size: size})
			h.memory = newMemory(1 << 20)
			l, err := net.Listen("tcp", "127.0.0.1:0")
			require.NoError(t, err)
			s := &http.Server{Handler: h}
			bounded := newConnections(l, h.memory)
			bounded.attach(s)
			go s.Serve(bounded)
			t.Cleanup(func() { require.NoError(t, s.Close()) })

			slow := make([]net.Conn, tc.clients)
			for i := range slow {
				slow[i], err = net.Dial("tcp", l.Addr().String())
				require.NoError(t, err)
				t.Cleanup(func() { slow[i].Close() })
				_, err = io.WriteString(slow[i], tc.request)
				require.NoError(t, err)
			}
			filled := func() bool {
				h.memory.mu.Lock()
				defer h.memory.mu.Unlock()
				return h.memory.used > tc.used
			}
			require.Eventually(t, filled, time.Minute, time.Millisecond)
			if tc.name == "header" { // one more is disconnected; it comes last, or it could take the others' memory
				extra, err := net.Dial("tcp", l.Addr().String())
				require.NoError(t, err)
				_, _ = io.WriteString(extra, tc.request) // the gateway may have closed the connection
				text, _ := io.ReadAll(extra)             // ends only if it has
				require.Regexp(t, `^$|^HTTP/1.1 400 `, string(text))
				require.NoError(t, extra.Close())
			}
			refused := 0
			require.Eventually(t, func() bool {
				resp, err := http.Get("http://" + l.Addr().String() + "/v1/Account/bob")
				require.NoError(t, err)
				defer resp.Body.Close()
				text, err := io.ReadAll(resp.Body)
				require.NoError(t, err)
				if resp.StatusCode == http.StatusOK {
					return len(text) > size
				}
				require.Equal(t, http.StatusTooManyRequests, resp.StatusCode)
				refused++
				age(h.memory, patience)
				return false
			}, time.Minute, 100*time.Millisecond) // each attempt encodes a large response
			require.NotZero(t, refused)
			_, err = io.Copy(io.Discard, bufio.NewReader(slow[0]))
			t.Log("refused:", refused, "the slow client:", err)
		})
	}
}

// age lets the requests that wait for their clients seem to have waited longer, by d.
func age(m *memory, d time.Duration) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for e := m.slow.Front(); e != nil; e = e.Next() {
		s := e.Value.(*share)
		s.since = s.since.Add(-d)
	}
}

// TestResultWithoutMemory checks that a request which has run is not reported as Overloaded, because that would mean that it
// has not.
func TestResultWithoutMemory(t *testing.T) {
	h := NewHandler(gatewaytest.Program(), nil, large{size: 1 << 20})
	other := &share{of: h.memory}
	require.NoError(t, other.take(int(defaultMemory)))
	w := httptest.NewRecorder()
	h.ServeHTTP(w, httptest.NewRequest("POST", "/v1/Account/ann/Balance", nil))
	require.Equal(t, http.StatusServiceUnavailable, w.Code)
	require.Contains(t, w.Body.String(), "the request has run, but there is no memory for its result: ask again with the same id")
}

// failing is an executor whose requests fail with a long message.
type failing struct {
	closing
	message string
}

func (f failing) Call(_ context.Context, r Request) Response {
	return Response{ID: r.ID, Err: Errorf("Application", "%s", f.message)}
}

// TestLongErrorWithoutMemory checks that the code of an error arrives even if there is no memory for its message.
func TestLongErrorWithoutMemory(t *testing.T) {
	h := NewHandler(gatewaytest.Program(), nil, failing{message: strings.Repeat("<", 1<<20)})
	ask := func() string {
		w := httptest.NewRecorder()
		h.ServeHTTP(w, httptest.NewRequest("POST", "/v1/Account/ann/Balance", nil))
		require.Equal(t, http.StatusUnprocessableEntity, w.Code)
		require.Contains(t, w.Body.String(), `"code":"Application"`)
		return w.Body.String()
	}
	require.Greater(t, len(ask()), 1<<20)
	other := &share{of: h.memory}
	require.NoError(t, other.take(int(defaultMemory)))
	require.Less(t, len(ask()), 1000)
}

func TestLargestLimitOfLines(t *testing.T) {
	h := NewHandler(gatewaytest.Program(), nil, closing{})
	h.limits.Message = math.MaxInt
	require.Contains(t, request(h, "POST", "/v1/requests", `{"id":"r1","method":"Nothing"}`).Body.String(), `"NotFound"`)
}
