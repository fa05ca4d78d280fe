// This file tests that appends leave the arrays of package variables alone.

package runner

import (
	"testing"

	"github.com/stretchr/testify/require"
)

type frozenNode struct {
	list   []int
	array  [2]int
	behind [][]int
	keys   map[*[2]int]any
	next   *frozenNode
}

var frozenRoot []*frozenNode // keeps the arrays alive

func TestAppendsLeaveFrozenArrays(t *testing.T) {
	key, boxed, behind := new([2]int), make([]int, 2), make([]int, 2)
	n := &frozenNode{list: make([]int, 0, 2), behind: [][]int{behind}[:0], keys: map[*[2]int]any{key: [1][]int{boxed}}}
	n.next, frozenRoot = n, append(frozenRoot, n)
	Freeze(&frozenRoot)
	for name, s := range map[string][]int{"list": n.list[:1], "array": n.array[:1], "key": key[:1], "boxed": boxed[:1], "behind a length": behind[:1]} {
		one, other := Callback(), Callback()
		a := append(Room(one, s, 1), 1)
		b := append(Room(other, s, 1), 2)
		require.Equal(t, [][]int{{0, 0}, {0, 1}, {0, 2}}, [][]int{s[:2], a, b}, name)

		c := append(Room(one, s[1:], 1), 3)
		require.Equal(t, [][]int{{0, 0}, {0, 3}, {3}}, [][]int{s[:2], a, c}, "%s: a run has one copy", name)

		one.end()
		require.Equal(t, []int{0, 0}, Writable(one, s)[:2], "%s: the next run has another", name)
	}
	own := make([]int, 1, 2)
	require.Same(t, &own[0], &Writable(Callback(), own)[0])
}
