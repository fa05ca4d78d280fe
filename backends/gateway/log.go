// This file writes the log of a program without ever waiting for its reader.

package gateway

import (
	"io"
	"sync"
	"time"

	"github.com/stateful-entities/sfc/internal/base/logging"
)

// A logWriter passes lines to another writer, which may block: for example to a pipe whose reader has stalled. Requests do not
// wait for it. If it does not take the lines in time, the logWriter drops new ones, and later logs how many.
type logWriter struct {
	to     io.Writer
	format string        // of its own lines; must be set before the first Write
	wake   chan struct{} // has capacity for one value
	ended  chan struct{}

	mu      sync.Mutex
	pending []byte
	lost    int             // dropped lines that have not been reported
	waiting []chan struct{} // closed when the pending lines are written
	closed  bool
}

// maxPending is the maximum length of the lines that wait to be written, in bytes.
const maxPending = 1 << 20

func newLogWriter(to io.Writer) *logWriter {
	l := &logWriter{to: to, wake: make(chan struct{}, 1), ended: make(chan struct{})}
	go l.run()
	return l
}

// Write takes a line. It never fails.
func (l *logWriter) Write(line []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.pending) > 0 && len(l.pending)+len(line) > maxPending {
		l.lost++
		return len(line), nil
	}
	l.pending = append(l.pending, line...)
	l.signal()
	return len(line), nil
}

func (l *logWriter) signal() {
	select {
	case l.wake <- struct{}{}:
	default:
	}
}

// run writes the pending lines until the logWriter is closed. It ignores errors: there is nobody to report them to.
func (l *logWriter) run() {
	defer close(l.ended)
	for range l.wake {
		l.mu.Lock()
		lines, lost, waiting, closed := l.pending, l.lost, l.waiting, l.closed
		l.pending, l.lost, l.waiting = nil, 0, nil
		l.mu.Unlock()
		if len(lines) > 0 {
			l.to.Write(lines)
		}
		if lost > 0 {
			logging.New(l.to, l.format).Warn("lines of this log were lost, because nobody read it", "lines", lost)
		}
		for _, written := range waiting {
			close(written)
		}
		if closed {
			return
		}
	}
}

// flushTime limits how long Flush and Close wait for a reader that has stalled.
const flushTime = time.Second

// Flush writes the pending lines.
func (l *logWriter) Flush() { l.flush(false) }

// Close writes the pending lines. Nothing may be written afterwards.
func (l *logWriter) Close() error {
	l.flush(true)
	return nil
}

func (l *logWriter) flush(last bool) {
	written := make(chan struct{})
	l.mu.Lock()
	if l.closed {
		l.mu.Unlock()
		return
	}
	l.waiting, l.closed = append(l.waiting, written), last
	l.signal()
	l.mu.Unlock()
	select {
	case <-written:
	case <-time.After(flushTime):
	}
}
