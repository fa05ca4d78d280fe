// Its mutexes are held while time passes.

package p

import (
	"context"
	"errors"
	"sync"
	"time"

	"golang.org/x/sync/semaphore"
)

type part struct{ mu sync.Mutex }

type gate struct{ mu sync.Mutex }

//sfc:entity
type Log struct {
	journal
	sync.Mutex
	helper, face, pointer, value, try, short, failing, update, both, handed, passed, same, maybe sync.Mutex

	part   part
	gate   gate
	n      int
	items  chan int
	few    chan int
	timers []*time.Timer
	leg    context.Context
	ends   [3]context.CancelCauseFunc
}

func nap(n int) { time.Sleep(time.Duration(n) * s) }

// twice starts two processes, so that the second arrives while the first is inside.
func twice(l *Log, form string) {
	go section(l, form)
	nap(1)
	go section(l, form)
}

func section(l *Log, form string) {
	switch form {
	case "helper":
		l.lock()
		defer l.unlock()
	case "embedded":
		l.Lock()
		defer l.Unlock()
	case "part":
		l.part.mu.Lock()
		defer l.part.mu.Unlock()
	case "pointer":
		take(&l.pointer)
		defer l.pointer.Unlock()
	case "value":
		defer l.locked()()
	case "try":
		if !l.try.TryLock() {
			l.add("busy")
			return
		}
		defer l.try.Unlock()
	}
	l.add("in")
	nap(3)
	l.add("out")
}

func (l *Log) lock()          { l.helper.Lock() }
func (l *Log) unlock()        { l.helper.Unlock() }
func (l *Log) locked() func() { l.value.Lock(); return l.value.Unlock }
func take(mu *sync.Mutex)     { mu.Lock() }

func tryHelper(l *Log)      { twice(l, "helper") }
func tryEmbedded(l *Log)    { twice(l, "embedded") }
func tryPart(l *Log)        { twice(l, "part") }
func tryPointer(l *Log)     { twice(l, "pointer") }
func tryMethodValue(l *Log) { twice(l, "value") }
func tryTryLock(l *Log)     { twice(l, "try"); nap(5); twice(l, "try") }

type device interface{ warmUp() }

type laser struct{}

func (laser) warmUp() { nap(1) }

func use(l *Log, d device) {
	l.face.Lock()
	defer l.face.Unlock()
	l.add("in")
	d.warmUp()
	l.add("out")
}

func tryWaitBehindInterface(l *Log) { go use(l, laser{}); go use(l, laser{}) }

func (l *Log) bump() { l.short.Lock(); defer l.short.Unlock(); l.n = l.n*2 + 1; l.add(show(l.n)) }

func tryShortSectionWaits(l *Log) {
	time.AfterFunc(s, l.bump)
	l.short.Lock()
	nap(2)
	l.n = 5
	l.short.Unlock()
}

func (l *Log) giveUp() error { l.failing.Unlock(); return errors.New("failed") }

func tryErrorKeepsUnlock(l *Log) {
	for range 2 {
		l.failing.Lock()
		nap(1)
		l.add(show(l.giveUp()))
	}
}

func tryUpdateUnderLock(l *Log) {
	for range 3 {
		go func() {
			l.update.Lock()
			defer l.update.Unlock()
			n := l.n
			nap(1)
			l.n = n + 1
			l.add(show(l.n))
		}()
	}
}

//sfc:entity
type Slot struct {
	n  uint8
	mu sync.Mutex
}

func newSlot(n uint8) *Slot { return &Slot{n: n} }
func (x *Slot) Key() uint8  { return x.n }

func tryEachEntityHasItsLock(l *Log) {
	a, b := newSlot(1), newSlot(2)
	for i, x := range []*Slot{a, b, a} {
		go func() { nap(i); x.mu.Lock(); l.add(show(i)); nap(5); x.mu.Unlock() }()
	}
}

func (l *Log) Hand() {
	l.handed.Lock()
	go func() { nap(3); l.handed.Unlock() }()
}

func (l *Log) awaitHand() { l.handed.Lock(); l.add("free"); l.handed.Unlock() }

// at 1s: Hand
// at 5s: Hand
func tryRequestHandsLockOver(l *Log) { nap(2); l.awaitHand() }

func pass(l *Log) {
	l.passed.Lock()
	go func() { defer l.passed.Unlock(); nap(1); l.add("out") }()
}

func tryProcessHandsLockOver(l *Log) { go pass(l); go pass(l) }

func tryPointersAreEqual(l *Log) {
	a, b := &l.same, &l.same
	a.Lock()
	nap(1)
	l.add(show(a == b, a != b, a == new(sync.Mutex), b.TryLock()))
	b.Unlock()
}

func (l *Log) debit() error {
	if l.Key() != "" {
		l.maybe.Lock()
	}
	if l.n--; l.Key() != "" {
		l.maybe.Unlock()
	}
	return errors.New("closed")
}

// A lock that only seems to be kept splits no transaction.
//
// want: 1s 0
func tryDoubtKeepsTransaction(l *Log) { _ = l.debit(); nap(1); l.add(show(l.n)) }

func (l *Log) remind() { l.timers = []*time.Timer{time.AfterFunc(2*s, func() { l.add("late") })} }

