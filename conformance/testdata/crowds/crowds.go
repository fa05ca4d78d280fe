// This file has signals with more values and waiters than one record takes. The test adds scenarios that call these functions.

package p

import (
	"context"
	"time"
)

//sfc:entity
type Log struct {
	journal
	chans   [4]chan int // the last is nil
	closed  [4]bool
	ctx     context.Context
	cancel  context.CancelFunc
	timer   *time.Timer
	results []string // by waiter
	sent    int
	woken   int
}

type dice struct{ x uint64 }

func (d *dice) roll(n int) int {
	d.x = d.x*6364136223846793005 + 1442695040888963407
	return int(d.x>>33) % n
}

func (l *Log) open(a, b, waiters int) {
	l.chans = [4]chan int{make(chan int, a), make(chan int, b), make(chan int)}
	l.ctx, l.cancel = context.WithCancel(context.Background())
	l.timer = time.NewTimer(time.Hour)
	l.results = make([]string, waiters)
}

func (l *Log) channel(i int) chan int { return l.chans[i] }

func (l *Log) result(id int, text string) {
	l.guard.Lock()
	defer l.guard.Unlock()
	l.results[id] = show(id, time.Since(l.began), text)
}

func (l *Log) report() {
	for _, text := range l.results {
		l.add(text)
	}
}

// A plan describes a select: it receives from the channels a and b, and sends to c.
type plan struct {
	id, a, b, c int
	timeout     time.Duration
}

// first performs the first case of p that is ready, since a select would choose at random.
func (l *Log) first(p plan) bool {
	text := l.receive(p.a)
	if text == "" {
		text = l.receive(p.b)
	}
	if text == "" {
		text = l.send(p.c)
	}
	l.result(p.id, text)
	return text != ""
}

func (l *Log) receive(i int) string {
	select {
	case v, ok := <-l.chans[i]:
		return show("", v, ok)
	default:
		return ""
	}
}

func (l *Log) send(i int) string {
	if l.sent++; l.closed[i] {
		return "x"
	}
	select {
	case l.chans[i] <- -l.sent:
		return "+"
	default:
		return ""
	}
}

func choose(l *Log, p plan, local chan int) {
	defer func() {
		if recover() != nil {
			l.result(p.id, "panic")
		}
	}()
	select {
	case v, ok := <-l.channel(p.a):
		l.result(p.id, show(p.a, v, ok))
	case v, ok := <-l.channel(p.b):
		l.result(p.id, show(p.b, v, ok))
	case l.channel(p.c) <- p.id:
		l.result(p.id, "sent")
	case <-local:
		l.result(p.id, "local")
	case <-l.ctx.Done():
		l.result(p.id, "canceled")
	case <-l.timer.C:
		l.result(p.id, "timer")
	case <-time.After(p.timeout):
		l.result(p.id, "timeout")
	}
}

func (l *Log) spawn(p plan) { go func() { choose(l, p, nil) }() }

// burst makes n sends or receives.
func (l *Log) burst(i, n int, send bool) {
	text := ""
	for range n {
		if send {
			text += l.send(i)
		} else {
			text += l.receive(i)
		}
	}
	l.add(show(i, text, len(l.chans[i]), cap(l.chans[i])))
}

// finish closes the signals in one transaction, and uses the others in between.
func (l *Log) finish(d dice) {
	for range 4 {
		if i := d.roll(4); i == 3 {
			l.cancel()
		} else if !l.closed[i] {
			l.closed[i] = true
			close(l.chans[i])
		}
		l.burst(d.roll(3), d.roll(10), d.roll(3) > 0)
	}
}

// random starts one select after another, in phases that let senders, receivers or values pile up.
func random(l *Log, seed uint64) {
	const phases, each = 3, 70
	d, local := dice{seed}, make(chan int)
	l.open(d.roll(2)*(60+d.roll(40)), d.roll(2)*(31+d.roll(4)), phases*each)
	for phase := range phases {
		c := d.roll(4)
		l.burst(c, d.roll(140), true)
		for i := range each {
			p := plan{phase*each + i, (c + 1 + d.roll(3)) % 4, (c + 1 + d.roll(3)) % 4, c, time.Minute}
			if d.roll(40) == 0 {
				p.a = c
			}
			if d.roll(5) == 0 || phase == 1 && seed%2 == 0 {
				p.timeout = time.Duration(d.roll(90))*time.Millisecond + time.Microsecond
			}
			if ready := l.first(p); !ready && d.roll(25) == 0 {
				go choose(l, p, local)
			} else if !ready {
				l.spawn(p)
			}
			if time.Sleep(time.Millisecond); d.roll(30) == 0 {
				l.burst(d.roll(3), d.roll(50), d.roll(2) == 0)
				l.timer.Reset(2 * time.Microsecond)
				time.Sleep(time.Millisecond)
				l.timer.Stop()
			}
		}
	}
	l.finish(d)
	select { // before the batches of the closes
	case local <- 1:
	default:
	}
	time.Sleep(2 * time.Minute)
	l.timer.Stop()
	l.burst(0, 101, false)
	l.burst(1, 35, false)
	l.report()
}

func (l *Log) count() {
	l.guard.Lock()
	defer l.guard.Unlock()
	l.woken++
}

func (l *Log) join(timeout time.Duration) {
	ctx, cancel := context.WithTimeout(l.ctx, timeout)
	go func() {
		defer cancel()
		select {
		case <-ctx.Done():
		case <-l.channel(0):
		}
		l.count()
	}()
}

// crowd lets n processes wait, each with a context of its own. They get a value, time out from the last to the first, or are canceled.
func crowd(l *Log, n int, cancel bool) {
	l.open(0, 0, 0)
	for i := range n {
		l.join(time.Minute - time.Duration(2*i)*time.Millisecond)
		time.Sleep(time.Millisecond)
	}
	if cancel {
		l.cancel()
	}
	for i := 0; i < n/2 && !cancel; i++ {
		l.send(0)
	}
	for _, d := range []time.Duration{s, time.Minute} {
		time.Sleep(d)
		l.add(show(l.woken))
	}
}

func backlog(l *Log, n int) {
	l.open(n, 0, 0)
	c, sum := l.channel(0), 0
	for i := range n {
		c <- i
	}
	close(c)
	for v := range c {
		sum = sum*31 + v*len(c)
	}
	l.add(show(sum))
}
