// Package desks has processes that clients call. They hold and await a durable lock, in old code and in new code, or have ended.
package desks

import (
	"context"
	"errors"
	"strings"
	"sync"
	"time"
)

var ErrEmpty = errors.New("nothing to quote")

//sfc:entity
type Desk struct {
	Name  string
	mu    sync.Mutex
	lines []string
	inbox chan int
}

func NewDesk(name string) *Desk { return &Desk{Name: name, inbox: make(chan int, 1000)} }

func (d *Desk) Key() string      { return d.Name }
func (d *Desk) Log() string      { return strings.Join(d.lines, ", ") }
func (d *Desk) note(line string) { d.lines = append(d.lines, line) }

// Serve differs between the versions both before and after its waits.
//
//sfc:process
func (d *Desk) Serve(guest string) string {
	d.note("v2 greets " + guest)
	d.mu.Lock()
	defer d.mu.Unlock()
	time.Sleep(12 * time.Hour)
	d.note("v2 serves " + guest)
	return "v2 " + guest
}

//sfc:process
func (d *Desk) Quote(n int) (int, error) {
	time.Sleep(200 * time.Millisecond)
	if n == 0 {
		return 0, ErrEmpty
	}
	return 3 * n, nil
}

//sfc:process
func (d *Desk) Idle(ctx context.Context) error {
	<-ctx.Done()
	return ctx.Err()
}

// Fill sends the numbers from 1 to n, which take several segments.
func (d *Desk) Fill(n int) {
	for i := range n {
		select {
		case d.inbox <- i + 1:
		default:
		}
	}
}

// Drain returns the sum of the numbers in the inbox.
func (d *Desk) Drain() (sum int) {
	for {
		select {
		case n := <-d.inbox:
			sum += n
		default:
			return sum
		}
	}
}
