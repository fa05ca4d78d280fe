// This file reads the processor time on Unix.

//go:build unix

package isolate

import (
	"syscall"
	"time"
)

// processorTime returns the time for which the threads of this process have run.
func processorTime() time.Duration {
	var usage syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &usage) // it only fails for invalid arguments
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}
