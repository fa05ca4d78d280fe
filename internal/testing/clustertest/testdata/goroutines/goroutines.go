// Package goroutines has goroutines that return errors, and timeouts that other goroutines bring about.
package goroutines

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"
)

//sfc:entity
type Job struct {
	ID     string
	Log    string
	votes  chan int
	cancel context.CancelFunc
}

func NewJob(id string) *Job { return &Job{ID: id} }
func (j *Job) Key() string  { return j.ID }
func (j *Job) note(x any)   { j.Log += fmt.Sprint(x, ";") }

func heartbeat(ctx context.Context) error {
	<-ctx.Done()
	return fmt.Errorf("heartbeat: %w", ctx.Err())
}

func (j *Job) slow(ctx context.Context) (int, error) {
	time.Sleep(time.Second)
	j.note("slow")
	return 0, errors.Join(errors.New("declined"), ctx.Err())
}

func (j *Job) check(ctx context.Context) error {
	j.note("undone")
	return errors.Join(errors.New("checked"), ctx.Err())
}

// Drop starts goroutines that return errors: with and without waits, and with and without entities.
func (j *Job) Drop() {
	go func() {
		ctx, cancel := context.WithCancel(context.Background())
		var wg sync.WaitGroup
		wg.Add(2)
		go heartbeat(ctx)
		go j.slow(ctx)
		go j.check(ctx)
		go func() error { defer wg.Done(); return errors.New("pure") }()
		go func() error { defer wg.Done(); return errors.New(j.Log + "read") }()
		wg.Wait()
		time.Sleep(time.Minute)
		cancel()
		time.Sleep(time.Hour)
		j.note("done")
	}()
}

// Own starts processes of their own that return errors.
func (j *Job) Own(canceled bool) {
	var ctx context.Context
	ctx, j.cancel = context.WithCancel(context.Background())
	go j.slow(ctx)
	go j.check(ctx)
	go func() error { return errors.Join(j.check(ctx)) }()
	if canceled {
		j.cancel()
	}
}

// Raise starts a goroutine that panics with an error.
func (j *Job) Raise() {
	go func() {
		ctx, cancel := context.WithCancel(context.Background())
		go func() {
			if err := heartbeat(ctx); err != nil {
				panic(err)
			}
		}()
		cancel()
	}()
}

// VoteAll sends 1 to each job by a plain send or in a select, or closes its channel.
func VoteAll(jobs []*Job, how string) {
	for _, j := range jobs {
		j.vote(how)
	}
}

func (j *Job) vote(how string) {
	switch how {
	case "close":
		close(j.votes)
	case "send":
		j.votes <- 1
	default:
		select {
		case j.votes <- 1:
		default:
			j.note("refused")
		}
	}
}

// Await waits for a vote for an hour, with the given form of timeout. After a timeout, it takes the vote that has come too late.
func (j *Job) Await(form string, size int) {
	j.votes = make(chan int, size)
	go j.await(form)
}

func (j *Job) await(form string) {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	var tick <-chan time.Time
	timeout := make(chan bool)
	switch form {
	case "send":
		time.AfterFunc(time.Hour, func() { timeout <- true })
	case "sleep":
		go func() { time.Sleep(time.Hour); j.touch(); close(timeout) }()
	case "poll":
		go func() {
			for j.Log == "" {
				time.Sleep(time.Minute)
			}
			cancel()
		}()
	case "own":
		time.AfterFunc(time.Minute, func() { _ = ctx.Err(); j.vote("select") })
		time.AfterFunc(time.Hour, cancel)
	case "ticker":
		tick = time.Tick(25 * time.Minute)
		fallthrough
	default:
		time.AfterFunc(time.Hour, cancel)
	}
	for {
		if form == "reminder" {
			tick = time.After(20 * time.Minute)
		}
		select {
		case <-tick:
			continue
		case n := <-j.votes:
			j.note(n)
			return
		case <-timeout:
		case <-ctx.Done():
		}
		j.note("expired")
		j.note(<-j.votes)
		return
	}
}

func (j *Job) touch() { j.Log += "" }

// Finish votes, and tells so in the log.
func (j *Job) Finish() { j.vote("send"); j.note("voted") }
