// This file is the program of generated_test.go, which derives other versions from it.

// Package app has processes, outside calls and paged states.
package app

import (
	"context"
	"sync"
	"time"

	"example.com/app/service"
	"github.com/stateful-entities/sfc"
)

//sfc:entity
type Job struct {
	ID   string
	Done int
	List []int
	Map  map[int]int
}

//sfc:entity
//sfc:internal
type Secret struct{ ID string }

func NewJob(id string) *Job       { return &Job{ID: id, Map: map[int]int{}} }
func NewSecret(id string) *Secret { return &Secret{ID: id} }
func (s *Secret) Key() string     { return s.ID }
func (j *Job) Key() string        { return j.ID }
func (j *Job) Finish()            { j.Done++ }
func (j *Job) Hide()              { NewSecret(j.ID) }
func (j *Job) Set(i, v int)       { j.List[i], j.Map[i] = v, v }
func (j *Job) Unset(i int)        { delete(j.Map, i) }
func (j *Job) Cut(n int)          { j.List = j.List[:n] }
func (j *Job) Remove()            { sfc.Delete(j) }
func (j *Job) Call(url string)    { go call(j, url) }
func (j *Job) Fork(url string)    { go fork(j, url) }
func (j *Job) Nap()               { go nap(j) }

func (j *Job) Grow(n int) {
	for i := range n {
		j.List, j.Map[i] = append(j.List, i), i
	}
}

func call(j *Job, url string) {
	if service.Get(context.Background(), url) == nil {
		j.Finish()
	}
}

func fork(j *Job, url string) {
	var all sync.WaitGroup
	all.Go(func() { call(j, url+"1") })
	all.Go(func() { call(j, url+"2") })
	all.Wait()
}

func nap(j *Job) {
	j.Finish()
	time.Sleep(time.Hour)
	j.Finish()
}
