// This file tests queries, backups and the transport of typed clients; package calls tests the other requests.

package api

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/testing/sample"
)

func TestQueryAndBackup(t *testing.T) {
	const found = `{"position":3,"select":[{"type":"User","entities":[{"key":"a","state":{"n":1}}],"next":"a"}]}`
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.URL.Path == "/query":
			io.WriteString(w, found)
		case r.Header.Get("Authorization") == "":
			w.WriteHeader(http.StatusUnauthorized)
			io.WriteString(w, `{"status":401,"code":"Unauthenticated","detail":"no token"}`)
		default:
			w.Header().Set("Sfc-Backup-Size", "4")
			io.WriteString(w, "data")
		}
	}))
	defer server.Close()
	c := &Client{Endpoint: func() string { return server.URL }}
	s, err := c.Query(t.Context(), Selection{Type: "User"})
	require.NoError(t, err)
	text, err := json.Marshal(s)
	require.NoError(t, err)
	require.Equal(t, found, string(text))
	_, err = c.Query(t.Context(), Selection{Type: "User"}, Selection{Type: "Item"})
	require.ErrorContains(t, err, "does not speak the API of sfc")

	_, _, a, err := c.Backup(t.Context())
	require.NoError(t, err)
	require.Equal(t, "Unauthenticated", a.Code)
	c.Token = "secret"
	stream, size, _, err := c.Backup(t.Context())
	require.NoError(t, err)
	defer stream.Close()
	data, err := io.ReadAll(stream)
	require.NoError(t, err)
	require.Equal(t, "data", string(data))
	require.EqualValues(t, 4, size)
}

// answering returns a server that answers each request of a stream with the id and what answer returns, or closes the connection if that is empty. If
// buffered is set, it reads the whole body first, as some proxies do.
func answering(buffered bool, answer func(Line) string) *httptest.Server {
	return httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body := io.Reader(r.Body)
		if buffered {
			text, err := io.ReadAll(body)
			if err != nil {
				return
			}
			body = bytes.NewReader(text)
		}
		control := http.NewResponseController(w)
		_, _ = control.EnableFullDuplex(), control.Flush()
		for lines := bufio.NewScanner(body); lines.Scan(); {
			var l Line
			if json.Unmarshal(lines.Bytes(), &l) != nil {
				return
			}
			text := answer(l)
			if text == "" {
				return
			}
			fmt.Fprintf(w, "{%s,\"id\":%q}\n", text, l.ID)
			_ = control.Flush()
		}
	}))
}

// TestSendsAloneIfNoStreamPasses puts a typed client behind a proxy that waits for the end of each request.
func TestSendsAloneIfNoStreamPasses(t *testing.T) {
	sample.SlowAndConcurrent(t, "it waits for the timeout of a stream")
	t.Parallel() // it waits for most of the time
	var seen atomic.Int64
	server := answering(true, func(l Line) string { return fmt.Sprintf(`"result":%d`, seen.Add(1)) })
	defer server.Close()
	s := (&Client{Endpoint: func() string { return server.URL }}).Stream()
	defer s.Close()
	for _, want := range []string{"1", "2"} {
		a, err := s.Call(t.Context(), Request{Name: "F"})
		require.NoError(t, err)
		require.Equal(t, want, string(a.Value))
	}
}

// TestCallsUntilThereIsAnAnswer checks what a typed client does if a program is away for a while, or refuses its ids.
func TestCallsUntilThereIsAnAnswer(t *testing.T) {
	var seen []string
	answers := []string{"", `"code":"Unavailable"`, `"code":"Overloaded"`, `"code":"Conflict"`, `"result":7`, `"code":"Expired"`, `"result":8`, `"code":"Conflict"`}
	var mu sync.Mutex
	server := answering(false, func(l Line) string {
		mu.Lock()
		defer mu.Unlock()
		answer := answers[0]
		seen, answers = append(seen, l.ID), answers[1:]
		return answer
	})
	defer server.Close()
	s := (&Client{Endpoint: func() string { return server.URL }}).Stream()
	defer s.Close()
	for _, want := range []string{"7", "8"} {
		a, err := s.Call(t.Context(), Request{Name: "F"})
		require.NoError(t, err)
		require.Equal(t, want, string(a.Value), a.Code)
	}
	require.Equal(t, []bool{true, true, true, false, false, false}, []bool{
		seen[0] == seen[1], seen[1] == seen[2], seen[2] == seen[3], seen[3] == seen[4], seen[4] == seen[5], seen[5] == seen[6],
	}, "an id is used again until its answer is final")
	a, err := s.Call(t.Context(), Request{ID: "mine", Name: "F"})
	require.NoError(t, err)
	require.Equal(t, "Conflict", a.Code, "another id would be another request")
	require.Equal(t, "mine", seen[7])
}

