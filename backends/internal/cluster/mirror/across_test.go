// This file tests processes, rebuilds and snapshots across shards.

package mirror_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/gateway/gatewaytest"
	"github.com/stateful-entities/sfc/backends/internal/cluster/mirror"
	"github.com/stateful-entities/sfc/backends/internal/feed"
	"github.com/stateful-entities/sfc/backends/process"
	"github.com/stateful-entities/sfc/runner/execution"
	"github.com/stateful-entities/sfc/runner/txn"
)

// ids returns the ids of the live processes.
func (m running) ids() (ids []uint64) {
	require.NoError(m.t, m.Each(m.t.Context(), false, 0, func(p *process.Process, _ error) bool {
		ids = append(ids, p.ID)
		return true
	}))
	return ids
}

func upTo(n uint64) (ids []uint64) {
	for id := range n {
		ids = append(ids, id+1)
	}
	return ids
}

func TestEachShardSchedulesItsProcesses(t *testing.T) {
	deployShards(t, func(t *testing.T, s *sharded) {
		const n = 30
		for i := range n {
			s.open(fmt.Sprint("a", i), 0)
			s.collect(fmt.Sprint("a", i))
			s.remind(fmt.Sprint("a", i), 3600)
		}
		pass(time.Minute)
		var attempts int64
		for _, r := range s.replicas {
			require.Positive(t, r.attempts.Load())
			attempts += r.attempts.Load()
		}
		require.EqualValues(t, n, attempts)
		timers := s.asker.ids()
		require.Len(t, timers, n)
		require.EqualValues(t, 2*n, timers[n-1], "the ids count the processes of all shards")

		require.NoError(t, s.asker.Drop(t.Context(), timers[0]))
		require.ErrorContains(t, s.asker.Drop(t.Context(), timers[0]), "NotFound")
		require.ErrorContains(t, s.asker.Retry(t.Context(), timers[1]), "Conflict")
		s.replicas[2].close()
		pass(time.Hour)
		count := func() (done int) {
			for i := range n {
				done += strings.Count(s.balance(fmt.Sprint("a", i)), "101")
			}
			return done
		}
		require.InDelta(t, n/2, count(), n/2-2, "the other shards go on")
		s.restart(2)
		pass(time.Minute)
		require.Equal(t, n-1, count())
	})
}

func TestARebuildWaitsForBuildersThatLag(t *testing.T) {
	deployShards(t, func(t *testing.T, s *sharded) {
		a, b := s.account(0, 0), s.account(1, 0)
		s.asker.rebuild(func(ctx context.Context, f func(string) error) error {
			time.Sleep(10 * time.Second) // The leaders' heartbeats have stopped.
			s.hold(1)
			time.AfterFunc(time.Minute, s.replicas[1].release)
			return s.keys(ctx, f)
		})
		require.Equal(t, "[100 100]", s.asker.asking(a, b)())
	})
}

func TestAnUpgradeNeedsAVerdictOfEachShard(t *testing.T) {
	deployShards(t, func(t *testing.T, s *sharded) {
		check := func() error {
			var o mirror.Options
			s.gateway(func(given *mirror.Options) { given.Program.Hash, o = "newer", *given }).stop()
			_, err := o.Control.Read(t.Context())
			require.NoError(t, err)
			return mirror.New(o).CheckUpgrade(t.Context(), 5*time.Second)
		}
		newer := func(o *mirror.Options) { o.Program.Hash = "newer" }
		s.gateway(newer, 0, 1)
		require.ErrorIs(t, check(), mirror.ErrNoVerdict)
		s.gateway(newer, 2)
		require.NoError(t, check())
	})
}

func TestSubscribersLearnOfOtherShards(t *testing.T) {
	deployShards(t, func(t *testing.T, s *sharded) {
		a := s.account(1, 0)
		pass(5 * time.Second)
		m := s.replicas[0]
		changed, stop := m.Watch(m.Program().Types[0], a)
		defer stop()
		pass(5 * time.Second)
		require.Empty(t, changed)
		s.append(s.decide(s.write(a, 1))...)
		pass(time.Second)
		require.Len(t, changed, 1)
	})
}

