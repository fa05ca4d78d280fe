// This file tests the results, dumps and histories of processes.

package clustertest

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/internal/testing/sample"
)

func TestCalled(t *testing.T) {
	sample.Slow(t, "it builds a program for several targets")
	b := newBuilder(t)
	for _, target := range sample.Some([]string{"native", "statefun"}, "local", "beam") {
		t.Run(target, func(t *testing.T) {
			exe := b.sampled("called", target)
			start := func(t *testing.T, args ...string) callers {
				return callers{jobs{startNode(t, exe, append(args, "--data", t.TempDir(), "--virtual-clock")...)}}
			}
			t.Run("responses", func(t *testing.T) { testResponses(start(t)) })
			t.Run("dumps", func(t *testing.T) { testDumps(start(t)) })
			t.Run("horizon", func(t *testing.T) { testHorizonOfCalls(start(t, "--horizon=1h")) })
			t.Run("erasure", func(t *testing.T) { testErasedCalls(start(t)) })
			t.Run("touched", func(t *testing.T) { testTouched(start(t, "--process-history=false")) })
			t.Run("appends", func(t *testing.T) { testAppendsToVariables(start(t)) })
			t.Run("internal", func(t *testing.T) { testInternalInDumps(start(t)) })
			t.Run("tokens", func(t *testing.T) { testTokensOfCalls(t, start) })
			t.Run("webhooks", func(t *testing.T) {
				n := startNode(t, exe, append(durable(t, target), webhookSecrets)...)
				testWebhooks(n, func() {
					if target != "local" {
						require.NoError(t, n.Kill())
						require.NoError(t, n.Restart(t.Context()))
					}
				})
			})
			t.Run("hasten", func(t *testing.T) { testHasten(callers{jobs{startNode(t, exe, "--data", t.TempDir())}}) })
			if target != "local" {
				t.Run("stored", func(t *testing.T) { testStoredCalls(t, start) })
			}
		})
	}
}

func TestCalledOnFlink(t *testing.T) {
	sample.With(t, sample.Engines)
	b := newBuilder(t)
	for _, target := range []string{"statefun", "beam"} {
		t.Run(target, func(t *testing.T) {
			// The test reads responses that expire at the horizon, by the real clock. The horizon must
			// therefore be longer than a request may take on a busy machine.
			const horizon = time.Minute
			n := startNode(t, b.sampled("called", target), "--data", t.TempDir(), "--workers=2", "--horizon="+horizon.String())
			testForgottenStart(callers{jobs{n}}, horizon)
		})
	}
}

func TestWebhooksOnFlink(t *testing.T) {
	sample.With(t, sample.Engines)
	b := newBuilder(t)
	for _, target := range []string{"statefun", "beam"} {
		t.Run(target, func(t *testing.T) {
			testWebhooks(startNode(t, b.sampled("called", target), "--data", t.TempDir(), "--workers=1", webhookSecrets), func() {})
		})
	}
}

type callers struct{ jobs }

// send checks the beginning of the status with the result or the error.
func (c callers) send(method, path, id, prefer, body, want string) {
	c.t.Helper()
	resp, text, err := c.client.Raw(c.t.Context(), method, path, http.Header{api.HeaderID: {id}, "Prefer": {prefer}, "Content-Type": {"application/json"}}, []byte(body))
	require.NoError(c.t, err)
	var a struct {
		Result       json.RawMessage
		Code, Detail string
	}
	require.NoError(c.t, json.Unmarshal(text, &a))
	got := fmt.Sprintf("%d %s%s %s", resp.StatusCode, string(a.Result), a.Code, a.Detail)
	require.True(c.t, strings.HasPrefix(got, want), "%s %s: want %s, got %s", method, path, want, got)
}

func (c callers) post(id, path, body, want string) {
	c.t.Helper()
	c.send("POST", "/v1/"+path, id, "", body, want)
}

func (c callers) start(id, path, body string) {
	c.t.Helper()
	c.send("POST", "/v1/"+path, id, "respond-async", body, "202")
}

func (c callers) result(id, want string) {
	c.t.Helper()
	c.send("GET", "/v1/requests/"+url.PathEscape(id)+"/result", id, "respond-async", "", want)
}

func (c callers) find(query string) (ids []uint64) {
	c.t.Helper()
	filter, err := url.ParseQuery(query)
	require.NoError(c.t, err)
	list, err := c.client.FindProcesses(c.t.Context(), 0, filter)
	c.ok(list.Answer, err)
	for _, p := range list.Processes {
		ids = append(ids, p.ID)
	}
	return ids
}

