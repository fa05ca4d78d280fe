// This file tests what a standby makes of odd clients, and of a leader that fails during a request.

package replica

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/internal/standby"
	"github.com/stateful-entities/sfc/internal/testing/sample"
)

const bumpLine = `{"id":"r","method":"Counter.Bump","key":"1"}` + "\n"

// open sends the beginning of a request.
func (m *machine) open(path, header, body string) (net.Conn, *bufio.Reader) {
	c, err := net.Dial("tcp", strings.TrimPrefix(m.url, "http://"))
	require.NoError(m.d, err)
	m.d.Cleanup(func() { _ = c.Close() })
	require.NoError(m.d, c.SetDeadline(time.Now().Add(time.Minute)))
	_, err = fmt.Fprintf(c, "POST %s HTTP/1.1\r\nHost: localhost\r\n%s\r\n\r\n%s", path, header, body)
	require.NoError(m.d, err)
	return c, bufio.NewReader(c)
}

func (d *deployment) response(r *bufio.Reader) (status int, body io.Reader) {
	resp, err := http.ReadResponse(r, nil)
	require.NoError(d, err)
	return resp.StatusCode, resp.Body
}

func TestStandbyRespondsLikeLeader(t *testing.T) {
	d := newDeployment(t)
	d.http.Transport = &http.Transport{ExpectContinueTimeout: time.Minute}
	a, b := d.start(""), d.start("")
	defer d.http.CloseIdleConnections()
	require.Equal(t, "1", b.call(create))
	long := strings.Repeat(" ", 4<<20+5000)
	for i, c := range [][]string{
		{"HEAD", "/v1/Counter/1", ""}, {"HEAD", "/v1/Counter/2", ""}, {"OPTIONS", "/v1/Counter/1", ""}, {"GET", "/v1/Counter/1", "body"}, {"GET", "/v1//Counter/1", ""},
		{"POST", "/v1/Counter/1/Bump", "[]", "Expect", "100-continue", "Idempotency-Key", "r"},
		{"POST", "/v1/Counter/1/Bump", "\xff\xfe[\x00]\x00", "Idempotency-Key", "r"},
		{"POST", "/v1/Counter/1/Bump", "[]", "Content-Encoding", "gzip", "Idempotency-Key", "r"},
		{"POST", "/v1/requests", bumpLine, "Content-Encoding", "gzip"},
		{"POST", "/v1/requests", strings.Repeat(bumpLine, 5000), "Expect", "100-continue"},
		{"POST", "/v1/requests", long + "\n" + bumpLine}, {"POST", "/v1/requests", bumpLine[:20]},
	} {
		send := func(m *machine) string { return strings.ReplaceAll(m.send(c[0], c[1], c[2], c[3:]...), "\n", "") } // without heartbeats
		require.Equal(t, send(a), send(b), i)
	}
	require.Regexp(t, "^413 .*LimitExceeded", b.send("POST", "/v1/Counter/1/Bump", long))
}

func TestLeaderFailsDuringRequest(t *testing.T) {
	sample.SlowAndConcurrent(t, "it waits for many failovers")
	const lost = "may have run the request"
	for name, c := range map[string]struct {
		method, path, body, want string
		header                   []string
	}{
		"read":         {"GET", "/v1/Counter/1", "", `"n":0`, nil},
		"write":        {"POST", "/v1/Counter/1/Bump", "[]", lost, nil},
		"with id":      {"POST", "/v1/Counter/1/Bump", "[]", `"result":1`, []string{"Idempotency-Key", "r"}},
		"too late":     {"POST", "/v1/Counter/1/Bump", "[]", lost, []string{"Idempotency-Key", "r", "Sfc-Deadline", "2001-01-01T00:00:00Z"}},
		"new method":   {"POST", "/v1/Counter/1/Bonus", "[]", lost, []string{"Idempotency-Key", "r"}},
		"new argument": {"POST", "/v1/Counter/1/Bump", "[1]", lost, []string{"Idempotency-Key", "r"}},
		"batch":        {"POST", "/v1/requests", bumpLine, `"result":1`, nil},
		"long batch":   {"POST", "/v1/requests", strings.Repeat(bumpLine, 1000), lost, nil},
	} {
		for _, frozen := range []bool{false, true} {
			t.Run(fmt.Sprint(name, frozen), func(t *testing.T) {
				d := newDeployment(t)
				var leader atomic.Pointer[machine]
				var open atomic.Int64
				url := d.serve(func(w http.ResponseWriter, _ *http.Request) {
					open.Add(1)
					defer open.Add(-1)
					conn, _, _ := http.NewResponseController(w).Hijack()
					if leader.Load().cancel(); frozen {
						_, _ = io.Copy(io.Discard, conn)
					}
					_ = conn.Close()
				})
				leader.Store(d.start("", "--advertise", url))
				require.Equal(t, "1", leader.Load().call(create))
				require.Contains(t, d.start("").send(c.method, c.path, c.body, c.header...), c.want)
				d.eventually(func() bool { return open.Load() == 0 })
			})
		}
	}
}

func TestClientLeavesWithinLine(t *testing.T) {
	d := newDeployment(t)
	ended := make(chan error, 1)
	d.start("", "--advertise", d.serve(func(w http.ResponseWriter, r *http.Request) {
		control := http.NewResponseController(w)
		_, _ = control.EnableFullDuplex(), control.Flush()
		_, err := io.ReadAll(r.Body)
		ended <- err
	}))
	m := d.start("")
	for _, header := range []string{"Transfer-Encoding: chunked", "Content-Length: 100", "Content-Length: 100000"} {
		c, r := m.open("/v1/requests", header, "1\r\n{\r\n")
		d.response(r)
		require.NoError(t, c.Close())
		require.Error(t, <-ended, "the leader must not take the body for complete")
	}
}

func TestHeldStream(t *testing.T) {
	sample.SlowAndConcurrent(t, "it waits for a failover")
	d := newDeployment(t)
	m := d.start("")
	require.Equal(t, "1", m.call(create))
	held := func(beats int, header string, next standby.Route) (string, error) {
		m.node.setRoute(route{why: errStarting}, time.Hour)
		_, r := m.open("/v1/requests", fmt.Sprint(header, "Content-Length: ", len(bumpLine)), bumpLine)
		_, body := d.response(r)
		_, err := io.ReadFull(body, make([]byte, beats))
		require.NoError(t, err)
		m.node.setRoute(route{Route: next}, 0)
		text, err := io.ReadAll(body)
		return string(text), err
	}
	text, err := held(4, "", standby.Route{Local: true})
	require.NoError(t, err)
	require.Contains(t, text, `"result":1`)
	_, err = held(1, "Sfc-Forwarded: "+m.topic("log")+"\r\n", standby.Route{URL: m.url})
	require.Error(t, err, "a batch that has not run must not look complete")
}

func TestRelayedRefusalClosesConnection(t *testing.T) {
	d := newDeployment(t)
	d.start("")
	m := d.start("")
	require.Equal(t, "1", m.call(create))
	for header, closes := range map[string]bool{"": false, "Content-Encoding: gzip\r\n": true} {
		_, r := m.open("/v1/requests", fmt.Sprint(header, "Content-Length: ", len(bumpLine)), bumpLine)
		resp, err := http.ReadResponse(r, nil)
		require.NoError(t, err)
		require.Equal(t, closes && resp.StatusCode != http.StatusOK, resp.Close) // a heartbeat may have preceded the refusal
		require.NoError(t, resp.Body.Close())
	}
}
