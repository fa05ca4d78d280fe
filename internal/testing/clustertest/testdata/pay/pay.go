// Package pay has processes of each kind, and notes what they have done.
package pay

import (
	"context"
	"fmt"
	"strings"
	"time"

	"example.com/pay/bank"
)

// An Order notes the steps of its processes.
//
//sfc:entity
type Order struct {
	ID      string
	Steps   []string
	Expired int
	Early   bool
	Ready   bool
}

// NewOrder creates an order.
func NewOrder(id string) *Order { return &Order{ID: id} }

// Key returns the order's id.
func (o *Order) Key() string { return o.ID }

// A Till counts the payments and timers of many orders.
//
//sfc:entity
type Till struct {
	ID            string
	Paid, Expired int
}

// NewTill creates a till.
func NewTill(id string) *Till { return &Till{ID: id} }

// Key returns the till's id.
func (t *Till) Key() string { return t.ID }

func (t *Till) add(paid, expired int) { t.Paid, t.Expired = t.Paid+paid, t.Expired+expired }

// Move is an ordinary request.
func (t *Till) Move(to *Till) {
	t.Paid--
	to.add(1, 0)
}

func (o *Order) note(step string) { o.Steps = append(o.Steps, step) }

// Place creates an order, pays it at the bank with the given URL, and sets a timer.
func Place(id string, t *Till, url string, millis int) {
	o, d := NewOrder(id), time.Duration(millis)*time.Millisecond
	go pay(o, t, url)
	due := time.Now().Add(d)
	time.AfterFunc(d, func() { o.expire(t, due) })
}

func (o *Order) expire(t *Till, due time.Time) {
	o.Expired++
	o.Early = o.Early || time.Now().Before(due)
	t.add(0, 1)
}

func pay(o *Order, t *Till, url string) {
	o.note("begun")
	receipt, err := bank.Send(context.Background(), url, "charge", o.Key())
	if err != nil {
		o.note("declined")
		return
	}
	settle(o, t, receipt)
	time.Sleep(100 * time.Millisecond)
	receipt, _ = bank.Send(context.Background(), url, "mail", o.Key())
	o.note(receipt)
}

func settle(o *Order, t *Till, receipt string) {
	t.add(1, 0)
	o.note(receipt)
}

// Remind sets n timers that are due in a day.
func (t *Till) Remind(n int) {
	for range n {
		time.AfterFunc(24*time.Hour, t.remind)
	}
}

func (t *Till) remind() { t.Expired++ }

// Ship starts a process that fails after its first step, unless the order is ready.
func (o *Order) Ship() { go ship(o) }

// Prepare makes the order ready.
func (o *Order) Prepare() { o.Ready = true }

func (o *Order) isReady() bool { return o.Ready }

func ship(o *Order) {
	o.note("packed")
	if !o.isReady() {
		panic("not ready")
	}
	o.note("shipped")
	time.Sleep(time.Hour)
	o.note("delivered")
}

// GiveUp starts a process whose outside calls fail in each way, and then n others.
func (o *Order) GiveUp(t *Till, url string, n int) { go giveUp(o, t, url, n) }

func codeOf(fault any) string {
	code, _, _ := strings.Cut(fmt.Sprint(fault), ":")
	return code
}

func giveUp(o *Order, t *Till, url string, n int) {
	o.note(fmt.Sprint(bank.Try(context.Background(), url, o.Key())))
	for _, size := range []int{1000, 1<<20 - 10, 9 << 20} {
		b, err := bank.Fetch(size)
		o.note(fmt.Sprint(len(b), " ", codeOf(err)))
	}
	for _, f := range []func(){func() { bank.Crash() }, func() { bank.Take(2 << 20) }} {
		func() {
			defer func() { o.note(codeOf(recover())) }()
			f()
		}()
	}
	for range n {
		go t.remind()
	}
	bank.Crash()
}
