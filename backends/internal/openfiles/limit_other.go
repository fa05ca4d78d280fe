// This file is for systems without a limit on open files.

//go:build !unix

package openfiles

import "math"

// Limit returns how many files and connections the process may have open at once.
func Limit() int { return math.MaxInt32 }