func TestACollectionSeesTheWritesOfOtherShards(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		s := newSharded(t, 3)
		s.options = append(s.options, s.withSignals())
		home := mirror.ShardOf("SfcSignal", held, s.shards)
		// The feed shows that a process has read an entity. So the process may hold a handle of a signal
		// that appears in no snapshot.
		reader := s.start((home+1)%s.shards, execution.Process{Untimed: true, Stack: []byte{0}})
		s.last++
		read := txn.Part{Epoch: s.control.Epoch(), Tx: s.last, Of: 1, Key: reader}
		s.append(read)
		s.startAll()
		pass(20 * time.Second)
		s.append(s.decide(txn.Part{Key: "root"}, processPart(t, reader, 1, &execution.Process{Untimed: true, Stack: []byte(held)}))...)
		pass(5 * time.Minute)
		s.hasSignals(held)
	})
}

func TestASignalThatAnotherShardHoldsIsKept(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		s := newSharded(t, 3)
		s.options = append(s.options, s.withSignals())
		home := mirror.ShardOf("SfcSignal", held, s.shards)
		holder := s.start((home+1)%s.shards, execution.Process{Untimed: true, Stack: []byte(held)})
		s.startAll()
		pass(time.Minute)
		s.hasSignals(held)

		// The stopped shard might have a handle, so the signal must stay.
		s.replicas[(home+2)%s.shards].close()
		s.append(s.decide(txn.Part{Key: "root"}, processPart(t, holder, 1, nil))...)
		pass(time.Minute)
		s.hasSignals(held)
		s.restart((home + 2) % s.shards)
		pass(5 * time.Minute)
		s.hasSignals()
	})
}

func TestIDsStayUniqueThroughALostFolder(t *testing.T) {
	deployShards(t, func(t *testing.T, s *sharded) {
		s.open("ann", 0)
		remind := func(n int) {
			for range n {
				s.remind("ann", 3600)
			}
		}
		remind(12)
		require.Equal(t, upTo(12), s.asker.ids())
		s.replicas[1].close()
		s.feedLog.trim()
		s.replicas[1] = s.startReplica(1, t.TempDir())
		pass(time.Second)
		remind(12)
		require.Contains(t, s.asker.accounts(), "shard 1 of the mirror: the mirror has a gap")
		spare := s.startReplica(0, t.TempDir()) // It has a gap too, and must not become the builder.
		pass(time.Second)
		spare.rebuild(func(ctx context.Context, f func(string) error) error {
			s.mu.Lock()
			var names []string
			for at := range s.cells {
				if txn.IsProcess(at.Key) {
					names = append(names, "/"+at.Key)
				}
			}
			s.mu.Unlock()
			for _, name := range names {
				require.NoError(t, f(name))
			}
			return s.keys(ctx, f)
		})
		remind(12)
		pass(5 * time.Second)
		ids := spare.ids()
		require.Len(t, slices.Compact(ids), 36)
		require.Subset(t, ids, upTo(36)[24:])
		require.Equal(t, ids, s.asker.ids())
		pass(time.Hour)
		require.Equal(t, "36", s.balance("ann"))
	})
}

func TestAnInterruptedRebuildIsRepeated(t *testing.T) {
	deployShards(t, func(t *testing.T, s *sharded) {
		a, b := s.account(0, 0), s.account(1, 0)
		dying := s.gateway(unchanged)
		_, err := dying.Rebuild(t.Context(), func(context.Context, func(string) error) error {
			dying.stop()
			return nil
		}, func(int64) {})
		require.Error(t, err)
		require.Contains(t, s.asker.asking(a, b)(), "the mirror is being rebuilt")
		pass(5 * time.Minute)
		require.Contains(t, s.asker.asking(a, b)(), "its rebuild was not finished")
		s.asker.rebuild(noKeys)
		require.Equal(t, "[100 100]", s.asker.asking(a, b)())
	})
}

func TestShardsBeginALateFeed(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		s := &sharded{deployment: newDeployment(t), shards: 3}
		for i := range 9 {
			s.open(fmt.Sprint("a", i), i)
		}
		require.NoError(t, s.control.SetShards(t.Context(), s.shards))
		s.startAll()
		require.Contains(t, s.asker.accounts(), "keeps no feed")
		s.replicas[0].rebuild(s.keys)
		require.Equal(t, "9: a0=0 a1=1 a2=2 a3=3 a4=4 a5=5 a6=6 a7=7 a8=8", s.asker.accounts())
	})
}

