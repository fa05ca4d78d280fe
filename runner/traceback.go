// This file records the calls that have led to a panic, in the terms of the user's source.
//
// Plain functions are on the Go stack, and suspended ones on the stack of the thread. The panic takes both where it begins. If a request runs by messages,
// or in a process, each further thread that the panic reaches adds its own frames.

package runner

import (
	"fmt"
	"log/slog"
	"runtime"
	"slices"
	"strconv"
	"strings"

	"github.com/stateful-entities/sfc/internal/base/funcname"
	"github.com/stateful-entities/sfc/internal/base/logging"
)

// maxTraceback is the number of calls after which a traceback is cut.
const maxTraceback = 100

// A traceback lists calls, innermost first. Many panics are recovered at once, so the text is made only on demand.
type traceback struct {
	inner   []string  // from other threads
	pcs     []uintptr // the Go stack; nil if no frame of the thread was running
	callers []caller  // the thread's stack
	facts   *tables
}

type caller struct {
	fn     *Func
	line   int
	ty     *EntityType // nil outside entities
	key    string
	inline bool // see BeginInvocation
}

func (c caller) entity() string {
	if c.ty == nil {
		return ""
	}
	return fmt.Sprintf(" in %s/%s", c.ty.Name, strings.Trim(strconv.Quote(c.key), `"`))
}

// raised returns the traceback of the Go panic in progress, or nil outside a request.
func (t *Thread) raised() *traceback {
	if t.facts == nil {
		return nil
	}
	var pcs [2 * maxTraceback]uintptr
	return &traceback{pcs: slices.Clone(pcs[:runtime.Callers(2, pcs[:])]), callers: t.callers(), facts: t.facts}
}

// reached returns p, which comes from another thread, with the frames that have waited for that thread.
func (t *Thread) reached(p *Panic) *Panic {
	q := *p
	q.traceback = &traceback{inner: p.traceback.lines(), callers: t.callers(), facts: t.facts}
	return &q
}

func (t *Thread) callers() (list []caller) {
	for _, s := range slices.Backward(t.stack[max(0, len(t.stack)-maxTraceback-1):]) {
		c := caller{fn: s.fn, line: s.fn.Line, inline: s.f == nil}
		if h, ok := s.f.(*Head); ok && *h.pc() > 0 && *h.pc() <= len(s.fn.Lines) {
			c.line = s.fn.Lines[*h.pc()-1]
		}
		if s.home != nil {
			c.ty, c.key = s.home.ty, s.home.key
		}
		list = append(list, c)
	}
	return list
}

// lines returns a line for each call in the user's source, such as "Job.Bill (jobs/job.go:12) in Job/7".
func (b *traceback) lines() []string {
	if b == nil {
		return nil
	}
	running, suspended := b.running()
	lines := slices.Concat(b.inner, running)
	for _, c := range suspended {
		if c.fn.File != "" && c.line > 0 {
			lines = append(lines, fmt.Sprintf("%s (%s:%d)%s", funcname.Declared(c.fn.Name), c.fn.File, c.line, c.entity()))
		}
	}
	if len(lines) > maxTraceback {
		lines = append(lines[:maxTraceback], "…")
	}
	return lines
}

// running returns the lines for the Go stack, and the callers that are not on it.
func (b *traceback) running() (lines []string, suspended []caller) {
	suspended = b.callers
	frames, begun := runtime.CallersFrames(b.pcs), false
	for more := len(b.pcs) > 0; more && len(suspended) > 0; {
		var f runtime.Frame
		f, more = frames.Next()
		begun = begun || f.Function == "runtime.gopanic"
		id, generated := strings.CutPrefix(f.Function, b.facts.pkg+".")
		if isDriver(f.Function) && begun {
			break
		}
		if !generated || !begun {
			continue
		}
		s, isStep := b.facts.symbolOf(id)
		if isStep && suspended[0].inline && len(suspended) > 1 {
			suspended = suspended[1:]
		}
		if s.file != "" && userBase(f.File) != "" {
			lines = append(lines, fmt.Sprintf("%s (%s:%d)%s", s.name, s.file, f.Line, suspended[0].entity()))
		}
		if isStep {
			return lines, suspended[1:]
		}
	}
	return lines, suspended
}

// A symbol is a function of the user's source.
type symbol struct{ name, file string }

// symbolsOf parses Program.Symbols.
func symbolsOf(p *Program) map[string]symbol {
	all := map[string]symbol{}
	for _, line := range p.Symbols {
		id, rest, _ := strings.Cut(line, "\t")
		name, file, _ := strings.Cut(rest, "\t")
		all[id] = symbol{funcname.Declared(name), file}
	}
	return all
}

// symbolOf returns the source of a generated function, such as F, F.func1, (*cl_F).Call or step_F. It is zero for those that have none.
func (tb *tables) symbolOf(function string) (s symbol, isStep bool) {
	id, _, _ := strings.Cut(strings.TrimPrefix(function, "(*cl_"), ".")
	if s, ok := tb.symbols()[strings.TrimSuffix(id, ")")]; ok {
		return s, false
	}
	id, isStep = strings.CutPrefix(function, "step_")
	return tb.symbols()[id], isStep && !strings.Contains(id, ".")
}

// logPanic logs a panic that nothing has recovered.
func logPanic(c *Call, fail *Failure, p *Panic) {
	logging.Write(c.Debug, &logging.Entry{
		Level: slog.LevelError, Message: "panic: " + fail.Message, Attrs: []slog.Attr{slog.String("stack", strings.Join(p.traceback.lines(), "\n"))},
		Request: c.loggedID(), Entity: fail.Entity, Method: funcname.Declared(fail.Method),
	})
}
