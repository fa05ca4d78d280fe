// This file tests that a state file keeps all bytes, and that its reader notices damage.

package transform

import (
	"bytes"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// readAll returns the contents of a state file.
func readAll(file []byte) (h header, all []part, err error) {
	h, parts, err := readStateFile(bytes.NewReader(file))
	if err != nil {
		return h, nil, err
	}
	for p, err := range parts {
		if err != nil {
			return h, nil, err
		}
		all = append(all, p)
	}
	return h, all, nil
}

func TestGroupsKeepAllBytes(t *testing.T) {
	const group, key = "\x00\xff", "\xff/\r\n"
	want := newMemory()
	want.sequence = 9
	want.values["T/"+key], want.values[idPrefix+"a/b"] = []byte{0, 0xfe}, []byte("record")
	want.last["T/"+key] = Change{Type: "T", Key: key, Sequence: 8, Time: time.Unix(-5, 1).UTC(), ID: "a/b"}
	var encoded [][]byte
	want.save(group, func(p []byte) { encoded = append(encoded, p) })
	var file bytes.Buffer
	require.NoError(t, writeStateFile(&file, header{}, func(p *[]byte) bool {
		if len(encoded) == 0 {
			return false
		}
		*p, encoded = encoded[0], encoded[1:]
		return true
	}))
	_, parts, err := readAll(file.Bytes())
	require.NoError(t, err)
	require.Len(t, parts, 1)
	require.Equal(t, group, parts[0].Group)
	got := newMemory()
	require.NoError(t, got.load(encode(parts[0])))
	require.Equal(t, want, got)
}

func TestDamagedStateFiles(t *testing.T) {
	file, err := os.ReadFile("testdata/states-v1.bin")
	require.NoError(t, err)
	wantHeader, want, err := readAll(file)
	require.NoError(t, err)
	for n := 1; n < len(file); n++ {
		_, _, err := readAll(file[:n])
		require.ErrorContains(t, err, "truncated", "%d bytes", n)

		flipped := slices.Clone(file)
		flipped[n] ^= 1 << (n % 8)
		// A flipped bit may go unnoticed in a gzip field that does not affect the contents.
		if h, got, err := readAll(flipped); err == nil {
			require.Equal(t, []any{wantHeader, want}, []any{h, got}, "byte %d", n)
		}
	}
	for want, text := range map[string][]byte{
		"is empty":               nil,
		"files cannot be joined": slices.Concat(file, file),
		`format "sfc-states/v2"`: bytes.Replace(file, []byte("/v1"), []byte("/v2"), 1),
		"is no state file":       []byte(`{"type":"Wallet","key":"chess/ann","state":{}}` + "\n"),
	} {
		_, _, err := readAll(text)
		require.ErrorContains(t, err, want)
	}
}
