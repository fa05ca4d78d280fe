// This file tests what pruning keeps.

package archive

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestAPredecessorMayFinishItsBase(t *testing.T) {
	for ago, isKept := range map[time.Duration]bool{0: true, time.Hour: false} {
		s, err := Open(t.TempDir())
		require.NoError(t, err)
		began := Now().Add(-ago)
		predecessor := plant(t, s, Lineage{}, 1, "", 0, began-20, began-10)
		part := Object{Timeline: predecessor.ID(), Kind: Part, First: 3, Last: 3, From: began - 10, To: began - 10}
		require.NoError(t, Write(t.Context(), s, part, nil))
		successor := plant(t, s, predecessor, 4, "", 0, began)
		c, err := Load(t.Context(), s)
		require.NoError(t, err)
		require.NoError(t, c.Prune(t.Context(), successor.ID(), began))
		_, err = s.Get(t.Context(), part.Name())
		require.Equal(t, isKept, err == nil, "the successor has begun %v ago", ago)
	}
}

// After a restore, the writer's trusted time may be earlier than all commits of the history that
// the restore has abandoned. A base with a wrong time in that history must not replace the commits.
func TestAnAbandonedHistoryKeepsCommitsAfterTheTrustedTime(t *testing.T) {
	s, err := Open(t.TempDir())
	require.NoError(t, err)
	root := plant(t, s, Lineage{}, 1, "", 0, 1000)
	abandoned := plant(t, s, root, 3, "", 0, 1010, 1020, 5)
	restored := plant(t, s, root, 3, "", 0, 1030)
	c, err := Load(t.Context(), s)
	require.NoError(t, err)
	require.NoError(t, c.Prune(t.Context(), restored.ID(), 995))

	c, err = Load(t.Context(), s)
	require.NoError(t, err)
	plan, err := c.Plan(1015, abandoned.ID())
	require.NoError(t, err)
	p, err := plan.Replay(t.Context(), func([]byte) error { return nil }, func(int64) {})
	require.NoError(t, err)
	require.Equal(t, Time(1010), p.Time)
}
