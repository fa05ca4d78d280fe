// This file tests how a standby forwards deliveries, and which outcomes are acknowledged.

package gateway

import (
	"context"
	"crypto/tls"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/gateway/gatewaytest"
	"github.com/stateful-entities/sfc/backends/internal/standby"
)

// A follower is the executor of a standby.
type follower struct {
	closing
	leader string
}

func (f follower) Route() standby.Route {
	return standby.Route{Context: context.Background(), URL: f.leader}
}
func (follower) UseProbe(standby.Probe)       {}
func (follower) Peers() (string, *tls.Config) { return "d", &tls.Config{} }
func (follower) Ready() error                 { return nil }
func (follower) Drain(time.Duration)          {}
func (follower) Resign()                      {}

func TestStandbyForwardsWebhooksUnchanged(t *testing.T) {
	var attempts atomic.Int32
	leader := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		if attempts.Add(1) == 1 {
			panic(http.ErrAbortHandler)
		}
		_, _ = io.WriteString(w, r.Header.Get("Stripe-Signature")+string(body))
	}))
	defer leader.Close()
	target := testTarget(func(Options) (Executor, error) { return follower{leader: leader.URL}, nil })
	s := start(t, target, "--listen", "127.0.0.1:0", "--token-file", tokenFile(t, "s3cret admin"))
	defer s.stop(t)
	for _, body := range []string{"\uFEFF{}\r\n", "\xff\xfe{\x00}\x00"} {
		r, err := http.NewRequest(http.MethodPost, s.url+"/webhooks/pay", strings.NewReader(body))
		require.NoError(t, err)
		r.Header.Set("Stripe-Signature", "t=1")
		resp, err := s.client.Do(r)
		require.NoError(t, err)
		got, err := io.ReadAll(resp.Body)
		require.NoError(t, err)
		require.NoError(t, resp.Body.Close())
		require.Equal(t, "t=1"+body, string(got))
	}
}

// A lookingUp is an executor whose lookups of records fail with a code, unless that is empty.
type lookingUp struct {
	closing
	code string
}

func (x lookingUp) Recorded(context.Context, string) (*Record, error) {
	if x.code != "" {
		return nil, Errorf(x.code, "no record")
	}
	return &Record{}, nil
}

func TestOnlySettledWebhooksAreAcknowledged(t *testing.T) {
	for _, c := range []struct {
		response, record string
		want             bool
	}{
		{"Expired", "Expired", true}, {"Application", "NotFound", true}, {"InvalidArgument", "", true}, {"InvalidArgument", "Expired", true},
		{"InvalidArgument", "NotFound", false}, {"InvalidArgument", "Unavailable", false}, {"NotFound", "NotFound", false},
		{"Unavailable", "", false}, {"Overloaded", "", false}, {"Conflict", "", false}, {"Panic", "NotFound", false}, {"Panic", "", true},
	} {
		h := &Handler{exec: lookingUp{code: c.record}}
		got, _ := h.settled(&exchange{ctx: t.Context(), resp: Response{Err: Errorf(c.response, "failed")}})
		require.Equal(t, c.want, got, c)
	}
}

func TestNoTokenHasTheNameOfAWebhook(t *testing.T) {
	_, err := ReadTokens(tokenFile(t, "s3cret sfc-webhook:pay"))
	require.ErrorContains(t, err, "reserved for webhooks")
}

func TestPlainHandlerRefusesTheFunctionOfAWebhook(t *testing.T) {
	p := gatewaytest.Program()
	p.Func("NewCounter").Webhook = true
	for path, body := range map[string]string{"/v1/NewCounter": "[1]", "/v1/requests": `{"id":"r","method":"NewCounter","arguments":[1]}` + "\n"} {
		server := httptest.NewServer(NewHandler(p, nil, closing{}))
		t.Cleanup(server.Close)
		resp, err := server.Client().Post(server.URL+path, "application/json", strings.NewReader(body))
		require.NoError(t, err)
		got, err := io.ReadAll(resp.Body)
		require.NoError(t, err)
		require.NoError(t, resp.Body.Close())
		require.Contains(t, string(got), "PermissionDenied", path)
	}
}

// A retaining is an executor that forgets request ids after some time.
type retaining struct {
	closing
	kept time.Duration
}

func (x retaining) IDRetention() time.Duration { return x.kept }

func TestShortRetentionOfEventsIsLogged(t *testing.T) {
	logged := func(exec Executor, keys map[string][][]byte) string {
		var log strings.Builder
		w := webhooks{keys: keys, log: slog.New(slog.NewTextHandler(&log, nil))}
		w.warnOfRetention(exec)
		return log.String()
	}
	keys := map[string][][]byte{"pay": nil}
	require.Contains(t, logged(retaining{kept: 3 * 24 * time.Hour}, keys), "--horizon=26h")
	require.Empty(t, logged(retaining{kept: 3 * 26 * time.Hour}, keys))
	require.Empty(t, logged(retaining{kept: time.Hour}, nil))
	require.Empty(t, logged(closing{}, keys))
}
