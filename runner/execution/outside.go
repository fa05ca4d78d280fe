// This file describes functions that run outside of the program.

package execution

import (
	"cmp"
	"time"
)

// An Outside is a package whose functions processes call outside of the program: payment, mail and the like.
type Outside struct {
	Package  string        // import path
	Timeout  time.Duration // after which the context of a call ends; 0 means 30 seconds
	Parallel int           // number of calls at a time; 0 means 16
	Retries  Retries
	// RetriesOf overrides the fields of Retries for some functions, by their names in the package.
	RetriesOf map[string]Retries
	// Functions returns the functions by their names in the program. It is called for each call, since some are variables.
	Functions func() map[string]any
	// Linked is like Functions for methods of clients and instances of generic functions. An element is called for each attempt, and
	// may panic, as for a client that is nil.
	Linked map[string]func() any
	// Types has a pointer to a variable of each type that the functions may get or return as any, by its name in the program.
	Types  map[string]any
	Errors map[string]error // the error variables of the package, by their names in the program
	// Variables has pointers to the package variables that the functions have in common with the program, by their names there.
	Variables map[string]any
	// ErrorTypes has a zero value of each error type of the packages outside that the program uses, by its name there, such as "ptr bank.Error".
	ErrorTypes map[string]error
	// Anchors has functions that the linker must keep; see ir.Program. They must never be called.
	Anchors []func()
	// FinalTypes has a pointer to a variable of each type that is final if errors.As matches it, or a pointer to it.
	FinalTypes []any
	// FinalPackages has the import paths of further packages whose error types are final.
	FinalPackages []string
	// OnlyExported says that the unexported error types of these packages are not final.
	OnlyExported bool
	// Tested has the names of additional errors that are final because a workflow tests for them. They
	// apply only to calls whose attempts are not limited. The key is the function with which the
	// calling process began. A variable is listed by its name in the program, and a type or constant
	// by its name in ir.Func.Final.
	Tested map[string][]string
	// TestedValues has the variables and constants among the errors in Tested, keyed by the same
	// names.
	TestedValues map[string]error
	// TestedTypes has a pointer to a variable of each type in Tested that the server's source code can
	// name.
	TestedTypes map[string]any
}

// Retries says how often a call that has no outcome is made. A zero field means its default.
type Retries struct {
	Attempts   int           // after which the process gets the last error; by default there is no limit
	Backoff    time.Duration // before the second attempt, default a second; each further delay is twice as long
	MaxBackoff time.Duration // the longest delay; default five minutes, or Backoff if that is longer
}

// Or returns r with its zero fields taken from other.
func (r Retries) Or(other Retries) Retries {
	return Retries{cmp.Or(r.Attempts, other.Attempts), cmp.Or(r.Backoff, other.Backoff), cmp.Or(r.MaxBackoff, other.MaxBackoff)}
}

// After returns the delay after the given number of attempts, which is at least 1. It returns false if no further attempt is made.
func (r Retries) After(attempts int) (delay time.Duration, again bool) {
	delay = cmp.Or(r.Backoff, time.Second)
	longest := cmp.Or(r.MaxBackoff, max(delay, 5*time.Minute))
	for n := 1; n < attempts && delay < longest; n++ {
		delay += min(delay, longest-delay)
	}
	return min(delay, longest), r.Attempts == 0 || attempts < r.Attempts
}
