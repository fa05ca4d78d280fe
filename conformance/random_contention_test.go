// This file generates random scenarios that contend for mutexes and signals while they wait.

package conformance_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stateful-entities/sfc/internal/testing/sample"
)

func TestRandomContentionEqualsPlainGo(t *testing.T) {
	sample.Slow(t, "it builds a large program")
	testScenarios(t, map[string]string{"contention": randomContention(sample.Rand(t, 1), 16)})
}

// contentions has the forms of such scenarios, as for scenarioGenerator.expand. # is the number of the scenario: each has its own fields and types,
// so that it does not profit from what the compiler finds in another.
var contentions = []string{
	// processes under the mutex of an entity
	`for i := range 1 + COUNT {
		go func() { time.Sleep(time.Duration(i) * 1e6); l.mu#.Lock(); l.add(show("in", i)); time.Sleep(DELAY); l.add(show("out", i)); l.mu#.Unlock() }()
	}`,
	`for range 1 + COUNT {
		go func() { l.mu#.Lock(); defer l.mu#.Unlock(); if l.n# > 0 { return }; <-time.After(DELAY); l.n#++; l.add(show("paid", l.n#)) }()
	}`,
	// a long section and a short one
	`go func() { time.Sleep(s); l.mu#.Lock(); l.add("short"); l.mu#.Unlock() }()
	l.mu#.Lock(); time.Sleep(s + DELAY); l.add("long"); l.mu#.Unlock()`,
	// readers and a writer
	`go func() { time.Sleep(s); l.mu#.RLock(); l.add("second reader"); time.Sleep(2*s + DELAY); l.mu#.RUnlock() }()
	go func() { time.Sleep(2 * s); l.mu#.Lock(); l.add("writer"); time.Sleep(DELAY); l.mu#.Unlock() }()
	go func() { time.Sleep(3 * s); l.mu#.RLock(); l.add("late reader"); l.mu#.RUnlock() }()
	l.mu#.RLock(); time.Sleep(s + DELAY); l.mu#.RUnlock()`,
	// goroutines under a mutex of their process
	`t, wg := &tally#{}, &sync.WaitGroup{}
	for range 1 + COUNT { wg.Go(func() { old := 0; t.mu.Lock(); old = t.n; time.Sleep(DELAY); t.n = PURE(old) + 1; t.mu.Unlock() }) }
	wg.Wait(); l.add(show(t.n))`,
	// a signal that is full
	`l.open#()
	go func() { for i := range 2 + COUNT { l.c# <- i }; close(l.c#) }()
	for v := range l.c# { time.Sleep(DELAY); l.add(show(v)) }`,
	// a workflow that fails
	`run := func() error { time.Sleep(DELAY); l.n# = 7; return out.ErrPlain }
	err := run()
	l.add(show(err, l.n#))`,
}

func randomContention(r *rand.Rand, count int) string {
	g, fields, text := &scenarioGenerator{r: r}, "", ""
	for i := range count {
		own := strings.NewReplacer("#", fmt.Sprint(i)).Replace
		fields += own("mu# sync.RWMutex; n# int; c# chan int\n")
		text += own(fmt.Sprintf("\ntype tally# struct { mu sync.Mutex; n int }\nfunc (l *Log) open#() { l.c# = make(chan int, %d) }\n", r.IntN(2)))
		text += own("\nfunc try#(l *Log) {\n" + g.expand(g.pick(contentions...), 0) + "\n}\n")
	}
	return holdsMutexes + "\n" + strings.Replace(scenarioHeader, "journal\n", "journal\n"+fields, 1) + text
}

// holdsMutexes marks a program that waits for a mutex while time passes. The clock of synctest would stand still then, so as plain Go the program
// gets the package queuedSync in place of sync.
const holdsMutexes = "// Its mutexes are held while time passes.\n"

const queuedSync = `package sync

import "sync"

type WaitGroup = sync.WaitGroup

type Mutex = RWMutex

// An RWMutex is granted in the order of arrival.
type RWMutex struct{ claims []*claim }

type claim struct {
	write, granted bool
	wake chan struct{}
}

var guard sync.Mutex

func (m *RWMutex) Lock()          { m.lock(true, true) }
func (m *RWMutex) RLock()         { m.lock(false, true) }
func (m *RWMutex) TryLock() bool  { return m.lock(true, false) }
func (m *RWMutex) TryRLock() bool { return m.lock(false, false) }
func (m *RWMutex) RUnlock()       { m.Unlock() }

func (m *RWMutex) lock(write, wait bool) bool {
	guard.Lock()
	c := &claim{write: write, wake: make(chan struct{})}
	if m.grant(append(m.claims, c)); !c.granted && !wait {
		m.claims = m.claims[:len(m.claims)-1]
		guard.Unlock()
		return false
	}
	guard.Unlock()
	<-c.wake
	return true
}

func (m *RWMutex) Unlock() {
	guard.Lock()
	defer guard.Unlock()
	m.grant(m.claims[1:])
}

func (m *RWMutex) grant(claims []*claim) {
	m.claims = claims
	for i, c := range claims {
		if i > 0 && (c.write || claims[0].write) {
			return
		}
		if !c.granted {
			c.granted = true
			close(c.wake)
		}
	}
}
`
