// This file reports what a request uses to the meter of its store.

package runner

import "github.com/stateful-entities/sfc/internal/base/meter"

// metering is the state of a thread whose store has a meter, or is a repeater. It is zero otherwise.
type metering struct {
	repeater                     meter.Repeater
	meter                        *meter.Meter
	reportedSteps, reportedBytes int64 // what was left of the limits at the last report
}

// attachMeter must be called before the thread runs frames on the store w.
func (t *Thread) attachMeter(w Store) {
	if m, ok := w.(meter.Store); ok {
		t.metering = metering{meter: m.Meter(), reportedSteps: t.Budget, reportedBytes: t.bytes}
		t.report(0, 0)
	}
	t.repeater, _ = w.(meter.Repeater)
}

// report charges the meter for what the thread has used since the last report, and for the steps and bytes that it is about to use.
func (t *Thread) report(steps, bytes int64) {
	if t.meter == nil {
		return
	}
	steps, bytes = t.Budget-steps, t.bytes-bytes
	t.meter.Steps -= t.reportedSteps - steps
	t.meter.Bytes -= t.reportedBytes - bytes
	t.meter.Clock = t.meter.Clock || t.clock
	t.reportedSteps, t.reportedBytes = steps, bytes
	t.stepMark, t.byteMark = max(0, steps-t.meter.Steps), max(0, bytes-t.meter.Bytes)
}

// refill is called when the given steps or bytes, which are within the limits, pass a mark.
func (t *Thread) refill(steps, bytes int64) {
	m := t.meter
	if m == nil {
		return
	}
	t.report(steps, bytes)
	if m.Steps < 0 || m.Bytes < 0 {
		t.askMeter()
	}
	t.report(steps, bytes)
}

// askMeter stops the request unless its meter lets it continue.
func (t *Thread) askMeter() {
	if !t.meter.Refill() {
		// Give no source position: the outcome is discarded, and finding the position is slow.
		t.stop(Stop{Code: "Conflict", at: "?"})
	}
}

// renewLimits resets the limits of a process for its next step.
func (t *Thread) renewLimits() {
	t.report(0, 0)
	t.Budget, t.bytes = t.limits.Steps, t.limits.Bytes
	t.reportedSteps, t.reportedBytes = t.Budget, t.bytes
	t.report(0, 0)
}
