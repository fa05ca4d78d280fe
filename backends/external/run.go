// This file runs an executable to ask it one question.

package external

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os/exec"
	"time"

	"github.com/stateful-entities/sfc/internal/deploy/child"
)

// A question describes one way to run an executable: its argument, the maximum time, and the maximum length of the
// output.
type question struct {
	word     string // argument of the executable
	patience time.Duration
	longest  int // maximum length of the output, in bytes
}

var (
	describe = question{"describe", 10 * time.Second, 1 << 20}
	lower    = question{"lower", 2 * time.Minute, 256 << 20}
)

// ask runs the executable at path and decodes its answer. in is the standard input of the executable, and out points to
// the variable for the answer.
func (q question) ask(path string, in []byte, out any) error {
	ctx, cancel := context.WithTimeout(context.Background(), q.patience)
	defer cancel()
	cmd := exec.CommandContext(ctx, path, q.word)
	cmd.WaitDelay = time.Second // child processes may keep the output open
	stdout, stderr := &bounded{longest: q.longest}, &child.Tail{}
	cmd.Stdin, cmd.Stdout, cmd.Stderr = bytes.NewReader(in), stdout, stderr
	err := cmd.Run()
	switch {
	case ctx.Err() != nil:
		return fmt.Errorf("`%s %s` gave no answer in %v%s", path, q.word, q.patience, said(stderr))
	case stdout.full:
		return fmt.Errorf("`%s %s` answers with more than %d bytes", path, q.word, q.longest)
	case err != nil:
		return fmt.Errorf("`%s %s`: %w%s", path, q.word, err, said(stderr))
	}
	if err := json.Unmarshal(stdout.text.Bytes(), out); err != nil {
		return fmt.Errorf("`%s %s` does not answer in JSON of the protocol %s: %w: %.200q", path, q.word, Protocol, err, stdout.text.Bytes())
	}
	return nil
}

// said returns the last output of an executable on its standard error, as a text to append to an error message.
func said(stderr *child.Tail) string {
	if text := stderr.String(); text != "" {
		return "\n" + text
	}
	return ""
}

// spoken returns an error if protocol, which the executable at path uses, is not the protocol of this program.
func spoken(path, protocol string) error {
	if protocol == Protocol {
		return nil
	}
	return fmt.Errorf("%s speaks %q, this sfc speaks %q", path, protocol, Protocol)
}

// bounded is a buffer with a maximum length. After the first write that would exceed this length, all writes fail.
type bounded struct {
	text    bytes.Buffer
	longest int
	full    bool
}

func (b *bounded) Write(p []byte) (int, error) {
	if b.full = b.full || b.text.Len()+len(p) > b.longest; b.full {
		return 0, errors.New("too long")
	}
	return b.text.Write(p)
}
