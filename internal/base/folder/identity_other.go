// This file is for systems on which a folder cannot be distinguished from its copies.

//go:build !linux

package folder

// Identity returns the empty string: on this system, the identity of folders is not known.
func Identity(string) string { return "" }
