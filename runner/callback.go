// This file runs methods of the program that the standard library calls, such as String, Error and Less.
//
// Such a method has Go's signature and so gets no thread. It calls Called, which returns a thread of its own with a
// small budget. Two things must get from there to the request:
//
//   - A Stop. It is raised as a panic, but package fmt recovers the panics of methods that it calls.
//   - The steps that the method took, if they are more than a few.
//
// Both are recorded under the number of the goroutine. Generated code calls Guard after each library call that may
// call methods. Guard raises a recorded stop again and charges the request for the recorded steps.
//
// While there are no records, Guard costs one atomic load.

package runner

import (
	"bytes"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/petermattis/goid"
)

// Limits for the code that runs on a thread from [Called] or [Callback].
const (
	callbackSteps = 1_000_000
	callbackBytes = 16 << 20
	callbackDepth = 1_000
)

// Limits for a single library call. All methods of the program that the library calls during it share these limits.
const (
	calledSteps  = 20_000_000
	calledFrames = 5_000 // depth of the Go stack: a method may call the library, which calls a method
	freeSteps    = 32    // steps of one method call that the cost of the library call covers
)

// notes holds, for each goroutine, what [Thread.Guard] must pass on to the request: the stop of a method that the standard
// library has called, and the steps that such methods took.
var notes struct {
	count atomic.Int32 // number of entries in both maps
	stops sync.Map     // goroutine number → Stop
	spent sync.Map     // goroutine number → *int64
}

// called counts the methods of the program that the standard library is calling at the moment, on all goroutines. It also
// pools the threads of such methods.
var called struct {
	active  atomic.Int32
	threads sync.Pool
}

// Callback returns a thread for a function that runs outside of a request, such as the function
// that computes an entity's key from its state.
func Callback() *Thread {
	t := new(Thread)
	t.beCallback()
	return t
}

func (t *Thread) beCallback() {
	*t = Thread{
		Budget: callbackSteps,
		bytes:  callbackBytes,
		limits: Limits{Steps: callbackSteps, Depth: callbackDepth, Bytes: callbackBytes},

		callback: true,
	}
}

// Called returns a thread for a method that the standard library calls. The thread belongs to no request and no entity.
// The method must call Release before it returns. Called panics if a method in the same library call has already been
// stopped, or if methods and the library call each other too deeply.
func Called() *Thread {
	if n := called.active.Add(1); n%64 == 0 && deepStack() {
		called.active.Add(-1)
		abortCall(exceeded("frames of methods and the library calling each other", calledFrames))
	}
	if notes.count.Load() != 0 {
		if s, ok := notes.stops.Load(goroutine()); ok {
			called.active.Add(-1)
			panic(abortPanic{s.(Stop)})
		}
	}
	t, again := called.threads.Get().(*Thread)
	if !again {
		t = new(Thread)
	}
	t.beCallback()
	t.called = true
	return t
}

// Release returns t to the pool. If more than freeSteps steps were spent on t, Release records them for [Thread.Guard]. A
// method that got t from [Called] must call Release before it returns.
func (t *Thread) Release() {
	called.active.Add(-1)
	used := callbackSteps - t.Budget
	called.threads.Put(t)
	if used > freeSteps {
		noteSpent(used)
	}
}

// Uncallable stops the request because the standard library has called the named method, which
// reaches another entity. Unlike an ordinary panic, the stop takes effect even if package fmt
// recovers it. Uncallable never returns. It has a result only so that generated code can write
// `panic(runner.Uncallable(name))`, which Go accepts as the end of a function.
func Uncallable(method string) any {
	abortCall(Stop{Code: "Unimplemented", Message: method + " calls other entities: the host library cannot call it"})
	return nil
}

// needRequest stops the request if t runs a method that the standard library has called, because
// such a thread has no access to the request. action says what the method tries to do, for the
// error message.
func (t *Thread) needRequest(action string) {
	if t.called {
		t.stopWithoutRequest(action)
	}
}

func (t *Thread) stopWithoutRequest(action string) {
	const text = "a method that the library calls, such as String or Error, cannot "
	t.stop(Stop{Code: "Unimplemented", Message: text + action + ": do that where the value is made"})
}

// deepStack reports whether the Go stack has more than calledFrames frames.
func deepStack() bool {
	var one [1]uintptr
	return runtime.Callers(calledFrames, one[:]) > 0
}

