// This file runs the scripts in testdata/script. They contain commands and their expected output. Those in the folder builds take longer,
// since they build several programs.

package main

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/stateful-entities/sfc/internal/testing/sample"
)

func TestMain(m *testing.M) {
	testscript.Main(m, map[string]func(){"sfc": main})
}

func TestScripts(t *testing.T) {
	files := scripts(t, "*.txtar")
	if testing.Short() {
		files = slices.DeleteFunc(files, func(f string) bool { return slices.Contains([]string{"beam.txtar", "native.txtar"}, filepath.Base(f)) })
	}
	runScripts(t, files, false, false)
}

func TestScriptsThatBuild(t *testing.T) {
	sample.Slow(t, "each script builds programs")
	largest := []string{"batch", "batch_states", "bench", "bench_transform", "durable", "embedded", "outside_values", "pure_transform", "watch"}
	files := slices.DeleteFunc(scripts(t, "builds", "*.txtar"), func(f string) bool {
		return !sample.All() && slices.Contains(largest, strings.TrimSuffix(filepath.Base(f), ".txtar"))
	})
	runScripts(t, files, sample.Has(t, sample.Node), sample.Has(t, sample.Python))
}

// runScripts runs scripts. node and python are the values of their conditions [node] and [python].
func runScripts(t *testing.T, files []string, node, python bool) {
	checkout, err := filepath.Abs(filepath.Join("..", ".."))
	if err != nil {
		t.Fatal(err)
	}
	// The home folder of the scripts is empty, so the Go tool needs these variables to find its caches.
	caches := map[string]string{"GOPROXY": "off", "GOTOOLCHAIN": "local", "CHECKOUT": checkout, "SFC_PROGRESS": "off"}
	// Pass on this test's GOFLAGS. With different flags, the Go tool could not use its build cache,
	// and would compile the runtime again.
	caches["GOFLAGS"] = os.Getenv("GOFLAGS") + " -ldflags=-w"
	for _, name := range []string{"GOCACHE", "GOMODCACHE"} {
		out, err := exec.Command("go", "env", name).Output()
		if err != nil {
			t.Fatal(err)
		}
		caches[name] = strings.TrimSpace(string(out))
	}
	testscript.Run(t, testscript.Params{
		Files: files,
		Setup: func(env *testscript.Env) error {
			for name, value := range caches {
				env.Setenv(name, value)
			}
			env.Values[running] = &served{}
			return setPort(env)
		},
		Cmds: map[string]func(ts *testscript.TestScript, neg bool, args []string){
			"serve": serve, "crash": crash, "shutdown": shutdown, "until": until,
		},
		Condition: func(name string) (bool, error) {
			holds, known := map[string]bool{"node": node, "python": python, "delve": sample.Has(t, sample.Delve)}[name]
			if !known {
				return false, fmt.Errorf("unknown condition %q", name)
			}
			return holds, nil
		},
		ContinueOnError:     true,
		RequireExplicitExec: true,
		UpdateScripts:       sample.Update(),
	})
}

// scripts returns the scripts whose paths match a pattern.
func scripts(t *testing.T, pattern ...string) []string {
	files, err := filepath.Glob(filepath.Join("testdata", "script", filepath.Join(pattern...)))
	if err != nil || len(files) == 0 {
		t.Fatalf("no scripts match %q: %v", pattern, err)
	}
	return files
}

// setPort sets PORT to a free port, for scripts that start a program several times.
func setPort(env *testscript.Env) error {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	_, port, err := net.SplitHostPort(l.Addr().String())
	env.Setenv("PORT", port)
	return errors.Join(err, l.Close())
}

// runningKey is the type of the key under which a script stores its running program.
type runningKey struct{}

var running runningKey

// A served is a program that a script has started.
type served struct {
	cmd            *exec.Cmd
	stdout, stderr *bytes.Buffer
	read           chan struct{}
}

// patience is the time limit for a program to build and start, or to stop.
const patience = 10 * time.Minute

