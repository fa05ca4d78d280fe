// This file tests clients of programs whose virtual clock is days ahead of theirs.

package main

import (
	"context"
	"encoding/json"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/gateway"
	"github.com/stateful-entities/sfc/backends/gateway/gatewaytest"
	"github.com/stateful-entities/sfc/backends/local/server"
	"github.com/stateful-entities/sfc/backends/native/engine"
	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/runner"
)

func TestRequestsAfterAnAdvanceOfDays(t *testing.T) {
	for _, target := range []gateway.Target{
		server.Target(gatewaytest.Program(), gatewaytest.Text(), runner.Limits{}), engine.Target(gatewaytest.Program(), gatewaytest.Text(), runner.Limits{}),
	} {
		t.Run(target.Name, func(t *testing.T) {
			ctx, stop := context.WithCancel(t.Context())
			said, code := make(writes, 1), make(chan int)
			go func() {
				code <- gateway.Run(ctx, target, []string{"--listen=127.0.0.1:0", "--virtual-clock", "--data", t.TempDir()}, said, io.Discard)
			}()
			defer func() { stop(); require.Zero(t, <-code) }()
			url := strings.Fields(<-said)[2]
			client := &api.Client{Endpoint: func() string { return url }}
			call := func(r api.Request) api.Answer {
				a, err := client.Call(ctx, r)
				require.NoError(t, err)
				return a
			}
			first := call(api.Request{Name: "NewCounter", Args: []any{3}})
			add := api.Request{Type: "Counter", Key: "3", Name: "Bump"}
			sum := 0
			for range 3 {
				_, err := client.Advance(ctx, 73*time.Hour)
				require.NoError(t, err)
				// Ids of the gateway, of generated clients and of the page.
				for _, id := range []string{"", strings.Replace(api.NewID(time.Now()), "auto", "call", 1), "page-" + api.NewID(time.Now())} {
					add.ID, add.Deadline = id, time.Now().Add(time.Hour)
					a := call(add)
					require.Empty(t, a.Detail, id)
					sum++
					want, _ := json.Marshal(sum)
					require.JSONEq(t, string(want), string(a.Value))
					add.ID = a.ID
					require.Equal(t, a.Value, call(add).Value, "a repeated request has no effect")
				}
				require.Equal(t, "Expired", call(api.Request{ID: first.ID, Name: "NewCounter", Args: []any{3}}).Code, "an old request never runs again")
			}
		})
	}
}

// writes receives what is written to it.
type writes chan string

func (w writes) Write(p []byte) (int, error) {
	w <- string(p)
	return len(p), nil
}
