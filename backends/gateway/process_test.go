// This file tests the resources that concern processes.

package gateway

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/gateway/gatewaytest"
	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/runner"
)

// A started is an executor with a list of processes. It notes what it is told to do.
type started struct {
	closing
	list []api.Process
	told []string
}

func (x *started) Processes(_ context.Context, after uint64, limit int, failed bool) (list []api.Process, next uint64, err error) {
	for _, p := range x.list {
		if p.ID <= after || failed && p.Code == "" {
			continue
		}
		if len(list) == limit {
			return list, list[limit-1].ID, nil
		}
		list = append(list, p)
	}
	return list, 0, nil
}

func (x *started) change(what string, id uint64) error {
	if id == 0 || id > uint64(len(x.list)) {
		return Errorf("NotFound", "no process %d", id)
	}
	x.told = append(x.told, fmt.Sprint(what, " ", id))
	return nil
}

func (x *started) Retry(_ context.Context, id uint64) error   { return x.change("retry", id) }
func (x *started) Restart(_ context.Context, id uint64) error { return x.change("restart", id) }
func (x *started) Drop(_ context.Context, id uint64) error    { return x.change("drop", id) }
func (x *started) Held() bool                                 { return slices.Contains(x.told, "held") }

func (x *started) Resume(context.Context) error {
	x.told = append(x.told, "resume")
	return nil
}

func (x *started) Answer(_ context.Context, function string, results []json.RawMessage, err string) error {
	x.told = append(x.told, fmt.Sprintf("answer %s %s %s", function, results, err))
	return nil
}

func (x *started) Advance(_ context.Context, d time.Duration) error {
	x.told = append(x.told, "advance "+d.String())
	return nil
}

func request(h http.Handler, method, path, body string) *httptest.ResponseRecorder {
	w := httptest.NewRecorder()
	h.ServeHTTP(w, httptest.NewRequest(method, path, strings.NewReader(body)))
	return w
}

// TestProcesses also compares the responses with their description.
func TestProcesses(t *testing.T) {
	x := &started{}
	h := NewHandler(gatewaytest.Program(), nil, x)
	require.JSONEq(t, `{"processes":[]}`, request(h, "GET", "/v1/processes", "").Body.String())

	due := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	x.list = []api.Process{
		{ID: 1, Due: due, Method: "Account.Deposit", Entity: "Account/alice", Arguments: json.RawMessage(`{"amount":5}`), Caller: "ann"},
		{ID: 2, Due: due, Method: "Sweep", Code: "Panic", Detail: "no broom", At: "bank.go:7"},
	}
	one := `{"id":1,"due":"2026-01-02T03:04:05Z","method":"Account.Deposit","entity":"Account/alice","arguments":{"amount":5},"caller":"ann"}`
	two := `{"id":2,"due":"2026-01-02T03:04:05Z","method":"Sweep","code":"Panic","detail":"no broom","at":"bank.go:7"}`
	doc := validate(t, gatewaytest.Described())
	for _, tc := range []struct{ method, path, described, want string }{
		{"GET", "/v1/processes", "/v1/processes", `{"processes":[` + one + `,` + two + `]}`},
		{"GET", "/v1/processes?after=1&failed=false", "/v1/processes", `{"processes":[` + two + `]}`},
		{"GET", "/v1/processes?failed=true", "/v1/processes", `{"processes":[` + two + `]}`},
		{"POST", "/v1/processes/2/retry", "/v1/processes/{id}/retry", `{"result":null}`},
		{"POST", "/v1/processes/1/drop", "/v1/processes/{id}/drop", `{"result":null}`},
		{"POST", "/v1/processes/1/restart", "/v1/processes/{id}/restart", `{"result":null}`},
		{"POST", "/v1/processes/resume", "/v1/processes/resume", `{"result":null}`},
	} {
		w := request(h, tc.method, tc.path, "")
		require.Equal(t, 200, w.Code, tc.path)
		require.JSONEq(t, tc.want, w.Body.String(), tc.path)
		var answer any
		require.NoError(t, json.Unmarshal(w.Body.Bytes(), &answer))
		operation := doc.Paths.Find(tc.described).GetOperation(tc.method)
		require.NoError(t, operation.Responses.Status(200).Value.Content["application/json"].Schema.Value.VisitJSON(answer), tc.path)
	}
	require.Equal(t, []string{"retry 2", "drop 1", "restart 1", "resume"}, x.told)

	for _, tc := range []struct {
		method, path string
		status       int
		detail       string
	}{
		{"GET", "/v1/processes?after=x", 400, `after: want a number, got "x"`}, {"GET", "/v1/processes?failed=perhaps", 400, `failed: want true or false, got "perhaps"`},
		{"GET", "/v1/processes?limit=1", 400, `unknown parameter "limit"`}, {"POST", "/v1/processes", 405, "it takes GET, HEAD"},
		{"GET", "/v1/processes/1/retry", 405, "it takes POST"}, {"POST", "/v1/processes/3/retry", 404, "no process 3"}, {"POST", "/v1/processes/3/drop", 404, "no process 3"},
		{"POST", "/v1/processes/1", 405, "it takes GET"}, {"GET", "/v1/processes/1", 501, "no results"}, {"POST", "/v1/processes/1/stop", 404, "/v1/processes/ID/retry"},
		{"GET", "/v1/processes/1/move", 405, "it takes POST"}, {"POST", "/v1/processes/1/move?dri=true", 400, `got "dri=true"`},
		{"POST", "/v1/processes/1/move", 501, "nothing to move"}, {"GET", "/program", 501, "program.ir.json"},
		{"POST", "/v1/processes/one/drop", 404, "/v1/processes/ID/retry"},
	} {
		w := request(h, tc.method, tc.path, "")
		var p Problem
		require.NoError(t, json.Unmarshal(w.Body.Bytes(), &p))
		require.Equal(t, tc.status, w.Code, "%s %s", tc.method, tc.path)
		require.Contains(t, p.Detail, tc.detail, "%s %s", tc.method, tc.path)
	}
	require.Len(t, x.told, 4, "refused requests change nothing")
}

