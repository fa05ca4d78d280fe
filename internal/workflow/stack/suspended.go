// This file describes the decoded goroutines of a process. Package runner imports this one, so its types appear here as any.

package stack

import (
	"reflect"
	"time"
)

// A Suspended is a goroutine with the values of its variables.
type Suspended struct {
	Main    bool
	Frames  []any     // each a runner.Frame, outermost first
	Outside any       // the frame of the call for which it waits, or nil
	Call    uint64    // the number of that call
	Until   time.Time // when it goes on at the latest; zero if it has no deadline, or the process has no other goroutines
}

// Decode returns the goroutines of a process of a *runner.Program. Package runner sets it, so that it need not export the function.
var Decode func(program any, stored []byte) ([]Suspended, error)

// Fields returns the struct with the variables of a runner.Frame. Package runner sets it.
var Fields func(frame any) reflect.Value
