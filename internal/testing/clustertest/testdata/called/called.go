// Package called has functions that clients call as processes. The tests name its lines.
package called

import (
	"context"
	"errors"
	"strings"
	"sync"
	"time"

	"github.com/stateful-entities/sfc"
	"github.com/stateful-entities/sfc/examples/rollout/device"
)

var ErrLate = errors.New("late")

//sfc:entity
type Job struct {
	ID       string
	N        int
	approval chan string
}

func NewJob(id string) *Job        { return &Job{ID: id, approval: make(chan string, 1)} }
func (j *Job) Key() string         { return j.ID }
func (j *Job) Approve(word string) { j.approval <- word }
func (j *Job) Add() int            { j.N++; return j.N }
func (j *Job) Delete()             { sfc.Delete(j) }

//sfc:process
func (j *Job) Await(ctx context.Context, hours int) (string, error) {
	n := j.Add()
	select {
	case word := <-j.approval:
		return strings.Repeat(word, n), nil
	case <-ctx.Done():
		return "", ctx.Err()
	case <-time.After(time.Duration(hours) * time.Hour):
		return "", ErrLate
	}
}

//sfc:process
func (j *Job) Quick(size int) (string, error) {
	if j.N++; size < 0 {
		return "", ErrLate
	}
	return strings.Repeat("x", size), nil
}

//sfc:process
func Flash(names []string) (failed int) {
	ctx, cancel := context.WithTimeout(context.Background(), 30*time.Minute)
	defer cancel()
	var wg sync.WaitGroup
	for _, name := range names {
		wg.Go(func() {
			if device.Flash(ctx, name, "v2") != nil {
				failed++
			}
		})
	}
	wg.Wait()
	return failed
}

//sfc:process
func Divide(j *Job) int {
	time.Sleep(0)
	return 10 / j.N
}

//sfc:process
func Leave(j *Job) string {
	ready := make(chan bool)
	go func() {
		ready <- true
		time.Sleep(time.Hour)
		j.Add()
	}()
	go count(j, 100)
	<-ready
	return "left"
}

func count(j *Job, times int) {
	for range times {
		j.Add()
	}
	time.Sleep(time.Minute)
}

//sfc:process
func Hoard(size int) int {
	small, large := strings.Repeat("s", size/9), strings.Repeat("l", size)
	time.Sleep(time.Minute)
	return len(small + large)
}
