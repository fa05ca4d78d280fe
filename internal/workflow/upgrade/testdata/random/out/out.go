// Package out has the outside functions of random programs, and records their effects.
package out

import (
	"errors"
	"fmt"
	"strings"
	"sync"
)

// Effects has the lines of each goroutine, by its number.
type Effects map[string]string

var (
	mu  sync.Mutex
	Log Effects
)

func (e Effects) Write(line []byte) (int, error) {
	mu.Lock()
	defer mu.Unlock()
	parts := strings.Split(string(line), ": ") // what an entity prints has a prefix
	goroutine, rest, _ := strings.Cut(parts[len(parts)-1], " ")
	e[goroutine] += rest
	return len(line), nil
}

func Record(values ...any) { fmt.Fprintln(Log, values...) }

func Send(l, x int) int {
	Record(l, "send", x)
	return x % 7
}

func Try(l, x int) error {
	if Record(l, "try", x); x%2 == 0 {
		return nil
	}
	return errors.New("odd")
}

// These are shared with the program, so the initializers of its old code must not change them.
var (
	Cards  []*int
	Visa   = register(1)
	Counts = map[int]int{}
)

func register(n int) *int {
	Cards = append(Cards, &n)
	return &n
}

func init() {
	for i := range 3 {
		Counts[i]++
	}
}

func Use() int { return len(Cards) + *Visa + Counts[1] }
