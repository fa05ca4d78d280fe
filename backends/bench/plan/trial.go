// This file defines one run of the suite pipelines.

package plan

// A Trial describes one run of a pipeline on Prism. It has its own process, which gets the Trial as its argument, in JSON.
type Trial struct {
	ByHand    bool // run the hand-written DoFn, not the transform
	Unbounded bool
	IDs       bool // requests have ids, which the hand-written DoFn ignores
	Accounts  int  // the first requests create them
	Field     int
	Requests  int // of the workload A
	Seed      uint64
}

// A TrialResult is what the process of a [Trial] prints, in JSON.
type TrialResult struct {
	Seconds float64 `json:"seconds"`
	Memory  float64 `json:"memory"` // bytes that the process has taken from the operating system, for the runner too
}
