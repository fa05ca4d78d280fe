// This file is for systems that cannot end child processes together with this one.

//go:build !linux && !windows

package child

import "os/exec"

// Tie does nothing on this system.
func Tie(*exec.Cmd) {}
