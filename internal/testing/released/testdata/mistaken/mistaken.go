// Package mistaken has processes that wait in functions which a210fe60 compiled wrongly: it left out their locks, or gave a goroutine
// a copy of a shared variable.
package mistaken

import (
	"fmt"
	"sync"
	"time"
)

//sfc:entity
type Job struct {
	id    string
	out   string
	mu    sync.Mutex
	ready chan struct{}
}

func NewJob(id string) *Job     { return &Job{id: id, ready: make(chan struct{})} }
func (j *Job) Key() string      { return j.id }
func (j *Job) Result() string   { return j.out }
func (j *Job) note(text string) { j.out += text }
func (j *Job) lock()            { j.mu.Lock() }
func (j *Job) unlock()          { j.mu.Unlock() }

func (j *Job) Pay()   { go j.pay() }
func (j *Job) Print() { go use(j, laser{}) }
func (j *Job) Count() { go run(j) }
func (j *Job) Quote() { go quote(j) }
func (j *Job) Poll()  { go poll(j) }

// pay takes the entity's mutex in a helper.
func (j *Job) pay() {
	j.lock()
	defer j.unlock()
	if j.Result() != "" {
		return
	}
	time.Sleep(time.Hour)
	j.note("paid")
}

type device interface{ warmUp() }

type laser struct{}

func (laser) warmUp() { time.Sleep(time.Hour) }

// use holds the entity's mutex while it waits behind an interface.
func use(j *Job, d device) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.note("(")
	d.warmUp()
	j.note(")")
}

type tally struct {
	mu sync.Mutex
	n  int
}

// count holds a mutex while it waits, and only a package variable names it.
func count(t *tally) {
	t.mu.Lock()
	defer t.mu.Unlock()
	n := t.n
	time.Sleep(time.Hour)
	t.n = n + 1
}

var steps = map[string]func(*tally){"count": count}

func run(j *Job) {
	t := &tally{}
	var wg sync.WaitGroup
	for range 3 {
		wg.Go(func() { steps["count"](t) })
	}
	wg.Wait()
	j.note(fmt.Sprint("counted ", t.n))
}

// quote shares a variable between two goroutines.
func quote(j *Job) {
	price := 0
	go func() {
		time.Sleep(time.Hour)
		price = 42
		close(j.ready)
	}()
	go func() {
		<-j.ready
		j.note(fmt.Sprint("price ", price))
	}()
}

// poll shares a variable between a goroutine and a timer.
func poll(j *Job) {
	stop := false
	rounds := make(chan int)
	go func() {
		n := 0
		for ; n < 6 && !stop; n++ {
			time.Sleep(2 * time.Hour)
		}
		rounds <- n
	}()
	time.AfterFunc(3*time.Hour, func() { stop = true })
	j.note(fmt.Sprint("rounds ", <-rounds))
}
