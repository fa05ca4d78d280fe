// This file tests that a shard has the wakes of other shards whenever it has their listeners. In
// most tests the listener's timer is overdue, so its first turn shows whether the timer has
// overtaken the wake.

package mirror_test

import (
	"context"
	"fmt"
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc"
	"github.com/stateful-entities/sfc/backends/internal/cluster/mirror"
	"github.com/stateful-entities/sfc/backends/internal/feed"
	"github.com/stateful-entities/sfc/backends/storage"
	"github.com/stateful-entities/sfc/internal/deploy/kafka"
	"github.com/stateful-entities/sfc/runner/execution"
	"github.com/stateful-entities/sfc/runner/txn"
)

// firstTurns is like option, but records only the first turn of each process, and leaves other
// requests to the engine.
func (x *turns) firstTurns(o *mirror.Options) {
	engine := o.Ask
	x.option(o)
	record := o.Ask
	o.Turns = 1024
	o.Ask = func(ctx context.Context, r txn.Request) (txn.Answer, *sfc.Error) {
		if r.Kind != txn.Turn {
			return engine(ctx, r)
		}
		if x.of(r.Key) != nil {
			return txn.Answer{}, nil
		}
		return record(ctx, r)
	}
}

// report makes the engine report the process that the part p starts, when a rebuild asks for it.
func (s *sharded) report(p txn.Part) {
	divert := s.divert
	s.divert = func(records []kafka.Record) {
		for i, r := range records {
			got, _, err := new(feed.Decoder).Decode(r)
			if err == nil && got != nil && got.Access == txn.Reported && got.Key == p.Key {
				got.Value, got.Before = p.Value, 1
				again, err := feed.Records(names.Feed, []txn.Part{*got})
				require.NoError(s.t, err)
				records[i] = again[0]
			}
		}
		divert(records)
	}
}

// resume lets the held processes go on for some time.
func (s *sharded) resume() {
	require.NoError(s.t, s.control.SetHeld(s.t.Context(), false))
	pass(30 * time.Second)
}

func TestWakesArriveWithTheirListeners(t *testing.T) {
	x := &turns{woken: map[string][]string{}}
	deployShards(t, func(t *testing.T, s *sharded) {
		pass(10 * time.Second)
		s.hold(1)
		var listeners []string
		var parts []txn.Part
		for i := range 200 {
			token := fmt.Sprint("token", i)
			listener := s.startPart(1, timedProcess(token, time.Now().Add(time.Second)))
			listeners = append(listeners, listener.Key)
			parts = append(parts, s.decide(txn.Part{Key: "root"}, listener)...)
			parts = append(parts, s.decide(txn.Part{Key: "root"}, s.startPart(0, wakeProcess(t, token, time.Now())))...)
		}
		// The listeners' shard must store the parts in one update. So shard 0 must not offer a wake
		// before all parts are in the feed: the barrier of an offer could come between a listener
		// and its wake.
		s.hold(0)
		s.append(parts...)
		s.replicas[0].release()
		pass(2 * time.Second)
		s.replicas[1].release()
		pass(5 * time.Second)
		for _, listener := range listeners {
			require.Len(t, x.of(listener), 1)
		}
	}, x.firstTurns)
}

// No offer is made, because the shard of the wake is down.
func TestWakesOutlastARestart(t *testing.T) {
	for _, from := range []string{"folder", "snapshot"} {
		x := &turns{woken: map[string][]string{}}
		deployShards(t, func(t *testing.T, s *sharded) {
			require.NoError(t, s.control.SetHeld(t.Context(), true))
			s.replicas[0].close()
			listener := s.timed(1, "token", time.Now().Add(5*time.Second))
			pass(time.Second)
			s.wake(0, "token")
			pass(time.Second)
			s.listener(1, "other") // This write makes the shard store a cursor past the wake.
			pass(time.Minute)
			if from == "snapshot" {
				s.replicas[1].close()
				require.NoError(t, os.RemoveAll(s.replicas[1].dir))
			}
			s.restart(1)
			s.resume()
			require.Equal(t, []string{"token"}, x.of(listener), from)
		}, x.firstTurns, func(o *mirror.Options) { o.SnapshotAfter = 1 })
	}
}

