// This file locks files. A lock ends with the process that holds it.

//go:build unix

package folder

import (
	"os"
	"syscall"
)

// Locks reports whether [Lock] prevents two processes from using the same folder.
const Locks = true

// Lock locks a file until it is closed or the process ends. It returns false if another process holds the lock.
func Lock(f *os.File) bool { return syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB) == nil }
