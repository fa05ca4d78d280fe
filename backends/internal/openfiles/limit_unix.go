// This file asks the system how many files the process may have open.

//go:build unix

// Package openfiles returns the limit on open files, so that the parts of a process that need many can share them.
package openfiles

import (
	"math"
	"syscall"
)

// Limit returns how many files and connections the process may have open at once.
func Limit() int {
	var l syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &l); err != nil {
		return usual
	}
	return int(min(uint64(l.Cur), math.MaxInt32))
}

// usual is the limit if the system does not report one. Most systems allow at least this many.
const usual = 1024
