// This file tests which replicas a rebuild chooses as builders. The choice matters, because the
// other replicas load the builder's snapshot, and so lose their own request ids.

package mirror_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/internal/cluster/mirror"
	"github.com/stateful-entities/sfc/backends/internal/feed"
)

// record makes n requests whose ids begin with prefix, and belong to shard 0.
func (s *sharded) record(prefix string, n int) {
	for i := range n {
		require.Equal(s.t, "null", s.call(s.key(prefix, 0, i), "Account.Deposit", "ann", "[1]"))
	}
	pass(5 * time.Second)
}

// entityKeys is like keys, but omits request ids, as an engine does whose answers have expired.
func (s *sharded) entityKeys(ctx context.Context, f func(string) error) error {
	return s.keys(ctx, func(name string) error {
		if name[0] == '/' {
			return nil
		}
		return f(name)
	})
}

// checkOldIDs rebuilds the mirror through the gateway asked, and checks that replica then has want
// request ids that begin with "old".
func (s *sharded) checkOldIDs(asked, replica *member, want int) {
	asked.rebuild(s.entityKeys)
	pass(10 * time.Second)
	for _, x := range contents(s.t, replica) {
		if strings.HasPrefix(x, "old") {
			want--
		}
	}
	require.Zero(s.t, want)
}

// startLate starts a gateway whose replies come after those of the others.
func (s *sharded) startLate(dir string, shards ...int) *member {
	return s.gateway(func(o *mirror.Options) { o.Dir, o.Feed = dir, lateLog{o.Feed} }, shards...)
}

func TestARebuildPrefersTheReplicaWithTheHistory(t *testing.T) {
	for i := range 16 {
		shards, isOutrun, restarts, isInterrupted := 1+i%2*2, i&2 != 0, i&4 != 0, i&8 != 0
		t.Run(fmt.Sprintf("shards=%d,outrun=%t,restarts=%t,interrupted=%t", shards, isOutrun, restarts, isInterrupted), func(t *testing.T) {
			inBubble(t, func(t *testing.T) {
				s := newSharded(t, shards)
				s.startAll()
				s.open("ann", 0)
				s.record("old", 4)
				s.replicas[0].close()
				var kept *member
				if isOutrun || isInterrupted { // Then the replica with the history gets a gap too.
					s.deposit("ann", 1)
				} else {
					kept = s.startLate(s.replicas[0].dir, 0)
				}
				pass(5 * time.Second)
				s.feedLog.trim()
				empty := s.startReplica(0, t.TempDir())
				pass(5 * time.Second)
				s.record("new", 8)
				if isInterrupted {
					_, err := s.asker.Rebuild(t.Context(), func(context.Context, func(string) error) error { return errors.New("stop") }, func(int64) {})
					require.Error(t, err)
				}
				if restarts {
					empty.close()
					s.startReplica(0, empty.dir)
				}
				if kept == nil {
					kept = s.startLate(s.replicas[0].dir, 0)
				}
				pass(5 * time.Second)
				s.checkOldIDs(s.asker, kept, 4)
			})
		})
	}
}

func TestAFeedThatIsTurnedOnAgainKeepsTheHistory(t *testing.T) {
	for _, beginsLate := range []bool{false, true} {
		for _, emptyShards := range [][]int{{0}, {0, 1}} {
			inBubble(t, func(t *testing.T) {
				s, dir := &sharded{deployment: newDeployment(t), shards: 2}, t.TempDir()
				require.NoError(t, s.control.SetShards(t.Context(), 2))
				pass(time.Millisecond)
				if !beginsLate {
					require.NoError(t, s.control.Begin(t.Context()))
				}
				kept := s.startLate(dir, 0, 1)
				s.open("ann", 0)
				if beginsLate {
					kept.rebuild(s.entityKeys)
				}
				s.record("old", 4)
				kept.leave()
				kept.stop()
				require.NoError(t, s.control.SetEpoch(t.Context(), feed.Off))
				kept = s.startLate(dir, 0, 1)
				empty := s.gateway(unchanged, emptyShards...)
				pass(5 * time.Second)
				s.checkOldIDs(empty, kept, 4)
			})
		}
	}
}

func TestARebuildDoesNotPassOverALeaderThatLags(t *testing.T) {
	deployShards(t, func(t *testing.T, s *sharded) {
		s.open("ann", 0)
		s.record("old", 4)
		s.feedLog.trim()
		s.startReplica(0, t.TempDir())
		pass(2 * time.Second)
		s.hold(0)
		_, err := s.asker.Rebuild(t.Context(), s.entityKeys, func(int64) {})
		require.ErrorContains(t, err, "see its metric sfc_mirror_lag")
		time.AfterFunc(20*time.Second, s.replicas[0].release)
		s.checkOldIDs(s.asker, s.replicas[0].member, 4)
	})
}

func TestARebuildChoosesAgainIfAVolunteerHasStopped(t *testing.T) {
	deployShards(t, func(t *testing.T, s *sharded) {
		s.open("ann", 1)
		pass(5 * time.Second)
		s.replicas[1].close()
		done := inBackground(func() string {
			_, err := s.asker.Rebuild(t.Context(), s.entityKeys, func(int64) {})
			return fmt.Sprint(err)
		})
		pass(time.Second)
		s.restart(0)
		pass(3 * time.Second)
		s.replicas[1] = s.startReplica(1, s.replicas[1].dir)
		pass(20 * time.Second)
		require.Contains(t, s.asker.accounts(), "ann=1", "no shard has begun")
		require.Equal(t, "<nil>", done())
		require.Contains(t, s.asker.accounts(), "ann=1")
	})
}

func TestASnapshotWithoutTheHistoryReplacesNoFolder(t *testing.T) {
	deployShards(t, func(t *testing.T, s *sharded) {
		s.open("ann", 0)
		s.record("old", 4)
		s.replicas[0].close()
		s.deposit("ann", 1)
		pass(5 * time.Second)
		s.feedLog.trim()
		s.gateway(func(o *mirror.Options) { o.SnapshotAfter = 1 }, 0)
		pass(5 * time.Second)
		s.record("new", 8)
		kept := s.startReplica(0, s.replicas[0].dir)
		pass(5 * time.Second)
		s.checkOldIDs(s.asker, kept.member, 4)
	})
}
