// This file stops processes.

package child

import (
	"errors"
	"os"
)

// Terminate asks a process that was started with [Tie] to end. If the system cannot deliver the request, Terminate kills the process. It
// reports whether it has done that, in which case the exit status of the process means nothing.
func Terminate(p *os.Process) (killed bool, err error) { return terminate(p, askToEnd) }

func terminate(p *os.Process, ask func(*os.Process) error) (killed bool, err error) {
	if err := ask(p); err == nil || errors.Is(err, os.ErrProcessDone) {
		return false, err
	}
	err = p.Kill()
	return err == nil, err
}
