// This file lets the initialization of package variables read the environment and end the process.

package runner

import (
	"context"
	"fmt"
	"io"
	"log"
	"log/slog"
	"os"
	"sync"
	"sync/atomic"

	"github.com/stateful-entities/sfc/internal/base/logging"
)

// setup is the state of [Initialize]. It is global because methods that the library calls have threads of their own.
var setup struct {
	sync.Mutex
	read atomic.Pointer[map[string]bool] // nil unless a program is being initialized
	on   atomic.Uint64                   // the goroutine of that initialization, or 0
}

// Initialize runs the function that sets the package variables of a program, and returns the value for Program.Environment.
// Only that function may call [Getenv], [Exit] and the like. Its output goes to the default logger.
// As in Go, the initialization has no limits on time and memory, since no client can trigger it.
func Initialize(set func(*Thread)) map[string]bool {
	setup.Lock()
	defer setup.Unlock()
	read := map[string]bool{}
	setup.read.Store(&read)
	defer setup.read.Store(nil)
	setup.on.Store(goroutine())
	defer setup.on.Store(0)
	// Discard the steps of the methods that the library has called, so that no request is charged for
	// them.
	defer takeSpent()
	t := Callback()
	t.liftLimitsOfSetup()
	t.debug = debugLog{t: t, w: logging.Sink(func(e *logging.Entry) {
		slog.LogAttrs(context.Background(), e.Level, e.Message, e.Attrs...)
	})}
	set(t)
	return read
}

// isSetup reports whether [Initialize] is running on this goroutine. The goroutine matters because
// other programs in the same process may be serving requests meanwhile, and must keep their limits.
func isSetup() bool {
	on := setup.on.Load()
	return on != 0 && on == goroutine()
}

// liftLimitsOfSetup removes the limits of t if t runs as a part of [Initialize]. For a thread from
// [Called], it is only called when the thread reaches a limit, because isSetup is slow.
func (t *Thread) liftLimitsOfSetup() {
	const unlimited = 1 << 60 // small enough that adding to it does not overflow
	if t.callback && isSetup() {
		t.limits = Limits{Steps: unlimited, Bytes: unlimited, Depth: DefaultLimits().Depth}
		t.Budget, t.bytes = unlimited, unlimited
	}
}

// initializing returns the variables that have been read so far. It panics unless t belongs to a call of [Initialize].
func (t *Thread) initializing() map[string]bool {
	read := setup.read.Load()
	if read == nil || !t.callback {
		panic("only the initialization of packages can read the environment or end the process")
	}
	return *read
}

// LookupEnv replaces os.LookupEnv.
func LookupEnv(t *Thread, name string) (string, bool) {
	value, ok := os.LookupEnv(name)
	t.initializing()[name] = ok
	return value, ok
}

// Getenv replaces os.Getenv.
func Getenv(t *Thread, name string) string {
	read, value := t.initializing(), os.Getenv(name)
	read[name] = read[name] || value != ""
	return value
}

// ExpandEnv replaces os.ExpandEnv.
func ExpandEnv(t *Thread, text string) string {
	return os.Expand(text, func(name string) string { return Getenv(t, name) })
}

// Stderr replaces os.Stderr.
func Stderr(t *Thread) io.Writer {
	t.initializing()
	return os.Stderr
}

// Exit replaces os.Exit.
func Exit(t *Thread, code int) {
	t.initializing()
	os.Exit(code)
}

// LogFatal replaces log.Fatal.
func LogFatal(t *Thread, v ...any) {
	t.initializing()
	log.Fatal(v...)
}

// LogFatalf replaces log.Fatalf.
func LogFatalf(t *Thread, format string, v ...any) { LogFatal(t, fmt.Sprintf(format, v...)) }

// LogFatalln replaces log.Fatalln.
func LogFatalln(t *Thread, v ...any) { LogFatal(t, fmt.Sprintln(v...)) }
