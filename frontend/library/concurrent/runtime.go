// This file declares what the runner does for the package.

// Package concurrent is the Go source of what programs use in place of channels, timers, contexts, and the types of the packages sync,
// sync/atomic and errgroup. It is never linked. Package lower compiles the functions that a program needs, as if they were the program's own.
// So their values are stored like all others, and backends only see ordinary functions and entities.
//
// The goroutines of a process run one at a time, and inside of this package they switch only in park. Nothing here needs a lock.
//
// Stored processes contain frames of the functions that wait, and stored states contain the types. So the body of a function that waits must never
// change, nor whether its callees reach entities, and a type can only gain fields, at its end, whose zero value keeps its meaning.
package concurrent

import (
	"math/rand/v2"
	"strconv"
	"time"
)

// The engine implements the next six functions, as docs/ir.md describes. Their bodies never run.

func detach()                                             {}
func park(blocked *bool, until time.Time)                 { _, _ = blocked, until }
func listen(token string)                                 { _ = token }
func listens(token string) bool                           { return token == "" }
func wake(token string)                                   { _ = token }
func limit(blocked *bool, until time.Time, expired *bool) { _, _, _ = blocked, until, expired }

// A Task is the parameter of the functions that run as goroutines. It gives them a type of their own. Otherwise each call of a func() in the
// program would count as waiting.
type Task struct{}

// Go runs f as a goroutine of the same process.
func Go(f func(Task)) {
	detach()
	f(Task{})
}

// A runtimeError is the value of the panics that Go's runtime raises for channels.
type runtimeError string

func (e runtimeError) Error() string { return string(e) }
func (e runtimeError) RuntimeError() {}

// newID returns a name that nothing else has. The time tells apart requests with the same id, which have the same random numbers.
func newID() string {
	return strconv.FormatUint(rand.Uint64(), 36) + strconv.FormatUint(rand.Uint64()^uint64(time.Now().UnixNano()), 36)
}

// earlier reports whether a is before b. A zero time means never.
func earlier(a, b time.Time) bool { return !a.IsZero() && (b.IsZero() || a.Before(b)) }

// passed reports whether the time t has come. A zero time never does.
func passed(t time.Time) bool { return !t.IsZero() && !t.After(time.Now()) }
