// Package routes stores capacities, and pointers to what package variables lead to.
package routes

import (
	"errors"
	"fmt"
	"time"
)

type route struct{ name string }

type busy struct{ after int }

func (*busy) Error() string { return "busy" }

var (
	primary = &route{"primary"}
	others  = []route{{"north"}, {"south"}}
	reasons = []error{errors.New("late")}
	errBusy = &busy{1}
)

//sfc:entity
type Depot struct {
	id    string
	short []int
	long  []int // in pages
	last  error
	seen  string
}

func NewDepot(id string) *Depot {
	d := &Depot{id: id, short: append(make([]int, 0, 8), 1, 2, 3)[:1], long: make([]int, 0, 30000), last: errBusy}
	for i := range 20000 {
		d.long = append(d.long, 1000+i%7)
	}
	d.long = d.long[:10000]
	return d
}

func (d *Depot) Key() string  { return d.id }
func (d *Depot) see(s string) { d.seen = s }
func (d *Depot) Seen() string { return d.seen }

func (d *Depot) Show() string {
	return fmt.Sprint(d.short[:4], cap(d.short), len(d.long), d.long[:20001][19999:], cap(d.long), errors.Is(d.last, errBusy))
}

func (d *Depot) Wait() {
	go func() {
		p, element, all, reason := primary, &others[1], others, reasons[0]
		time.Sleep(time.Hour)
		d.see(fmt.Sprint(p == primary, element == &others[1], &all[0] == &others[0], reason == reasons[0]))
	}()
}
