// This file calls functions outside of the program in tests, with the timeouts and retries of a running program.

package world

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"runtime/debug"
	"sync"
	"time"
)

// A Policy says how a function outside of the program is called. Only Attempts may be zero, for no limit.
type Policy struct {
	Name                         string // such as bank.Charge
	Package                      string // import path
	Timeout, Backoff, MaxBackoff time.Duration
	Attempts                     int
	Errors                       []error  // the exported error variables of the package
	Types                        []any    // pointers to variables of its exported error types
	Packages                     []string // further ones whose error types are final
	OnlyExported                 bool     // its other error types are not final
	Copies                       bool     // the call discards its writes
}

// Outside returns the function to call in place of the function f outside of the program.
func Outside[F any](p Policy, f F) F { return OutsideVar(p, &f) }

// OutsideVar is like [Outside] for a function in a variable. Each attempt reads the variable, so a test can change it between them.
func OutsideVar[F any](p Policy, f *F) F {
	fn := reflect.ValueOf(f).Elem()
	return reflect.MakeFunc(fn.Type(), func(args []reflect.Value) []reflect.Value {
		if Inside() || inAttempt() { // a request cannot wait
			return invoke(fn, args)
		}
		results, err := p.call(fn, args)
		if err == nil {
			return results
		}
		if !returnsError(fn.Type()) {
			panic(err)
		}
		results = zeroResults(fn.Type())
		results[len(results)-1] = reflect.ValueOf(&err).Elem()
		return results
	}).Interface().(F)
}

func returnsError(t reflect.Type) bool {
	return t.NumOut() > 0 && t.Out(t.NumOut()-1) == reflect.TypeFor[error]()
}

// call makes attempts until one has an outcome or none is left, and returns the results of the last one. It returns an error instead if that has
// panicked, or if fn returns an error and the caller's context has ended.
func (p Policy) call(fn reflect.Value, args []reflect.Value) ([]reflect.Value, error) {
	parent := context.Background()
	takesContext := len(args) > 0 && fn.Type().In(0) == reflect.TypeFor[context.Context]()
	if takesContext && !args[0].IsNil() {
		parent = args[0].Interface().(context.Context)
	}
	limit := context.Background()
	if returnsError(fn.Type()) {
		limit = parent
	}
	delay := min(p.Backoff, p.MaxBackoff)
	for n := 1; !ended(limit); n++ {
		before := snapshotOf(args)
		expired := time.After(p.Timeout)
		ctx, cancel := context.WithTimeout(parent, p.Timeout)
		if takesContext {
			args[0] = reflect.ValueOf(ctx)
		}
		var results []reflect.Value
		panicked, done := errors.New("it has ended its goroutine"), make(chan struct{})
		f := reflect.ValueOf(fn.Interface())
		spawn(self(), func() {
			defer beginAttempt()()
			defer close(done)
			defer cancel()
			defer func() {
				if v := recover(); v != nil {
					panicked = fmt.Errorf("panic: %v (%s)", v, filepath.Base(panicPlace()))
				}
			}()
			results = invoke(f, args)
			panicked = nil
		})
		select {
		case <-done:
		case <-limit.Done():
			select {
			case <-done:
			case <-expired:
				return nil, limit.Err()
			}
		}
		if panicked == nil && (p.isFinal(results) || n == p.Attempts && !ended(limit)) {
			if p.Copies {
				before.discard(results)
			}
			return results, nil
		}
		before.restore()
		switch {
		case ended(limit):
			continue
		case n == p.Attempts:
			return nil, &Error{Code: "Unavailable", Message: fmt.Sprintf("%s: %v", p.Name, panicked), Method: p.Name}
		}
		if n == 1 { // go test shows this message if the tests fail or time out
			fmt.Fprintf(os.Stderr, "sfc: the call of %s is repeated, because its error is not final: %v\n", p.Name, cmp.Or(panicked, lastError(results)))
		}
		select {
		case <-time.After(delay):
		case <-limit.Done():
		}
		delay += min(delay, p.MaxBackoff-delay)
		if t := self(); t != nil && t.of.over.Load() { // it must not call the functions of later tests
			select {}
		}
	}
	return nil, limit.Err()
}

// ended reports whether ctx has ended. Timers that are due at the same time fire in any order, so it waits for that of a deadline that has come.
func ended(ctx context.Context) bool {
	if d, ok := ctx.Deadline(); ok && !d.After(time.Now()) {
		<-ctx.Done()
	}
	return ctx.Err() != nil
}

// isFinal reports whether the results of an attempt complete the call.
func (p Policy) isFinal(results []reflect.Value) bool {
	err := lastError(results)
	declared := finalErrors{packages: append([]string{p.Package}, p.Packages...), onlyExported: p.OnlyExported, values: p.Errors, types: p.Types}
	return err == nil || declared.match(err) || p.Attempts == 0 && isTested(err)
}

// lastError returns the last of the results if that is an error, and otherwise nil.
func lastError(results []reflect.Value) error {
	if len(results) == 0 {
		return nil
	}
	err, _ := results[len(results)-1].Interface().(error)
	return err
}

// attempts has the numbers of the goroutines that run outside functions. The helpers that these call are plain Go, although they are rewritten.
var attempts sync.Map

func beginAttempt() (end func()) {
	id := fmt.Sprint(goroutine())
	attempts.Store(id, true)
	return func() { attempts.Delete(id) }
}

var creator = regexp.MustCompile(`\ncreated by .* in goroutine (\d+)\n`)

// inAttempt reports whether the caller is such a goroutine, or has been started by one.
func inAttempt() bool {
	some := false
	attempts.Range(func(_, _ any) bool { some = true; return false })
	if !some || self() != nil { // reading the stack is slow
		return false
	}
	_, found := attempts.Load(fmt.Sprint(goroutine()))
	if m := creator.FindSubmatch(debug.Stack()); m != nil && !found {
		_, found = attempts.Load(string(m[1]))
	}
	return found
}
