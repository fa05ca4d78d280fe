// This file has the outside functions of the cases.

package sdk

import (
	"context"
	"errors"
	"net"
)

var failed bool

func FailOnce() error {
	if failed {
		return nil
	}
	failed = true
	return errors.New("connection reset")
}

func HasDeadline(ctx context.Context) bool {
	_, ok := ctx.Deadline()
	return ok
}

func Dial() error { return &net.DNSError{IsTimeout: true} }

func Open() any { return make(chan int) }

type Grams int

func HasWeight(v any) bool {
	_, ok := v.(interface{ Weight() Grams })
	return ok
}
