// Package past has a workflow whose charge moves, over three versions, from its request into its child.
package past

import (
	"errors"
	"fmt"
	"sync"
	"time"
)

//sfc:entity
type Order struct {
	ID    string
	Steps []string
	last  error
	stop  chan bool
	guard sync.Mutex
}

var errEmpty = errors.New("sold out")

func NewOrder(id string) *Order { return &Order{ID: id, stop: make(chan bool)} }
func (o *Order) Key() string    { return o.ID }
func (o *Order) note(s string)  { o.Steps = append(o.Steps, s) }
func (o *Order) take() error    { return errEmpty }

func (o *Order) Place() {
	o.note("charge")
	o.last = errEmpty
	go o.pack()
}

func (o *Order) pack() {
	o.guard.Lock()
	defer o.guard.Unlock()
	err := o.take()
	time.Sleep(time.Hour)
	o.note(fmt.Sprint("packed ", err == errEmpty, o.last == errEmpty))
	go deliver(o)
}

func deliver(o *Order) {
	ready, due := make(chan bool), make(chan bool)
	go after(0, ready)
	<-ready
	go after(876000*time.Hour, due) // a century, so that the stored sample still waits
	select {
	case <-due:
		o.note("ship")
	case <-o.stop:
	}
}

func after(d time.Duration, done chan bool) error {
	time.Sleep(d)
	close(done)
	return errEmpty
}

func (o *Order) Inspect() { go o.inspect() }

func (o *Order) inspect() {
	o.guard.Lock()
	defer o.guard.Unlock()
	time.Sleep(time.Minute)
	o.note("inspected")
}
