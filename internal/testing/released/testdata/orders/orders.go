// Package orders starts processes that wait in each of the possible ways.
package orders

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"example.com/samples/orders/bank"
)

type Tariff struct{ Cents int }

var (
	ErrLate  = errors.New("late")
	standard = &Tariff{250}
)

type Item struct {
	Name string
	N    int
}

//sfc:entity
type Order struct {
	id    string
	ready bool
	notes []string
}

func NewOrder(id string) *Order { return &Order{id: id} }
func (o *Order) Key() string    { return o.id }
func (o *Order) Note(s string)  { o.notes = append(o.notes, s) }
func (o *Order) Notes() string  { return strings.Join(o.notes, ", ") }
func (o *Order) Ready()         { o.ready = true }
func (o *Order) expire()        { o.Note("expired") }

// Timers starts timers with a method value, and with function literals that differ only in their texts or in what they capture.
func (o *Order) Timers(n int) {
	time.AfterFunc(1*time.Hour, o.expire)
	time.AfterFunc(2*time.Hour, func() { o.Note("first") })
	time.AfterFunc(3*time.Hour, func() { o.Note("second") })
	time.AfterFunc(4*time.Hour, func() { o.Note(fmt.Sprint("captured ", n)); o.Note("last") })
}

func Remind(o *Order, text string) {
	time.AfterFunc(time.Hour, func() {
		o.Note(text)
		time.Sleep(time.Hour)
		o.Note(text + " again")
	})
}

func (o *Order) Ship(name string) { go ship(o, Item{name, 2}) }

// ship sleeps in a function that it calls, with variables of many kinds.
func ship(o *Order, item Item) {
	defer o.Note("done")
	all := make([]int, 3, 8)
	part := all[1:2]
	tariff, err := standard, fmt.Errorf("shipping: %w", ErrLate)
	type parcel struct{ Weight int }
	var held any = parcel{5}
	undo := func() { o.Note("undo " + item.Name) }
	o.Note("packed")
	rest(o, 2)
	part[0] = 7
	o.Note(fmt.Sprint(item.N, all, cap(all), tariff.Cents, errors.Is(err, ErrLate), held.(parcel).Weight))
	undo()
}

func rest(o *Order, hours int) {
	for i := range hours {
		time.Sleep(time.Hour)
		o.Note(fmt.Sprint("hour ", i+1))
	}
}

func (o *Order) Wait() {
	go func() {
		o.Note("begun")
		time.Sleep(time.Hour)
		o.Note("ended")
	}()
}

func (o *Order) Pay(cents int) { go pay(o, cents) }

func pay(o *Order, cents int) {
	o.Note("charging")
	r, err := bank.Charge(context.Background(), o.Key(), cents)
	o.Note(fmt.Sprint(cents, r.Number, errors.Is(err, bank.ErrDeclined)))
}

// Fail starts two processes that fail until the order is ready: one in its only call, and one after it has begun.
func (o *Order) Fail() {
	go o.deliver("at once")
	go func() {
		o.Note("trying")
		time.Sleep(time.Nanosecond)
		o.deliver("later")
	}()
}

func (o *Order) deliver(when string) {
	if !o.ready {
		panic("not ready")
	}
	o.Note("delivered " + when)
}
