// This file generates random scenarios with goroutines, whose outcome does not depend on the schedule.

package conformance_test

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"regexp"
	"strings"
	"testing"

	"github.com/stateful-entities/sfc/internal/testing/sample"
)

// TestRandomGoroutinesEqualPlainGo checks that random scenarios are accepted, and write what they write as plain Go.
func TestRandomGoroutinesEqualPlainGo(t *testing.T) {
	sample.Slow(t, "it builds a large program")
	count := uint64(1)
	if sample.All() {
		count = 3
	}
	sources := map[string]string{}
	for i := range cmp.Or(*randomCount, count) {
		sources[fmt.Sprint("random", i)] = randomScenarios(sample.Rand(t, i+1), 8)
	}
	testScenarios(t, sources)
}

const scenarioHeader = `package p

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"cases/out"
)

//sfc:entity
type Log struct {
	journal
	signal chan int
	cancel context.CancelFunc
}

func (l *Log) open(size int) chan int { c := make(chan int, size); l.signal = c; return c }

func (l *Log) derive() (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(context.Background())
	l.cancel = cancel
	return ctx, cancel
}

func (l *Log) double(n int) int { return 2 * n }

var errOwn = errors.New("own")

func _(*sync.Mutex, *atomic.Bool, *errgroup.Group, out.Limit) {}

func pause(ctx context.Context, d time.Duration) error {
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-t.C:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}
`

// A scenarioGenerator writes blocks. A block adds to the variable n, which belongs to its goroutine, and ends at a time that does not depend on
// the schedule. Blocks nest, and may use the variable ctx.
type scenarioGenerator struct{ r *rand.Rand }

func randomScenarios(r *rand.Rand, count int) string {
	text := scenarioHeader
	for i := range count {
		g := &scenarioGenerator{r: r}
		text += fmt.Sprintf("\nfunc try%d(l *Log) {\nn, ctx := 0, context.Background()\n_ = ctx\n", i)
		for range 2 {
			text += g.block(2) + "l.add(show(n))\n"
		}
		text += "}\n"
	}
	return text
}

// delay returns a duration. Its fraction of a second is random, so that events which race have different times.
func (g *scenarioGenerator) delay() string {
	return fmt.Sprintf("(%d*s + %d)", g.r.IntN(4), 1+g.r.IntN(1e9))
}

// blocks has the forms of blocks. Words in capitals are replaced; see expand.
var blocks = []string{
	// a pipeline
	`a, b := CHAN, CHAN
	GO{ defer close(a); for i := range COUNT { NAP; SEND(a, i) } }GO
	GO{ defer close(b); for v := range a { n := v; BLOCK; SEND(b, n) } }GO
	for v := range b { n = n*3 + v; NAP }`,
	// a pool of workers, whose jobs all take the same time
	`jobs, results, d := CHAN, CHAN, DELAY
	var wg sync.WaitGroup
	for range COUNT { wg.Go(func() { for v := range jobs { time.Sleep(d); SEND(results, PURE(v)) } }) }
	GO{ for i := range 2 * COUNT { SEND(jobs, i) }; close(jobs); wg.Wait(); close(results) }GO
	for { v, ok := <-results; if !ok { break }; n += v }`,
	// fan-in
	`a, b := CHAN, CHAN
	GO{ n := 1; BLOCK; SEND(a, n); close(a) }GO
	GO{ for i := range COUNT { NAP; SEND(b, i) }; close(b) }GO
	for x, y := a, b; x != nil || y != nil; {
		select {
		case v, ok := <-x: if n += v; !ok { x = nil }
		case v, ok := <-y: if !ok { y = nil; continue }; n += v
		}
	}`,
	// a race
	`a, b := make(chan int, 1), make(chan int, 1)
	GO{ n := 1; time.Sleep(DELAY); BLOCK; a <- n }GO
	t := time.AfterFunc(DELAY, func() { b <- 2 })
	select {
	case v := <-a: n += v
	case v := <-b: n -= v
	case <-time.After(DELAY): n += 3
	}
	if t.Stop() { n *= 2 }`,
	// a context that ends
	`ctx, cancel := context.WithTimeoutCause(ctx, DELAY, errOwn)
	BLOCK
	n += len(show(pause(ctx, DELAY)))
	cancel()
	n += len(show(context.Cause(ctx)))`,
	`ctx, cancel := CANCELABLE
	GO{ time.Sleep(DELAY); cancel() }GO
	BLOCK
	n += len(show(pause(ctx, DELAY)))`,
	// a semaphore
	`slots, d := make(chan struct{}, COUNT), DELAY
	var (wg sync.WaitGroup; mu sync.RWMutex; running atomic.Int32; most int32)
	for range 2 * COUNT {
		wg.Add(1)
		GO{
			defer wg.Done()
			slots <- struct{}{}
			defer func() { running.Add(-1); <-slots }()
			mu.Lock(); most = max(most, running.Add(1)); mu.Unlock()
			time.Sleep(d)
		}GO
	}
	wg.Wait()
	n += int(most)`,
	// a ticker
	`t, done := time.NewTicker(s + DELAY), CHAN
	GO{ n := 0; time.Sleep(3 * DELAY); BLOCK; done <- n }GO
	for running := true; running; {
		select {
		case <-t.C: if n++; n%COUNT == 1 { t.Reset(s + DELAY) }
		case v := <-done: n, running = n+v, false
		}
	}
	t.Stop()`,
	// a group
	`g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(COUNT)
	var all [3]int
	g.Go(func() error { n := 0; time.Sleep(DELAY); BLOCK; all[0] = n; return nil })
	g.Go(func() error { time.Sleep(DELAY); all[1] = PURE(3); return out.ErrPlain })
	g.Go(func() error { time.Sleep(DELAY); err := pause(ctx, DELAY); all[2] = len(show(err)); return err })
	err := g.Wait()
	n += len(show(err, context.Cause(ctx))) + all[0] + all[1] + all[2]`,
	// sends that give up
	`c, done := CHAN, make(chan int)
	GO{
		lost := 0
		for i := range 2 * COUNT { select { case c <- i: case <-time.After(DELAY): lost++ } }
		close(c)
		done <- lost
	}GO
	for v := range c { n = n*2 + v; time.Sleep(DELAY) }
	n += <-done`,
	// a variable that goroutines and timers use in turn, and their starter does not
	`v, start := n, DELAY
	GO{ time.Sleep(start + DELAY); v = v*3 + 1 }GO
	time.AfterFunc(start + DELAY, func() { v += 5 })
	GO{ time.Sleep(start + 4*s + DELAY); l.add(show("shared", v)) }GO`,
	// a flag that a goroutine polls
	`stop, rounds := new(bool), CHAN
	GO{ i := 0; for ; i < 9 && !*stop; i++ { time.Sleep(s + DELAY) }; SEND(rounds, i) }GO
	GO{ time.Sleep(DELAY); *stop = true }GO
	n += <-rounds`,
	// contention for a lock, which a channel stands for while its holder sleeps: under synctest, no time passes while a Lock blocks
	`lock, total := make(chan struct{}, 1), 0
	var (wg sync.WaitGroup; mu sync.Mutex)
	for i := range 1 + COUNT {
		wg.Go(func() { lock <- struct{}{}; old := n; NAP; n = old + i; <-lock })
		wg.Go(func() { for range COUNT { mu.Lock(); old := total; total = out.Echo(old) + PURE(i); mu.Unlock() } })
	}
	wg.Wait()
	n += total`,
	// contention for a full channel
	`c, senders := CHAN, 3 + COUNT
	for i := range senders { GO{ SEND(c, i); SEND(c, PURE(i)) }GO }
	for range 2 * senders { time.Sleep(DELAY); n += cap(c) + <-c }`,
	// a panic
	`c := CHAN
	GO{ defer close(c); defer func() { c <- len(show(recover())) }(); n := 0; BLOCK; c <- n; panic(n) }GO
	for v := range c { n += v }`,
}