// noteSpent records the steps that a method took, for the next call to Guard on this goroutine. It panics if the recorded
// steps exceed calledSteps.
func noteSpent(steps int64) {
	sum, again := notes.spent.LoadOrStore(goroutine(), &steps)
	if !again {
		notes.count.Add(1)
		return
	}
	all := sum.(*int64)
	*all += steps
	if *all > calledSteps && !isSetup() {
		abortCall(exceeded("steps of methods that the library calls", calledSteps))
	}
}

// Guard must be called after a library call that may have called methods of the program. If such a method was stopped, Guard
// stops the request too. Otherwise it charges the request for the methods' steps. If t itself runs such a method, Guard does
// not charge t: the steps remain recorded until the request calls Guard.
func (t *Thread) Guard() {
	if notes.count.Load() == 0 {
		return
	}
	if s, ok := pendingStop(); ok {
		t.stop(s)
	}
	if !t.callback {
		t.Spend(takeSpent())
	}
}

// takeSpent removes and returns the recorded steps of the goroutine.
func takeSpent() int64 {
	sum, ok := notes.spent.LoadAndDelete(goroutine())
	if !ok {
		return 0
	}
	notes.count.Add(-1)
	return *sum.(*int64)
}

// TakeStop removes the stop and the steps that are recorded for the goroutine. It returns the stop, or false if there is
// none. Code that calls methods of the program outside of a request, such as package jsonvalue, must call TakeStop
// afterwards. Otherwise a later request on the goroutine would be stopped.
func TakeStop() (Stop, bool) {
	if notes.count.Load() == 0 {
		return Stop{}, false
	}
	takeSpent()
	return pendingStop()
}

// noteStop records a stop for the next call to Guard on this goroutine.
func noteStop(s Stop) {
	if _, loaded := notes.stops.Swap(goroutine(), s); !loaded {
		notes.count.Add(1)
	}
}

// raise is like [Thread.stop], for functions without a thread. It records the stop, because the function may run in a method
// that the library called, and the library may recover the panic.
func raise(s Stop) {
	noteStop(s)
	panic(s)
}

// abortPanic is the panic value of a stop in a method that the library called. Package fmt recovers the panics of such
// methods, prints the value, and continues with the next operand, of which there may be millions. Since the method
// Error of abortPanic panics too, fmt gives up.
type abortPanic struct{ Stop }

// Error returns the message of the stop, unless package fmt calls it after recovering e. In that
// case Error panics again, which makes fmt propagate the panic instead of printing it. Any other
// code that recovers e can print it.
func (e abortPanic) Error() string {
	var callers [8]uintptr
	frames := runtime.CallersFrames(callers[:runtime.Callers(2, callers[:])])
	for more := true; more; {
		var frame runtime.Frame
		frame, more = frames.Next()
		if frame.Function == "fmt.(*pp).catchPanic" {
			panic(e)
		}
		more = more && strings.HasPrefix(frame.Function, "fmt.")
	}
	return e.Stop.Error()
}

// abortCall is like raise, but panics with an abortPanic. It is for methods that the library called.
func abortCall(s Stop) {
	noteStop(s)
	panic(abortPanic{s})
}

// pendingStop removes and returns the recorded stop of the goroutine.
func pendingStop() (Stop, bool) {
	if notes.count.Load() == 0 {
		return Stop{}, false
	}
	s, ok := notes.stops.LoadAndDelete(goroutine())
	if !ok {
		return Stop{}, false
	}
	notes.count.Add(-1)
	return s.(Stop), true
}

// goroutine returns the number of the current goroutine. No number is used twice.
func goroutine() uint64 {
	if goidIsRight() {
		return uint64(goid.Get())
	}
	return tracedGoroutine()
}

// goidIsRight reports whether package goid returns correct numbers with this version of Go. That
// package reads the runtime's internal data, whose layout can change.
var goidIsRight = sync.OnceValue(func() bool { return uint64(goid.Get()) == tracedGoroutine() })

// tracedGoroutine is like goroutine, but slow: it parses the number from a stack trace, which
// begins with "goroutine 7 [running]:".
func tracedGoroutine() uint64 {
	var buf [64]byte
	text := bytes.TrimPrefix(buf[:runtime.Stack(buf[:], false)], []byte("goroutine "))
	digits, _, _ := bytes.Cut(text, []byte(" "))
	n, err := strconv.ParseUint(string(digits), 10, 64)
	if err != nil {
		panic("runner: no goroutine number in a stack: " + string(buf[:]))
	}
	return n
}
