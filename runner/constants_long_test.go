// This file tests that the elements of long lists have the same names as those of short lists.

package runner

import (
	"math"
	"reflect"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestNamesInLongLists(t *testing.T) {
	checkLongList(t, []byte("abca\x00"))
	checkLongList(t, []bool{true, false, true})
	checkLongList(t, []int32{-1, 0, 700, 700, 3})
	checkLongList(t, []float64{0, math.Copysign(0, -1), math.NaN(), -math.NaN(), 5e-324, 1.5})
}

func checkLongList[E any](t *testing.T, pattern []E) {
	t.Helper()
	all := slices.Repeat(pattern, longListFrom)
	head, list := all[1:100], all[1:len(all)-1]
	short := &constants{variables: map[string]any{"v": &head}}
	long := &constants{variables: map[string]any{"v": &list}}
	require.Empty(t, long.of(reflect.TypeFor[E]()).named)

	for i := range head {
		p := reflect.ValueOf(&list[i])
		name := short.name(p)
		require.Equal(t, name, long.name(p))
		require.Same(t, &list[i], long.pointer(name, p.Type()).Interface())
		for _, other := range []string{name + "*", "w" + name[1:], "v[1 1]", name[:len(name)-1] + "000000]"} {
			require.False(t, long.pointer(other, p.Type()).IsValid(), other)
		}
	}
	last := reflect.ValueOf(&list[len(list)-1])
	require.Same(t, last.Interface(), long.pointer(long.name(last), last.Type()).Interface())
	require.Empty(t, long.name(reflect.ValueOf(&all[0])))
	require.Empty(t, long.name(reflect.ValueOf(&all[len(all)-1])))
}
