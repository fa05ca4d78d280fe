// Package fleet has the workflows that the test of the web console looks at.
package fleet

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"example.com/fleet/radio"
)

//sfc:entity
type Fleet struct {
	Name     string
	Size     int
	approval chan string
}

func NewFleet(name string) *Fleet    { return &Fleet{Name: name, approval: make(chan string, 1)} }
func (f *Fleet) Key() string         { return f.Name }
func (f *Fleet) Approve(note string) { f.approval <- note }
func (f *Fleet) Grow()               { f.Size++ }

//sfc:process
func (f *Fleet) Rollout(devices, soakHours int) {
	var wg sync.WaitGroup
	for i := range devices {
		wg.Add(1)
		go update(&wg, fmt.Sprint("device-", i), soakHours)
	}
	wg.Wait()
}

func update(wg *sync.WaitGroup, device string, soakHours int) {
	defer wg.Done()
	if radio.Flash(context.Background(), device) == nil {
		time.Sleep(time.Duration(soakHours) * time.Hour)
	}
}

// Survey has a goroutine that is stuck without an error, and one that differs from the rest only in a variable.
//
//sfc:process
func Survey(devices, hours int) {
	var wg sync.WaitGroup
	late := time.After(1000 * time.Hour)
	for i := range devices {
		wg.Go(func() {
			slow := i == 150
			if i == 77 {
				<-late
			}
			time.Sleep(time.Duration(hours) * time.Hour)
			if slow {
				time.Sleep(time.Millisecond)
			}
		})
	}
	wg.Wait()
}

//sfc:process
func (f *Fleet) Review(ctx context.Context, topic string) (string, error) {
	f.Remind()
	select {
	case note := <-f.approval:
		return topic + note, nil
	case <-ctx.Done():
		return "", errors.New("withdrawn: " + topic)
	case <-time.After(patience("<img src=x>")):
		return "", nil
	}
}

func patience(string) time.Duration { return time.Hour }

func (f *Fleet) Remind() { time.AfterFunc(time.Hour, func() { f.Grow() }) }

//sfc:process
func (f *Fleet) Share(total int) int {
	time.Sleep(time.Millisecond)
	return total / f.Size
}
