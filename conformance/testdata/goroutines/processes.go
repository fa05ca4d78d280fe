// This program starts processes of their own, which share contexts and signals with their starters.

package p

import (
	"context"
	"errors"
	"time"

	"golang.org/x/sync/errgroup"
)

//sfc:entity
type Log struct {
	journal
	ctx context.Context
}

var errFirst, errSecond = errors.New("first"), errors.New("second")

func (l *Log) serve(ctx context.Context) {
	select {
	case <-ctx.Done():
		l.add(show(ctx.Err(), context.Cause(ctx)))
	case <-time.After(time.Minute):
		l.add("served")
	}
}

func (l *Log) confirm(ctx context.Context) { go l.serve(ctx) }

func (l *Log) keep(ctx context.Context) { l.ctx = ctx }

func (l *Log) Check() { l.add(show(l.ctx.Err(), context.Cause(l.ctx))) }

func tryCancel(l *Log) {
	ctx, cancel := context.WithCancelCause(context.Background())
	go l.serve(ctx) //sfc:process
	time.Sleep(s)
	cancel(errFirst)
}

func tryDeadline(l *Log) {
	ctx, cancel := context.WithTimeout(context.Background(), s)
	defer cancel()
	//sfc:process
	go func() {
		l.serve(ctx)
	}()
	time.Sleep(2 * s)
}

func tryCancelByChild(l *Log) {
	ctx, cancel := context.WithCancel(context.Background())
	go func() { //sfc:process
		time.Sleep(s)
		cancel()
	}()
	l.serve(ctx)
}

func square(in <-chan int, out chan<- int) error {
	for n := range in {
		out <- n * n
	}
	close(out)
	return nil
}

func tryChannels(l *Log) {
	in, out := make(chan int), make(chan int)
	go square(in, out) //sfc:process
	go func() {
		in <- 2
		in <- 3
		close(in)
	}() //sfc:process
	for n := range out {
		l.add(show(n))
	}
}

func tryGroupFails(l *Log) {
	g, ctx := errgroup.WithContext(context.Background())
	g.Go(func() error { l.confirm(ctx); time.Sleep(s); return errFirst })
	g.Go(func() error { <-ctx.Done(); time.Sleep(s); return errSecond })
	l.add(show(g.Wait(), ctx.Err(), context.Cause(ctx)))
}

func tryGroupEnds(l *Log) {
	g, ctx := errgroup.WithContext(context.Background())
	go l.serve(ctx) //sfc:process
	g.TryGo(func() error { time.Sleep(s); return nil })
	_ = g.Wait()
	_ = g.Wait()
}

func tryGroupOutlasts(l *Log) {
	g, ctx := errgroup.WithContext(context.Background())
	g.Go(func() error { l.confirm(ctx); time.Sleep(time.Hour); return nil })
	l.add(show(g.Wait()))
}

func tryGroupWithParentAndChild(l *Log) {
	parent, cancel := context.WithCancelCause(context.Background())
	g, ctx := errgroup.WithContext(parent)
	child, stop := context.WithTimeout(ctx, time.Hour)
	defer stop()
	l.confirm(child)
	g.Go(func() error { time.Sleep(s); cancel(errFirst); return errSecond })
	_ = g.Wait()
}

// at 1s: Check
// at 3s: Check
func tryGroupIsKept(l *Log) {
	g, ctx := errgroup.WithContext(context.Background())
	l.keep(ctx)
	g.Go(func() error { time.Sleep(2 * s); return errFirst })
	_ = g.Wait()
}
