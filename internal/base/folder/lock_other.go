// This file is for systems without file locks.

//go:build !unix

package folder

import "os"

// Locks reports whether [Lock] prevents two processes from using the same folder.
const Locks = false

// Lock does nothing and returns true. On this system, users must not give the same folder to two processes.
func Lock(*os.File) bool { return true }
