package track

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/testing/sample"
)

func TestHistoryKeepsTheLatestSteps(t *testing.T) {
	rnd, x := sample.Rand(t, 1), Track{On: true}
	var all []Step
	for turn := range int64(200) {
		before := x
		had, _ := before.Steps()
		for range 1 + rnd.IntN(1<<rnd.IntN(8)) {
			s := Step{Kind: Wait, Time: turn, Call: rnd.Uint64(), Attempts: rnd.IntN(300), At: "a.go:1", Error: strings.Repeat("é", 1+rnd.IntN(99))}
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

func TestFanOutKeepsRareSteps(t *testing.T) {
	x := Track{On: true}
	x.Note(Step{Kind: Transaction, At: "a.go:1"})
	for call := range uint64(200) {
		x.Note(Step{Kind: Outside, At: "a.go:2", Function: "f", Call: call})
	}
	x.Commit(time.Unix(0, 1))
	for call := range uint64(200) {
		x.Note(Step{Kind: Answered, Function: "f", Call: call, Error: map[uint64]string{7: "refused"}[call]})
		x.Commit(time.Unix(0, 2))
	}
	steps, removed := x.Steps()
	require.Equal(t, 401-MaxSteps, removed)
	require.Equal(t, Step{Kind: Transaction, Time: 1, At: "a.go:1"}, steps[0])
	require.Contains(t, steps, Step{Kind: Answered, Time: 2, At: "a.go:2", Function: "f", Call: 7, Error: "refused"})
	require.Equal(t, Step{Kind: Answered, Time: 2, Since: 1, At: "a.go:2", Function: "f", Call: 199}, steps[MaxSteps-1])
}
