// This file tests the stored form of a cursor.

package mirror

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestStoredCursor(t *testing.T) {
	const stored = `{"version":1,"epoch":7,"next":12,"pending":[10],"read":300,"reading":{"address":9}}`
	var c cursor
	require.NoError(t, json.Unmarshal([]byte(stored), &c))
	require.Equal(t, cursor{Version: cursorVersion, Epoch: 7, Next: 12, Pending: []int64{10}, Read: 300, Reading: map[string]int64{"address": 9}}, c)
}
