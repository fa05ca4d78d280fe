package track

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/sample"
)

func TestHistoryKeepsTheLatestSteps(t *testing.T) {
	rnd, x := sample.Rand(t, 1), Track{On: true}
	var all []Step
	for turn := range int64(200) {
		before := x
		had, _ := before.Steps()
		for range 1 + rnd.IntN(1<<rnd.IntN(8)) {
			s := Step{Kind: Kind(rnd.IntN(9)), Time: turn, Call: rnd.Uint64(), Attempts: rnd.IntN(300), At: "a.go:1", Error: strings.Repeat("é", rnd.IntN(100))}
			x.Note(s)
			all = append(all, s)
		}
		x.Commit(time.Unix(0, turn))
		steps, removed := x.Steps()
		require.Equal(t, max(0, len(all)-MaxSteps), removed)
		require.Equal(t, all[removed:], steps)
		steps, _ = before.Steps()
		require.Equal(t, had, steps, "a copy is independent")
	}
	for n := range 200 {
		damaged := Track{History: x.History[:n]}
		steps, _ := damaged.Steps()
		require.Less(t, len(steps), MaxSteps)
	}
}

func TestLongErrorsAreCutBetweenCharacters(t *testing.T) {
	require.Equal(t, strings.Repeat("€", 66)+"…", shortened(strings.Repeat("€", 1000)))
}