func tryDeferredStop(l *Log) { l.remind(); defer l.timers[0].Stop(); nap(1); l.add("done") }

func (l *Log) Peek()  { l.both.Lock(); defer l.both.Unlock(); l.add("peek") }
func (l *Log) enter() { l.both.Lock() }
func (l *Log) leave() { l.both.Unlock() }

// at 1s: Peek
// at 3s: Peek
// want: 3s peek
// want: Peek: sync: the mutex is held beyond a transaction, and a transaction cannot wait for it
func tryRequestFindsItHeld(l *Log) { l.enter(); nap(2); l.leave() }

func (g *gate) shut() { g.mu.Lock() }
func (g *gate) open() { g.mu.Unlock() }
func (l *Log) shut()  { l.gate.shut() }
func (l *Log) open()  { l.gate.open() }

// want: 1s sync: the mutex is held beyond a transaction, and a transaction cannot wait for it
// want: 2s free
func tryMutexOfPartIsChecked(l *Log) {
	go func() { defer func() { l.add(show(recover())) }(); nap(1); l.shut() }()
	l.shut()
	nap(2)
	l.open()
	l.shut()
	l.add("free")
}

type tally struct {
	mu sync.Mutex
	n  int
}

func count(t *tally) { t.mu.Lock(); defer t.mu.Unlock(); n := t.n; nap(1); t.n = n + 1 }

var steps = map[string]func(*tally){"count": count, "add": func(t *tally) { t.mu.Lock(); t.n += 10; t.mu.Unlock() }}

func tryTableOfSteps(l *Log) {
	var t tally
	var wg sync.WaitGroup
	for _, name := range []string{"count", "add", "count"} {
		wg.Go(func() { steps[name](&t) })
	}
	wg.Wait()
	l.add(show(t.n))
}

type latch struct{ mu sync.Mutex }

var halves = []func(*latch) int{func(x *latch) int { x.mu.Lock(); return 0 }}

var others = []func(*latch){func(x *latch) { x.mu.Unlock() }}

func tryHalvesInTables(l *Log) {
	x := &latch{}
	for range 2 {
		halves[0](x)
		x.mu.Unlock()
		x.mu.Lock()
		others[0](x)
	}
	l.add("done")
}

func (l *Log) Pipe() {
	l.items, l.few = make(chan int), make(chan int, 2)
	go l.produce()
	go l.fill()
}

func (l *Log) emit(i int) { l.items <- i }

func (l *Log) produce() {
	for i := range 4 {
		l.emit(i)
	}
	close(l.items)
}

func (l *Log) fill() {
	for i := range 4 {
		l.few <- i
	}
	l.n++
}

// at 1s: Pipe
func tryMethodsSend(l *Log) {
	nap(2)
	for n := range l.items {
		l.add(show(n, <-l.few))
	}
}

func (l *Log) Lease() {
	{
		const event = "warned"
		type kind int
		l.timers = append(l.timers, time.AfterFunc(1*s, func() { l.n++; l.add(event) }))
		l.timers = append(l.timers, time.AfterFunc(2*s, func() { l.add(show(kind(1) / 2)) }))
		l.timers = append(l.timers, time.AfterFunc(3*s, func() { l.n++; l.add("a b") }))
	}
	const event = "ended"
	type kind float64
	l.timers = append(l.timers, time.AfterFunc(4*s, func() { l.n++; l.add(event) }))
	l.timers = append(l.timers, time.AfterFunc(5*s, func() { l.add(show(kind(1) / 2)) }))
	l.timers = append(l.timers, time.AfterFunc(6*s, func() { l.n++; l.add("a  b") }))
}

// at 1s: Lease
func tryLiteralsWithOneText(l *Log) {}

func (l *Log) Travel() {
	l.leg = context.Background()
	for i := range l.ends {
		l.leg, l.ends[i] = context.WithCancelCause(l.leg)
	}
}

func (l *Log) end(order [3]int) {
	for _, i := range order {
		l.ends[i](errors.New(show(i)))
	}
	l.add(show(context.Cause(l.leg)))
}

func tryFirstCauseCounts(l *Log) {
	for _, order := range [][3]int{{0, 1, 2}, {0, 2, 1}, {1, 0, 2}, {1, 2, 0}, {2, 0, 1}, {2, 1, 0}} {
		l.Travel()
		l.end(order)
	}
}

func (l *Log) closed() chan int { c := make(chan int); close(c); return c }

// Each of three ready cases is expected 200 times, with a standard deviation of 12.
func trySelectIsUniform(l *Log) {
	var idle chan int
	var n [3]int
	local, signal := make(chan int), l.closed()
	close(local)
	for range 600 {
		select {
		case <-idle:
		case <-idle:
		case <-idle:
		case <-local:
			n[0]++
		case <-signal:
			n[1]++
		case <-local:
			n[2]++
		}
	}
	l.add(show(min(n[0], n[1], n[2]) > 130))
}

func tryNegativeWeights(l *Log) {
	for i := range 4 {
		func() {
			defer func() { l.add(show(recover())) }()
			switch w := semaphore.NewWeighted(int64(i - 1)); i {
			case 1:
				w.TryAcquire(-1)
			case 2:
				_ = w.Acquire(context.Background(), -1)
			case 3:
				w.Release(-1)
			}
		}()
	}
}
