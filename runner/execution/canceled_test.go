// This file checks the stored form of canceled outside calls.

package execution

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestStoredCancellation(t *testing.T) {
	const stored = `{"Goroutines":true,"Calls":[{"Number":1,"Canceled v1":true},{"Number":2,"Canceled v1":true},{"Number":3}],"Patient":true,"GivenUp":[2]}`
	var p Process
	require.NoError(t, json.Unmarshal([]byte(stored), &p))
	require.Equal(t, []Call{{Number: 1, Canceled: true}, {Number: 2, Canceled: true}, {Number: 3}}, p.Calls)
	require.Equal(t, map[uint64]bool{1: true, 3: true}, p.held())
	p.Patient = false
	require.Empty(t, p.held(), "the scheduler of an earlier release never lets a call go")
}
