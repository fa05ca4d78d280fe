// This file tests a large entity.

package native_test

import (
	"encoding/json"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/native"
	"github.com/stateful-entities/sfc/conformance"
	"github.com/stateful-entities/sfc/conformance/conformancetest"
	"github.com/stateful-entities/sfc/internal/testing/sample"
)

// TestLargeEntityUnderKills lets clients append numbers to one list while the program is killed several times. Each number must be in the list once, at the
// place that its request has returned.
func TestLargeEntityUnderKills(t *testing.T) {
	sample.Slow(t, "it builds a program, and kills it several times under load")
	const clients, kills = 16, 4
	each := max(50, int(1500*sample.Effort())) // of each client
	target := conformancetest.NewProcess(t, native.Backend{})
	service, err := target.Start(t.Context(), conformance.Settings{})
	require.NoError(t, err)
	defer func() { require.NoError(t, service.Stop()) }()
	ask := func(s conformance.Session, r conformance.Request, result any) error {
		for {
			a, err := s.Call(t.Context(), r)
			if err != nil || a.Code == "Unavailable" || a.Code == "Overloaded" {
				if t.Context().Err() != nil {
					return err
				}
				continue // the program was killed: ask again with the same id
			}
			if a.Code != "" {
				return fmt.Errorf("%s: %s", a.Code, a.Detail)
			}
			return json.Unmarshal(a.Value, result)
		}
	}
	var name string
	require.NoError(t, ask(service.Session(), conformance.Request{ID: "new", Name: "NewList", Args: []any{"large"}}, &name))

	places := make([]int, clients*each) // by number, what Append has returned
	var done atomic.Int64
	var group sync.WaitGroup
	for c := range clients {
		session := service.Session()
		group.Go(func() {
			for n := c; n < len(places); n += clients {
				r := conformance.Request{ID: fmt.Sprint("n", n), Type: "List", Key: "large", Name: "Append", Args: []any{n}}
				if err := ask(session, r, &places[n]); err != nil {
					t.Error(err)
					return
				}
				done.Add(1)
			}
		})
	}
	killer := service.(conformance.Killer)
	for k := range kills {
		require.Eventually(t, func() bool { return int(done.Load()) > (k+1)*len(places)/(kills+1) }, time.Minute, time.Millisecond)
		require.NoError(t, killer.Kill())
		require.NoError(t, killer.Restart(t.Context()))
	}
	group.Wait()

	var items []int
	require.NoError(t, ask(service.Session(), conformance.Request{ID: "read", Type: "List", Key: "large", Name: "Read"}, &items))
	require.Len(t, items, len(places))
	for n, place := range places {
		require.Equal(t, n, items[place-1])
	}
}
