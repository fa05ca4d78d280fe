// This file is the parent's side of one child process.

package isolate

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"regexp"
	"runtime"
	"strings"
	"time"
)

// A child is the parent's handle for a process that runs [Serve]. Only one goroutine may use it.
type child struct {
	name    string
	cmd     *exec.Cmd // nil if there is no process
	calls   io.Writer
	replies *bufio.Reader
	log     *crashLog
}

// executable returns the path of this program. On Linux, the path stays valid if an upgrade
// replaces the file.
func executable() (string, error) {
	if runtime.GOOS == "linux" {
		return "/proc/self/exe", nil
	}
	return os.Executable()
}

// start starts a process unless there is one, and waits until the process is ready.
func (c *child) start() error {
	if c.cmd != nil {
		return nil
	}
	path, err := executable()
	if err != nil {
		return err
	}
	c.log = &crashLog{}
	cmd := &exec.Cmd{
		Path: path, Args: []string{os.Args[0], childFlag}, Stderr: c.log, WaitDelay: time.Second,
		Env: append(os.Environ(), nameVariable+"="+c.name, "GODEBUG="+os.Getenv("GODEBUG")+","+exactCollections),
	}
	if c.calls, err = cmd.StdinPipe(); err != nil {
		return err
	}
	replies, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	c.cmd, c.replies = cmd, bufio.NewReader(replies)
	for { // the initialization of packages may print something first
		line, err := c.replies.ReadString('\n')
		if err != nil {
			return fmt.Errorf("it has ended during its initialization: %s", c.cause(c.stop()))
		}
		if strings.HasSuffix(line, greeting) {
			return nil
		}
	}
}

// stop ends the process, and returns its final state. It returns nil if there is no process.
func (c *child) stop() *os.ProcessState {
	cmd := c.cmd
	if cmd == nil {
		return nil
	}
	c.cmd = nil
	_ = cmd.Process.Kill() // it may have ended already
	_ = cmd.Wait()         // ProcessState says how it ended
	return cmd.ProcessState
}

// cause says why the process has ended with the given state.
func (c *child) cause(state *os.ProcessState) string {
	if c.log.cause != "" {
		return c.log.cause
	}
	return state.String()
}

// call runs one call in the child. If ctx ends and the call does not finish within the grace
// period, call kills the process.
func (c *child) call(ctx context.Context, call Call) Reply {
	if err := c.start(); err != nil {
		return Reply{Err: fmt.Errorf("cannot start a child process: %w", err)}
	}
	process, done := c.cmd.Process, make(chan struct{})
	defer close(done)
	forget := context.AfterFunc(ctx, func() {
		select {
		case <-done:
		case <-time.After(grace):
			_ = process.Kill() // it may have ended already
		}
	})
	defer forget()

	_ = writeMessage(c.calls, call) // if the process has died, reading fails too
	reply, err := readMessage(c.replies)
	if err == nil {
		return Reply{Body: reply.Body, Time: reply.Time}
	}
	switch state := c.stop(); state.ExitCode() {
	case exitTime:
		return Reply{Err: ErrTime}
	case exitMemory:
		return Reply{Err: ErrMemory}
	default:
		return Reply{Err: fmt.Errorf("%w: %s", ErrCrashed, c.cause(state))}
	}
}

// A crashLog passes the output of a child to the standard error of its parent.
type crashLog struct {
	tail  []byte // the end of the output, since Go's runtime writes a line in several parts
	cause string // the cause of a crash, as Go's runtime reported it
}

var crashLine = regexp.MustCompile(`(?m)^(?:fatal error|panic): (.{1,200}).*\n`)

// Write implements [io.Writer].
func (l *crashLog) Write(text []byte) (int, error) {
	const kept = 512
	l.tail = append(l.tail[max(0, len(l.tail)-kept):], text...)
	if m := crashLine.FindSubmatch(l.tail); m != nil {
		l.cause = string(m[1])
	}
	_, _ = os.Stderr.Write(text) // a closed log must not stop the child
	return len(text), nil
}
