// This file tests that clients cannot overload the engine.

package statefun_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/statefun"
	"github.com/stateful-entities/sfc/conformance"
	"github.com/stateful-entities/sfc/conformance/conformancetest"
	"github.com/stateful-entities/sfc/internal/testing/sample"
)

// TestClientsCannotStopTheEngine checks that the functions neither take too long nor return too much, whatever clients
// request. The engine would otherwise restart for ever.
func TestClientsCannotStopTheEngine(t *testing.T) {
	sample.Heavy(t)
	target := conformancetest.NewProcess(t, statefun.Backend{})
	t.Run("local", func(t *testing.T) { tryToStop(t, target) })
	t.Run("flink", func(t *testing.T) {
		needEngines(t)
		tryToStop(t, target.With("flink", "--engine=flink"))
	})
}

// isDisconnect reports whether err means that the server has closed the connection of a request.
//
// The HTTP client reads and writes at the same time. If its read notices the end first, the client
// closes the connection itself, and returns the error of the interrupted write: [net.ErrClosed].
func isDisconnect(err error) bool {
	causes := []error{syscall.EPIPE, syscall.ECONNRESET, io.EOF, net.ErrClosed}
	return slices.ContainsFunc(causes, func(cause error) bool { return errors.Is(err, cause) })
}

// tryToStop sends requests that need much processor time and memory, and checks that the engine has not restarted.
func tryToStop(t *testing.T, target *conformance.Process) {
	service, err := target.Start(t.Context(), conformance.Settings{})
	require.NoError(t, err)
	defer func() { require.NoError(t, service.Stop()) }()
	ctx, cancel := context.WithTimeout(t.Context(), 15*time.Minute) // slow machines need several
	defer cancel()

	// many sends n requests concurrently. It repeats those that are refused as Overloaded or Unavailable, and those whose
	// connection is closed: on a busy machine, these clients may be so slow that the server disconnects them to get memory. It
	// returns how often that happened.
	many := func(n int, request func(i int) conformance.Request) (refused int64) {
		var clients sync.WaitGroup
		var count atomic.Int64
		session := service.Session()
		for i := range n {
			clients.Go(func() {
				for {
					a, err := session.Call(ctx, request(i))
					switch {
					case isDisconnect(err) || a.Code == "Overloaded" || a.Code == "Unavailable":
						count.Add(1)
						time.Sleep(time.Second)
						continue
					case err != nil:
						t.Errorf("%v", err)
						return
					case a.Code != "":
						t.Errorf("%s: %s", a.Code, a.Detail)
					}
					return
				}
			})
		}
		clients.Wait()
		return count.Load()
	}
	many(20, func(i int) conformance.Request { return conformance.To("NewBurner", fmt.Sprint(i)) })

	t.Run("processor", func(t *testing.T) {
		start := time.Now()
		refused := many(20*40, func(i int) conformance.Request {
			return conformance.On("Burner", fmt.Sprint(i%20), "Spin", 9_000_000).With(fmt.Sprintf("spin-%d", i))
		})
		t.Logf("%s, %d refused", time.Since(start), refused)
	})
	t.Run("memory", func(t *testing.T) {
		start := time.Now()
		text := strings.Repeat("x", 1<<20-16)
		refused := many(int(1000*sample.Effort()), func(i int) conformance.Request { return conformance.On("Burner", "0", "Take", text) })
		t.Logf("%s, %d refused", time.Since(start), refused)
	})
	a, err := service.Session().Call(ctx, conformance.On("Burner", "0", "Size"))
	require.NoError(t, err)
	require.Empty(t, a.Code)
	html := `["` + strings.Repeat("<", 1<<19) + `"]` // exceeds the limit if it is escaped as encoding/json does by default
	response, text, err := service.Session().Raw(ctx, http.MethodPost, "/v1/Burner/0/Take", http.Header{"Content-Type": {"application/json"}}, []byte(html))
	require.NoError(t, err)
	require.Equal(t, http.StatusOK, response.StatusCode, "%s", text)
	response, _, err = service.Session().Raw(ctx, http.MethodGet, "/backup", nil, nil)
	require.NoError(t, err)
	require.Equal(t, http.StatusOK, response.StatusCode)
	require.EventuallyWithT(t, func(t *assert.CollectT) { // Flink returns current numbers only at the second request
		_, text, err := service.Session().Raw(ctx, http.MethodGet, "/metrics", nil, nil)
		assert.NoError(t, err)
		found := regexp.MustCompile(`(?m)^sfc_engine_recoveries_total (.*)$`).FindSubmatch(text)
		if assert.NotNil(t, found, "%s", text) {
			assert.Equal(t, "0", string(found[1]))
		}
	}, 15*time.Second, time.Second)
}
