// This file tests repeated requests whose executor no longer knows that they have started a process.

package gateway

import (
	"bufio"
	"context"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/gateway/gatewaytest"
	"github.com/stateful-entities/sfc/backends/internal/tracker"
	"github.com/stateful-entities/sfc/internal/workflow/track"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
)

// oneProcess is a tracker with a single process.
type oneProcess struct {
	tracker.Tracker
	track   track.Track
	waiters tracker.Waiters
}

func (o *oneProcess) Waiters() *tracker.Waiters { return &o.waiters }

func (o *oneProcess) Called(_ context.Context, id string) (p *execution.Process, err error) {
	if id == o.track.Request {
		p = &execution.Process{Track: o.track}
	}
	return p, nil
}

// expiring is an executor whose responses have all expired.
type expiring struct {
	Executor
	id string
}

func (expiring) CanEnqueue(Executor) bool { return true }
func (expiring) Enqueue(r Request) (execution.Queued, Response) {
	return expiring{id: r.ID}, Response{}
}
func (expiring) Ready() bool { return true }
func (x expiring) Wait(context.Context) Response {
	return Response{ID: x.id, Err: execution.Expired(x.id)}
}

func TestProcessOfFormerDirectiveDelaysNoOtherLine(t *testing.T) {
	h := NewHandler(gatewaytest.Program(), nil, expiring{})
	h.tracker = &oneProcess{track: track.Track{Request: "a", Called: "NewCounter"}}
	server := httptest.NewServer(h)
	defer server.Close()
	const rest = `,"method":"NewCounter","arguments":[1]}` + "\n"
	r, err := http.NewRequestWithContext(t.Context(), http.MethodPost, server.URL+"/v1/requests", strings.NewReader(`{"id":"a"`+rest+`{"id":"b"`+rest))
	require.NoError(t, err)
	resp, err := server.Client().Do(r)
	require.NoError(t, err)
	defer func() { _ = resp.Body.Close() }()
	lines := bufio.NewScanner(resp.Body)
	for lines.Text() == "" {
		require.True(t, lines.Scan())
	}
	require.Contains(t, lines.Text(), `"id":"b"`)
}

func TestALineLimitsItsWait(t *testing.T) {
	h := NewHandler(gatewaytest.Program(), nil, expiring{})
	h.tracker = &oneProcess{track: track.Track{Request: "a", Called: "NewCounter"}}
	const lines = `{"id":"a","method":"NewCounter","wait":1,"arguments":[1]}` + "\n" + `{"id":"a","attach":true,"wait":2}` + "\n"
	w, began := httptest.NewRecorder(), time.Now()
	h.ServeHTTP(w, httptest.NewRequest(http.MethodPost, "http://localhost/v1/requests", strings.NewReader(lines)))
	require.Equal(t, 2, strings.Count(w.Body.String(), `"location"`), w.Body.String())
	require.GreaterOrEqual(t, time.Since(began), 2*time.Second)
	require.Less(t, time.Since(began), longestWait)
}

func TestForgottenRequestWithDeletedReceiver(t *testing.T) {
	x := &oneProcess{track: track.Track{Request: "a", Called: "Job.Await", Response: &track.Response{Result: []byte("7")}}}
	repeat := func(id, caller string) Response {
		c := tracker.Attach(x, id)
		defer c.Close()
		r := &Request{ID: id, Caller: caller, Func: &runner.Func{Name: "Job.Await", Process: true}}
		return c.Follow(t.Context(), t.Context(), gatewaytest.Program(), nil, r, r.Refuse(Errorf("NotFound", "Job/j does not exist")))
	}
	require.Equal(t, "7", string(repeat("a", "").Result))
	require.Equal(t, "InvalidArgument", repeat("a", "bob").Err.Code)
	require.Equal(t, "NotFound", repeat("b", "").Err.Code)
}
