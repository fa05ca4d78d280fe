// This file lets a gateway serve many requests on one goroutine.

package execution

import "context"

// A Queuer is an [Executor] that responds to requests in the order in which they were enqueued, except for those that take long or wait for
// one that does.
type Queuer interface {
	// CanEnqueue reports whether Enqueue is a substitute for x.Call, and is not likely to block. It returns false if x only embeds the
	// Queuer, because x may have a Call of its own.
	CanEnqueue(x Executor) bool
	// Enqueue is like Call, but does not wait. It returns nil and the response if it refuses the request at once.
	Enqueue(r Request) (Queued, Response)
}

// Queued is a request in a [Queuer].
type Queued interface {
	// Ready reports whether the response has arrived.
	Ready() bool
	// Wait returns what Call would return for ctx. It must be called once.
	Wait(ctx context.Context) Response
}
