// Package crowd has many processes that wait for the same signals. testdata/crowd-v1.tar is a backup of it, so its functions must not change.
package crowd

import (
	"context"
	"time"
)

//sfc:entity
type Hall struct {
	ID      string
	Waiting int
	Ended   map[string]int
	ctx     context.Context
	cancel  context.CancelFunc
	jobs    chan int
}

func NewHall(id string, size int) *Hall {
	ctx, cancel := context.WithCancel(context.Background())
	return &Hall{ID: id, Ended: map[string]int{}, ctx: ctx, cancel: cancel, jobs: make(chan int, size)}
}

func (h *Hall) Key() string    { return h.ID }
func (h *Hall) end(how string) { h.Ended[how]++ }

// Join starts n processes, each with a context of its own.
func (h *Hall) Join(n, hours int) {
	for range n {
		ctx, cancel := context.WithCancel(h.ctx)
		go h.wait(ctx, cancel, h.jobs, time.Duration(hours)*time.Hour)
	}
}

func (h *Hall) wait(ctx context.Context, cancel context.CancelFunc, jobs chan int, d time.Duration) {
	defer cancel()
	h.Waiting++
	select {
	case <-ctx.Done():
		h.end("canceled")
	case <-jobs:
		h.end("job")
	case <-time.After(d):
		h.end("timeout")
	}
}

// Send sends some jobs, cancels the context, and sends more.
func (h *Hall) Send(before, after int) {
	for i := range before {
		h.jobs <- i
	}
	h.cancel()
	for i := range after {
		h.jobs <- i
	}
}

// Drain counts the jobs that are left, and in order.
func (h *Hall) Drain() {
	close(h.jobs)
	go func() {
		next := 0
		for i := range h.jobs {
			if i == next {
				h.end("left")
			}
			next++
		}
	}()
}
