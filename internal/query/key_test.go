// This file tests the keys of indexes.

package query

import (
	"encoding/json"
	"math"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/jsonvalue"
)

func appendValue(k []byte, v any) []byte {
	return (&Index{Index: runner.Index{Value: func(v any) any { return v }}}).Append(k, v)
}

// TestIndexedText checks that an index has strings as filters see them: JSON has U+FFFD in place of
// each byte that is not UTF-8.
func TestIndexedText(t *testing.T) {
	for _, text := range []string{"", "a\x00b", "\xff\xfeé", "é\xc3"} {
		b, err := json.Marshal(text)
		require.NoError(t, err)
		var shown string
		require.NoError(t, json.Unmarshal(b, &shown))
		require.Equal(t, appendValue(nil, shown), appendValue(nil, text), "%q", text)
	}
}

// TestIndexedFloatsAndTimes checks that an index has floats and times in order, and as filters see
// them.
func TestIndexedFloatsAndTimes(t *testing.T) {
	for kind, values := range map[jsonvalue.FormKind][]any{
		jsonvalue.Float: {math.NaN(), math.Inf(-1), -2.0, -5e-324, 0.0, 5e-324, 0.1, 2.0, math.Inf(1)},
		jsonvalue.Time:  {time.Time{}, time.Unix(-1, 5), time.Unix(0, 0), time.Unix(0, 1), time.Date(9999, 1, 1, 0, 0, 0, 0, time.UTC)},
	} {
		var before []byte
		for _, v := range values {
			k := appendValue(nil, v)
			require.Less(t, string(before), string(k), "%v", v)
			require.Len(t, k, keyLength(k, kind))
			before = k
		}
	}
	require.Equal(t, appendValue(nil, 0.0), appendValue(nil, math.Copysign(0, -1)))
	require.Equal(t, appendValue(nil, 0.1), appendValue(nil, float32(0.1)))
	for _, offset := range []int{3600, 1172, -1172} {
		at := time.Unix(1000, 7).In(time.FixedZone("", offset))
		shown, err := time.Parse(time.RFC3339Nano, at.Format(time.RFC3339Nano))
		require.NoError(t, err)
		require.Equal(t, appendValue(nil, shown), appendValue(nil, at))
	}
}
