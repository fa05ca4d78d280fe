// This file describes functions that run outside of the program.

package execution

import "time"

// An Outside is a package whose functions processes call outside of the program: payment, mail and the like.
type Outside struct {
	Package  string        // import path
	Timeout  time.Duration // after which the context of a call ends; 0 means 30 seconds
	Parallel int           // number of calls at a time; 0 means 16
	// Functions returns the functions by their names in the program. It is called for each call, since some are variables.
	Functions func() map[string]any
	Errors    map[string]error // the error variables of the package, by their names in the program
	// Variables has pointers to the package variables that the functions have in common with the program, by their names there.
	Variables map[string]any
	// ErrorTypes has a zero value of each error type of the packages outside that the program uses, by its name there, such as "ptr bank.Error".
	ErrorTypes map[string]error
}
