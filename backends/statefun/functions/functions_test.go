// This file tests the function server with batches that are too long or too large, and with invalid records.

package functions

import (
	"bytes"
	"encoding/json"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc"
	"github.com/stateful-entities/sfc/backends/gateway"
	"github.com/stateful-entities/sfc/backends/gateway/gatewaytest"
	gatewaykafka "github.com/stateful-entities/sfc/backends/gateway/kafka"
	"github.com/stateful-entities/sfc/backends/statefun/module"
	"github.com/stateful-entities/sfc/backends/statefun/wire"
	"github.com/stateful-entities/sfc/internal/deploy/kafka"
	"github.com/stateful-entities/sfc/internal/testing/sample"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/jsonvalue"
	"github.com/stateful-entities/sfc/runner/txn"
)

// address simulates what the runtime stores for an entity.
type address struct {
	t       *testing.T
	handler *Handler
	states  []wire.State
	waiting []wire.Invocation
	records []wire.Record
}

func newAddress(t *testing.T) *address {
	p := gatewaytest.Program()
	codec := jsonvalue.For(p)
	m := txn.New(txn.Options{
		Program: p,
		Result:  func(f runner.Frame) (json.RawMessage, *sfc.Error) { return gateway.Result(codec, f, 1<<20) },
		State:   func(state any) (json.RawMessage, *sfc.Error) { return gateway.StateOf(codec, state) },
	})
	a := &address{t: t, handler: New(Options{Machine: m, Module: module.Of(p), Horizon: time.Hour, Changes: true, Log: slog.New(slog.DiscardHandler)})}
	a.states = []wire.State{{Name: valueState}, {Name: logState}, {Name: idleState}}
	return a
}

// ask adds client requests to the waiting messages.
func (a *address) ask(records ...string) {
	for _, r := range records {
		a.waiting = append(a.waiting, wire.Invocation{Argument: wire.Value{Type: a.handler.Module.RequestType(), Data: []byte(r)}})
	}
}

// turn sends the waiting messages to the functions and applies the response. It returns the size of the response in
// bytes.
func (a *address) turn() int {
	r := &wire.Request{Target: wire.Address{Namespace: a.handler.Module.Name, Type: "Account", ID: "ann"}, States: a.states, Invocations: a.waiting}
	w := httptest.NewRecorder()
	a.handler.ServeHTTP(w, httptest.NewRequest(http.MethodPost, "/", bytes.NewReader(r.Append(nil))))
	require.Equal(a.t, http.StatusOK, w.Code, "%s", w.Body)
	require.Equal(a.t, strconv.Itoa(w.Body.Len()), w.Header().Get("Content-Length"), "StateFun needs it to notice that a response is not complete")
	size := w.Body.Len()
	require.LessOrEqual(a.t, size, module.MaxResponse)
	out, err := wire.DecodeResponse(w.Body.Bytes())
	require.NoError(a.t, err)
	require.Empty(a.t, out.Missing)
	for _, s := range out.States {
		for i := range a.states {
			if a.states[i].Name == s.Name {
				a.states[i] = s
			}
		}
	}
	a.waiting = nil
	for _, m := range out.Messages {
		require.Equal(a.t, r.Target, m.Target)
		a.waiting = append(a.waiting, wire.Invocation{Argument: m.Argument})
	}
	for _, r := range out.Records {
		require.LessOrEqual(a.t, len(r.Key)+len(r.Value), module.MaxRecord)
	}
	a.records = append(a.records, out.Records...)
	return size
}

// answers returns all answers by request id. It fails the test if a request was answered twice.
func (a *address) answers() map[string]txn.Answer {
	all := map[string]txn.Answer{}
	for _, r := range a.records {
		if r.Topic == a.handler.Module.Answers() {
			var x gatewaykafka.Answer
			require.NoError(a.t, json.Unmarshal(r.Value, &x))
			require.NotContains(a.t, all, x.ID, "answered twice")
			all[x.ID] = x.Answer()
		}
	}
	return all
}

