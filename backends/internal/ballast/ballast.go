// This file keeps the garbage collector from running all the time in a server with little state.

// Package ballast lowers the rate of garbage collections.
package ballast

import "os"

// New returns memory that a server keeps but never touches, so the operating system does not back it. The collector counts it as live, and
// lets that much more garbage accumulate. It returns nil if the operator has tuned the collector.
func New() []byte {
	if os.Getenv("GOGC") != "" || os.Getenv("GOMEMLIMIT") != "" {
		return nil
	}
	return make([]byte, 32<<20)
}
