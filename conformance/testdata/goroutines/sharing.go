// This file has scenarios in which goroutines and timers share variables with goroutines that were started before them.

package p

import (
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"cases/out"
)

//sfc:entity
type Log struct {
	journal
	ready chan struct{}
}

func (l *Log) open() { l.ready = make(chan struct{}) }

func trySecondGoroutine(l *Log) {
	l.open()
	price := 0
	go func() {
		time.Sleep(time.Second)
		price = 42
		close(l.ready)
	}()
	go func() {
		<-l.ready
		l.add(show(price))
	}()
}

func tryTimerSetsFlag(l *Log) {
	stop := false
	rounds := make(chan int)
	go func() {
		n := 0
		for ; n < 6 && !stop; n++ {
			time.Sleep(2 * time.Second)
		}
		rounds <- n
	}()
	time.AfterFunc(3*time.Second, func() { stop = true })
	l.add(show(<-rounds))
}

func tryNested(l *Log) {
	counts := map[string]int{}
	var wg sync.WaitGroup
	wg.Go(func() { go count(counts) })
	wg.Wait()
	time.AfterFunc(7*time.Second, func() { l.add(show(counts)) })
}

func count(counts map[string]int) {
	time.Sleep(6 * time.Second)
	counts["a"]++
}

func tryResultOfOutsideCall(l *Log) {
	card := out.CardOf(3)
	var g errgroup.Group
	g.Go(func() error {
		time.Sleep(2 * s)
		l.add(show(card.Network == nil))
		return nil
	})
	time.AfterFunc(s, func() { card.Network = nil })
	l.add(show(g.Wait()))
}

func tryArgumentOfOutsideCall(l *Log) {
	n := 1
	for i := range 2 {
		time.AfterFunc(time.Duration(2*i+1)*s, func() { l.add(show(out.Echo(n))) })
	}
	time.AfterFunc(2*s, func() { n++ })
}
