// This file runs requests. The outermost call of a constructor, function or method is a request. If it fails, all entities get
// back their former states.

package world

import (
	"fmt"
	"path"
	"path/filepath"
	"reflect"
	"runtime"
	"strings"
	"time"
	"unsafe"
)

// maxDepth is the maximum depth of nested calls. It is the same as the default limit of the runner.
const maxDepth = 10_000

// A request is the state of the current request. If none is running, depth is 0.
type request struct {
	depth   int
	id      string
	time    time.Time
	undo    *snapshot
	stopped bool   // it exceeded maxDepth
	at      string // where a panic began that was not recovered
	random  *random
	next    func() (id string, at time.Time) // returns id and time of the next request; nil in tests
	tests   int                              // number of requests in tests
	last    time.Time                        // time of the latest request; time never goes back
	copyAll bool                             // all calls to entities copy arguments and results
	copyOne bool                             // the next call to an entity does
	started []process                        // they run if the request succeeds

	method  *Invocation // the innermost call of an entity's method, or nil
	methods int         // number of the calls of entities' methods that are running
	// commits holds the effects on channels, timers and contexts. They take place if the request
	// succeeds.
	commits  []func()
	channels map[unsafe.Pointer]*changes
	skipped  map[any]int // by mutex: number of skipped locks that have not been unlocked
}

var current = &request{}

// begin starts a request. It sets the request's id and time, and takes the snapshot for a rollback.
func (r *request) begin() {
	if r.next != nil {
		r.id, r.time = r.next()
		if r.time.Before(r.last) {
			r.time = r.last
		}
		r.last = r.time
	} else { // testing/synctest has a clock of its own, which may be behind that of earlier requests
		r.tests++
		r.id, r.time = fmt.Sprintf("test-%d", r.tests), time.Now().UTC().Round(0)
	}
	r.random, r.stopped, r.at, r.started = nil, false, "", nil
	r.methods, r.commits, r.channels, r.skipped = 0, nil, map[unsafe.Pointer]*changes{}, map[any]int{}
	r.undo = takeSnapshot()
}

// Inside reports whether the caller is part of a request.
func Inside() bool { return mine() && current.depth > 0 }

// An Invocation is a call to an entity's method, to a constructor, or to a function that begins a request.
type Invocation struct {
	copies   bool // arguments, results and panic values are copied
	returned bool
	object   any
	outer    *Invocation // the call of a method around this one, or nil
	helpers  int         // number of the running functions that work in place on object
	release  func()      // lets other goroutines begin requests, if the call is a request
}

// Enter begins a call to an entity's method. args contains pointers to the arguments. Enter replaces the arguments with
// copies if copies, current.copyAll or current.copyOne is set.
func Enter(copies bool, args ...any) *Invocation {
	c := EnterFunc()
	c.copies = copies || current.copyAll || current.copyOne
	current.copyOne = false
	if c.copies {
		copyAll(args)
	}
	return c
}

// EnterFunc begins a call to a constructor or function. It copies no arguments, because constructors and functions share
// memory with their callers.
func EnterFunc() *Invocation {
	release := hold()
	if current.depth == 0 {
		current.begin()
	}
	if current.depth++; current.depth > maxDepth {
		current.stop()
	}
	return &Invocation{release: release}
}

// stop ends a request that exceeded maxDepth. It ends the goroutine, so that user code cannot recover. In tests, whose
// goroutines must go on, it panics instead.
func (r *request) stop() {
	r.depth--
	if r.next == nil {
		panic(&Error{Code: "LimitExceeded", Message: "calls are nested too deeply"})
	}
	r.stopped = true
	runtime.Goexit()
}

// Object returns the entity that ref refers to, and records that the call c runs on it. It panics with *Error NotFound if
// the entity does not exist.
func Object[T any](c *Invocation, ref *T) *T {
	object := w.object(ref)
	w.running[object]++
	current.methods++
	c.object = object
	c.outer, current.method = current.method, c
	return object.(*T)
}

// InPlace is called at the start of a function that has the parameter ref. The function must call
// end when it returns. If ref is the running entity, the function works in place: it uses ref as a
// method uses its receiver.
func InPlace(ref any) (end func()) {
	if !Inside() || current.method == nil || current.method.object != ref {
		return func() {}
	}
	c := current.method
	c.helpers++
	return func() { c.helpers-- }
}

// Return records that the call returns without a panic.
func (c *Invocation) Return() { c.returned = true }

// Leave ends a call. It must be deferred, with pointers to the results. If Enter has copied the arguments, Leave copies
// the results, or the value of the panic that ends the call. If the call is a request that failed, by a panic or by an
// error as its last result, Leave rolls it back. Otherwise the request's processes begin to run.
func (c *Invocation) Leave(results ...any) {
	defer c.release()
	current.depth--
	if c.object != nil {
		w.running[c.object]--
		current.methods--
		current.method = c.outer
	}
	outermost := current.depth == 0
	if !c.returned {
		if outermost {
			current.at = panicPlace()
			current.undo.restore()
		}
		if c.copies && !current.stopped {
			if p := recover(); p != nil {
				copyAll([]any{&p})
				panic(p)
			}
		}
		return
	}
	if c.copies {
		copyAll(results)
	}
	switch {
	case !outermost:
	case rootError(results) != nil:
		current.undo.restore()
	default:
		current.launch()
	}
}

// rootError returns the last result if it is an error, and nil otherwise.
func rootError(results []any) error {
	if len(results) == 0 {
		return nil
	}
	if e, ok := results[len(results)-1].(*error); ok {
		return *e
	}
	return nil
}

// CopyNext returns x, and makes the next call to an entity copy its arguments and results. In rewritten files, it wraps the
// receiver of each interface call that is marked with //sfc:copy.
func CopyNext[T any](x T) T {
	current.copyOne = true
	return x
}

// panicPlace returns the file and line of the user's code where the current panic began. It must be called by a deferred
// function.
func panicPlace() string {
	pcs := make([]uintptr, 64)
	frames := runtime.CallersFrames(pcs[:runtime.Callers(2, pcs)])
	own := reflect.TypeFor[Invocation]().PkgPath()
	module := path.Dir(own)
	panicked := false
	for {
		f, more := frames.Next()
		function, _, _ := strings.Cut(f.Function, "[") // type arguments contain import paths
		host, _, inside := strings.Cut(function, "/")
		switch {
		case f.Function == "runtime.gopanic":
			panicked = true
		case !panicked || strings.HasPrefix(f.Function, "runtime.") || strings.HasPrefix(f.Function, own+".") ||
			strings.HasSuffix(f.File, "sfc_plain_added.go"):
		case inside && strings.Contains(host, "."), strings.HasPrefix(function, module+"."), strings.HasPrefix(function, module+"/"),
			filepath.IsAbs(f.File) && !strings.HasPrefix(f.File, runtime.GOROOT()): // with -trimpath, file names do not tell
			return fmt.Sprintf("%s:%d", f.File, f.Line)
		}
		if !more {
			return ""
		}
	}
}
