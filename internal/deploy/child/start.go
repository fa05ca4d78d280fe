// This file starts programs that write a line when they are ready.

package child

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"syscall"
	"time"

	"github.com/stateful-entities/sfc/internal/deploy/option"
)

const (
	startTime = 6 * time.Minute  // how long a program may take until it listens, with the engines that it starts
	stopTime  = 30 * time.Second // how long it may take to end
)

// listening precedes the address that a program writes when it is ready.
const listening = "listening on "

// A Program is a running process that serves the HTTP API.
type Program struct {
	*os.Process
	URL   string
	ended chan error // receives the result of exec.Cmd.Wait
}

// Serve starts a program that serves the HTTP API, and waits until it listens. On Linux, the process is killed when this
// process ends. The program does not get the variables of options, such as SFC_TOKEN_FILE or SFC_DATA: they are meant for the user's
// service, not for a copy that is tested or measured.
func Serve(ctx context.Context, cmd *exec.Cmd) (*Program, error) {
	cmd.Env = option.Without(cmd.Environ())
	line, ended, err := start(cmd)
	if err != nil {
		return nil, err
	}
	select {
	case first := <-line:
		if url, ok := strings.CutPrefix(strings.TrimSpace(first), listening); ok {
			return &Program{cmd.Process, url, ended}, nil
		}
		err = errors.New("the program does not say where it listens")
	case <-time.After(startTime):
		err = fmt.Errorf("the program does not listen within %v", startTime)
	case <-ctx.Done():
		err = ctx.Err()
	}
	_ = cmd.Process.Kill() // it may have exited already
	return nil, errors.Join(err, <-ended)
}

// End sends a signal to the process and waits until it has ended. It returns the result of [exec.Cmd.Wait]. If the process
// takes too long, End kills it. SIGTERM stands for [Terminate], so it works on Windows, too.
func (p *Program) End(s os.Signal) error {
	var killed bool
	var err error
	if s == syscall.SIGTERM {
		killed, err = Terminate(p.Process)
	} else {
		err = p.Signal(s)
	}
	if err != nil && !errors.Is(err, os.ErrProcessDone) {
		return err
	}
	select {
	case err := <-p.ended:
		if killed {
			return nil
		}
		return err
	case <-time.After(stopTime):
		_ = p.Kill() // it may have ended meanwhile
		return fmt.Errorf("the process does not end within %v of %v: %v", stopTime, s, <-p.ended)
	}
}

// start starts a process. The channel line receives the line of its stdout that has the address, or else the last one.
func start(cmd *exec.Cmd) (line chan string, ended chan error, err error) {
	out, err := cmd.StdoutPipe()
	if err != nil {
		return nil, nil, err
	}
	started := make(chan error, 1)
	line, ended = make(chan string, 1), make(chan error, 1)
	go func() {
		runtime.LockOSThread() // the process would end with the thread
		defer runtime.UnlockOSThread()
		Tie(cmd)
		err := cmd.Start()
		if started <- err; err != nil {
			return
		}
		lines := bufio.NewReader(out)
		first, err := lines.ReadString('\n')
		for err == nil && !strings.HasPrefix(first, listening) { // the program may log there
			first, err = lines.ReadString('\n')
		}
		line <- first
		io.Copy(io.Discard, lines) // Wait closes the pipe
		ended <- cmd.Wait()
	}()
	return line, ended, <-started
}
