// This file tests the limits during the initialization of a program.

package runner

import (
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestOnlyTheInitializationIsUnlimited(t *testing.T) {
	method := func(steps int64) {
		own := Called()
		defer own.Release()
		own.Spend(steps)
	}
	Initialize(func(*Thread) {
		method(2 * calledSteps)
		for range 2 * calledSteps / callbackSteps {
			method(callbackSteps)
		}
		var request sync.WaitGroup
		request.Go(func() {
			defer func() { _, _ = TakeStop() }()
			assert.Panics(t, func() { method(callbackSteps + 1) })
		})
		request.Wait()
	})
	assert.Zero(t, takeSpent())

	defer func() { _, _ = TakeStop() }()
	assert.Panics(t, func() { method(callbackSteps + 1) })
}
