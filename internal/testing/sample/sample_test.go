package sample

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestOf(t *testing.T) {
	cases := []int{1, 2, 3, 4, 5, 6, 7, 8}
	t.Setenv("SFC_ALL", "")
	t.Setenv("SFC_SEED", "")
	part := Of(t, cases, 3)
	assert.Len(t, part, 3)
	assert.True(t, slices.IsSorted(part))
	assert.Len(t, slices.Compact(part), 3)
	assert.Equal(t, cases, Of(t, cases, 8))
	t.Setenv("SFC_SEED", "7")
	assert.Equal(t, Of(t, cases, 3), Of(t, cases, 3), "one seed, one choice")
	t.Setenv("SFC_ALL", "1")
	assert.Equal(t, cases, Of(t, cases, 3))
}

func TestRun(t *testing.T) {
	var ran []string
	tests := map[string]func(*testing.T){
		"one": func(*testing.T) { ran = append(ran, "one") },
		"two": func(*testing.T) { ran = append(ran, "two") },
	}
	t.Setenv("SFC_ALL", "")
	Run(t, tests, 1)
	assert.Len(t, ran, 1)
	ran = nil
	t.Setenv("SFC_ALL", "1")
	Run(t, tests, 1)
	assert.Equal(t, []string{"one", "two"}, ran)
}

func TestSeed(t *testing.T) {
	t.Setenv("SFC_SEED", "")
	assert.EqualValues(t, 1, Seed(t))
	first := Rand(t, 0).Uint64()
	assert.Equal(t, first, Rand(t, 0).Uint64())
	assert.NotEqual(t, first, Rand(t, 1).Uint64())
	t.Setenv("SFC_SEED", "7")
	assert.EqualValues(t, 7, Seed(t))
	assert.NotEqual(t, first, Rand(t, 0).Uint64())
}

func TestHas(t *testing.T) {
	t.Setenv("SFC_WITH", "")
	assert.False(t, Has(t, Node))
	t.Setenv("SFC_WITH", "browser, node")
	assert.True(t, Has(t, Node))
	assert.False(t, Has(t, Engines))
}

func TestSwitches(t *testing.T) {
	for value, want := range map[string]bool{"": false, "0": false, "false": false, "1": true} {
		t.Setenv("SFC_UPDATE", value)
		assert.Equal(t, want, Update(), value)
	}
	t.Setenv("SFC_UPDATE", "no")
	assert.PanicsWithValue(t, `SFC_UPDATE is "no": want 1 or 0`, func() { Update() })
}

func TestSome(t *testing.T) {
	t.Setenv("SFC_ALL", "")
	assert.Equal(t, []int{1}, Some([]int{1}, 2, 3))
	t.Setenv("SFC_ALL", "1")
	assert.Equal(t, []int{1, 2, 3}, Some([]int{1}, 2, 3))
}
