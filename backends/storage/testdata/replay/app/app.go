// Package app is the program of the replay test. Each result depends on everything that the request has read.
package app

import (
	"errors"
	"fmt"
	"time"

	"github.com/stateful-entities/sfc"
)

//sfc:entity
type Shelf struct {
	Name  string
	Color int //sfc:index
	Slots []int
	Tags  map[int]string
}

func (s *Shelf) Key() string { return s.Name }

// set changes a page, and nothing else: all values have the same length.
func (s *Shelf) set(i, v int)  { s.Slots[i%len(s.Slots)] = 1000 + v%1000 }
func (s *Shelf) get(i int) int { return s.Slots[i%len(s.Slots)] + len(s.Tags[i]) + s.Color }
func (s *Shelf) paint(v int)   { s.Color = v % colors }

func (s *Shelf) resize(v int) {
	s.Slots, s.Tags = s.Slots[:1], map[int]string{}
	for i := range v % 24 {
		s.Slots, s.Tags[i] = append(s.Slots, 1000+i), fmt.Sprint(v)
	}
}

const colors = 4

//sfc:entity
type Till struct {
	ID    int
	Value int //sfc:index
}

func (t *Till) Key() int      { return t.ID }
func (t *Till) add(v int) int { t.Value = (31*t.Value + v) % 1_000_003; return t.Value }
func (t *Till) Turn()         { t.add(1) }

// A Watch has the latest time of the requests that have written it. Its state differs between targets.
//
//sfc:entity
type Watch struct {
	ID   int
	Last time.Time
}

func (w *Watch) Key() int { return w.ID }

func (w *Watch) check() {
	if time.Now().Before(w.Last) {
		panic("time has gone back")
	}
	w.Last = time.Now()
}

// Open creates the tills and watches.
func Open(n int) {
	for i := range n {
		_, _ = &Till{ID: i}, &Watch{ID: i}
	}
}

// An Op is a step of a request, on the entity with the number Of.
type Op struct {
	Do     string
	Of, At int
}

// Run runs the steps.
func Run(ops []Op) (int, error) {
	v := 1
	for _, op := range ops {
		name := fmt.Sprint("s", op.Of)
		s := sfc.Get[Shelf](name)
		switch op.Do {
		case "create":
			if !sfc.Exists(s) {
				s = &Shelf{Name: name, Slots: []int{1000}}
				s.resize(23)
			}
		case "delete":
			if sfc.Exists(s) {
				sfc.Delete(s)
			}
		case "set":
			s.set(op.At, v)
		case "paint":
			s.paint(v)
		case "resize":
			s.resize(v)
		case "add":
			v += sfc.Get[Till](op.Of).add(v)
		case "watch":
			sfc.Get[Watch](op.Of).check()
		case "start":
			go turns(sfc.Get[Till](op.Of), sfc.Get[Till](0), op.At)
		case "fail":
			if v%2 == 0 {
				return 0, errors.New(fmt.Sprint("failed at ", v))
			}
		default:
			v = read(op, v)
		}
	}
	println("done")
	return v, nil
}

// Read runs steps that only read.
func Read(ops []Op) int {
	v := 1
	for _, op := range ops {
		v = read(op, v)
	}
	return v
}

func read(op Op, v int) int {
	s := sfc.Get[Shelf](fmt.Sprint("s", op.Of))
	switch {
	case op.Do == "work":
		spin(op.At)
	case op.Do == "till":
		v += sfc.Get[Till](op.Of).Value
	case !sfc.Exists(s):
		v++
	case op.Do == "get":
		v += s.get(op.At)
	}
	return 7 * v % 1_000_003
}

func spin(n int) (sum int) {
	for i := range n * 50_000 {
		sum += i
	}
	return sum
}

// turns calls Turn four times, in two turns that each read their own writes.
func turns(a, b *Till, work int) {
	a.Turn()
	spin(work)
	a.Turn()
	time.Sleep(time.Millisecond)
	b.Turn()
	spin(work)
	a.Turn()
}