// show returns the only process, live or ended, that matches a query.
func (c callers) show(query string) api.Dump {
	c.t.Helper()
	ids := append(c.find(query), c.find(query+"&state=ended")...)
	require.Len(c.t, ids, 1)
	d, a, err := c.client.ShowProcess(c.t.Context(), ids[0])
	c.ok(a, err)
	return d
}

func (c callers) operate(request, verb string) {
	c.ok(c.client.ChangeProcess(c.t.Context(), c.show("request="+request).ID, verb))
}

func (c callers) count(key string, want int) {
	c.t.Helper()
	var job struct{ N int }
	c.state("Job", key, &job)
	require.Equal(c.t, want, job.N)
}

func stepsOf(d api.Dump) (list []string) {
	for _, e := range d.History {
		list = append(list, strings.Join(strings.Fields(fmt.Sprintln(e.Kind, e.Function, e.Entity, e.At, e.Attempts, e.Last, e.Error)), " "))
	}
	return list
}

func testResponses(c callers) {
	c.call("NewJob", "j")
	c.post("d", "Divide", `["j"]`, "422 Panic runtime error: integer divide by zero (process 1 has stopped")
	c.result("d", "422 Panic")
	c.post("q1", "Job/j/Quick", `[-1]`, "422 Application late")
	c.post("q2", "Job/j/Quick", `[2000000]`, "413 LimitExceeded")
	c.post("q3", "Job/none/Quick", `[1]`, "404 NotFound")
	c.result("q3", "404 NotFound Job/none")
	c.count("j", 0)
	c.post("q4", "Job/j/Quick", `[2]`, `200 "xx"`)
	c.operate("d", "retry")
	c.post("d", "Divide", `["j"]`, "200 10")
	c.send("GET", "/v1/requests/d", "", "", "", "200 10")
	require.Equal(c.t, []string{"wait time.Sleep called.go:69 0", "failed called.go:70 0 Panic: runtime error: integer divide by zero", "retried 0"}, stepsOf(c.show("request=d")))

	c.start("a/..?", "Job/j/Await", `[1]`)
	c.send("POST", "/v1/Job/j/Await", "a/..?", "wait=0", `[1]`, "503 Unavailable")
	c.call("Job/j/Approve", "<a>")
	c.result("a/..?", `200 "<a><a>"`)
	for verb, want := range map[string]string{"cancel": "422 Application context canceled", "drop": "409 Aborted", "restart": "202"} {
		c.start(verb, "Job/j/Await", `[1]`)
		c.operate(verb, verb)
		c.result(verb, want)
	}
	require.Equal(c.t, "Job.Await", c.show("request=drop").Method)
	c.advance(time.Hour)
	c.result("restart", "422 Application late")
	c.result("unknown", "404 NotFound")

	c.call("NewJob", "k")
	c.post("l", "Leave", `["k"]`, `200 "left"`)
	c.post("x", "requests/l/cancel", "", "400 InvalidArgument the process has no context")
	require.Equal(c.t, "start count called.go:81 0", stepsOf(c.show("request=l"))[0])
	child := c.show(fmt.Sprint("parent=", c.show("request=l").ID))
	require.Equal(c.t, []any{"count", 64, 37}, []any{child.Method, len(child.History), child.Omitted})
	c.advance(time.Hour)
	c.count("k", 101)
	c.result("l", `200 "left"`)
}

