// This file tests that a signal ends a command while the compiler works.

package main

import (
	"context"
	"errors"
	"testing"

	"github.com/stateful-entities/sfc/frontend"
)

func TestInterruptDoesNotWaitForTheCompiler(t *testing.T) {
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	stall := func(map[string][]string) {
		interrupt()
		<-t.Context().Done()
	}
	_, err := compileUntil(ctx, frontend.Options{Dir: "../../examples/bank", Listed: stall})
	if !errors.Is(err, context.Canceled) {
		t.Errorf("got %v, want %v", err, context.Canceled)
	}
}
