// Package edited is changed while its processes wait.
package edited

import (
	"sync"
	"time"
)

//sfc:entity
type Job struct {
	ID, Log string
	mu      sync.Mutex
	values  chan string
	timer   *time.Timer
}

func NewJob(id string) *Job { return &Job{ID: id, values: make(chan string, 1)} }
func (j *Job) Key() string  { return j.ID }
func (j *Job) Send()        { j.values <- "value" }
func (j *Job) Await()       { go j.await() }
func (j *Job) await()       { j.Log = "old " + <-j.values }

type pair struct{ a, b string }

func joiner() func() string {
	p := pair{a: "a", b: "b"}
	return func() string { return p.a + p.b }
}

func (j *Job) Capture() { go j.capture() }

func (j *Job) capture() {
	join := joiner()
	time.Sleep(time.Hour)
	j.Log = join()
}

func (j *Job) locked() { j.mu.Lock(); j.Log += "locked;"; j.mu.Unlock() }

func (j *Job) Later() {
	time.AfterFunc(time.Minute, j.locked)
	j.timer = time.AfterFunc(time.Minute, j.locked)
}

// func (j *Job) Hold() { go j.hold() }
// func (j *Job) hold() { j.mu.Lock(); time.Sleep(time.Hour); j.Log += "held;"; j.mu.Unlock() }
