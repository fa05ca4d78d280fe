// This file makes child processes end with this process, even if it is killed.

// Package child starts processes that do not outlive this one.
package child

import (
	"os/exec"
	"syscall"
)

// Tie prepares cmd so that the system kills its process when the thread that started the process ends. The process also
// gets its own process group. So signals from the terminal, such as Ctrl+C, do not reach it, and the caller must stop it.
func Tie(cmd *exec.Cmd) {
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL, Setpgid: true}
}