// The attempts fail in each way that they can at a deadline, whether or not the context has noticed it.
func TestErrorsAtTheDeadline(t *testing.T) {
	for _, last := range []error{&Error{Code: "Unavailable"}, &Error{Code: "Overloaded"}, &Error{Code: "DeadlineExceeded"}, io.EOF} {
		err := repeat(unnoticed{t.Context()}, func() (bool, error) { return repeatable(last), last })
		require.ErrorIs(t, err, context.DeadlineExceeded)
		require.ErrorIs(t, err, last)
	}
	for _, last := range []error{nil, &Error{Code: "Application"}} {
		err := repeat(unnoticed{t.Context()}, func() (bool, error) { return false, last })
		require.NotErrorIs(t, err, context.DeadlineExceeded)
		require.Equal(t, last, err)
	}
}

// An unnoticed is a context whose deadline has passed, but whose timer has not fired yet.
type unnoticed struct{ context.Context }

func (unnoticed) Deadline() (time.Time, bool) { return time.Unix(1, 0), true }

// TestCloseEndsRequests checks that a request which has no answer yet is not repeated after Close.
func TestCloseEndsRequests(t *testing.T) {
	arrived, release := make(chan bool, 10), make(chan bool)
	server := answering(false, func(Line) string { arrived <- true; <-release; return "" })
	defer server.Close()
	defer close(release)
	s := (&Client{Endpoint: func() string { return server.URL }}).Stream()
	go func() { <-arrived; s.Close() }()
	_, err := s.Call(context.Background(), Request{Name: "F"})
	require.ErrorIs(t, err, errClosed)
	require.Empty(t, arrived)
}

func TestIDsOfClients(t *testing.T) {
	var g ids
	now := time.Unix(1e9, 0).UTC()
	first, second := g.next(now), g.next(now)
	require.NotEqual(t, first, second)
	for _, id := range []string{first, second} {
		at, made := MadeAt(id)
		require.True(t, made)
		require.Equal(t, now, at)
		require.False(t, IsOwn(id))
	}
	require.True(t, IsOwn(NewID(now)))
}

// TestLeavesDeadConnections cuts the connection of a client silently, as a firewall does that has forgotten it.
func TestLeavesDeadConnections(t *testing.T) {
	sample.SlowAndConcurrent(t, "it waits 15 s until the client gives up the connection")
	t.Parallel() // it waits for most of the time
	server := answering(false, func(l Line) string { return `"result":` + string(l.Arguments) })
	defer server.Close()
	between, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer between.Close()
	var dead atomic.Int64 // connections up to this number lead nowhere
	go func() {
		for number := int64(1); ; number++ {
			in, err := between.Accept()
			if err != nil {
				return
			}
			out, err := net.Dial("tcp", server.Listener.Addr().String())
			if err != nil {
				return
			}
			pass := func(to, from net.Conn) {
				for b := make([]byte, 4096); ; {
					n, err := from.Read(b)
					if err != nil {
						to.Close()
						return
					}
					if number > dead.Load() {
						_, _ = to.Write(b[:n])
					}
				}
			}
			go pass(in, out)
			go pass(out, in)
		}
	}()
	s := (&Client{Endpoint: func() string { return "http://" + between.Addr().String() }}).Stream()
	defer s.Close()
	for range 2 {
		a, err := s.Call(context.Background(), Request{Name: "F", Args: []any{7}})
		require.NoError(t, err)
		require.Equal(t, "[7]", string(a.Value))
		dead.Store(1)
	}
}
