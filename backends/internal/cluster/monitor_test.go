// This file tests which probes count after an operation.

package cluster

import (
	"context"
	"errors"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestAProbeFromBeforeAnOperationDoesNotCount(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		isFirst := true
		m := &monitor{MonitorOptions: MonitorOptions{Delay: 10 * time.Second, Log: slog.New(slog.DiscardHandler)}, asked: make(chan struct{}, 1), next: make(chan struct{})}
		m.probe = func(context.Context) error {
			if !isFirst {
				return nil
			}
			isFirst = false
			time.Sleep(2*probeTimeout + 2*m.Delay)
			return errors.New("the operation has skipped the probe")
		}
		a := &App{monitor: m}
		a.background(m.run)
		time.Sleep(probeEvery + time.Second)
		m.recovered()
		require.NoError(t, a.CheckEngine(t.Context()))
		require.NoError(t, a.Close())
	})
}