func (g *scenarioGenerator) block(depth int) string {
	if depth == 0 {
		return g.expand(g.pick("n = PURE(n)", "NAP; n++", "n += len(show(pause(ctx, DELAY)))"), 0) + "\n"
	}
	return "{\n" + g.expand(g.pick(blocks...), depth-1) + "\n}\n"
}

func (g *scenarioGenerator) pick(of ...string) string { return of[g.r.IntN(len(of))] }

var placeholder = regexp.MustCompile(`(?s)GO\{(.*?)\}GO|SEND\((\w+), (\w+|PURE\(\w+\))\)|\b[A-Z]{3,}\b`)

// expand replaces the placeholders in text. depth is that of the blocks in it.
func (g *scenarioGenerator) expand(text string, depth int) string {
	return placeholder.ReplaceAllStringFunc(text, func(word string) string {
		m := placeholder.FindStringSubmatch(word)
		switch {
		case m[1] != "":
			form := g.pick("go func() {%s}()", "go func(l *Log) {%s}(l)", "time.AfterFunc(0, func() {%s})", "{ f := func() {%s}; go f() }", "new(sync.WaitGroup).Go(func() {%s})")
			return fmt.Sprintf(form, g.expand(m[1], depth))
		case m[2] != "":
			form := g.pick("%s <- %s", "select { case %s <- %s: case <-chan int(nil): }", "select { case %s <- %s: case <-time.After(9 * time.Hour): }",
				"func(c chan<- int, v int) { defer func() { c <- v }() }(%s, %s)")
			return fmt.Sprintf(form, m[2], g.expand(m[3], depth))
		}
		switch word {
		case "BLOCK":
			return strings.TrimSpace(g.block(depth))
		case "CHAN":
			return fmt.Sprintf(g.pick("make(chan int, %d)", "make(chan int, %d)", "l.open(%d)"), g.r.IntN(3))
		case "CANCELABLE":
			return g.pick("context.WithCancel(ctx)", "l.derive()")
		case "COUNT":
			return fmt.Sprint(1 + g.r.IntN(3))
		case "DELAY":
			return g.delay()
		case "NAP":
			return fmt.Sprintf(g.pick("time.Sleep(%s)", "<-time.After(%s)", "_ = %s"), g.delay())
		case "PURE":
			return g.pick("l.double", "out.Echo", "int")
		}
		return word
	})
}
