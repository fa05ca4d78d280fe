// This file tests which states expire, long backlogs of messages, and the metrics.

package functions

import (
	"bytes"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/statefun/module"
	"github.com/stateful-entities/sfc/backends/statefun/wire"
	"github.com/stateful-entities/sfc/internal/testing/sample"
	"github.com/stateful-entities/sfc/runner"
)

// cluster simulates the runtime for all addresses.
type cluster struct {
	t       *testing.T
	handler *Handler
	url     string
	states  map[wire.Address]map[string][]byte
	records []wire.Record
}

// newCluster sets the ranks of the entity types of gatewaytest, so its callers must not run in parallel.
func newCluster(t *testing.T) *cluster {
	h := newAddress(t).handler
	for _, ty := range h.Machine.Program.Types {
		ty.Rank = ty.ID
	}
	return &cluster{t: t, handler: h, url: "/", states: map[wire.Address]map[string][]byte{}}
}

func (c *cluster) address(function, id string) wire.Address {
	return wire.Address{Namespace: c.handler.Module.Name, Type: function, ID: id}
}

// request returns the message with a client's request for Account/ann, and with the given id.
func (c *cluster) request(id, method, arguments string) wire.Message {
	text := fmt.Appendf(nil, `{"id":%q,"client":true,"method":%q,"key":"ann","arguments":%s,"reply":"g/1"}`, id, method, arguments)
	to := c.address(c.handler.Module.Function(runner.Address{Type: runner.RequestCell}), id)
	return wire.Message{Target: to, Argument: wire.Value{Type: c.handler.Module.RequestType(), Data: text}}
}

// post sends a request to the functions, and returns the response.
func (c *cluster) post(r *wire.Request) *wire.Response {
	w := httptest.NewRecorder()
	c.handler.ServeHTTP(w, httptest.NewRequest(http.MethodPost, c.url, bytes.NewReader(r.Append(nil))))
	require.Equal(c.t, http.StatusOK, w.Code, "%.200s", w.Body)
	require.LessOrEqual(c.t, w.Body.Len(), module.MaxResponse)
	out, err := wire.DecodeResponse(w.Body.Bytes())
	require.NoError(c.t, err)
	return out
}

// round sends one batch to each address that has messages, and returns the messages that result.
func (c *cluster) round(messages ...wire.Message) (next []wire.Message) {
	var batches []*wire.Request
	byTarget := map[wire.Address]*wire.Request{}
	for _, m := range messages {
		if byTarget[m.Target] == nil {
			byTarget[m.Target] = &wire.Request{Target: m.Target}
			batches = append(batches, byTarget[m.Target])
		}
		byTarget[m.Target].Invocations = append(byTarget[m.Target].Invocations, wire.Invocation{Argument: m.Argument})
	}
	for _, r := range batches {
		if c.states[r.Target] == nil {
			c.states[r.Target] = map[string][]byte{}
		}
		states := c.states[r.Target]
		for _, name := range []string{valueState, logState, idleState} {
			r.States = append(r.States, wire.State{Name: name, Value: wire.Value{Data: states[name]}})
		}
		out := c.post(r)
		for _, s := range out.States {
			states[s.Name] = s.Value.Data
		}
		next, c.records = append(next, out.Messages...), append(c.records, out.Records...)
	}
	return next
}

// run delivers messages and all that result from them, and returns the answers.
func (c *cluster) run(messages ...wire.Message) (answers string) {
	for c.records = nil; len(messages) > 0; {
		messages = c.round(messages...)
	}
	for _, r := range c.records {
		if r.Topic == c.handler.Module.Answers() {
			answers += string(r.Value) + "\n"
		}
	}
	return answers
}

// stored returns the names of the states that have a value at an address.
func (c *cluster) stored(at wire.Address) (names []string) {
	for _, name := range []string{valueState, logState, idleState} {
		if c.states[at][name] != nil {
			names = append(names, name)
		}
	}
	return names
}

func TestWhichStatesExpire(t *testing.T) {
	c := newCluster(t)
	for at, want := range map[wire.Address][]time.Duration{
		c.request("r", "", "").Target: {time.Hour, 0, 3 * time.Hour}, c.address("Account", "ann"): {0, 0, 2 * time.Hour},
	} {
		var got []time.Duration
		for _, s := range c.post(&wire.Request{Target: at, States: []wire.State{{Name: valueState}, {Name: logState}}}).Missing {
			got = append(got, s.Expires)
		}
		require.Equal(t, want, got, "value, log and idle of %v", at)
	}
}

func TestOnlyIdleLogsExpire(t *testing.T) {
	c := newCluster(t)
	c.run(c.request("open", "NewAccount", `["ann",0]`))
	deposit := c.request("r", "Account.Deposit", "[1]")
	next := c.round(deposit)
	require.Equal(t, []string{logState}, c.stored(deposit.Target), "while the request runs")
	c.run(next...)
	require.Equal(t, []string{valueState, idleState}, c.stored(deposit.Target))

	states := c.states[deposit.Target]
	states[valueState] = nil // has expired
	require.Contains(t, c.run(deposit), "Expired")
	states[logState], states[idleState] = states[idleState], nil // as earlier releases have stored it
	require.Contains(t, c.run(deposit), "Expired")
	require.Equal(t, []string{idleState}, c.stored(deposit.Target))
	states[idleState] = nil
	c.run(deposit)
	require.Contains(t, c.run(c.request("read", "Account.Balance", "[]")), `"result":2`, "a forgotten id runs again")
}

// TestLongBacklogIsShed sends one batch whose messages are twice as large as a response. Each request must take effect
// or be refused.
func TestLongBacklogIsShed(t *testing.T) {
	sample.Slow(t, "it sends 64 MiB several times")
	c := newCluster(t)
	c.run(c.request("open", "NewAccount", `["ann",0]`))
	const requests = 64
	var messages []wire.Message
	for i := range requests { // each goes from its own address to ann, and has a result of 1 MB
		messages = append(messages, c.request(fmt.Sprint("r", i), "Account.Repeat", "[170000"+strings.Repeat(" ", 1<<20-16)+"]"))
	}
	answers := c.run(messages...)
	done, refused := strings.Count(answers, `"result":`), strings.Count(answers, "Overloaded")
	require.Positive(t, done)
	require.Positive(t, refused)
	require.Equal(t, requests, done+refused)
	require.Contains(t, c.run(c.request("read", "Account.Balance", "[]")), fmt.Sprintf(`"result":%d}`, done))
}

func TestEgressAndMetrics(t *testing.T) {
	c, registry := newCluster(t), prometheus.NewPedanticRegistry()
	c.handler.Metrics = registry
	c.handler = New(c.handler.Options)
	for url, egress := range map[string]string{"/": module.Egress, "/?egress=answers-2": "answers-2"} {
		c.url = url
		c.run(c.request("r", "Account.Balance", "[]"))
		require.Equal(t, egress, c.records[0].Egress)
	}
	families, err := registry.Gather()
	require.NoError(t, err)
	sums := map[string]float64{}
	for _, f := range families {
		for _, m := range f.GetMetric() {
			sums[f.GetName()] += m.GetCounter().GetValue() + float64(m.GetHistogram().GetSampleCount())
		}
	}
	require.Equal(t, map[string]float64{
		"sfc_functions_batches_total": 6, "sfc_functions_batch_seconds": 6, "sfc_functions_messages_total": 6,
		"sfc_functions_deferred_total": 0, "sfc_engine_lock_waits_total": 0, "sfc_engine_transaction_restarts_total": 0,
	}, sums)
}
