// This file ends a child whose call exceeds its time or its memory.
//
// Invariant: the time of a call never includes a pause of the process, as when the machine is
// suspended. The time of a call is its processor time, plus one tick for each check that finds the
// call blocked. Even after a pause of an hour, only one check is due, so a pause adds at most one
// tick.
//
// Invariant: the memory of a call never includes its garbage. A concurrent garbage collection
// counts everything that is allocated during the collection as live, and on a busy machine that can
// be hundreds of megabytes. So the garbage collector of a child suspends the call while it runs;
// see exactCollections.
//
// Invariant: a call within its memory limit has room for garbage. Otherwise each allocation near
// the limit would start a collection, and the collections would use up the time of the call. So
// the limit of Go's runtime, which also counts the runtime's own memory, is a quarter higher than
// the limit of the call. For example, a call that may hold 64 MiB is collected at about 80 MiB.

package isolate

import (
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"sync"
	"time"
)

// tick is the time between two checks of a running call.
const tick = 10 * time.Millisecond

// exactCollections is the GODEBUG setting that stops all goroutines during a garbage collection.
const exactCollections = "gcstoptheworld=1"

// largestMemory caps a memory limit. It is more than any machine has, but small enough that adding
// to it does not overflow.
const largestMemory = 1 << 60

// A watchdog checks the calls of a child.
type watchdog struct {
	wake    chan struct{} // gets an element when a call begins
	initial usage         // the usage after initialization, before the first call

	mu      sync.Mutex
	running bool
	call    Call
	began   time.Duration // the processor time before the call
	blocked time.Duration
}

func newWatchdog() *watchdog {
	runtime.GOMAXPROCS(2) // one for the call, and one for the checks
	w := &watchdog{wake: make(chan struct{}, 1), initial: readUsage()}
	go func() {
		for range w.wake {
			for running := true; running; running = w.check() {
				time.Sleep(tick)
			}
		}
	}()
	return w
}

// begin must be called before a call.
func (w *watchdog) begin(call Call) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if call.Memory != w.call.Memory {
		debug.SetMemoryLimit(w.initial.total + min(call.Memory, largestMemory)/4*5)
		debug.SetMaxStack(int(call.Memory / 4)) // a growing stack doubles, and needs room for the copy
	}
	w.running, w.call, w.began, w.blocked = true, call, processorTime(), 0
	select {
	case w.wake <- struct{}{}:
	default:
	}
}

// end must be called after a call, and returns its time.
func (w *watchdog) end() time.Duration {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.running = false
	return w.used()
}

func (w *watchdog) used() time.Duration { return processorTime() - w.began + w.blocked }

// check ends the process if a call has exceeded a limit, and reports whether a call is running.
func (w *watchdog) check() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	if !w.running {
		return false
	}
	now := readUsage()
	if now.active <= 1 { // only this goroutine is active, so the call is blocked
		w.blocked += tick
	}
	if w.used() > w.call.Time {
		os.Exit(exitTime)
	}
	if now.live-w.initial.memory > w.call.Memory {
		os.Exit(exitMemory)
	}
	return true
}

// A usage is what the process uses at one moment.
type usage struct {
	total  int64 // bytes that count against the limit of Go's runtime
	memory int64 // bytes of objects and stacks, including garbage
	live   int64 // bytes of the objects that have survived the last collection
	active int64 // goroutines that run or could run
}

func readUsage() usage {
	samples := []metrics.Sample{
		{Name: "/memory/classes/heap/objects:bytes"},
		{Name: "/memory/classes/heap/stacks:bytes"},
		{Name: "/gc/heap/live:bytes"},
		{Name: "/sched/goroutines/running:goroutines"},
		{Name: "/sched/goroutines/runnable:goroutines"},
		{Name: "/memory/classes/total:bytes"},
		{Name: "/memory/classes/heap/released:bytes"},
	}
	metrics.Read(samples)
	value := func(i int) int64 { return int64(samples[i].Value.Uint64()) }
	return usage{
		total:  value(5) - value(6),
		memory: value(0) + value(1),
		live:   value(2),
		active: value(3) + value(4),
	}
}
