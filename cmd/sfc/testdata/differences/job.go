// This file has the entity that the cases use. Each other file is the case of one row of docs/reference/differences.md.

package differences

import (
	"errors"
	"time"
)

var ErrBusy = errors.New("busy")

//sfc:entity
type Job struct {
	name   string
	tries  int
	tags   []string
	events chan int
}

func NewJob(name string) *Job { return &Job{name: name, tags: []string{"old"}, events: make(chan int)} }

func (j *Job) Key() string { return j.name }

// pause makes its caller a workflow.
func pause() { time.Sleep(time.Millisecond) }
