// This file shows the progress.

package bench

import (
	"fmt"
	"io"

	shared "github.com/stateful-entities/sfc/internal/base/progress"
)

// progress tells the user which step of the benchmark is running. It writes only between
// measurements. On a terminal each message replaces the previous one; otherwise each message is a
// line of its own. The display of package internal/base/progress is not used, because its goroutine
// would run during measurements.
type progress struct {
	to       io.Writer
	terminal bool
	open     bool // the current line of the terminal is not empty
}

func newProgress(to io.Writer) *progress {
	return &progress{to: to, terminal: shared.IsTerminal(to)}
}

func (p *progress) say(format string, args ...any) {
	text := "bench: " + fmt.Sprintf(format, args...)
	if p.terminal {
		fmt.Fprintf(p.to, "\r\x1b[K%s", text)
		p.open = true
		return
	}
	fmt.Fprintln(p.to, text)
}

// end clears the line on the terminal.
func (p *progress) end() {
	if p.open {
		fmt.Fprint(p.to, "\r\x1b[K")
	}
}
