// This file keeps a child process running.

package engines

import (
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/stateful-entities/sfc/internal/deploy/child"
)

// A Process is a child process that is started again whenever it ends, until it is closed.
type Process struct {
	name    string
	command func() *exec.Cmd
	ready   func() error // returns an error unless the process is ready for work
	log     *slog.Logger
	closing chan struct{}
	ended   chan struct{}
	claim   *os.File // claim on its folder; nil if it has none

	held sync.Mutex // locked while the process must not start again

	mu   sync.Mutex
	cmd  *exec.Cmd
	dead chan struct{} // closed when cmd has ended
	out  child.Tail
}

const (
	patience = 2 * time.Minute  // maximum duration of a start
	grace    = 10 * time.Second // between asking a process to end and killing it
)

// Start starts a process and waits until it is ready.
func Start(name string, command func() *exec.Cmd, log *slog.Logger, ready func() error) (*Process, error) {
	p := &Process{name: name, command: command, ready: ready, log: log, closing: make(chan struct{}), ended: make(chan struct{})}
	first := make(chan error, 1)
	go p.run(first)
	if err := <-first; err != nil {
		p.Close()
		return nil, fmt.Errorf("%s does not start: %w", name, err)
	}
	if err := p.Wait(); err != nil {
		p.Close()
		return nil, err
	}
	return p, nil
}

// Wait waits until the process is ready for work. It returns an error if that takes too long.
func (p *Process) Wait() error {
	for end := time.Now().Add(patience); ; time.Sleep(50 * time.Millisecond) {
		err := p.ready()
		if err == nil {
			return nil
		}
		select {
		case <-p.ended:
		default:
			if time.Now().Before(end) {
				continue
			}
		}
		return fmt.Errorf("%s is not ready: %w\n%s", p.name, err, p.said())
	}
}

// run starts the process, and starts it again whenever it ends, until p is closed. The caller receives the result of the
// first start through the channel. run stays on one thread, because the system kills the process when the thread that
// started it ends.
func (p *Process) run(first chan<- error) {
	runtime.LockOSThread()
	defer close(p.ended)
	for {
		cmd := p.command()
		child.Tie(cmd)
		if cmd.Stderr == nil {
			cmd.Stderr = io.Discard
		}
		if cmd.Stderr = io.MultiWriter(&p.out, cmd.Stderr); cmd.Stdout == nil {
			cmd.Stdout = cmd.Stderr
		}
		cmd.WaitDelay = time.Second // its children may keep the output open
		dead := make(chan struct{})
		p.mu.Lock()
		select {
		case <-p.closing: // checked under the lock, so that Close sees every process that was started
			p.mu.Unlock()
			return
		default:
		}
		err := cmd.Start()
		p.cmd, p.dead = cmd, dead
		p.mu.Unlock()
		if first != nil {
			first <- err
			first = nil
		}
		if err == nil {
			p.log.Info("an engine has started", "engine", p.name, "pid", cmd.Process.Pid)
			err = cmd.Wait()
		}
		close(dead)
		select {
		case <-p.closing:
			return
		case <-time.After(time.Second):
		}
		p.held.Lock()
		log := p.log.With("engine", p.name, "error", err)
		if cmd.ProcessState != nil && cmd.ProcessState.Exited() { // the output of a killed process does not say why it has ended
			log = log.With("said", p.said())
		}
		log.Error("an engine has ended, and starts again")
		p.held.Unlock()
	}
}

// Hold keeps the process from starting again until release is called, which must happen before Close.
func (p *Process) Hold() (release func()) {
	p.held.Lock()
	return sync.OnceFunc(p.held.Unlock)
}

// PID returns the id of the process, or 0 if its last start has failed.
func (p *Process) PID() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.cmd.Process == nil {
		return 0
	}
	return p.cmd.Process.Pid
}

// Kill kills the process, which is then started again. [Process.Wait] waits until it is ready.
func (p *Process) Kill() error {
	p.mu.Lock()
	process, dead := p.cmd.Process, p.dead
	p.mu.Unlock()
	if process == nil { // the last start has failed
		return nil
	}
	err := process.Kill()
	<-dead
	return err
}

// Close ends the process for good.
func (p *Process) Close() error {
	if p.claim != nil {
		defer p.claim.Close()
	}
	p.stop(grace)
	return nil
}

// stop asks the process to end, and kills it if it has not ended after wait.
func (p *Process) stop(wait time.Duration) {
	p.mu.Lock()
	close(p.closing)
	process := p.cmd.Process
	p.mu.Unlock()
	if process == nil {
		<-p.ended
		return
	}
	_ = process.Signal(syscall.SIGTERM) // it may have ended
	select {
	case <-p.ended:
	case <-time.After(wait):
		_ = process.Kill()
		<-p.ended
	}
}

// said returns the last eight lines that the process has written.
func (p *Process) said() string {
	lines := strings.Split(p.out.String(), "\n")
	return strings.Join(lines[max(0, len(lines)-8):], "\n")
}