func TestWakesOutlastARestore(t *testing.T) {
	for _, shards := range [][2]int{{3, 3}, {3, 1}, {3, 2}, {1, 3}} {
		x := &turns{woken: map[string][]string{}}
		inBubble(t, func(t *testing.T) {
			deploy := func(shards int) *sharded {
				s := newSharded(t, shards)
				s.options = append(s.options, x.firstTurns)
				s.startAll()
				settle()
				return s
			}
			s := deploy(shards[0])
			require.NoError(t, s.control.SetHeld(t.Context(), true))
			for i := range 20 {
				s.timed(shards[0]-1, fmt.Sprint("token", i), time.Now().Add(5*time.Second))
				s.wake(0, fmt.Sprint("token", i))
			}
			pass(10 * time.Second)
			file := s.replicas[0].streamBackup()
			s.stopAll()

			s = deploy(shards[1])
			require.NoError(t, s.asker.restore(s.engine, file))
			s.resume()
			var woken, tokens []string
			for _, r := range s.replicas {
				require.NoError(t, r.Read(t.Context(), func(db *storage.Engine) error {
					return db.EachProcess(t.Context(), 0, func(p *execution.Process) (bool, error) {
						woken, tokens = append(woken, x.of(p.Address)...), append(tokens, p.Tokens...)
						return true, nil
					})
				}))
			}
			require.Len(t, tokens, 20)
			require.Equal(t, tokens, woken, shards)
		})
	}
}

// The engine has the wake and its listener, and the mirror has neither. The wake reports first.
func TestARebuildFindsTheWakesOfOtherShards(t *testing.T) {
	x := &turns{woken: map[string][]string{}}
	deployShards(t, func(t *testing.T, s *sharded) {
		require.NoError(t, s.control.SetHeld(t.Context(), true))
		wake := s.startPart(0, wakeProcess(t, "token", time.Now()))
		listener := s.startPart(1, timedProcess("token", time.Now().Add(time.Second)))
		s.report(wake)
		s.report(listener)
		pass(5 * time.Second)
		s.asker.rebuild(func(_ context.Context, f func(string) error) error {
			require.NoError(t, f("/"+wake.Key))
			time.Sleep(time.Second)
			return f("/" + listener.Key)
		})
		s.resume()
		require.Equal(t, []string{"token"}, x.of(listener.Key))
	}, x.firstTurns)
}

// The engine is restored from a savepoint that has the listener, but not its wake.
func TestARebuildForgetsTheWakesOfOtherShards(t *testing.T) {
	for _, lags := range []bool{false, true} {
		x := &turns{woken: map[string][]string{}}
		deployShards(t, func(t *testing.T, s *sharded) {
			require.NoError(t, s.control.SetHeld(t.Context(), true))
			listener := s.startPart(1, execution.Process{Goroutines: true, Untimed: true, Stack: []byte{0}, Tokens: []string{"token"}})
			s.report(listener)
			s.append(s.decide(txn.Part{Key: "root"}, listener)...)
			pass(5 * time.Second)
			if lags { // The builder reads the wake after the new epoch has begun.
				s.hold(1)
				time.AfterFunc(time.Second, s.replicas[1].release)
			}
			s.wake(0, "token")
			pass(200 * time.Millisecond)
			s.replicas[1].rebuild(noKeys)
			pass(5 * time.Second)
			require.Len(t, s.asker.ids(), 1)
			s.resume()
			require.Nil(t, x.of(listener.Key))
		}, x.firstTurns)
	}
}

// The engine has decided the wake in the old epoch, but writes it only after listing its keys. So
// the wake reports last, and the listener's shard may finish its rebuild before then.
func TestARebuildKeepsAWakeInFlight(t *testing.T) {
	x := &turns{woken: map[string][]string{}}
	slowReports := func(o *mirror.Options) {
		ask := o.Ask
		o.Ask = func(ctx context.Context, r txn.Request) (txn.Answer, *sfc.Error) {
			if r.Kind == txn.Report {
				time.Sleep(2 * time.Second)
			}
			return ask(ctx, r)
		}
	}
	deployShards(t, func(t *testing.T, s *sharded) {
		pass(10 * time.Second)
		listener := s.startPart(1, timedProcess("token", time.Now().Add(2*time.Second)))
		s.report(listener)
		s.append(s.decide(txn.Part{Key: "root"}, listener)...)
		pass(time.Second)
		wake := s.startPart(0, wakeProcess(t, "token", time.Now()))
		s.report(wake)
		parts := s.decide(txn.Part{Key: "root"}, wake)
		s.asker.rebuild(func(_ context.Context, f func(string) error) error {
			s.append(parts...)
			return f("/" + listener.Key)
		})
		pass(30 * time.Second)
		require.Equal(t, []string{"token"}, x.of(listener.Key))
	}, x.firstTurns, slowReports)
}
