package codegen

import (
	"bytes"
	"maps"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestSecretsComeFromTheThread(t *testing.T) {
	out, err := Generate(load(t, []byte(`ir: sfc/v1
id: example.com/x
name: x
version: 1
types: {source: {interface: [{Read: "func(list u8) (int, error)"}]}}
externs: {"go:crypto/rand.Text": {results: [string]}, "go:crypto/rand.Read": {params: [list u8], results: [int, error]}}
funcs: {F: {params: [{b: list u8}, {r: source}], blocks: {b0: {do: [
  {extern: "go:crypto/rand.Text", into: [_]},
  {extern: "go:crypto/rand.Read", args: [b], into: [_, _]},
  {callface: r, method: Read, args: [b], into: [_, _]}], end: {return: []}}}}}
`), "secrets"), Options{})
	require.NoError(t, err)
	code := string(bytes.Join(slices.Collect(maps.Values(out)), nil))
	for _, call := range []string{"t.RandomText()", "t.Entropy(rand.Reader).Read(b)", "t.Entropy(r).Read(b)"} {
		assert.Contains(t, code, call)
	}
}
