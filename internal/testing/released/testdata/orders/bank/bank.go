// Package bank is outside of the program. The scripts say what its functions return.
package bank

import (
	"context"
	"errors"
)

var ErrDeclined = errors.New("declined")

type Receipt struct{ Number int }

func Charge(ctx context.Context, order string, cents int) (Receipt, error) {
	return Receipt{}, errors.New("no connection")
}
