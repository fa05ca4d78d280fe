// This file tests streams of requests.

package server

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/runner"
)

// TestStreamOfAllKinds checks that each line of a stream gets the response that a single request gets.
func TestStreamOfAllKinds(t *testing.T) {
	_, url := serve(t, false)
	lines := []string{
		`{"id":"1","method":"NewAccount","arguments":["alice",100]}`,
		`{"id":"2","method":"Account.Deposit","key":"alice","arguments":{"amount":5}}`,
		``,
		`{"id":"2","method":"Account.Deposit","key":"alice","arguments":{"amount":5}}`,
		`{"id":"3","method":"Account.Balance","key":"alice"}`,
		`{"id":"4","method":"Account.Deposit","key":"alice","arguments":[-1]}`,
		`{"id":"5","method":"Account.Deposit","key":"bob","arguments":[1]}`,
		`{"id":"6","method":"Account.Deposit","key":"","arguments":[1]}`,
		`{"id":"7","method":"Account.Deposi","key":"alice"}`,
		`{"id":"8","method":"NewAcount"}`,
		`{"id":"9","method":"Account.Balance","key":"alice","deadline":"2020-01-01T00:00:00Z"}`,
		`{"id":"10","method":"Account.Deposit","key":"alice"}`,
		`{"method":"Account.Balance","key":"alice"}`,
		`{"id":"11"`,
		`{"id":"12","method":"Account.Balance","key":"alice"}`,
	}
	want := []string{
		`{"id":"1","result":"alice"}`, `{"id":"2","result":null}`, `{"id":"2","result":null}`, `{"id":"3","result":105}`, `4 Application negative amount`,
		`5 NotFound Account/bob does not exist`, `6 InvalidArgument Account: key is empty`,
		`7 NotFound Account has no method "Deposi" that can be requested: did you mean "Deposit"?`,
		`8 NotFound no function "NewAcount" can be requested: did you mean "NewAccount"?`, `9 DeadlineExceeded the deadline has passed`,
		`10 InvalidArgument arguments of Account.Deposit: want 1 argument (amount), got 0`,
		`InvalidArgument request id "": want 1 to 255 visible ASCII characters`,
		`InvalidArgument line "{\"id\":\"11\"": unexpected end of JSON input`, `{"id":"12","result":105}`,
	}
	// One after another, because requests of a stream run at the same time.
	var got []string
	for _, line := range lines {
		resp, err := http.Post(url+"/v1/requests", "application/x-ndjson", strings.NewReader(line))
		require.NoError(t, err)
		text, err := io.ReadAll(resp.Body)
		require.NoError(t, err)
		require.Equal(t, 200, resp.StatusCode)
		var p api.Answer
		if err := json.Unmarshal(text, &p); err == nil && p.Code != "" {
			text = []byte(strings.TrimSpace(p.ID + " " + p.Code + " " + p.Detail))
		}
		if len(text) > 0 {
			got = append(got, strings.TrimSpace(string(text)))
		}
	}
	require.Equal(t, want, got)

	// All at once, in any order.
	resp, err := http.Post(url+"/v1/requests", "application/x-ndjson", strings.NewReader(strings.Join(lines, "\n")))
	require.NoError(t, err)
	text, err := io.ReadAll(resp.Body)
	require.NoError(t, err)
	all := strings.Split(strings.TrimSpace(string(text)), "\n")
	require.Len(t, all, len(want))
	require.True(t, slices.Contains(all, `{"id":"12","result":105}`))
}

func TestLongLinesAreRefused(t *testing.T) {
	_, url := serve(t, false)
	var lines []string
	for _, more := range []int{0, 8 << 10, 1 << 20} { // longer arguments than allowed, and longer lines
		id := fmt.Sprint("long-", more)
		lines = append(lines, `{"id":"`+id+`","method":"NewAccount","arguments":["`+strings.Repeat("x", runner.DefaultLimits().Message+more)+`"]}`)
	}
	lines = append(lines, `{"id":"short","method":"NewAccount","arguments":["a",1]}`)
	resp, err := http.Post(url+"/v1/requests", "application/x-ndjson", strings.NewReader(strings.Join(lines, "\n")))
	require.NoError(t, err)
	text, err := io.ReadAll(resp.Body)
	require.NoError(t, err)
	codes := map[string]string{}
	for line := range strings.Lines(string(text)) {
		var a api.Answer
		require.NoError(t, json.Unmarshal([]byte(line), &a))
		codes[a.ID] = a.Code
	}
	require.Equal(t, map[string]string{"long-0": "LimitExceeded", "long-8192": "LimitExceeded", "long-1048576": "LimitExceeded", "short": ""}, codes)
}

// TestStreamTogether checks that callers who share a stream get their own answers, while the stream is open.
func TestStreamTogether(t *testing.T) {
	_, url := serve(t, false)
	s := (&api.Client{Endpoint: func() string { return url }}).Stream()
	defer s.Close()
	var callers sync.WaitGroup
	for i := range 50 {
		callers.Go(func() {
			name := fmt.Sprint("a", i)
			call := func(id string, r api.Request) string {
				r.ID = id + name
				a, err := s.Call(t.Context(), r)
				if err != nil {
					return err.Error()
				}
				return a.Code + string(a.Value)
			}
			if got := call("new-", api.Request{Name: "NewAccount", Args: []any{name, i}}); got != fmt.Sprintf("%q", name) {
				t.Errorf("NewAccount: %s", got)
			}
			for n := range 20 {
				if got := call(fmt.Sprint(n, "-"), api.Request{Type: "Account", Key: name, Name: "Balance"}); got != fmt.Sprint(i) {
					t.Errorf("Balance: %s", got)
				}
			}
		})
	}
	callers.Wait()
}
