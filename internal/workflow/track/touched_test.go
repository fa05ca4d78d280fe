// This file tests the record of touched entities.

package track

import (
	"encoding/json"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestTouchedIsBoundedAndMissesNone(t *testing.T) {
	for n, mostWrong := range map[int]int{1: 0, 1023: 0, 1024: 1, 5000: 20} { // of 2,000; a filter with 5,000 keys is wrong for 0.5 %
		var x Track
		for i := range n {
			before := x
			added := x.Touch("User", fmt.Sprint(i))
			require.Equal(t, !added, before.HasTouched(fmt.Sprint("User/", i)), "a copy is independent")
		}
		require.Len(t, x.Touched["User"], min(8*n, 8192))
		for i := range n {
			require.True(t, x.HasTouched(fmt.Sprint("User/", i)))
		}
		wrong := 0
		for i := range 2000 {
			if x.HasTouched(fmt.Sprint("User/x", i)) {
				wrong++
			}
		}
		require.LessOrEqual(t, wrong, mostWrong)
		require.False(t, x.HasTouched("Order/0"))
	}
}

// TestStoredTouched reads version 1. The SHA-256 of "abc" begins with ba78 16bf 8f01 cfea.
func TestStoredTouched(t *testing.T) {
	var x Track
	require.NoError(t, json.Unmarshal([]byte(`{"Touched v1":{"User":"ungWv48Bz+o="}}`), &x))
	x.Touched["Many"] = keySet{0xba78 / 8: 1 << 0, 0x16bf / 8: 1 << 7, 0x8f01 / 8: 1 << 1, 0xcfea / 8: 1 << 2, 8191: 0}
	for entity, want := range map[string]bool{"User": true, "User/abc": true, "User/ab": false, "Many/abc": true, "Many/ab": false, "Order": false, "Order/abc": false} {
		require.Equal(t, want, x.HasTouched(entity), entity)
	}
}
