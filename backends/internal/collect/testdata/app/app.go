// Package app keeps signals in all kinds of places.
package app

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/stateful-entities/sfc"
)

type probe interface{ look() string }

type values struct{ c chan int }

func (v values) look() string {
	select {
	case n, ok := <-v.c:
		return fmt.Sprint(n, ok)
	default:
		return "open"
	}
}

type nested struct{ c chan probe }

func (n nested) look() string {
	select {
	case p := <-n.c:
		return "in " + p.look()
	default:
		return "empty"
	}
}

type child struct{ ctx context.Context }

func (c child) look() string { return fmt.Sprint(c.ctx.Err()) }

//sfc:entity
type Box struct {
	ID      string
	Log     []string
	probe   probe
	list    []chan int
	cancels []context.CancelFunc
	timer   *time.Timer
	mended  bool
	index   map[int]chan int
	mu      sync.Mutex
}

func NewBox(id string) *Box  { return &Box{ID: id} }
func (b *Box) Key() string   { return b.ID }
func (b *Box) note(s string) { b.Log = append(b.Log, s) }
func (b *Box) Delete()       { sfc.Delete(b) }
func (b *Box) Mend()         { b.mended = true }

func (b *Box) take() probe {
	p := b.probe
	b.probe = nil
	return p
}

func look(p probe) string {
	if p == nil {
		return "nil"
	}
	return p.look()
}

func closed(n int) chan int {
	c := make(chan int, 2)
	c <- n
	c <- -n
	close(c)
	return c
}

func (b *Box) Make()        { b.probe = values{closed(len(b.Log) + 1)} }
func (b *Box) Look() string { return look(b.probe) }

// Cancel keeps a context that only its parent has ended.
func (b *Box) Cancel() {
	parent, cancel := context.WithCancel(context.Background())
	ctx, other := context.WithCancel(parent)
	b.probe, b.cancels = child{ctx}, []context.CancelFunc{cancel, other}
	cancel()
	b.cancels = nil
}

// Nest moves the probe into a signal, which also contains itself.
func (b *Box) Nest() {
	if b.probe != nil {
		c := make(chan probe, 2)
		c <- b.probe
		c <- nested{c}
		b.probe = nested{c}
	}
}

// Bury moves the probe into the middle of a long buffer, and Dig takes it out.
func (b *Box) Bury() {
	c := make(chan probe, 200)
	for i := range cap(c) {
		if i == 100 && b.probe != nil {
			c <- b.probe
		} else {
			c <- values{}
		}
	}
	b.probe = nested{c}
}

func (b *Box) Dig() {
	if n, ok := b.probe.(nested); ok {
		for range 101 {
			select {
			case b.probe = <-n.c:
			default:
			}
		}
	}
}

func (b *Box) Push() {
	for i := range 5 {
		b.list = append(b.list, closed(i))
	}
}

func (b *Box) Pop() {
	if len(b.list) > 0 {
		b.probe, b.list = values{b.list[0]}, b.list[1:]
	}
}

// Index keeps handles in a map, and Sum reads them.
func (b *Box) Index() {
	b.index = map[int]chan int{}
	for i := range 9 {
		b.index[i] = closed(i)
	}
}

func (b *Box) Sum() (sum int) {
	for _, c := range b.index {
		sum += len(c)
	}
	return sum
}

// Offer leaves the probe to a sender that is blocked.
func (b *Box) Offer() {
	c, p := make(chan probe), b.take()
	b.probe = nested{c}
	go func() {
		select {
		case c <- p:
		case <-time.After(9 * time.Hour):
		}
	}()
}

// Unwind has the probe only in the value of a panic.
func (b *Box) Unwind() {
	go func() {
		defer func() {
			time.Sleep(79 * time.Minute)
			p, _ := recover().(probe)
			b.report(p)
		}()
		panic(b.take())
	}()
}

// Queue has the probe only in a channel of a process.
func (b *Box) Queue() {
	go func() {
		c := make(chan [1]probe, 1)
		go func() { c <- [1]probe{b.take()} }()
		time.Sleep(83 * time.Minute)
		b.report((<-c)[0])
	}()
}

// Serve keeps its context, which it only asks long after it may have been canceled.
//
//sfc:process
func (b *Box) Serve(ctx context.Context) {
	time.Sleep(10 * time.Hour)
	b.keep(ctx)
}

func (b *Box) keep(ctx context.Context) { b.probe = child{ctx} }

// Gather starts n processes that wait for a new signal, and Dismiss closes all such signals before it starts further processes.
func (b *Box) Gather(n int) {
	c := make(chan int)
	b.list = append(b.list, c)
	for range n {
		go func() { <-c }()
	}
}

func (b *Box) Dismiss(starts int) {
	for _, c := range b.list {
		close(c)
	}
	b.list = nil
	for range starts {
		go b.Mend()
	}
}

func (b *Box) report(p probe) { b.note(look(p)) }

func (b *Box) Later() {
	p := b.take()
	time.AfterFunc(61*time.Minute, func() { b.report(p) })
}

func (b *Box) Kept() {
	p := b.take()
	b.timer = time.AfterFunc(67*time.Minute, func() { b.report(p) })
}

func (b *Box) Sleep() {
	go func() {
		p := b.take()
		report := func() { b.report(p) }
		defer report()
		time.Sleep(71 * time.Minute)
	}()
}

func (b *Box) Lock() { go b.locked() }

func (b *Box) locked() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.note("locked")
	time.Sleep(73 * time.Minute)
	b.note("unlocked")
}

// Fail starts a process that fails when only its first arguments have the probe.
func (b *Box) Fail() { go fail(b, b.take()) }

func fail(b *Box, p probe) {
	b.report(p)
	time.Sleep(time.Second)
	if !b.mended {
		panic("not mended")
	}
}

//sfc:entity
type Job struct {
	ID     string
	cancel context.CancelFunc
}

func (j *Job) Key() string { return j.ID }
func (j *Job) end()        { sfc.Delete(j) }

// Start starts n workflows that delete their entities.
func Start(round, n int) {
	for i := range n {
		ctx, cancel := context.WithCancel(context.Background())
		j := &Job{ID: fmt.Sprint(round, "-", i), cancel: cancel}
		go func() {
			defer cancel()
			select {
			case <-ctx.Done():
			case <-time.After(time.Second):
			}
			j.end()
		}()
	}
}