func testDumps(c callers) {
	c.call("NewJob", "j")
	c.start("a", "Job/j/Await", `[2]`)
	d := c.show("entity=Job/j")
	until := d.Started.Add(2 * time.Hour)
	require.Equal(c.t, []string{"select", "called.go:33", "waiting"}, []string{d.Waits, d.Where, d.State})
	require.Equal(c.t, []api.Goroutine{{
		Main: true,
		Waits: &api.Wait{Kind: "select", Source: "select", Until: until, Cases: []api.Case{
			{Source: "<-j.approval"}, {Source: "<-ctx.Done()"}, {Source: "<-time.After(time.Duration(hours) * time.Hour)", Until: until},
		}},
		Frames: []api.Frame{{Function: "Job.Await", At: "called.go:33", Variables: []api.Variable{{Name: "ctx", Value: "Context"}, {Name: "n", Value: "1"}}}},
	}}, d.Goroutines)
	require.Equal(c.t, []string{"transaction Job.Add Job/j called.go:32 0", "wait select called.go:33 0"}, stepsOf(d))

	c.advance(time.Minute)
	c.start("f", "Flash", `[["a","old","offline"]]`)
	c.operate("f", "drop")
	c.send("POST", "/outside", "", "", `{"function":"device.Flash","error":"Unavailable: down"}`, "200")
	c.start("g", "Flash", `[["b"]]`)
	c.operate("g", "retry")
	d = c.show("request=g")
	require.Len(c.t, d.Goroutines, 2)
	w := d.Goroutines[1].Waits
	require.Equal(c.t, []any{"wg.Wait()", `device.Flash(ctx, name, "v2")`, 2, "down"}, []any{d.Goroutines[0].Waits.Source, w.Source, w.Attempts, w.Last})
	for query, want := range map[string][]uint64{
		"entity=Job": {1}, "entity=Job/k": nil, "function=Flash": {d.ID}, "function=Fla": nil, "state=retrying": {d.ID}, "state=waiting": {1}, "state=ended": {2},
		"olderThan=1m": {1}, "newerThan=1m": {d.ID}, "oldCode=true": nil, "function=Flash&olderThan=1s": nil,
	} {
		require.Equal(c.t, want, c.find(query), query)
	}
	for _, query := range []string{"entity=", "state=stuck", "olderThan=1d", "parent=x", "failed=true&state=ended"} {
		c.send("GET", "/v1/processes?"+query, "", "", "", "400 InvalidArgument query: ")
	}
	c.advance(30 * time.Minute)
	c.result("g", "200 1")
	require.Contains(c.t, stepsOf(c.show("request=g")), "given up device.Flash called.go:58 2 down")

	c.start("h", "Hoard", `[600000]`)
	metrics := func() string {
		_, text, err := get(c.t.Context(), c.URL()+"/metrics")
		require.NoError(c.t, err)
		return text
	}
	require.Contains(c.t, metrics(), `variable="large in Hoard"`)
	c.advance(time.Minute)
	require.NotContains(c.t, metrics(), "Hoard\",process=")
}

func testHasten(c callers) {
	c.post("at-once", "Flash", `[[]]`, "200 0") // by a real clock, native stores it only as ended
	c.result("at-once", "200 0")
	c.start("f", "Flash", `[["a","old","offline"]]`)
	for attempts := 1; attempts <= 3; attempts++ {
		require.Eventually(c.t, func() bool { d := c.show("request=f"); return d.Attempts == attempts && len(d.Goroutines) == 2 }, time.Minute, 50*time.Millisecond)
		c.operate("f", "retry")
	}
	require.Contains(c.t, stepsOf(c.show("request=f")), "answered device.Flash called.go:58 1 the device does not support this version")
}

func testHorizonOfCalls(c callers) {
	c.call("NewJob", "j")
	c.start("a", "Job/j/Await", `[100]`)
	c.advance(99 * time.Hour)
	c.start("a", "Job/j/Await", `[100]`)
	c.post("a", "Job/j/Await", `[7]`, "400 InvalidArgument")
	c.post("a", "Job/k/Await", `[100]`, "400 InvalidArgument")
	c.call("Job/j/Approve", "yes")
	c.advance(59 * time.Minute)
	c.post("a", "Job/j/Await", `[100]`, `200 "yes"`)
	c.advance(2 * time.Minute)
	c.post("a", "Job/j/Await", `[100]`, "410 Expired")
	c.result("a", "410 Expired")
	require.Empty(c.t, c.find("state=ended"))
	c.count("j", 1)
}

// testForgottenStart repeats a request after the engine has forgotten its id, which takes a minute more than the horizon.
func testForgottenStart(c callers, horizon time.Duration) {
	c.call("NewJob", "j")
	c.start("a", "Job/j/Await", `[1]`)
	c.start("b", "Job/j/Await", `[1]`)
	c.post("x", "requests/b/cancel", "", "200")
	c.post("b", "Job/j/Await", `[1]`, "422 Application context canceled")
	c.post("g", "Flash", `[["a","old"]]`, "200 1")
	testHasten(c)
	time.Sleep(horizon + 70*time.Second)
	c.start("a", "Job/j/Await", `[1]`)
	c.call("Job/j/Approve", "")
	c.post("a", "Job/j/Await", `[1]`, `200 ""`)
	c.count("j", 2)
}

