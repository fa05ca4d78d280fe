// This file communicates with the executables of the oracle and the generated programs.

package conformance_test

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"os/exec"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/conformance/driver"
	"github.com/stateful-entities/sfc/internal/project/calls"
)

// A line is a request to either executable. Each ignores the fields of the other.
type line struct {
	driver.Request
	On bool `json:"on"` // for the oracle's operation copy: copy values at all calls
}

// An answer is one line of output of either executable.
type answer struct {
	driver.Answer
	Functions map[string][]parameter `json:"functions"` // for the oracle's operation describe
}

// A parameter describes a parameter of a function. text is true if its JSON is a string.
type parameter struct {
	Name string
	Text bool
}

// A process is a running executable. If it exits, or is killed because it does not answer, the next request starts it
// again, so that one faulty program does not hide the results of the others.
type process struct {
	patience time.Duration // replaces the constant, unless it is 0

	path string
	cmd  *exec.Cmd // nil if it is not running
	in   io.WriteCloser
	out  *bufio.Reader
	err  *bytes.Buffer
}

// patience is the time limit for an answer.
const patience = 30 * time.Second

func startProcess(t testing.TB, path string) *process {
	p := &process{path: path}
	t.Cleanup(p.stop)
	return p
}

func (p *process) start() (err error) {
	p.cmd, p.err = exec.Command(p.path), &bytes.Buffer{}
	p.cmd.Stderr = p.err
	if p.in, err = p.cmd.StdinPipe(); err != nil {
		return err
	}
	out, err := p.cmd.StdoutPipe()
	if err != nil {
		return err
	}
	p.out = bufio.NewReader(out)
	return p.cmd.Start()
}

func (p *process) stop() {
	if p.cmd == nil {
		return
	}
	_ = p.in.Close()
	_ = p.cmd.Process.Kill()
	_ = p.cmd.Wait() // only its answers matter
	p.cmd = nil
}

// ask sends a request. If the executable exits instead of answering, the test fails with its output.
func (p *process) ask(t testing.TB, l line) answer {
	a, err := p.try(t, l)
	if err != nil {
		t.Fatal(err)
	}
	return a
}

// try sends a request. It returns an error with the output of the executable if that exits instead of answering.
func (p *process) try(t testing.TB, l line) (answer, error) {
	if p.cmd == nil {
		require.NoError(t, p.start())
	}
	running := p.cmd.Process
	late := time.AfterFunc(cmp.Or(p.patience, patience), func() { _ = running.Kill() })
	defer late.Stop()
	text, err := json.Marshal(l)
	require.NoError(t, err)
	_, err = p.in.Write(append(text, '\n'))
	var reply []byte
	if err == nil {
		reply, err = p.out.ReadBytes('\n')
	}
	if err != nil {
		p.stop()
		return answer{}, fmt.Errorf("no answer to %s: %w\n%.3000s", text, err, p.err)
	}
	var a answer
	require.NoError(t, json.Unmarshal(reply, &a), "%s", reply)
	return a, nil
}

// call converts a request of a script. Words without quotes are converted according to the parameter types.
func call(program string, n int, r *calls.Request, functions map[string][]parameter) line {
	l := line{Request: driver.Request{
		Op: "call", Program: program, Function: r.Name, Key: r.Key, ID: r.ID,
		Time: time.Date(2026, 1, 2, 3, 4, 5, 678_000_000, time.UTC),
	}}
	if r.Advance != nil {
		l.Op = "advance"
	}
	if r.Verb == calls.Start {
		l.Op = "begin"
	} else if r.Verb != "" {
		l.Op = r.Verb
	}
	if r.Type != "" {
		l.Function = r.Type + "." + r.Name
	}
	if l.ID == "" {
		l.ID = program + "#" + string(rune('a'+n%26)) + r.Name
	}
	params := functions[l.Function]
	for i, w := range r.Args {
		text := i < len(params) && params[i].Text
		l.Args = append(l.Args, word(w, text))
	}
	return l
}

func word(w calls.Word, text bool) json.RawMessage {
	if !w.Bare || w.Text == "null" || !text && json.Valid([]byte(w.Text)) {
		return json.RawMessage(w.Text)
	}
	quoted, _ := json.Marshal(w.Text) // cannot fail for a string
	return quoted
}
