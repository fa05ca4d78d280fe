// Package signals has processes that wait for signals, timers and durable locks. testdata/signals-v1.tar is a backup of it, so its functions must not change.
package signals

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/stateful-entities/sfc"
	"golang.org/x/sync/semaphore"
)

//sfc:entity
type Job struct {
	ID           string
	Log          string
	mu           sync.RWMutex
	votes, items chan int
	timer, other *time.Timer
	leg          context.Context
	ends         [2]context.CancelCauseFunc
}

func NewJob(id string) *Job { return &Job{ID: id, votes: make(chan int, 1), items: make(chan int)} }
func (j *Job) Key() string  { return j.ID }
func (j *Job) Delete()      { sfc.Delete(j) }
func (j *Job) note(x any)   { j.Log += fmt.Sprint(x, ";") }
func (j *Job) Vote(n int)   { j.votes <- n }

// VoteAll sends n to each job, or closes its channel if n is 0.
func VoteAll(jobs []*Job, n int) {
	for _, j := range jobs {
		if n == 0 {
			close(j.votes)
		} else {
			j.Vote(n)
		}
	}
}

// Await waits for a vote for an hour, with the given form of timeout.
func (j *Job) Await(form string) {
	if form == "kept" {
		j.timer = time.NewTimer(time.Hour)
	}
	go j.await(form)
}

func (j *Job) await(form string) {
	var timeout, tick <-chan time.Time
	ctx, votes := context.Background(), j.votes
	switch form {
	case "context":
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, time.Hour)
		defer cancel()
	case "kept":
		timeout = j.timer.C
	case "forwarded":
		timeout, votes = time.After(time.Hour), make(chan int)
		go func() { votes <- <-j.votes }()
	case "ticker":
		timeout, tick = time.After(time.Hour), time.Tick(25*time.Minute)
	default:
		timeout = time.After(time.Hour)
	}
	for {
		if form == "reminder" {
			tick = time.After(20 * time.Minute)
		}
		select {
		case <-tick:
			continue
		case n := <-votes:
			j.note(n)
		case <-timeout:
			j.note("expired")
		case <-ctx.Done():
			j.note("expired")
		}
		return
	}
}

func (j *Job) Remind(text string) { j.timer = time.AfterFunc(time.Hour, func() { j.note(text) }) }
func (j *Job) Reset()             { j.note(j.timer.Reset(time.Hour)) }
func (j *Job) Stop()              { j.note(j.timer.Stop()) }

func (j *Job) lock()   { j.mu.Lock() }
func (j *Job) unlock() { j.mu.Unlock() }

func (j *Job) Write(name string, millis int) {
	go func() {
		j.lock()
		if j.note("(" + name); name == "panic" {
			panic(name)
		}
		time.Sleep(time.Duration(millis) * time.Millisecond)
		j.note(")")
		j.unlock()
	}()
}

func (j *Job) Read(minutes int) {
	go func() {
		j.mu.RLock()
		defer j.mu.RUnlock()
		time.Sleep(time.Duration(minutes) * time.Minute)
	}()
}

func (j *Job) produce() {
	for i := range 4 {
		j.items <- i
	}
	close(j.items)
}

func (j *Job) Item(n int) { j.items <- n }

// Work waits for an item in a loop, with a timeout in each round.
func (j *Job) Work() {
	go func() {
		for {
			select {
			case n := <-j.items:
				j.note(n)
				return
			case <-time.After(time.Minute):
			}
		}
	}()
}

func (j *Job) Expire() { time.AfterFunc(time.Minute, j.expire) }
func (j *Job) expire() { j.lock(); j.note("expired"); j.unlock() }

func (j *Job) Produce() { go j.produce() }

func (j *Job) Consume() {
	go func() {
		for n := range j.items {
			j.note(n)
		}
	}()
}

func (j *Job) Lease() {
	{
		const event = "warned;"
		j.timer = time.AfterFunc(time.Second, func() { j.Log += event })
	}
	const event = "ended;"
	j.other = time.AfterFunc(2*time.Second, func() { j.Log += event })
}

func (j *Job) Abort() {
	j.leg, j.ends[0] = context.WithCancelCause(context.Background())
	j.leg, j.ends[1] = context.WithCancelCause(j.leg)
	j.ends[0](errors.New("storm"))
	j.ends[1](nil)
	j.note(context.Cause(j.leg).Error())
}

type tally struct {
	mu sync.Mutex
	n  int
}

var steps = []func(*tally){func(t *tally) { t.mu.Lock(); n := t.n; time.Sleep(time.Second); t.n = n + 1; t.mu.Unlock() }}

// Local runs a table of steps, a select with idle cases, and a semaphore in one process.
func (j *Job) Local() {
	go func() {
		var t tally
		var wg sync.WaitGroup
		for range 3 {
			wg.Go(func() { steps[0](&t) })
		}
		wg.Wait()
		var idle chan int
		left, right := make(chan int, 2000), make(chan int, 2000)
		for i := range 2000 {
			select {
			case <-idle:
			case <-idle:
			case left <- i:
			case right <- i:
			}
		}
		defer func() { j.note(fmt.Sprint(t.n, min(len(left), len(right)) > 800, recover() != nil)) }()
		semaphore.NewWeighted(1).TryAcquire(-1)
	}()
}
