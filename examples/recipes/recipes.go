// Package recipes has the short workflows that docs/guides/recipes.md shows.
package recipes

import (
	"context"
	"fmt"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/stateful-entities/sfc/examples/delivery/courier"
)

// A Job notes the results of its workflows.
//
//sfc:entity
type Job struct {
	ID    string
	Notes []string

	approval chan bool
	cancel   context.CancelFunc
	quiet    *time.Timer
}

// NewJob returns a job without results.
func NewJob(id string) *Job { return &Job{ID: id, approval: make(chan bool, 1)} }

// Key returns the id of the job.
func (j *Job) Key() string { return j.ID }

func (j *Job) note(s string) { j.Notes = append(j.Notes, s) }

// All asks all couriers, 50 at a time, and stops at the first error.
func (j *Job) All(couriers []string) { go j.all(couriers) }

func (j *Job) all(couriers []string) {
	g, ctx := errgroup.WithContext(context.Background())
	g.SetLimit(50)
	offers := make([]courier.Offer, len(couriers))
	for i, c := range couriers {
		g.Go(func() (err error) {
			offers[i], err = courier.Ask(ctx, c, j.ID)
			return err
		})
	}
	err := g.Wait()
	j.note(fmt.Sprint(offers, err))
}

// First takes the first offer.
func (j *Job) First(couriers []string) { go j.first(couriers) }

func (j *Job) first(couriers []string) {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel() // ends the other calls
	offers := make(chan courier.Offer, len(couriers))
	for _, c := range couriers {
		go func() {
			if offer, err := courier.Ask(ctx, c, j.ID); err == nil {
				offers <- offer
			}
		}()
	}
	j.note((<-offers).Courier)
}

// Timeout asks a courier for at most ten seconds.
func (j *Job) Timeout(name string) { go j.timeout(name) }

func (j *Job) timeout(name string) {
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	if _, err := courier.Ask(ctx, name, j.ID); err != nil {
		j.note(err.Error())
	}
}

// Submit waits for a decision, for at most three days.
func (j *Job) Submit() { go j.await() }

func (j *Job) await() {
	select {
	case approved := <-j.approval:
		j.note(fmt.Sprint("approved: ", approved))
	case <-time.After(72 * time.Hour):
		j.note("no decision")
	}
}

// Decide reports whether the decision was taken. It is not if an earlier one still waits.
func (j *Job) Decide(approved bool) bool {
	select {
	case j.approval <- approved:
		return true
	default:
		return false
	}
}

// Start asks a courier until it answers or Cancel is called.
func (j *Job) Start(name string) {
	ctx, cancel := context.WithCancel(context.Background())
	j.cancel = cancel
	go func() {
		_, err := courier.Ask(ctx, name, j.ID)
		j.note(fmt.Sprint(err))
	}()
}

// Cancel ends what Start has begun.
func (j *Job) Cancel() { j.cancel() }

// Retry asks a courier at most three times.
func (j *Job) Retry(name string) { go j.retry(name) }

func (j *Job) retry(name string) {
	for attempt := 1; attempt <= 3; attempt++ {
		if _, err := courier.Ask(context.Background(), name, j.ID); err == nil {
			return
		}
		time.Sleep(time.Duration(attempt) * time.Minute)
	}
	j.note("given up")
}

// Edit saves the job when there has been no edit for a minute.
func (j *Job) Edit() {
	if j.quiet == nil {
		j.quiet = time.AfterFunc(time.Minute, j.save)
	}
	j.quiet.Reset(time.Minute)
}

func (j *Job) save() { j.note("saved") }
