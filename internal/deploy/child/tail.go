// This file keeps what a child process has written last.

package child

import (
	"strings"
	"sync"
)

// A Tail keeps the last 8 KiB that are written to it, to show them when the process fails.
type Tail struct {
	mu   sync.Mutex
	text []byte
}

const maxTail = 8 << 10

func (t *Tail) Write(text []byte) (int, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.text = append(t.text, text...)
	if extra := len(t.text) - maxTail; extra > 0 {
		t.text = append(t.text[:0], t.text[extra:]...)
	}
	return len(text), nil
}

// String returns what the Tail keeps, without the blanks around it.
func (t *Tail) String() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	return strings.TrimSpace(strings.ToValidUTF8(string(t.text), ""))
}