func TestManyProcesses(t *testing.T) {
	x := &started{list: make([]api.Process, maxList+2)}
	for i := range x.list {
		x.list[i].ID = uint64(i + 1)
	}
	server := httptest.NewServer(NewHandler(gatewaytest.Program(), nil, x))
	defer server.Close()
	client := api.Client{Endpoint: func() string { return server.URL }}
	first, err := client.Processes(t.Context(), 0, false)
	require.NoError(t, err)
	require.Len(t, first.Processes, maxList)
	require.EqualValues(t, maxList, first.Next)
	rest, err := client.Processes(t.Context(), first.Next, false)
	require.NoError(t, err)
	require.Len(t, rest.Processes, 2)
	require.EqualValues(t, maxList+1, rest.Processes[0].ID)
	require.Zero(t, rest.Next)
}

func TestScopeOfProcesses(t *testing.T) {
	x := &started{list: make([]api.Process, 1)}
	h := NewHandler(gatewaytest.Program(), nil, x)
	h.clock = &Clock{}
	for word, status := range map[string]int{"records": 403, "processes": 200} {
		g, err := newGuard(flags{}, []Token{{Secret: "s3cret", Name: "shop", Scope: []string{word}}})
		require.NoError(t, err)
		for _, tc := range [][3]string{
			{"GET", "/v1/processes", ""}, {"POST", "/v1/processes/1/retry", ""}, {"POST", "/v1/processes/1/drop", ""}, {"POST", "/clock", `{"advance":"1s"}`},
		} {
			r := httptest.NewRequest(tc[0], tc[1], strings.NewReader(tc[2]))
			r.Header.Set("Authorization", "Bearer s3cret")
			w := httptest.NewRecorder()
			g.protect(h).ServeHTTP(w, r)
			require.Equal(t, status, w.Code, "%s with the scope %s", tc[1], word)
		}
	}
	require.Equal(t, []string{"retry 1", "advance 0s", "drop 1", "advance 0s", "advance 1s"}, x.told, "with a virtual clock, responses wait for what is due")
}

func TestProcessesHideInternalNames(t *testing.T) {
	x := &started{list: []api.Process{
		{ID: 1, Method: "Vault.Close", Entity: "Vault/v7", Arguments: json.RawMessage(`{"by":"ann"}`), Code: "Panic", Detail: "Vault/v7 is empty", At: "bank.go:9"},
		{ID: 2, Method: "Box.Seal", Entity: "Box/b", Code: "Panic", Detail: "interface conversion: interface {} is *app.Vault, not int", At: "bank.go:3"},
	}}
	h := NewHandler(&runner.Program{Types: []*runner.EntityType{{Name: "Vault", Internal: true}, {Name: "Box"}}}, nil, x)
	h.hidden = map[string]bool{"Vault": true, "Box.Seal": false}
	require.JSONEq(t, `{"processes":[
		{"id":1,"due":"0001-01-01T00:00:00Z","method":"internal","code":"Panic","detail":"an internal entity is empty"},
		{"id":2,"due":"0001-01-01T00:00:00Z","method":"internal","entity":"Box/b","code":"Panic","detail":"interface conversion: interface {} is *internal, not int","at":"bank.go:3"}
	]}`, request(h, "GET", "/v1/processes", "").Body.String())
}

func TestClock(t *testing.T) {
	x := &started{}
	h := NewHandler(gatewaytest.Program(), nil, x)
	w := request(h, "POST", "/clock", `{"advance":"15m"}`)
	require.Equal(t, 400, w.Code)
	require.Contains(t, w.Body.String(), "start it with --virtual-clock")

	h.clock = &Clock{}
	w = request(h, "POST", "/clock", `{"advance":"15m"}`)
	require.Equal(t, 200, w.Code)
	require.JSONEq(t, `{"result":null}`, w.Body.String())
	for _, body := range []string{``, `{}`, `{"advance":15}`, `{"advance":"15"}`, `{"advance":"-1s"}`, `{"advance":"1s"`} {
		require.Equal(t, 400, request(h, "POST", "/clock", body).Code, body)
	}
	require.Contains(t, request(h, "POST", "/clock", `{"advance":"2d"}`).Body.String(), "write days as hours, such as 48h")
	require.Equal(t, []string{"advance 15m0s"}, x.told)
}

func TestTargetsWithoutProcesses(t *testing.T) {
	h := NewHandler(gatewaytest.Program(), nil, closing{})
	for method, path := range map[string]string{"GET": "/v1/processes", "POST": "/v1/processes/1/drop"} {
		w := request(h, method, path, "")
		require.Equal(t, 501, w.Code)
		require.Contains(t, w.Body.String(), "this target has no processes")
	}
	var out, log strings.Builder
	target := testTarget(func(Options) (Executor, error) { return closing{}, nil })
	require.Equal(t, 1, Run(t.Context(), target, []string{"--listen", "127.0.0.1:0", "--virtual-clock"}, &out, &log))
	require.Contains(t, log.String(), "--virtual-clock: the target test has no processes")
	require.Empty(t, out.String())
}
