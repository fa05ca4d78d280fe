// This file recognizes the calls in which a function that can wait is a transaction.

package world

import (
	"fmt"
	"path"
	"runtime"
	"slices"
	"strings"
)

// TransactAt is like [Transact] if the stack matches a pattern that does not wait, and none that does. frontend.Result.Stacks describes the patterns.
func TransactAt(patterns []string, results ...any) (end func()) {
	stack, matched := callers(), map[string]bool{}
	for _, p := range patterns {
		frames := strings.Split(p, "\n")
		matched[frames[0]] = matched[frames[0]] || matches(frames[1:], stack)
	}
	if matched["true"] || !matched["false"] {
		return func() {}
	}
	return Transact(results...)
}

// callers returns the lines that have led to the caller of TransactAt, innermost first.
func callers() (lines []string) {
	pcs := make([]uintptr, 256)
	frames := runtime.CallersFrames(pcs[:runtime.Callers(4, pcs)])
	for f, _ := frames.Next(); f.PC != 0; f, _ = frames.Next() {
		if !strings.Contains(f.File, "/sfc_plain_") && !strings.HasPrefix(f.Function, "reflect.") {
			lines = append(lines, fmt.Sprintf("/%s:%d/", path.Base(f.File), f.Line))
		}
	}
	return lines
}

// matches reports whether the stack begins with the first frame, and has the others in their order.
func matches(frames, stack []string) bool {
	for n, frame := range frames {
		i := slices.IndexFunc(stack, func(line string) bool { return frame == "" || strings.Contains(frame, line) })
		if i < 0 || n == 0 && i > 0 {
			return false
		}
		stack = stack[i+1:]
	}
	return true
}