func TestDeadLetters(t *testing.T) {
	a := newAddress(t)
	long := strings.Repeat("x", 3<<20)
	a.ask("no JSON", `{"method":"Account.Balance"}`, `{"id":"1","reply":"`+long+`"}`, `{"id":"r","method":"Account.Balance","key":"ann","reply":"g/1"}`)
	for len(a.waiting) > 0 { // a slow machine puts off what it cannot do within a second
		a.turn()
	}
	var said []string
	for _, r := range a.records[:3] {
		require.Equal(t, a.handler.Module.DeadLetters(), r.Topic)
		var l gatewaykafka.DeadLetter
		require.NoError(t, json.Unmarshal(r.Value, &l))
		require.Equal(t, "ann", l.Key)
		require.Equal(t, a.handler.Module.Ingress("Account"), l.Topic)
		said = append(said, fmt.Sprintf("%.10s: %s", l.Value, l.Error))
	}
	require.Contains(t, said[0], "no JSON: invalid character")
	require.Equal(t, `{"method":: it has no id`, said[1])
	require.Contains(t, said[2], "its id, reply or key has more than")
	require.Equal(t, "NotFound", a.answers()["r"].Error.Code, "what comes later is not held up")
	require.Contains(t, string(a.records[3].Value), `{"reply":"g/1","id":"r","error":{"code":"NotFound","detail":`)
	require.Equal(t, "g", a.records[3].Key)
}

// TestLargeBatchIsPutOff sends requests whose results together exceed the size of a response. Each must take effect
// exactly once.
func TestLargeBatchIsPutOff(t *testing.T) {
	sample.Slow(t, "it encodes 60 MB of results")
	a := newAddress(t)
	state, err := a.handler.Machine.Program.EncodeState(a.handler.Machine.Program.Types[0], a.handler.Machine.Program.Types[0].New(), 1<<20)
	require.NoError(t, err)
	a.states[0].Value = wire.Value{Type: a.handler.Module.StateType(), Data: state}
	const requests = 60
	for i := range requests {
		a.ask(fmt.Sprintf(`{"id":"r%d","method":"Account.Repeat","key":"ann","arguments":[170000],"reply":"g/%d"}`, i, i)) // 1 MB in JSON
	}
	turns := 0
	for ; len(a.waiting) > 0; turns++ {
		a.turn()
	}
	require.Greater(t, turns, 5)
	require.Len(t, a.answers(), requests)
	for id, x := range a.answers() {
		require.Nil(t, x.Error, id)
	}
	a.ask(`{"id":"r","method":"Account.Balance","key":"ann","reply":"g/0"}`)
	a.turn()
	require.Equal(t, fmt.Sprint(requests), string(a.answers()["r"].Result))
}

// TestWithoutAProcessor checks that requests are refused if there is neither a slot for them nor room to put them off.
func TestWithoutAProcessor(t *testing.T) {
	sample.SlowAndConcurrent(t, "it sends 50 MiB, and waits for a slot in vain")
	a := newAddress(t)
	for range cap(a.handler.slots) {
		a.handler.slots <- struct{}{}
	}
	text := strings.Repeat(" ", 1<<20)
	const requests = 50
	for i := range requests {
		a.ask(fmt.Sprintf(`{"id":"r%d","method":"Account.Balance","key":"ann","reply":"g/%d"%s}`, i, i, text))
	}
	a.turn()
	require.Greater(t, len(a.waiting), 20)
	require.Len(t, a.answers(), requests-len(a.waiting))
	for id, x := range a.answers() {
		require.Equal(t, "Overloaded", x.Error.Code, id)
	}
}

// TestChanges checks that the topic of changes gets each committed state, and nothing from failed or read-only
// requests.
func TestChanges(t *testing.T) {
	a := newAddress(t)
	state, err := a.handler.Machine.Program.EncodeState(a.handler.Machine.Program.Types[0], a.handler.Machine.Program.Types[0].New(), 1<<20)
	require.NoError(t, err)
	a.states[0].Value = wire.Value{Type: a.handler.Module.StateType(), Data: state}
	for i, call := range []string{`Deposit","arguments":[5]`, `Balance"`, `Deposit","arguments":[-100]`, `Crash"`, `Deposit","arguments":[2]`} {
		a.ask(fmt.Sprintf(`{"id":"r%d","method":"Account.%s,"key":"ann","reply":"g/%d"}`, i, call, i))
	}
	a.turn()
	require.Len(t, a.answers(), 5)
	var told []string
	for _, r := range a.records {
		if r.Topic == a.handler.Module.Changes() {
			require.Equal(t, "Account/ann", r.Key)
			told = append(told, string(r.Value))
		}
	}
	require.Equal(t, []string{
		`{"entity":"Account/ann","state":{"owner":"","Balance":5}}`, `{"entity":"Account/ann","state":{"owner":"","Balance":7}}`,
	}, told)
}

func TestLongArguments(t *testing.T) {
	a := newAddress(t)
	a.ask(`{"id":"r","method":"Account.Deposit","key":"ann","arguments":["` + strings.Repeat("1", 2<<20) + `"],"reply":"g/1"}`)
	a.turn()
	require.Equal(t, "LimitExceeded", a.answers()["r"].Error.Code)
}

func TestRecordsFitKafka(t *testing.T) { require.Equal(t, kafka.MaxRecord, module.MaxRecord) }
