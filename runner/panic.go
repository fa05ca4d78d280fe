// This file defines panics and stops, and finds their position in the user's source.

package runner

import (
	"fmt"
	"reflect"
	"runtime"
	"slices"
	"strconv"
	"strings"

	"github.com/stateful-entities/sfc"
)

// An Error is an error with a code. The runner panics with errors of the codes NotFound, AlreadyExists and InvalidArgument,
// which entity code can recover.
type Error = sfc.Error

// A Panic is a panic that unwinds frames. If [Rethrow] continues it, its position remains the one where it began.
type Panic struct {
	Val    any    // never nil: Go turns panic(nil) into a run-time error
	At     string // file:line in the user's source
	Entity string // the entity where it began, as Type/key; "" outside entities
	Method string // the function where it began

	traceback *traceback // may be nil
	returned  *goError   // set by [Thread.GoFailed]. Such a panic ends in the step that raises it, so this is never stored
}

// Recover replaces the builtin recover. It returns the value of the panic, or nil if p is nil, which means that
// nothing panics.
func (p *Panic) Recover() any {
	if p == nil {
		return nil
	}
	return p.Val
}

// HandPanic exchanges the panic in a slot with the one that is being handed over. Generated code calls it around a deferred call,
// and at the beginning and the end of a function that can be deferred.
func (t *Thread) HandPanic(slot **Panic) { t.handed, *slot = *slot, t.handed }

// A Stop ends a request. It is raised as a Go panic, but no deferred function of the program runs, and recover does
// not see it. Its code is LimitExceeded, Conflict, DeadlineExceeded, Unavailable, or Unimplemented if a value has no
// encoding.
type Stop struct {
	Code    string
	Message string
	at      string // position in the user's source, if known when the stop was raised
}

// Error returns the code and the message.
func (s Stop) Error() string { return s.Code + ": " + s.Message }

// rethrown is the value of a Go panic that continues an earlier panic.
type rethrown struct{ p *Panic }

// Error returns the text that package fmt prints if a method that it calls panics with r.
func (r rethrown) Error() string { return PanicText(r.p.Val) }

// Rethrow continues panic p, with its value and its position. If p is nil, it starts a new panic, because the verifier cannot prove that a
// panic slot is not empty.
func Rethrow(p *Panic) {
	if p == nil {
		panic("repanic of an empty panic slot")
	}
	panic(rethrown{p})
}

// Caught returns the panic that recover has just stopped. r is the result of recover. If r is a Stop, Caught raises it again.
// Only generated code may call it, because the position is looked up in the caller's package.
func (t *Thread) Caught(r any) *Panic {
	switch r := r.(type) {
	case Stop, abortPanic:
		panic(r)
	case rethrown:
		return r.p
	}
	r = t.named().errorInSourceNames(r)
	return &Panic{Val: r, At: findPlace(callerPackage(), true, userBase), traceback: t.raised()}
}

// callerPackage returns the package of the innermost function on the stack that is not in the runner.
func callerPackage() string {
	var pcs [8]uintptr
	frames := runtime.CallersFrames(pcs[:runtime.Callers(2, pcs[:])])
	own := packageOf(reflect.TypeFor[Thread]().PkgPath() + ".")
	for {
		f, more := frames.Next()
		if pkg := packageOf(f.Function); pkg != own || !more {
			return pkg
		}
	}
}

// NilDeref panics with the run-time error of Go for a nil pointer dereference.
func NilDeref() {
	var p *struct{ x int }
	p.x = 1
}

// A RuntimeError is one of Go's run-time errors after it was encoded and decoded. It has the same message.
type RuntimeError struct{ text string }

// Error returns Go's message.
func (e RuntimeError) Error() string { return e.text }

// RuntimeError marks e as a runtime.Error.
func (e RuntimeError) RuntimeError() {}

// A RuntimeText is like a [RuntimeError], but for errors whose type in package runtime is a string type. The difference
// shows in fmt.Sprint, which adds no spaces next to strings.
type RuntimeText string

// Error returns Go's message.
func (e RuntimeText) Error() string { return string(e) }

// RuntimeError marks e as a runtime.Error.
func (e RuntimeText) RuntimeError() {}

// findPlace searches the stack for the innermost position that is in package pkg and in a file of the user. It returns
// the position as file:line, or "" if there is none. If raised is true, the search starts at the function that caused the
// Go panic in progress.
//
// The //line directives in generated code lead to the user's files. The function user returns the short name of such a
// file, and "" for any other file.
func findPlace(pkg string, raised bool, user func(file string) string) string {
	var pcs [128]uintptr
	frames := runtime.CallersFrames(pcs[:runtime.Callers(2, pcs[:])])
	for {
		f, more := frames.Next()
		switch {
		case f.Function == "runtime.gopanic":
			raised = false
		case isDriver(f.Function):
			return "" // the frames below belong to the driver
		case strings.HasPrefix(f.Function, pkg+".sfcPure"): // a generated wrapper of a pure call
		case !raised && packageOf(f.Function) == pkg:
			if file := user(f.File); file != "" {
				return fmt.Sprintf("%s:%d", file, f.Line)
			}
		}
		if !more {
			return ""
		}
	}
}

// isDriver reports whether a Go function is one that runs the frames of a thread.
func isDriver(function string) bool {
	return strings.HasSuffix(function, "runner.(*Thread).loop") || strings.HasSuffix(function, "runner.(*Thread).attempt")
}

// waitingPlace returns the position of the innermost call on a stack of suspended frames that is in the user's source, or "" if none is known.
func waitingPlace(stack []slot) string {
	for _, s := range slices.Backward(stack) {
		if len(s.fn.Lines) == 0 || s.f == nil {
			continue
		}
		if pc := int(structOf(s.f).FieldByName("pc").Int()); pc > 0 && pc <= len(s.fn.Lines) {
			return userBase(s.fn.File) + ":" + strconv.Itoa(s.fn.Lines[pc-1])
		}
	}
	return ""
}

// packageOf returns the package of a function's full name: everything before the first dot in the last path element.
// Type arguments in brackets are ignored, since they may contain paths.
func packageOf(function string) string {
	function, _, _ = strings.Cut(function, "[")
	slash := strings.LastIndexByte(function, '/') + 1
	if dot := strings.IndexByte(function[slash:], '.'); dot >= 0 {
		return function[:slash+dot]
	}
	return function
}

// userBase returns the last element of a file's name, or "" for a generated file.
func userBase(file string) string {
	if strings.HasSuffix(file, "_sfc.go") {
		return ""
	}
	return file[strings.LastIndexByte(file, '/')+1:]
}
