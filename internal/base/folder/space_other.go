// This file is for systems on which the free space is not known.

//go:build !(linux || darwin || freebsd)

package folder

import "math"

// Free returns the largest number: on this system, the free space of disks is not known.
func Free(string) (int64, error) { return math.MaxInt64, nil }
