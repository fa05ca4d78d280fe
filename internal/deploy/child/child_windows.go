// This file stops child processes on Windows, which has no SIGTERM.

package child

import (
	"os"
	"os/exec"
	"syscall"
)

// Tie prepares cmd so that its process gets its own process group, which [Terminate] needs. So Ctrl+C does not reach the process, and the
// caller must stop it.
func Tie(cmd *exec.Cmd) {
	cmd.SysProcAttr = &syscall.SysProcAttr{CreationFlags: syscall.CREATE_NEW_PROCESS_GROUP}
}

var generateConsoleCtrlEvent = syscall.NewLazyDLL("kernel32.dll").NewProc("GenerateConsoleCtrlEvent")

// askToEnd sends Ctrl+Break to the group of p. A Go program receives it as os.Interrupt. askToEnd fails if there is no console.
func askToEnd(p *os.Process) error {
	if ok, _, err := generateConsoleCtrlEvent.Call(syscall.CTRL_BREAK_EVENT, uintptr(p.Pid)); ok == 0 {
		return err
	}
	return nil
}
