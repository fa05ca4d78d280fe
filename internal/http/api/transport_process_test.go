// This file tests how clients wait for processes. The script called.txtar of cmd/sfc does so with a server.

package api

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

const stillRunning = `"code":"Unavailable","location":"/there"`

// responding returns a transport whose responses have the members that f returns. If there are none, the response is lost.
func responding(f func(Line) string) *transport {
	return aloneOver(roundTripper(func(r *http.Request) (*http.Response, error) {
		var line Line
		if err := json.NewDecoder(r.Body).Decode(&line); err != nil {
			return nil, err
		}
		if members := f(line); members != "" {
			return response(http.StatusOK, fmt.Sprintf(`{"id":%q,%s}`, line.ID, members)), nil
		}
		return nil, io.EOF
	}))
}

func TestAWaitOutlastsThePatience(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var lines []Line
		c := responding(func(l Line) string {
			time.Sleep(10 * time.Second)
			switch lines = append(lines, l); len(lines) / 10 {
			case 0:
				if len(lines) == 1 {
					return ""
				}
				return stillRunning
			case 1: // the server restarts
				return ""
			}
			return `"result":7`
		})
		var n int
		require.NoError(t, c.invoke(t.Context(), "F", "", []any{1}, &n))
		require.Equal(t, 7, n)
		require.Equal(t, lines[0], lines[1])
		for _, l := range lines[2:] {
			require.Equal(t, Line{ID: lines[0].ID, Method: "F", Attach: true}, l)
		}
	})
}

func TestACallOutlastsAnEarlyCrash(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		c := responding(func(l Line) string {
			if time.Since(began) > time.Minute {
				return `"result":7`
			}
			if untilCrash := 2*time.Second - time.Since(began); l.Wait == 0 || time.Duration(l.Wait)*time.Second > untilCrash {
				time.Sleep(untilCrash)
				return ""
			}
			time.Sleep(time.Duration(l.Wait) * time.Second)
			return stillRunning
		})
		var n int
		require.NoError(t, c.invokeProcess(t.Context(), "F", "", []any{1}, &n))
		require.Equal(t, 7, n)
	})
}

func TestAWaitEndsWithItsContext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(WithID(t.Context(), "r-1"), time.Second)
		defer cancel()
		err := responding(func(Line) string { return stillRunning }).invokeProcess(ctx, "F", "", nil)
		require.ErrorIs(t, err, context.DeadlineExceeded)
		require.ErrorContains(t, err, "r-1")
		require.False(t, errors.As(err, new(*Error)))
	})
}

func TestAProcessIsNeverStartedAgain(t *testing.T) {
	const stopped = `,"detail":"why (process 1 has stopped: after ` + "`sfc ps retry 1`" + `, ask again with the same id)"`
	for _, responses := range [][]string{
		{`"code":"Conflict"` + stopped}, {`"code":"Unavailable"` + stopped}, {stillRunning, `"code":"Unavailable"` + stopped}, {stillRunning, `"code":"Expired"`},
	} {
		sent := 0
		err := responding(func(Line) string { sent++; return responses[sent-1] }).invokeProcess(t.Context(), "F", "", nil)
		require.ErrorContains(t, err, strings.Split(responses[len(responses)-1], `"`)[3])
		require.Len(t, responses, sent)
	}
}

func TestWaitsBehindAProxyBlockNoRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		opened := make(chan struct{})
		c := responding(func(l Line) string {
			if l.Method == "Open" {
				close(opened)
			} else if !l.Async {
				<-opened
			}
			select {
			case <-opened:
				return `"result":null`
			default:
				return stillRunning
			}
		})
		var all sync.WaitGroup
		for range 1000 {
			all.Go(func() { assert.NoError(t, c.invokeProcess(t.Context(), "Wait", "", nil)) })
		}
		time.Sleep(pollPause)
		require.NoError(t, c.invoke(t.Context(), "Open", "", nil))
		all.Wait()
	})
}

func TestAHandleSurvivesLostResponses(t *testing.T) {
	var sent []string
	responses := []string{`{"id":"a/.","location":"/there"}`, `{"id":"a/.","result":null}`, `{"id":"a/.","result":7}`}
	c := aloneOver(roundTripper(func(r *http.Request) (*http.Response, error) {
		body, err := io.ReadAll(r.Body)
		if sent = append(sent, r.URL.RequestURI()+strings.TrimSpace(string(body))); len(sent)%2 == 1 {
			return nil, io.EOF
		}
		return response(http.StatusOK, responses[len(sent)/2-1]), err
	}))
	id, err := c.start(WithID(t.Context(), "a/."), "F", "", []any{1})
	require.NoError(t, err)
	require.NoError(t, c.cancel(t.Context(), id, "F"))
	var n int
	require.NoError(t, c.attach(t.Context(), id, "F", &n))
	require.Equal(t, 7, n)
	require.ErrorContains(t, c.attach(t.Context(), "", "F"), "InvalidArgument")
	const (
		start  = `/v1/requests{"id":"a/.","method":"F","async":true,"arguments":[1]}`
		cancel = `/v1/requests/a%2F%2E/cancel?method=F`
		attach = `/v1/requests{"id":"a/.","method":"F","attach":true}`
	)
	require.Equal(t, []string{start, start, cancel, cancel, attach, attach}, sent)
}
