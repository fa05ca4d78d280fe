// Package flows has processes with goroutines. testdata/flows-v1.tar is a backup of it, so its functions must not change.
package flows

import (
	"context"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"example.com/flows/courier"
)

//sfc:entity
type Order struct {
	mu      sync.Mutex
	ID      string
	Results []string
	Sum     int
	Most    int
	cancel  chan struct{}
	timer   *time.Timer
	stop    context.CancelFunc
}

func NewOrder(id string) *Order { return &Order{ID: id, cancel: make(chan struct{})} }
func (o *Order) Key() string    { return o.ID }

func (o *Order) note(s string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.Results = append(o.Results, s)
}

func (o *Order) Quote(couriers []string, millis int) {
	go o.quote(couriers, time.Duration(millis)*time.Millisecond)
}

func (o *Order) quote(couriers []string, d time.Duration) {
	ctx, cancel := context.WithTimeout(context.Background(), d)
	defer cancel()
	offers := make(chan string)
	for _, c := range couriers {
		go func() {
			if offer, err := courier.Ask(ctx, c); err == nil {
				offers <- offer
			}
		}()
	}
	select {
	case offer := <-offers:
		o.note(offer)
	case <-o.cancel:
		o.note("cancelled")
	case <-ctx.Done():
		o.note("no courier")
	}
}

func (o *Order) Cancel() { close(o.cancel) }

// Hang makes a call that only Stop ends.
func (o *Order) Hang() {
	ctx, stop := context.WithCancel(context.Background())
	o.stop = stop
	go func() {
		_, err := courier.Ask(ctx, "hanging")
		o.note(err.Error())
	}()
}

func (o *Order) Stop() { o.stop() }

func (o *Order) Touch(minutes int) {
	if d := time.Duration(minutes) * time.Minute; o.timer == nil {
		o.timer = time.AfterFunc(d, o.idle)
	} else {
		o.timer.Reset(d)
	}
}

func (o *Order) Replace(minutes int) {
	o.timer.Stop()
	o.timer = time.AfterFunc(time.Duration(minutes)*time.Minute, o.idle)
}

func (o *Order) idle() { o.note("idle") }

func (o *Order) Spread(n, limit int) { go o.spread(n, limit) }

func (o *Order) spread(n, limit int) {
	var g errgroup.Group
	g.SetLimit(limit)
	for i := range n {
		g.Go(func() error {
			o.add(courier.Weigh(i + 1))
			return nil
		})
	}
	_ = g.Wait()
	o.note("spread")
}

func (o *Order) add(n, most int) { o.Sum, o.Most = o.Sum+n, max(o.Most, most) }

func (o *Order) CountHanging() { go func() { o.set(courier.Hanging()) }() }
func (o *Order) set(n int)     { o.Sum = n }

func Explode() { go courier.Explode() }

func Deadlock() { go deadlock() }

func deadlock() {
	a, b := make(chan int), make(chan int)
	go func() {
		b <- <-a // the goroutine waits here
	}()
	a <- <-b // the process waits here
}
