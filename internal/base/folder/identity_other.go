// This file is for systems on which a folder is not told from its copies.

//go:build !linux

package folder

// Identity returns the empty text: on this system, the identity of folders is not known.
func Identity(string) string { return "" }
