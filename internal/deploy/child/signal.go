// This file asks processes to end, on systems that have signals.

//go:build !windows

package child

import (
	"os"
	"syscall"
)

func askToEnd(p *os.Process) error { return p.Signal(syscall.SIGTERM) }
