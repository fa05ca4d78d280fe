// This file reads the processor time on Windows.

package isolate

import (
	"syscall"
	"time"
)

// processorTime returns the time for which the threads of this process have run.
func processorTime() time.Duration {
	var created, exited, kernel, user syscall.Filetime
	self, _ := syscall.GetCurrentProcess() // neither call fails for the current process
	_ = syscall.GetProcessTimes(self, &created, &exited, &kernel, &user)
	duration := func(t syscall.Filetime) time.Duration {
		return (time.Duration(t.HighDateTime)<<32 + time.Duration(t.LowDateTime)) * 100
	}
	return duration(kernel) + duration(user)
}
