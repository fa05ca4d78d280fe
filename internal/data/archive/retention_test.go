// This file tests what pruning keeps.

package archive

import (
	"io/fs"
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

// A mirror keeps the commits from the future of another mirror. The archive stays bounded all the
// same, because the other mirror deletes those commits itself.
func TestOnlyItsOwnMirrorPrunesACommitFromTheFuture(t *testing.T) {
	s, err := Open(t.TempDir())
	require.NoError(t, err)
	wrong := plant(t, s, Lineage{}, 1, "cluster", 1, 1000, 9000, 1010, 1190)
	other := plant(t, s, Lineage{}, 1, "cluster", 1, 1001, 1191)
	future := Object{Timeline: wrong.ID(), Kind: Commits, First: 3, Last: 3, From: 9000, To: 9000, Offset: 1}
	prune := func(writer Lineage) {
		c, err := Load(t.Context(), s)
		require.NoError(t, err)
		require.NoError(t, c.Prune(t.Context(), writer.ID(), 1200))
	}

	prune(other)
	_, err = s.Get(t.Context(), future.Name())
	require.NoError(t, err)

	prune(wrong)
	_, err = s.Get(t.Context(), future.Name())
	require.ErrorIs(t, err, fs.ErrNotExist)

	c, err := Load(t.Context(), s)
	require.NoError(t, err)
	plan, err := c.Plan(1100, wrong.ID()) // the beginning of the retention
	require.NoError(t, err)
	p, err := plan.Replay(t.Context(), func([]byte) error { return nil }, func(int64) {})
	require.NoError(t, err)
	require.Equal(t, Time(1010), p.Time)
}