// serve starts `sfc args…` in the background, waits until it listens, and sets SFC_ENDPOINT.
func serve(ts *testscript.TestScript, neg bool, args []string) {
	s := ts.Value(running).(*served)
	*s = served{cmd: exec.Command("sfc", args...), stdout: &bytes.Buffer{}, stderr: &bytes.Buffer{}, read: make(chan struct{})}
	s.cmd.Dir, s.cmd.Stderr = ts.MkAbs("."), s.stderr
	for _, name := range []string{"PATH", "HOME", "GOCACHE", "GOMODCACHE", "GOPROXY", "GOFLAGS", "GOTOOLCHAIN", "TMPDIR", "SFC_MODULE", "SFC_TARGET", "SFC_ENGINES", "SFC_PROGRESS", "MODEL_KEY", "APP_TOKEN", "APP_LIMIT", "APP_REGIONS"} {
		if value := ts.Getenv(name); value != "" {
			s.cmd.Env = append(s.cmd.Env, name+"="+value)
		}
	}
	out, err := s.cmd.StdoutPipe()
	ts.Check(err)
	ts.Check(s.cmd.Start())
	ts.Defer(func() { s.cmd.Process.Kill() })
	late := time.AfterFunc(patience, func() { s.cmd.Process.Kill() })
	defer late.Stop() // or it would end the program that s holds at that time
	lines := bufio.NewReader(out)
	line, err := lines.ReadString('\n')
	if err != nil {
		s.cmd.Wait()
		ts.Fatalf("sfc %s does not serve: %s", strings.Join(args, " "), s.stderr)
	}
	s.stdout.WriteString(line)
	stdout, read := s.stdout, s.read // the script may kill this program and start another one
	go func() {
		io.Copy(stdout, lines)
		close(read)
	}()
	ts.Setenv("SFC_ENDPOINT", strings.TrimSpace(strings.TrimPrefix(line, "listening on ")))
}

// shutdown interrupts the program that serve has started, and writes its output to the files served.out and
// served.err.
func shutdown(ts *testscript.TestScript, neg bool, args []string) {
	s := ts.Value(running).(*served)
	ts.Check(s.cmd.Process.Signal(os.Interrupt))
	select {
	case <-s.read:
	case <-time.After(patience):
		ts.Fatalf("does not stop: %s", s.stderr)
	}
	if err := s.cmd.Wait(); err != nil {
		ts.Fatalf("stopped with %v: %s", err, s.stderr)
	}
	ts.Check(os.WriteFile(ts.MkAbs("served.out"), s.stdout.Bytes(), 0o644))
	ts.Check(os.WriteFile(ts.MkAbs("served.err"), s.stderr.Bytes(), 0o644))
}

// crash kills the program that serve has started, and waits until sfc has noticed. It needs Linux.
func crash(ts *testscript.TestScript, neg bool, args []string) {
	s := ts.Value(running).(*served)
	threads, err := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/children", s.cmd.Process.Pid))
	ts.Check(err)
	killed := 0
	for _, file := range threads {
		children, _ := os.ReadFile(file) // fails if the thread has ended
		for _, child := range strings.Fields(string(children)) {
			pid, err := strconv.Atoi(child)
			ts.Check(err)
			p, err := os.FindProcess(pid)
			ts.Check(err)
			ts.Check(p.Kill())
			killed++
		}
	}
	if killed == 0 {
		ts.Fatalf("sfc runs no program")
	}
	<-s.read
	if s.cmd.Wait() == nil {
		ts.Fatalf("sfc has not noticed the kill: %s", s.stderr)
	}
}

// until implements `until TEXT command…` in scripts. It repeats the command until its standard output contains TEXT.
func until(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) < 2 {
		ts.Fatalf("usage: until TEXT command…")
	}
	for deadline := time.Now().Add(patience); ; time.Sleep(200 * time.Millisecond) {
		err := ts.Exec(args[1], args[2:]...)
		if strings.Contains(ts.ReadFile("stdout"), args[0]) {
			return
		}
		if time.Now().After(deadline) {
			ts.Fatalf("%q did not come: %v", args[0], errors.Join(err))
		}
	}
}
