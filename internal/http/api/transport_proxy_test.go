// This file tests the transport with imitated proxies. Package clients tests it with nginx.

package api

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

type roundTripper func(*http.Request) (*http.Response, error)

func (f roundTripper) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

// aloneOver returns a transport that has fallen back to single requests.
func aloneOver(via http.RoundTripper) *transport {
	t := newTransport(func() string { return "http://127.0.0.1" })
	t.conn, t.alone, t.http.Transport = &connection{}, true, via
	return t
}

func response(status int, body string) *http.Response {
	return &http.Response{StatusCode: status, Header: http.Header{"Retry-After": {"4"}, "Location": {"/"}}, Body: io.NopCloser(strings.NewReader(body))}
}

func TestNoStatusEndsTheDoubt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, status := range []int{200, 204, 302, 400, 401, 403, 404, 408, 409, 413, 425, 429, 503} {
			for _, body := range []string{"<html>", "{}", `{"id":"a","result":1`, `{"code":"Forbidden"}`, fmt.Sprintf(`{"code":"Conflict","status":%d}`, status)} {
				lost := false
				_, err := aloneOver(roundTripper(func(*http.Request) (*http.Response, error) {
					if !lost {
						lost = true
						return nil, io.EOF
					}
					return response(status, body), nil
				})).call(t.Context(), &request{id: "a", method: "F"})
				require.Error(t, err, "%d %s", status, body)
				require.False(t, errors.As(err, new(*Error)), "%d %s", status, body)
			}
		}
	})
}

func TestAnotherVersionDoesNotEndTheDoubt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for code, certain := range map[string]bool{
			`"NotFound"`: false, `"InvalidArgument","entity":"T/k"`: false, `"NotFound","entity":"T/k"`: true, `"Application"`: true,
			`"NotFound","entity":"T/k","detail":"no function why"`: false,
		} {
			for losses := range 2 {
				attempts := 0
				err := aloneOver(roundTripper(func(*http.Request) (*http.Response, error) {
					if attempts++; attempts <= losses {
						return nil, io.EOF
					}
					return response(http.StatusOK, `{"id":"a","detail":"why","code":`+code+`}`), nil
				})).invoke(WithID(t.Context(), "a"), "F", "", nil)
				require.ErrorContains(t, err, "why")
				require.Equal(t, certain || losses == 0, errors.As(err, new(*Error)), code)
			}
		}
	})
}

func TestRetryAfter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		statuses, open := []int{408, 425, 429, 200}, time.Now()
		result, err := aloneOver(roundTripper(func(*http.Request) (*http.Response, error) {
			require.False(t, time.Now().Before(open))
			r := response(statuses[0], `{"id":"a","result":1}`)
			statuses, open = statuses[1:], time.Now().Add(4*time.Second)
			return r, nil
		})).call(t.Context(), &request{id: "a", method: "F"})
		require.NoError(t, err)
		require.Equal(t, "1", string(result))
	})
}

func TestSilenceEndsSingleRequests(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, said := range []string{"", "HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\n{"} {
			tr := aloneOver(&http.Transport{DialContext: func(context.Context, string, string) (net.Conn, error) {
				client, server := net.Pipe()
				go func() {
					_, _ = server.Read(make([]byte, 4096))
					_, _ = io.WriteString(server, said)
					_, _ = io.Copy(io.Discard, server)
				}()
				return client, nil
			}})
			_, err := tr.call(t.Context(), &request{method: "F"})
			require.ErrorIs(t, err, errSilent)
			_, err = readState[int](t.Context(), tr, "T", "k")
			require.ErrorIs(t, err, errSilent)
			require.ErrorIs(t, tr.query(t.Context(), nil, nil), errSilent)
		}
	})
}

func TestDeadlineEndsABlockedWrite(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		conn, _ := net.Pipe()
		c := &connection{calls: map[string]*pending{}, opened: make(chan struct{})}
		c.begin(conn, false)
		defer c.end(errClosed)
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		_, err := c.send(ctx, &request{id: "a", arguments: make([]byte, 2*socketRoom)})
		require.ErrorIs(t, err, context.DeadlineExceeded)
	})
}

func TestASlowRequestIsNoStall(t *testing.T) {
	c := &connection{calls: map[string]*pending{"slow": {}}, proxied: true}
	for range 3 {
		require.False(t, c.hasStalled())
		c.answer([]byte(probeID), nil)
	}
}

func TestLeavesAStalledStream(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.ContentLength > 0 {
			fmt.Fprintln(w, `{"id":"a","result":1}`)
			return
		}
		control := http.NewResponseController(w)
		for _ = control.EnableFullDuplex(); control.Flush() == nil; time.Sleep(time.Millisecond) {
			fmt.Fprintln(w)
		}
	}))
	defer server.Close()
	s := (&Client{Endpoint: func() string { return server.URL }}).Stream()
	defer s.Close()
	a, err := s.Call(t.Context(), Request{ID: "a", Name: "F"})
	require.NoError(t, err)
	require.Equal(t, "1", string(a.Value))
}
