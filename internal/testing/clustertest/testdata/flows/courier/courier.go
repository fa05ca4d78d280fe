// Package courier runs outside of the program.
package courier

import (
	"context"
	"errors"
	"os"
	"sync/atomic"
	"time"
)

var hanging, running, most atomic.Int64

// Ask hangs or fails for the couriers of these names. Others answer when the file exists that is their name.
func Ask(ctx context.Context, courier string) (string, error) {
	switch courier {
	case "hanging":
		hanging.Add(1)
		defer hanging.Add(-1)
		<-ctx.Done()
		return "", ctx.Err()
	case "down":
		return "", errors.New("connection refused")
	}
	for ctx.Err() == nil {
		if text, err := os.ReadFile(courier); err == nil {
			return string(text), nil
		}
		time.Sleep(10 * time.Millisecond)
	}
	return "", ctx.Err()
}

// Hanging returns the number of calls that hang.
func Hanging() int { return int(hanging.Load()) }

// Weigh returns its argument, and the largest number of calls that have run at a time.
func Weigh(n int) (int, int) {
	defer running.Add(-1)
	for now := running.Add(1); now > most.Load(); {
		most.Store(now)
	}
	time.Sleep(time.Millisecond)
	return n, int(most.Load())
}

// Explode kills the program.
func Explode() {
	go panic("boom")
	select {}
}
