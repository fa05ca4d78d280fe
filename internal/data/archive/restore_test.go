// This file tests plans for archives whose times mislead.

package archive

import (
	"encoding/json"
	"errors"
	"testing"

	"github.com/stretchr/testify/require"
)

// plant writes a timeline with a commit at each time, and a base for the first one and after each step back.
func plant(t *testing.T, s Store, parent Lineage, first uint64, source string, offset uint64, times ...Time) Lineage {
	h := Header{Lineage: parent.Fork(Branch{First: first, Began: times[0]}), Retention: 100, Source: source}
	text, err := json.Marshal(h)
	require.NoError(t, errors.Join(err, Write(t.Context(), s, Object{Timeline: h.ID(), Kind: Start}, text)))
	for i, at := range times {
		kind := Commits
		if i == 0 || at < times[i-1] {
			kind, first = Base, first+1
		}
		o := Object{Timeline: h.ID(), Kind: kind, First: first, Last: first, From: at, To: at, Offset: offset}
		require.NoError(t, Write(t.Context(), s, o, AppendRecord(nil, Point{h.ID(), first, at, offset}, nil)))
		first++
	}
	return h.Lineage
}

func reached(t *testing.T, s Store, at Time) Time {
	c, err := Load(t.Context(), s)
	require.NoError(t, err)
	plan, err := c.Plan(at, 0)
	require.NoError(t, err)
	p, err := plan.Replay(t.Context(), func([]byte) error { return nil }, func(int64) {})
	require.NoError(t, err)
	return p.Time
}

func TestWrongClocks(t *testing.T) {
	for name, timelines := range map[string][][]Time{
		"a commit in the future": {{1010, 1020, 9000, 1030, 1040}},
		"a base in the past":     {{1010, 1020, 5, 1030, 1040}},
		"a start in the future":  {{1010, 1020}, {9000}, {1030, 1040}},
		"a start in the past":    {{1010, 1020}, {5}, {1030, 1040}},
	} {
		t.Run(name, func(t *testing.T) {
			s, _ := Open(t.TempDir())
			var l Lineage
			for i, times := range timelines {
				l = plant(t, s, l, uint64(1+10*i), "", 0, times...)
			}
			c, err := Load(t.Context(), s)
			require.NoError(t, errors.Join(err, c.Prune(t.Context(), l.ID(), 1050)))
			for at, want := range map[Time]Time{1015: 1010, 1020: 1020, 1035: 1030, 1050: 1040, Latest: 1040} {
				require.Equal(t, want, reached(t, s, at))
			}
		})
	}
}

func TestAStalledMirrorIsNotRestored(t *testing.T) {
	s, _ := Open(t.TempDir())
	plant(t, s, Lineage{}, 1, "cluster", 7, 10, 40, 60)
	plant(t, s, Lineage{}, 1, "cluster", 8, 20, 30)
	require.Equal(t, []Time{10, 30, 30}, []Time{reached(t, s, 15), reached(t, s, 50), reached(t, s, Latest)})
}
