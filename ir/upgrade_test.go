// This file tests what Decode makes of the text of earlier releases. Package
// internal/testing/released runs programs that they have written.

package ir

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func decodeFormer(t *testing.T, text string) *Program {
	p, err := Decode([]byte("ir: sfc/v1\nid: example.com/p\nname: p\nversion: 1\n"+text), "p.yaml")
	require.NoError(t, err)
	return p
}

func TestFormerCosts(t *testing.T) {
	for former, want := range map[string]string{
		"len(0)*log(0)+log(0)*flat(0)/512": "len(0)*16/8+16*size(0)/512",
		"len(1)/8+deep(0)/4+pad(1)+8":      "len(1)/8+size(0)/4+pad(1)+8",
		"sum(0)+2*move(0)":                 "size(0)+2*len(0)/1024",
		"3*slots(2)+32*result":             "3*len(2)/16+32*result/8",
		"len(0)/4+8*result":                "len(0)/4+8*result", // the present notation
		"deep(9)+deep(0)/x":                "deep(9)+deep(0)/x", // left for the generator to report
	} {
		p := decodeFormer(t, fmt.Sprintf("externs: {go:f: {params: [list int, string, map int int], results: [list int], steps: %q}}", former))
		assert.Equal(t, want, p.Externs[0].Steps)
		assert.Empty(t, p.Externs[0].Bytes)
	}
}

func TestFormerUnexportedMethods(t *testing.T) {
	p := decodeFormer(t, `
types:
  Own: {interface: [{m: {package: example.com/p, type: func()}}]}
  q.Sealed: {package: example.com/q, interface: [{m: {package: example.com/q, type: func()}}, {n: {package: example.com/p, type: func()}}]}
  q.T: {package: example.com/q, empty: struct, methods: {m: q.T.m}}
funcs:
  q.T.m: {params: [{t: q.T}], blocks: {b0: {end: {return: []}}}}
  f: {params: [{s: q.Sealed}, {o: Own}], blocks: {b0: {do: [{callface: s, method: m}, {callface: o, method: m}], end: {return: []}}}}
`)
	require.NoError(t, Verify(p))
	calls := p.Func("f").Blocks[0].Do
	assert.Equal(t, "q.m", calls[0].(*CallInterface).Method)
	assert.Equal(t, "m", calls[1].(*CallInterface).Method)
	assert.Equal(t, "q.m", p.Type("q.T").Methods[0].Name)
	assert.False(t, Implements(p, NamedType("q.T"), NamedType("Own")))
}

func TestFormerFacts(t *testing.T) {
	p := decodeFormer(t, `
types: {E: {struct: [{name: string}, {all: list int}]}}
entities: {E: {key: E.Key, rank: 1}}
edges: [{from: E, to: E, method: Sort}]
externs: {go:sort.Ints: {params: [list int], effects: p0}, go:sort.IntsAreSorted: {params: [list int]}}
funcs:
  E.Key: {entity: E, self: e, results: [string], blocks: {b0: {end: {return: [{field: [e, name]}]}}}}
  E.Sort: {entity: E, self: e, effects: reads, blocks: {b0: {do: [{extern: go:sort.Ints, args: [{field: [e, all]}]}], end: {return: []}}}}
  E.Look: {entity: E, self: e, recursive: true, effects: reads, blocks: {b0: {do: [{extern: go:sort.IntsAreSorted, args: [{field: [e, all]}]}], end: {return: []}}}}
`)
	require.NoError(t, Verify(p))
	assert.Equal(t, Writes, p.Func("E.Sort").Effects)
	assert.Equal(t, Reads, p.Func("E.Look").Effects)
	assert.False(t, p.Func("E.Look").Recursive)
	assert.Empty(t, p.Edges)
}
