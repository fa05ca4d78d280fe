// This file tests streams whose requests reach the engine in batches.

package engine

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/gateway"
	"github.com/stateful-entities/sfc/backends/gateway/gatewaytest"
)

// stream sends text in one piece, and leaves the stream open. next returns the next response as its id, and its result or code.
func stream(t *testing.T, o Options, wrap func(*Engine) gateway.Executor, text string) (next func() string) {
	p := gatewaytest.Program()
	e, err := Open(t.TempDir(), p, gatewaytest.Text(), o)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, e.Close()) })
	server := httptest.NewServer(gateway.NewHandler(p, nil, wrap(e)))
	t.Cleanup(server.Close)
	rest, end := io.Pipe()
	resp, err := http.Post(server.URL+"/v1/requests", "application/x-ndjson", io.MultiReader(strings.NewReader(text), rest))
	require.NoError(t, err)
	t.Cleanup(func() { _, _ = end.Close(), resp.Body.Close() })
	lines := json.NewDecoder(resp.Body)
	return func() string {
		var a struct {
			ID, Code string
			Result   json.RawMessage
		}
		require.NoError(t, lines.Decode(&a))
		return a.ID + " " + a.Code + string(a.Result)
	}
}

func itself(e *Engine) gateway.Executor { return e }

// There are more requests than may run at once, and the last line is incomplete.
func TestBatchOfAllKinds(t *testing.T) {
	var text strings.Builder
	var want, got []string
	for i := range 1400 {
		c := [][2]string{
			{fmt.Sprintf(`"NewCounter","arguments":[%d]`, i), fmt.Sprint(i)},
			{fmt.Sprintf(`"NewCounter","deadline":"%d-01-01T00:00:00Z","arguments":[%d]`, 2200-i%50, i), fmt.Sprint(i)},
			{`"NewCounter","deadline":"2020-01-01T00:00:00Z","arguments":[0]`, "DeadlineExceeded"},
			{`"NewCounter"`, "InvalidArgument"},
			{`"Nothing"`, "NotFound"},
			{`"Account.Balance","key":"nobody"`, "NotFound"},
		}[i%6]
		id := fmt.Sprint(i, string(`a"<\&`[i%5]))
		fmt.Fprintf(&text, "{\"id\":%q,\"method\":%s}\n%s", id, c[0], strings.Repeat("\n", i%7/5))
		want = append(want, id+" "+c[1])
	}
	next := stream(t, Options{}, itself, text.String()+`{"id":`)
	for range want {
		got = append(got, next())
	}
	require.ElementsMatch(t, want, got)
}

func TestSlowRequestDelaysNoRefusal(t *testing.T) {
	hold := make(chan struct{})
	release := sync.OnceFunc(func() { close(hold) })
	defer release()
	o := Options{Hold: true, Clock: func() time.Time { <-hold; return time.Now() }}
	next := stream(t, o, itself, `{"id":"slow","method":"NewCounter","arguments":[1]}
{"id":"late","method":"NewCounter","arguments":[2],"deadline":"`+time.Now().Add(time.Second/2).Format(time.RFC3339Nano)+`"}
{"id":"bad","method":"NewCounter"}
`)
	require.ElementsMatch(t, []string{"bad InvalidArgument", "late DeadlineExceeded"}, []string{next(), next()})
	release()
	require.Equal(t, "slow 1", next())
}

type refusing struct{ *Engine }

func (refusing) Call(_ context.Context, r gateway.Request) gateway.Response {
	return r.Refuse(gateway.Errorf("PermissionDenied", "closed"))
}

func TestBatchDoesNotBypassAWrapper(t *testing.T) {
	next := stream(t, Options{}, func(e *Engine) gateway.Executor { return refusing{e} }, `{"id":"r","method":"NewCounter","arguments":[1]}`+"\n")
	require.Equal(t, "r PermissionDenied", next())
}
