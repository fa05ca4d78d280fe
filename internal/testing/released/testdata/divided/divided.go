// Package divided has transactions that fab77b21 divides, because other functions of their callbacks' type wait, and a send that cannot wait there.
package divided

import (
	"errors"
	"time"
)

//sfc:entity
type Account struct {
	ID      string
	Balance int
	slots   chan struct{}
}

func NewAccount(id string) *Account { return &Account{id, 100, make(chan struct{}, 1)} }
func (a *Account) Key() string      { return a.ID }
func (a *Account) Left() int        { return a.Balance }
func (a *Account) add(n int)        { a.Balance += n }
func (a *Account) acquire()         { a.slots <- struct{}{} }

func (a *Account) Own()    { go func() { time.Sleep(time.Hour); _ = own(a, quick) }() }
func (a *Account) Shared() { go func() { time.Sleep(time.Hour); _ = shared(a, quick) }() }
func (a *Account) Quick()  { go func() { later(a, quick) }() }
func (a *Account) Slow()   { go func() { later(a, slow) }() }
func (a *Account) Queue()  { go a.queue() }

func (a *Account) Loop() {
	go func() {
		for range 2 {
			a.acquire()
			_, _ = own(a, quick), shared(a, quick)
			time.Sleep(time.Hour)
			<-a.slots
		}
	}()
}

func (a *Account) queue() {
	time.Sleep(time.Hour)
	a.acquire()
	time.Sleep(time.Minute)
	a.add(1)
	<-a.slots
}

func quick() error { return errors.New("closed") }
func slow() error  { time.Sleep(time.Minute); return quick() }

func own(a *Account, f func() error) error    { a.add(-10); return f() }
func shared(a *Account, f func() error) error { a.add(-20); return f() }
func later(a *Account, f func() error)        { time.Sleep(time.Hour); _ = shared(a, f) }
