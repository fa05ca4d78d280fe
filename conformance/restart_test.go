// This file tests how long clients wait for a service that the suite restarts.

package conformance

import (
	"context"
	"encoding/json"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/testing/sample"
)

// slowStarter is a service that takes longer than patience to restart.
type slowStarter struct {
	told
	down     atomic.Bool
	recovers bool // it answers again after a restart
}

func (s *slowStarter) Kill() error      { s.down.Store(true); return nil }
func (s *slowStarter) Terminate() error { return s.Kill() }

func (s *slowStarter) Restart(context.Context) error {
	time.Sleep(3 * patience)
	s.down.Store(!s.recovers)
	return nil
}

func TestClientsWaitForRestartsOfTheSuite(t *testing.T) {
	for _, recovers := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			s := &slowStarter{recovers: recovers}
			s.call = func(Request) (Answer, error) {
				time.Sleep(time.Second)
				if s.down.Load() {
					return Answer{}, errors.New("connection refused")
				}
				return Answer{Value: json.RawMessage("7")}, nil
			}
			rnd := sample.Rand(t, 0)
			rec := judged(func(t T) {
				b := &Bench{options: Options{Effort: 0.2}}
				underKills(t, b, rnd, newClients(t, s, "x"), 2, func(c *client) { c.retry(To("Send")) })
			})
			require.Equal(t, !recovers, rec.bad, "%s", rec.text.String())
		})
	}
}
