// This file enforces the limits of a request.

package runner

import (
	"cmp"
	"fmt"
)

// DefaultLimits returns the limits of a request for which no others are set.
func DefaultLimits() Limits {
	return Limits{
		Steps:       200_000_000,
		Depth:       10_000,
		Bytes:       256 << 20,
		Invocations: 100_000,
		Entities:    4_096,
		State:       4 << 20,
		Message:     1 << 20,
	}
}

// OrDefault returns l with the values of [DefaultLimits] in place of zero fields.
func (l Limits) OrDefault() Limits {
	d := DefaultLimits()
	return Limits{
		Steps:       cmp.Or(l.Steps, d.Steps),
		Depth:       cmp.Or(l.Depth, d.Depth),
		Bytes:       cmp.Or(l.Bytes, d.Bytes),
		Invocations: cmp.Or(l.Invocations, d.Invocations),
		Entities:    cmp.Or(l.Entities, d.Entities),
		State:       cmp.Or(l.State, d.State),
		Message:     cmp.Or(l.Message, d.Message),
	}
}

// quantum is the largest number of steps that [Thread.Take] charges at once.
const quantum = 4096

// Take charges for up to 4096 steps of a function's loops in advance. It returns how many of them are left after the
// current step. The function counts these down in a local variable, and adds the unused ones to Budget when it returns. If
// a panic ends the function, the unused steps stay charged, so a program cannot escape the limit by recovering from panics
// in a loop.
//
// Loops are faster if Take is not inlined, because the Go compiler takes a branch with a call for a rare one.
//
//go:noinline
func (t *Thread) Take() int64 {
	n := max(1, min(t.Budget, quantum))
	t.Spend(n)
	return n - 1
}

// Spend subtracts steps from those that the request has left, and stops the request if they are too few. It must be called
// before the work is done.
func (t *Thread) Spend(steps int64) {
	if steps < 0 || steps > t.Budget-t.stepMark {
		t.checkSteps(steps)
	}
	t.Budget -= steps
}

// Charge subtracts bytes from the memory that the request may still allocate, and stops the request if too little is left.
// It must be called before the allocation. A negative number comes from an overflow, and also stops the request.
func (t *Thread) Charge(bytes int64) {
	if bytes < 0 || bytes > t.bytes-t.byteMark {
		t.checkBytes(bytes)
	}
	t.bytes -= bytes
}

// Enter charges for a call of a recursive plain function: a step, and units of the depth of calls. It stops the request if a limit is
// passed. units is 1, plus 1 for each 512 bytes of the function's variables.
func (t *Thread) Enter(units int) {
	t.Budget--
	t.Depth += units
	if t.Budget < t.stepMark || t.Depth > t.limits.Depth {
		t.refuse()
	}
}

// refuse stops the request if Enter has passed a limit, and not only the mark of a meter.
func (t *Thread) refuse() {
	if t.checkSteps(0); t.Depth > t.limits.Depth {
		t.tooDeep()
	}
}

// checkSteps stops the request if it has too few steps left, or if its meter says so.
func (t *Thread) checkSteps(steps int64) {
	t.liftLimitsOfSetup()
	if steps < 0 || steps > t.Budget {
		t.outOfSteps()
	}
	t.refill(steps, 0)
}

// checkBytes is like checkSteps for memory.
func (t *Thread) checkBytes(bytes int64) {
	t.liftLimitsOfSetup()
	if bytes < 0 || bytes > t.bytes {
		t.outOfMemory()
	}
	t.refill(0, bytes)
}

// Up subtracts units from the depth of calls. A function that has called Enter calls Up before it returns.
func (t *Thread) Up(units int) { t.Depth -= units }

// outOfSteps and the following methods stop the request. They are apart from their callers, so that these are small enough to be inlined.
func (t *Thread) outOfSteps() {
	t.Budget = 0
	t.stop(exceeded("steps", t.limits.Steps))
}

func (t *Thread) outOfMemory() { t.stop(exceeded("bytes allocated", t.limits.Bytes)) }

func (t *Thread) tooDeep() { t.stop(exceeded("depth of calls", int64(t.limits.Depth))) }

func (t *Thread) tooManyInvocations() { t.stop(exceeded("invocations", int64(t.limits.Invocations))) }

// exceeded returns the Stop for a request that exceeds a limit. The parameter what names the limited quantity, such as
// "steps".
func exceeded(what string, limit int64) Stop {
	return Stop{Code: "LimitExceeded", Message: fmt.Sprintf("%s: more than %d", what, limit)}
}
