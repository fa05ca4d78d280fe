// Package selecting has a workflow that waits in a loop over a query.
package selecting

import (
	"context"
	"time"

	"github.com/stateful-entities/sfc"
)

//sfc:entity
type Seat struct {
	N   int
	Row int
}

func newSeat(n int) *Seat { return &Seat{n, n} }
func (s *Seat) Key() int  { return s.N }

func Fill() {
	for n := range 300 {
		newSeat(n)
	}
}

//sfc:process
func Count(ctx context.Context, hours int) (n int, err error) {
	for seat, err := range sfc.Select[Seat](ctx, "Row >= first", sfc.Args{"first": 10}) {
		if err != nil {
			return n, err
		}
		if seat.Key() == 100 {
			time.Sleep(time.Duration(hours) * time.Hour)
		}
		n++
	}
	return n, nil
}

// MIGRATION
