// This file shows the progress of long work.

// Package progress shows the progress of long work: on a terminal as a line that is updated in place, elsewhere as a
// new line every few seconds. The output is meant for people and belongs on stderr.
package progress

import (
	"fmt"
	"io"
	"os"
	"sync"
	"sync/atomic"
	"time"
	"unicode/utf8"
)

// A Unit formats an amount of work, such as "12 rounds" or "3.5 MiB".
type Unit func(n int64) string

// Bytes formats a number of bytes.
func Bytes(n int64) string {
	switch {
	case n < 1<<10:
		return fmt.Sprintf("%d bytes", n)
	case n < 1<<20:
		return fmt.Sprintf("%.1f KiB", float64(n)/(1<<10))
	case n < 1<<30:
		return fmt.Sprintf("%.1f MiB", float64(n)/(1<<20))
	}
	return fmt.Sprintf("%.1f GiB", float64(n)/(1<<30))
}

// Count returns a Unit that formats an amount with a plural noun, such as "12 rounds" for Count("rounds").
func Count(things string) Unit {
	return func(n int64) string { return fmt.Sprintf("%d %s", n, things) }
}

// Intervals between two updates of the output: liveEvery on a terminal, plainEvery elsewhere.
const (
	liveEvery  = 100 * time.Millisecond
	plainEvery = 10 * time.Second
)

// A Work shows the progress of one piece of work. Its methods are safe for concurrent use.
type Work struct {
	to      io.Writer
	title   string
	unit    Unit
	live    bool
	started time.Time
	stop    chan struct{}
	ended   chan struct{}
	once    sync.Once

	done, total atomic.Int64
	note        atomic.Value // a string
}

// Start begins to show progress. If to is not a terminal, it writes the title at once. unit is nil if the amount of
// work that is done cannot be measured.
func Start(to io.Writer, title string, unit Unit) *Work {
	return start(to, title, unit, IsTerminal(to))
}

// StartCount is like Start for a known number of items, which the title names. If to is not a terminal, the first line has
// their number.
func StartCount(to io.Writer, title string, total int) *Work {
	w := &Work{to: to, title: title, unit: func(n int64) string { return fmt.Sprint(n) }, live: IsTerminal(to)}
	w.Total(int64(total))
	return w.begin(fmt.Sprintf("%s: 0 of %d", title, total))
}

func start(to io.Writer, title string, unit Unit, live bool) *Work {
	return (&Work{to: to, title: title, unit: unit, live: live}).begin(title)
}

// begin starts the output and returns w. first is the first line, unless the output is a terminal.
func (w *Work) begin(first string) *Work {
	w.started, w.stop, w.ended = time.Now(), make(chan struct{}), make(chan struct{})
	every := liveEvery
	if !w.live {
		fmt.Fprintln(w.to, first)
		every = plainEvery
	}
	go w.show(every)
	return w
}

// IsTerminal reports whether to is a terminal that can update a line in place.
func IsTerminal(to io.Writer) bool {
	f, ok := to.(*os.File)
	if !ok || os.Getenv("TERM") == "dumb" {
		return false
	}
	info, err := f.Stat()
	return err == nil && info.Mode()&os.ModeCharDevice != 0
}

// Total sets the total amount of work to n. If n is 0, the total is unknown.
func (w *Work) Total(n int64) { w.total.Store(n) }

// Add adds n to the amount of work that is done.
func (w *Work) Add(n int64) { w.done.Add(n) }

// Note sets a text that is shown after the amount, such as the current step.
func (w *Work) Note(text string) { w.note.Store(text) }

// Write adds the number of bytes in p to the amount that is done. With io.TeeReader or io.MultiWriter a Work can show
// the progress of a stream.
func (w *Work) Write(p []byte) (int, error) {
	w.Add(int64(len(p)))
	return len(p), nil
}

// Stop ends the output and clears the line on a terminal. It does not report how the work has ended. It may be called
// more than once.
func (w *Work) Stop() {
	w.once.Do(func() {
		close(w.stop)
		<-w.ended
	})
}

func (w *Work) show(every time.Duration) {
	defer close(w.ended)
	tick := time.NewTicker(every)
	defer tick.Stop()
	for {
		if w.live {
			fmt.Fprintf(w.to, "\r%s\x1b[K", w.text(time.Since(w.started)))
		}
		select {
		case <-w.stop:
			if w.live {
				fmt.Fprint(w.to, "\r\x1b[K")
			}
			return
		case <-tick.C:
		}
		if !w.live {
			fmt.Fprintln(w.to, w.text(time.Since(w.started)))
		}
	}
}

// width is the largest length of a line on a terminal, in characters. A line that wraps could not be cleared.
const width = 79

// text returns the line to show now: the title, the amount of work that is done, the note and the elapsed time.
func (w *Work) text(elapsed time.Duration) string {
	done, total := w.done.Load(), w.total.Load()
	state := ""
	switch {
	case w.unit == nil:
	case total > 0:
		state = fmt.Sprintf(": %s of %s (%d%%)", w.unit(done), w.unit(total), min(100, 100*done/total))
	default:
		state = ": " + w.unit(done)
	}
	if note := w.note.Load(); note != nil {
		state += fmt.Sprintf(", %s", note)
	}
	state += fmt.Sprintf(", %s", elapsed.Truncate(time.Second))
	if w.live {
		return Shorten(w.title, width-utf8.RuneCountInString(state)) + Shorten(state, width)
	}
	return w.title + state
}

// Shorten cuts a text to at most n characters.
func Shorten(text string, n int) string {
	runes := []rune(text)
	if len(runes) <= n {
		return text
	}
	return string(runes[:max(0, n-1)]) + "…"
}

// patience is how long a step may take without saying what it does.
const patience = 2 * time.Second

// IfSlow shows the title of a step once that has taken two seconds. The step must call done before it writes to the same writer.
//
// Only a file gets the title, because other writers may not be safe for concurrent use. SFC_PROGRESS=off suppresses it, for output that must not
// depend on the speed of the machine.
func IfSlow(to io.Writer, title string) (done func()) {
	if _, isFile := to.(*os.File); !isFile || os.Getenv("SFC_PROGRESS") == "off" {
		return func() {}
	}
	started := make(chan *Work, 1)
	timer := time.AfterFunc(patience, func() { started <- Start(to, title, nil) })
	return func() {
		if shown := !timer.Stop(); shown {
			(<-started).Stop()
		}
	}
}