func TestTheFeedIsKeptForTheSlowestShard(t *testing.T) {
	deployShards(t, func(t *testing.T, s *sharded) {
		a, b := s.account(0, 0), s.account(1, 0)
		transfers := 0
		work := func() {
			for range 8 {
				for range 200 {
					s.append(s.transfer(a, b, 1)...)
					transfers++
				}
				pass(2 * time.Second)
			}
		}
		s.replicas[2].close()
		work()
		require.Zero(t, s.feedLog.oldest())
		s.restart(2)
		for i := 0; s.feedLog.oldest() == 0; i++ {
			require.Less(t, i, 20, "the feed is never trimmed")
			work()
		}
		for shard, r := range s.replicas {
			r.close()
			s.replicas[shard] = s.startReplica(shard, t.TempDir())
		}
		require.Equal(t, fmt.Sprint([]int{100 - transfers, 100 + transfers}), s.asker.asking(a, b)())
	}, func(o *mirror.Options) { o.SnapshotAfter = 1 })
}

func TestErasureReachesAllShards(t *testing.T) {
	deployShards(t, func(t *testing.T, s *sharded) {
		for i := range 20 {
			require.Equal(t, "NotFound", s.call(fmt.Sprint("id-", i), "Account.Deposit", "bob", "[7]"))
		}
		s.open("ann", 1)
		accounts := gatewaytest.Program().Types[0]
		_, err := s.asker.Erase(t.Context(), accounts, "ann")
		require.ErrorContains(t, err, "exists")
		told := make(chan bool, 10)
		s.gateway(func(o *mirror.Options) { o.Erased = func() { told <- true } })
		for _, want := range []int{20, 0} {
			pass(3 * time.Second)
			require.Empty(t, told)
			done, err := s.asker.Erase(t.Context(), accounts, "bob")
			require.NoError(t, err)
			require.Equal(t, want, done.Requests)
			pass(3 * time.Second)
			require.Len(t, told, 1, "a gateway without replicas learns of the erasure")
			<-told
		}
	})
}

func TestTheControlLogHasAStoredForm(t *testing.T) {
	log := newLog()
	for _, record := range [][2]string{
		{"shards 7", `{"shards":3,"version":2}`},
		{"shards 8", `{"shards":4,"version":2}`},
		{"shard 2 leader", `{"leader":"b","version":2}`},
		{"leader", `{"leader":"a","version":1}`},
		{"erasure v1", `{"erasure v1":6,"version":1}`},
		{"shard 1 snapshot", `{"snapshot":{"epoch":5,"key":"k","start":1,"end":2,"size":3,"feed":9,"kept":4,"late v1":true},"version":2}`},
	} {
		_, err := log.Append([]byte(record[0]), []byte(record[1]))
		require.NoError(t, err)
	}
	state, err := feed.NewControl(log).Read(t.Context())
	require.NoError(t, err)
	require.EqualValues(t, 6, state.Erasure)
	require.True(t, state.Of(1).Snapshot.IsLate)
	require.Equal(t, "3 a  b 0 9", fmt.Sprint(state.ShardCount(), " ", state.Leader, " ", state.Of(1).Leader, " ", state.Of(2).Leader, " ", state.Snapshot.Feed, state.Of(1).Snapshot.Feed))
}

func TestQuestionsHaveAStoredForm(t *testing.T) {
	deployShards(t, func(t *testing.T, s *sharded) {
		s.account(1, 0)
		key := `questions v1 [{"asker":"x","number":7,"operation":"query","arguments":{"selections":[{"type":"Account","count":true}],"stores":3},"shards":[1],"deadline":"2100-01-01T00:00:00Z"}]`
		_, err := s.feedLog.Append([]byte(key), nil)
		require.NoError(t, err)
		pass(time.Second)
		require.Len(t, s.replyLog.records, 1)
		record := s.replyLog.records[0]
		require.Equal(t, "x", string(record.Key))
		require.Regexp(t, `^{"version":1,"number":7,"shard":1,"replica":"\w+","attempt":\d+,"epoch":\d+,"hash":"by hand","kind":"done"}\n`+
			`{("position":1,)?"parts":\[{"groups":\[{"count":1,"label":"","place":"","first":"","units":"Ag==","exp":0,"float":0,"hasSum":false}\]}\]}$`, string(record.Value))
	})
}
