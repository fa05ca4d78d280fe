// This file tests /readyz?engine and /cluster.

package gateway

import (
	"context"
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/http/api"
)

// stuck is an executor whose engine is down.
type stuck struct{ closing }

func (stuck) CheckEngine(context.Context) error { return errors.New("broker 10.0.0.1 is down") }

func (stuck) Operate(_ context.Context, o Operation, progress func(string)) (string, error) {
	if o.Name == "savepoint" {
		return "", Errorf("Unimplemented", "no savepoints")
	}
	progress("first\nstep")
	if o.Parallelism > 1 {
		return "", errors.New("no slots")
	}
	return "done", nil
}

func TestCluster(t *testing.T) {
	tokens := filepath.Join(t.TempDir(), "tokens")
	const operator, client = "0123456789abcdef-operator", "0123456789abcdef-client"
	require.NoError(t, os.WriteFile(tokens, []byte(operator+" ops cluster metrics\n"+client+" web states\n"), 0o600))
	s := start(t, testTarget(func(Options) (Executor, error) { return stuck{}, nil }), "--listen=127.0.0.1:0", "--token-file="+tokens)
	defer s.stop(t)
	as := func(token string) *api.Client {
		return &api.Client{Endpoint: func() string { return s.url }, Token: token}
	}

	status, _ := s.get(t, "/readyz")
	require.Equal(t, http.StatusOK, status)
	for token, reason := range map[string]string{"": "scope metrics", "wrong": "scope metrics", client: "scope metrics", operator: "10.0.0.1"} {
		a, err := as(token).Get(t.Context(), "/readyz?engine")
		require.NoError(t, err)
		require.Equal(t, http.StatusServiceUnavailable, a.Status)
		require.Contains(t, a.Detail, reason)
	}

	var steps []string
	note := func(step string) { steps = append(steps, step) }
	result, err := as(operator).Operate(t.Context(), Operation{Name: "rescale", Parallelism: 1}, note)
	require.NoError(t, err)
	require.Equal(t, []string{"first\nstep", "done"}, append(steps, result))
	_, err = as(operator).Operate(t.Context(), Operation{Name: "rescale", Parallelism: 2}, note)
	require.EqualError(t, err, "no slots")
	_, err = as(operator).Operate(t.Context(), Operation{Name: "savepoint"}, note)
	require.EqualError(t, err, "no savepoints")
	_, err = as(client).Operate(t.Context(), Operation{Name: "status"}, note)
	require.ErrorContains(t, err, "does not contain cluster")
}

func TestEngineOfTheProcessIsReady(t *testing.T) {
	s := start(t, testTarget(func(Options) (Executor, error) { return closing{}, nil }), "--listen=127.0.0.1:0")
	defer s.stop(t)
	status, _ := s.get(t, "/readyz?engine")
	require.Equal(t, http.StatusOK, status)
	_, err := (&api.Client{Endpoint: func() string { return s.url }}).Operate(t.Context(), Operation{Name: "status"}, nil)
	require.EqualError(t, err, "this server has no cluster: it runs alone, without --replicate")
}
