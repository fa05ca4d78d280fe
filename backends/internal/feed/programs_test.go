// This file tests the format of the programs in the control log.

package feed

import (
	"bytes"
	"fmt"
	"os"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestStoredPrograms(t *testing.T) {
	sample, err := os.ReadFile("testdata/programs-v1.jsonl")
	require.NoError(t, err)
	log := &compacted{}
	for record := range bytes.Lines(sample) {
		_, err := log.Append(record, record)
		require.NoError(t, err)
	}
	c := NewControl(log)
	require.NoError(t, c.SetProgram(t.Context(), Program{Number: 3, Hash: "d", Version: 4}, []byte(`"fourth"`)))
	var got []string
	for _, p := range c.Last().Programs() {
		text, err := p.IR()
		require.NoError(t, err)
		got = append(got, fmt.Sprintf("%d %s %d %s", p.Number, p.Hash, p.Version, text))
	}
	require.Equal(t, []string{`0 a 1 "first"`, `2 c 3 "third"`, `3 d 4 "fourth"`}, got)

	require.True(t, c.Last().Follows("next", 5))
	require.True(t, c.Last().Follows("d", 4))
	require.False(t, c.Last().Follows("d", 1), "the same source, compiled without the previous version")
	require.False(t, c.Last().Follows("c", 3), "an old executable")
	require.False(t, c.Last().Follows("unrelated", 4))
	require.True(t, new(State).Follows("first", 0))
}
