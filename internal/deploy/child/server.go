// This file kills servers and starts them again.

package child

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"sync"
	"syscall"
)

// A Server is a program that serves the HTTP API and can be killed and started again. It is safe for concurrent use.
type Server struct {
	exe  string
	args []string

	guard   sync.Mutex
	url     string
	running *Program // nil if it is not running
	said    *Tail
}

// NewServer returns the server that the executable exe is with the given arguments. Restart starts it.
func NewServer(exe string, args ...string) *Server { return &Server{exe: exe, args: args} }

// URL returns where the server listens, or has listened last.
func (s *Server) URL() string {
	s.guard.Lock()
	defer s.guard.Unlock()
	return s.url
}

// Said returns the end of what the process has written to its standard error since its last start.
func (s *Server) Said() string {
	s.guard.Lock()
	defer s.guard.Unlock()
	if s.said == nil {
		return ""
	}
	return s.said.String()
}

// Restart starts the process, and waits until it listens.
func (s *Server) Restart(ctx context.Context) error {
	s.guard.Lock()
	defer s.guard.Unlock()
	if s.running != nil {
		return errors.New("the process is running")
	}
	cmd, said := exec.Command(s.exe, s.args...), &Tail{}
	cmd.Stderr = said
	running, err := Serve(ctx, cmd)
	if err != nil {
		return fmt.Errorf("%w\n%s", err, said)
	}
	s.url, s.running, s.said = running.URL, running, said
	return nil
}

// Kill kills the process.
func (s *Server) Kill() error {
	return s.end(syscall.SIGKILL, func(err error) error {
		var exit *exec.ExitError
		if errors.As(err, &exit) && exit.ExitCode() < 0 { // killed by the signal
			return nil
		}
		return fmt.Errorf("the process had ended before it was killed: %v\n%s", err, s.said)
	})
}

// Signal sends a signal to the process, and does not wait.
func (s *Server) Signal(signal os.Signal) error {
	s.guard.Lock()
	defer s.guard.Unlock()
	if s.running == nil {
		return errors.New("the process is not running")
	}
	return s.running.Signal(signal)
}

// Terminate asks the process to end, and waits until it has ended.
func (s *Server) Terminate() error {
	return s.end(syscall.SIGTERM, func(err error) error {
		if err != nil {
			return fmt.Errorf("%w\n%s", err, s.said)
		}
		return nil
	})
}

// Stop is Terminate, but does nothing if the process does not run.
func (s *Server) Stop() error {
	s.guard.Lock()
	running := s.running != nil
	s.guard.Unlock()
	if !running {
		return nil
	}
	return s.Terminate()
}

// end sends a signal to the process and waits until it has ended. Then it calls judge with the error that
// [exec.Cmd.Wait] has returned, and returns the result of judge.
func (s *Server) end(signal os.Signal, judge func(error) error) error {
	s.guard.Lock()
	defer s.guard.Unlock()
	if s.running == nil {
		return errors.New("the process is not running")
	}
	running := s.running
	s.running = nil
	return judge(running.End(signal))
}
