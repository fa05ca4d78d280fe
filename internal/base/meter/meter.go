// Package meter lets a store supervise the transactions that run on it, and stop them.
package meter

import "io"

// A Meter counts down what transactions and the process that makes them use. It belongs to the goroutine that runs them.
// Unless it stops a request, it changes nothing that the request can observe, including its limits.
type Meter struct {
	// Steps and Bytes are what may be used until Refill is called. Work is charged in advance, so they are then negative
	// by as much as is about to be used beyond them.
	Steps, Bytes int64
	// Clock is set once the outcome depends on the time of the request.
	Clock bool
	// Refill reports whether the request may continue, and then raises Steps and Bytes. Otherwise the request stops with the code Conflict.
	Refill func() bool
	// Rerun, if not nil, discards the running turn of a process, which then runs again on a store without a meter.
	Rerun func()
}

// A Repeater is a runner.Store on which a request may be discarded and run again.
type Repeater interface {
	// Entropy replaces crypto/rand.Reader. It gives each run of the request the same secret bytes.
	Entropy() io.Reader
}

// A Store is a runner.Store whose transactions are metered.
type Store interface {
	Meter() *Meter
}
