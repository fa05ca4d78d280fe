// This file tests the decoding of some fields of a state.

package runner

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestProjection(t *testing.T) {
	type state struct{ A, B, C, New *int }
	ty := &EntityType{New: func() any { return new(state) }, Dec: func(d *Dec) any {
		v := New[state](d)
		for range d.Map() {
			into := map[string]**int{"A": &v.A, "B": &v.B, "C": &v.C, "Old": &v.New}[d.Field(v)]
			*into = d.pointer(*into, func(p any) { *p.(*int) = int(d.Int()) }).(*int)
		}
		return v
	}}
	// The field C is encoded as a reference to the value of A.
	root := []byte("\xa4" + "aA\xd8\x1c\x01" + "aB\x19\x01\x00" + "aC\xd8\x1d\x00" + "cOld\x03")
	p := &Program{}
	for field, want := range map[string]*state{"A": {A: new(1)}, "B": {B: new(256)}, "C": {C: new(1)}, "New": {New: new(3)}} {
		decode := p.Projection(ty, []string{field})
		require.Equal(t, want, decode(root, nil))
		require.Equal(t, want, decode(root, nil), "with the same buffers")
	}
	both := p.Projection(ty, []string{"A", "C"})(root, nil).(*state)
	require.Same(t, both.A, both.C)
	for n := range root {
		require.Nil(t, p.Projection(ty, []string{"New"})(root[:n], nil))
	}
}
