// This file tests the election with gateways that pause at any moment, on a log that is compacted.

package feed

import (
	"math/rand/v2"
	"slices"
	"strconv"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/deploy/kafka"
	"github.com/stateful-entities/sfc/internal/testing/sample"
)

// compacted is a log that keeps only the last record of each key for longer than a few appends.
type compacted struct {
	Log
	mu      sync.Mutex
	records []kafka.Record
	end     int64
}

func (l *compacted) Append(key, value []byte) (int64, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.end%3 == 0 {
		l.records = slices.DeleteFunc(l.records, func(r kafka.Record) bool { return string(r.Key) == string(key) })
	}
	l.records = append(l.records, kafka.Record{Key: key, Value: value, Offset: l.end})
	l.end++
	return l.end - 1, nil
}

func (l *compacted) Fetch(from int64, _ time.Duration) (kafka.Batch, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return kafka.Batch{Records: slices.DeleteFunc(slices.Clone(l.records), func(r kafka.Record) bool { return r.Offset < from }), Next: l.end, End: l.end}, nil
}

// At no moment do two gateways hold a lease on a state that lets them lead, and most of the time one does.
func TestOneLeaderAtATime(t *testing.T) {
	seed := sample.Seed(t)
	synctest.Test(t, func(t *testing.T) {
		log, end := &compacted{}, time.Now().Add(time.Hour)
		var gateways sync.WaitGroup
		controls := []*Control{NewControl(log), NewControl(log), NewControl(log)}
		for i, c := range controls {
			gateways.Go(func() {
				name, rng := strconv.Itoa(i), rand.New(rand.NewPCG(seed, uint64(i)))
				pause := func(usual time.Duration, oneIn int) {
					if rng.IntN(oneIn) == 0 {
						usual = time.Duration(rng.Int64N(int64(3 * Vacancy)))
					}
					time.Sleep(usual)
				}
				for ; time.Now().Before(end); pause(Lease/4, 200) {
					if state, err := c.Read(t.Context()); err == nil && state.NeedsClaim(name) {
						pause(time.Millisecond, 20) // the claim may be long outdated when it is written
						_ = c.SetLeader(t.Context(), 0, name)
					}
				}
			})
		}
		defer gateways.Wait()
		moments, led, changes, last := 0, 0, 0, -1
		for ; time.Now().Before(end); time.Sleep(50 * time.Millisecond) {
			var leaders []int
			for i, c := range controls {
				if s := c.Last(); time.Since(s.read) < Lease && s.Leads(strconv.Itoa(i)) {
					leaders = append(leaders, i)
				}
			}
			require.Less(t, len(leaders), 2)
			if moments, led = moments+1, led+len(leaders); len(leaders) == 1 && leaders[0] != last {
				changes, last = changes+1, leaders[0]
			}
		}
		require.Greater(t, changes, 20)
		require.Greater(t, led, moments/2)
	})
}

// The sample has the records of the control log and of the feed that processes need.
func TestStoredRecordsOfProcesses(t *testing.T) {
	log := &compacted{end: 1}
	for key, value := range map[string]string{"leader": `{"leader":"a","version":1}`, "held": `{"held":true,"version":1}`} {
		_, _ = log.Append([]byte(key), []byte(value))
	}
	state, err := NewControl(log).Read(t.Context())
	require.NoError(t, err)
	require.Equal(t, []any{"a", true}, []any{state.Leader, state.Held})

	record := kafka.Record{Value: []byte("\x04" + `{"process":7,"turns":2,"count":3,"last":"no route"}`)}
	a, ok := AttemptsIn(record)
	require.Equal(t, []any{true, uint64(7), uint64(2), 3, "no route"}, []any{ok, a.Process, a.Turns, a.Count, a.Last})
	part, _, err := new(Decoder).Decode(record)
	require.NoError(t, err)
	require.Nil(t, part)
}
