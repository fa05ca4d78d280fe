// This file tests handovers and terms. The tests of package mirror run them with an engine.

package leader

import (
	"context"
	"errors"
	"log/slog"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc"
	"github.com/stateful-entities/sfc/backends/gateway/gatewaytest"
	"github.com/stateful-entities/sfc/backends/internal/feed"
	"github.com/stateful-entities/sfc/backends/process"
	"github.com/stateful-entities/sfc/backends/storage"
	"github.com/stateful-entities/sfc/internal/deploy/kafka"
	"github.com/stateful-entities/sfc/runner/txn"
)

type memoryLog struct {
	feed.Log
	mu      sync.Mutex
	records []kafka.Record
}

func (l *memoryLog) Append(key, value []byte) (int64, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	offset := int64(len(l.records))
	l.records = append(l.records, kafka.Record{Key: key, Value: value, Offset: offset})
	return offset, nil
}

func (l *memoryLog) Fetch(from int64, _ time.Duration) (kafka.Batch, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	end := int64(len(l.records))
	return kafka.Batch{Records: l.records[max(from, 0):], Next: end, End: end}, nil
}

func TestHandovers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		log := &memoryLog{}
		a, b := NewElection(feed.NewControl(log), 0, time.Hour), NewElection(feed.NewControl(log), 0, time.Hour)
		expect := func(want *Election, after time.Duration, candidates ...*Election) {
			t.Helper()
			for range after / (feed.Lease / 4) {
				time.Sleep(feed.Lease / 4)
				for _, e := range candidates {
					require.NoError(t, e.Campaign(t.Context()))
					synctest.Wait()
				}
			}
			for _, e := range []*Election{a, b} {
				state, err := e.control.Read(t.Context())
				require.NoError(t, err)
				require.Equal(t, e == want, e.Leads(state))
			}
		}
		expect(a, feed.Vacancy, a)
		expect(a, 3*feed.Vacancy, a, b)

		a.Resign()
		expect(b, feed.Vacancy-feed.Lease, b)
		require.Zero(t, b.Fenced())

		b.Abstain()
		expect(a, 2*feed.Vacancy, a, b)
		require.NotZero(t, a.Fenced())
		a.Resign() // its successor would not wait for the attempts of b
		expect(a, feed.Lease)
	})
}

// A revocable is a replica whose right to schedule can end.
type revocable struct{ revoked atomic.Bool }

func (r *revocable) Check(context.Context) error {
	if r.revoked.Load() {
		return errors.New("revoked")
	}
	return nil
}

func (*revocable) CatchUp(context.Context) error { return nil }

// hanging returns a leader whose turns never end, its database, a channel that receives the address
// of each turn's process, and a function that starts a process.
func hanging(t *testing.T, turns int) (l *Leader, db *storage.Engine, asked chan string, start func(address string)) {
	program, log := gatewaytest.Program(), slog.New(slog.DiscardHandler)
	db, err := storage.Open(t.TempDir(), program, gatewaytest.Text(), storage.Options{Passive: true, Log: log})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, db.Close()) })
	asked = make(chan string, 2000)
	l = New(Options{
		Outside: process.Outside{Program: program, Log: log, Metrics: process.NewMetrics(db.CountProcesses, time.Now, nil)},
		Turns:   turns,
		Ask: func(ctx context.Context, r txn.Request) (txn.Answer, *sfc.Error) {
			asked <- r.Key
			<-ctx.Done()
			return txn.Answer{}, nil
		},
	})
	return l, db, asked, func(address string) {
		p := &process.Process{Address: address, Function: "NewCounter", Due: time.Unix(1, 0)}
		require.NoError(t, l.Apply(db, storage.Update{Processes: []storage.ProcessWrite{{Address: address, Process: p}}}))
	}
}

func TestTurnsFillTheirWindow(t *testing.T) {
	const turns = 4*leastWindow + 1 // more than a scheduler takes at once
	l, db, asked, _ := hanging(t, turns)
	var u storage.Update
	for i := range turns + 50 {
		p := &process.Process{Function: "NewCounter", Due: time.Unix(1, 0)}
		u.Processes = append(u.Processes, storage.ProcessWrite{Address: strconv.Itoa(i), Process: p})
	}
	require.NoError(t, l.Apply(db, u))
	var replica revocable
	var serving sync.WaitGroup
	serving.Go(func() { l.Serve(t.Context(), db, &replica, time.Time{}) })
	seen := map[string]bool{}
	for range leastWindow {
		seen[<-asked] = true
	}
	scheduler, err := l.Scheduler(t.Context())
	require.NoError(t, err)
	require.Empty(t, asked, "no turn has ended")
	// Pretend that other turns end quickly, so that the window grows.
	require.Eventually(t, func() bool {
		l.term.mu.Lock()
		defer l.term.mu.Unlock()
		for range turns {
			l.term.window.count(time.Now())
		}
		scheduler.Wake()
		return len(seen)+len(asked) >= turns
	}, time.Minute, 10*time.Millisecond)
	for range turns - leastWindow {
		seen[<-asked] = true
	}
	replica.revoked.Store(true)
	serving.Wait()
	require.Len(t, seen, turns)
	require.Empty(t, asked)
}

// When a leg is stored, its process becomes due later than all waiting processes. But its turn is
// still running, and must keep its place in the window.
func TestATurnKeepsItsPlaceBetweenItsLegs(t *testing.T) {
	l, db, asked, start := hanging(t, 1)
	start("first")
	start("second")
	var replica revocable
	var serving sync.WaitGroup
	serving.Go(func() { l.Serve(t.Context(), db, &replica, time.Time{}) })
	require.Equal(t, "first", <-asked)
	_, err := l.Scheduler(t.Context())
	require.NoError(t, err)
	p := &process.Process{Function: "NewCounter", Turns: 1, Due: time.Unix(2, 0)}
	require.NoError(t, l.Apply(db, storage.Update{Processes: []storage.ProcessWrite{{Address: "first", Process: p}}}))
	due, _, err := l.term.Due(time.Now(), 10)
	require.NoError(t, err)
	require.Empty(t, due)
	replica.revoked.Store(true)
	serving.Wait()
	require.Empty(t, asked)
}

func TestTermSchedulesUntilItsCheckFails(t *testing.T) {
	l, db, asked, start := hanging(t, 0)
	start("before")
	var replica revocable
	var serving sync.WaitGroup
	serving.Go(func() { l.Serve(t.Context(), db, &replica, time.Time{}) })
	_, err := l.Scheduler(t.Context())
	require.NoError(t, err)
	require.Equal(t, "before", <-asked)
	start("during")
	require.Equal(t, "during", <-asked)

	replica.revoked.Store(true)
	serving.Wait()
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	_, err = l.Scheduler(ended)
	require.ErrorIs(t, err, context.Canceled)
}