func testErasedCalls(c callers) {
	for _, key := range []string{"ann", "bob"} {
		c.call("NewJob", key)
		c.post(key, "Job/"+key+"/Quick", `[1]`, `200 "x"`)
		c.post(key+"2", "Divide", `["`+key+`"]`, `200 10`)
	}
	c.call("Job/ann/Delete")
	c.send("POST", "/erase/Job/ann", "", "", "", "200")
	c.result("ann", "410 Expired")
	c.post("ann2", "Divide", `["ann"]`, "410 Expired")
	c.result("bob2", "200 10")
	require.Equal(c.t, []uint64{3, 4}, c.find("state=ended"))

	c.post("cy", "Hire", `["cy","Mill Lane"]`, "200 10")
	c.call("Job/cy/Delete")
	c.send("POST", "/erase/Job/cy", "", "", "", "200")
	c.post("cy", "Hire", `["cy","Elm Road"]`, "410 Expired") // no record has the arguments to compare with
}

func testInternalInDumps(c callers) {
	c.start("g", "Guard", "")
	waiting := c.show("request=g")
	g := waiting.Goroutines[0]
	require.Equal(c.t, "Mutex.Lock", g.Waits.Kind)
	require.Subset(c.t, g.Frames[1].Variables, []api.Variable{{Name: "n", Value: "4"}, {Name: "m", Value: "{1: 0, 2: 0, 3: 0}"}})
	c.advance(time.Hour)
	failed := c.show("request=g")
	require.Equal(c.t, "an internal entity does not exist", failed.Detail)
	text, err := json.Marshal([]api.Dump{waiting, failed})
	require.NoError(c.t, err)
	require.NotRegexp(c.t, "secret|Vault", string(text))
}

func testTokensOfCalls(t *testing.T, start func(*testing.T, ...string) callers) {
	file := filepath.Join(t.TempDir(), "tokens")
	token := func(name string) string { return strings.Repeat(name, 11) }
	require.NoError(t, os.WriteFile(file, []byte(token("ann")+" ann\n"+token("bob")+" bob\n"+token("ops")+" ops processes\n"), 0o600))
	c := start(t, "--token-file", file, "--process-history=false")
	c.client.Token = token("ann")
	c.call("NewJob", "j")
	c.start("a", "Job/j/Await", `[1]`)
	c.client.Token = token("bob")
	c.result("a", "404 NotFound")
	c.post("x", "requests/a/cancel", "", "404 NotFound")
	c.post("a", "Job/j/Await", `[1]`, "400 InvalidArgument")
	c.client.Token = token("ops")
	d := c.show("request=a")
	require.Equal(t, []api.Frame{{Function: "Job.Await", At: "called.go:33"}}, d.Goroutines[0].Frames)
	require.Empty(t, d.History)
	c.client.Token = token("ann")
	c.call("Job/j/Approve", "secret")
	c.result("a", `200 "secret"`)
	c.client.Token = token("ops")
	require.Empty(t, c.show("request=a").Result)
}

// testStoredCalls restores a backup with the first version of tracks. SFC_UPDATE=1 writes the backup if it is missing.
func testStoredCalls(t *testing.T, start func(*testing.T, ...string) callers) {
	const stored = "testdata/called-v1.tar"
	const century = "876000" // hours; the backup has real times, so neither its timeout nor its records may end
	const horizon = "--horizon=" + century + "h"
	if _, err := os.Stat(stored); err != nil && sample.Update() {
		c := start(t, horizon)
		c.call("NewJob", "j")
		c.start("a", "Job/j/Await", "["+century+"]")
		c.post("d", "Divide", `["j"]`, "200 10")
		text, err := os.ReadFile(c.backup())
		require.NoError(t, err)
		require.NoError(t, os.WriteFile(stored, text, 0o600))
	}
	c := start(t, horizon, "--restore", stored)
	c.ok(c.client.ResumeProcesses(t.Context()))
	c.post("d", "Divide", `["j"]`, "200 10")
	c.start("a", "Job/j/Await", "["+century+"]")
	c.post("x", "requests/a/cancel", "", "200")
	c.result("a", "422 Application context canceled")
	c.count("j", 1)
	require.Equal(t, []string{"transaction Job.Add Job/j called.go:32 0", "wait select called.go:33 0"}, stepsOf(c.show("request=a")))
}
