// This file tests the analysis of copies for values in signals.

package frontend

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// The moves between the records of a signal have no place in the source, so only the send and the receive may be reported.
func TestCopiesWithinSignalsAreNotReported(t *testing.T) {
	t.Parallel()
	r, err := newTestModule(t, map[string]string{"p/p.go": `package p

type item struct{ n int }

//sfc:entity
type A struct {
	id string
	c  chan *item
}

func NewA(id string) *A  { return &A{id: id, c: make(chan *item, 100)} }
func (a *A) Key() string { return a.id }

func (a *A) Push(n int) {
	for i := range n {
		a.c <- &item{i}
	}
}

// Sum writes to values that have moved between the records of the signal.
func (a *A) Sum() (sum int) {
	for {
		select {
		case x := <-a.c:
			x.n++
			sum += x.n
		default:
			return sum
		}
	}
}
`}).result(t, "p")
	require.NoError(t, err)
	var lines []int
	for _, d := range r.Warnings {
		require.Equal(t, "SF1401", d.Code)
		lines = append(lines, d.Pos.Line)
	}
	require.Equal(t, []int{16, 23}, lines)
}
