// Package bank is outside of the program. The scripts say what its functions return.
package bank

import (
	"context"
	"errors"
)

func Rate(ctx context.Context, currency string) (int, error) { return 0, errors.New("no connection") }
func Audit(ctx context.Context) error                        { return errors.New("no connection") }
