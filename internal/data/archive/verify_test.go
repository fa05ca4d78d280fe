// This file tests the verification of archives that change while they are read.

package archive

import (
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

// verifyWithout deletes the objects of c that end at the given times, and returns the faults of c.
func verifyWithout(t *testing.T, c *Catalog, times ...Time) []error {
	for _, timeline := range c.Timelines {
		for _, o := range timeline.objects {
			if slices.Contains(times, o.To) {
				require.NoError(t, c.store.Delete(t.Context(), o.Name()))
			}
		}
	}
	var total int64
	faults, err := c.Verify(t.Context(), func(size int64) { total += size })
	require.NoError(t, err)
	require.Equal(t, c.Size, total)
	return faults
}

func TestVerifyTellsExpiredObjectsFromLostOnes(t *testing.T) {
	for name, x := range map[string]struct {
		deleted []Time
		want    string
	}{
		"expired":         {[]Time{10, 11}, `^\[\]$`},
		"in the middle":   {[]Time{10, 11, 16}, `^\[object "\w+/commits-0+6-\*" is missing\]$`},
		"the newest":      {[]Time{17}, `^\[object "\w+/commits-0+7-0+7-17-17-0-0" is missing\]$`},
		"the whole data":  {[]Time{10, 11, 5, 16, 17}, `-17-17-0-0" is missing`},
		"newest, expired": {[]Time{10, 11, 17}, `^\[object "\w+/commits-0+7-0+7-17-17-0-0" is missing\]$`},
	} {
		t.Run(name, func(t *testing.T) {
			s, err := Open(t.TempDir())
			require.NoError(t, err)
			// the step back to the time 5 makes a second base
			plant(t, s, Lineage{}, 1, "", 0, 10, 11, 5, 16, 17)
			c, err := Load(t.Context(), s)
			require.NoError(t, err)
			require.Regexp(t, x.want, fmt.Sprint(verifyWithout(t, c, x.deleted...)))
		})
	}
}

func TestVerifyLetsAnAbandonedHistoryExpire(t *testing.T) {
	s, err := Open(t.TempDir())
	require.NoError(t, err)
	parent := plant(t, s, Lineage{}, 1, "", 0, 10, 20, 30, 40)
	child := plant(t, s, parent, 4, "", 0, 1000, 1010)
	c, err := Load(t.Context(), s)
	require.NoError(t, err)
	require.NoError(t, c.Prune(t.Context(), child.ID(), 2000))
	require.Empty(t, verifyWithout(t, c))
	pruned, err := Load(t.Context(), s)
	require.NoError(t, err)
	require.Len(t, pruned.Heads(Latest), 1)
}

func TestVerifyReadsTheBaseThatReplacesExpiredObjects(t *testing.T) {
	s, err := Open(t.TempDir())
	require.NoError(t, err)
	l := plant(t, s, Lineage{}, 1, "", 0, 10, 20)
	c, err := Load(t.Context(), s)
	require.NoError(t, err)
	later := Object{Timeline: l.ID(), Kind: Base, First: 3, Last: 3, From: 30, To: 30}
	require.NoError(t, s.Put(t.Context(), later.Name(), []byte(format)))
	require.Equal(t, []error{damaged(later)}, verifyWithout(t, c, 10, 20))
}
