// This program has functions that work in place for the transactions of processes.

package p

import "time"

type line struct{ price int }

//sfc:entity
type Log struct {
	journal
	items []*line
	ready chan int
}

func (l *Log) fill() { l.items, l.ready = []*line{{1}}, make(chan int) }

func (l *Log) first() *line { return l.items[0] }

func double[T interface{ first() *line }](x T) { x.first().price *= 2 }

func price(l *Log) int { return l.first().price }

func (l *Log) raise() int {
	double(l)
	return price(l)
}

func tryPointerFromGetter(l *Log) {
	l.fill()
	time.Sleep(s)
	l.add(show(l.raise(), l.raise(), price(l)))
}

func announce(l *Log) { l.ready <- 1 }

func (l *Log) tell() { announce(l) }

func trySendInHelperWaits(l *Log) {
	l.fill()
	go l.tell()
	time.Sleep(s)
	l.add(show(<-l.ready))
}
