// This file tests how keys are found in savepoints. Package internal/testing/clustertest tests the
// same with a savepoint that Flink has written.

package server

import (
	"bytes"
	"encoding/binary"
	"slices"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/testing/sample"
	"github.com/stateful-entities/sfc/runner"
)

// entry returns an entry of a savepoint, with a key group of the given length.
func entry(group int, key string, value []byte) []byte {
	units := utf16.Encode([]rune(key))
	k := binary.AppendUvarint(bytes.Repeat([]byte{0x85}, group), uint64(len(units)+1))
	for _, u := range units {
		k = binary.AppendUvarint(k, uint64(u))
	}
	return slices.Concat(binary.BigEndian.AppendUint32(nil, uint32(len(k)+1)), k, []byte{0}, binary.BigEndian.AppendUint32(nil, uint32(len(value))), value)
}

func TestScanKeys(t *testing.T) {
	rnd := sample.Rand(t, 0)
	letters := []rune("a/\x00\x02é€𝄞")
	for _, group := range []int{1, 2} {
		var file []byte
		keys := []string{"a", strings.Repeat("x", runner.MaxKey)}
		for range 3000 { // they span several buffers
			key := make([]rune, 1+rnd.IntN(200))
			for i := range key {
				key[i] = letters[rnd.IntN(len(letters))]
			}
			keys = append(keys, string(key))
		}
		for _, key := range keys {
			file = append(file, entry(group, key, make([]byte, rnd.IntN(1000)))...)
		}
		found := map[string]bool{}
		require.NoError(t, scanKeys(bytes.NewReader(file), func(key string) error { found[key] = true; return nil }))
		for _, key := range keys {
			require.True(t, found[key], "%q", key)
		}
	}
}
