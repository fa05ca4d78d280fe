// This file decides which errors of outside calls are final. Besides the errors that the called
// package declares, these are the errors that the calling workflow tests for.

package process

import (
	"maps"

	"github.com/stateful-entities/sfc/runner/execution"
)

// isFinal reports whether err is a final error when the given workflow calls function. The errors
// that the workflow tests for count only if the call has no limit of attempts. A call with such a
// limit returns any error to the workflow in the end, so a test for the error does not cut its
// retries short.
func (p *outsidePackage) isFinal(err error, function, workflow string) bool {
	if p.final.match(err) {
		return true
	}
	if p.retries(function).Attempts > 0 {
		return false
	}
	tested := finalErrors{names: p.Tested[workflow]}
	for _, name := range tested.names {
		if value := p.TestedValues[name]; value != nil {
			tested.values = append(tested.values, value)
		}
		if pointer := p.TestedTypes[name]; pointer != nil {
			tested.types = append(tested.types, pointer)
		}
	}
	return tested.match(err)
}

// knownErrors returns the error values that keep their identity when a function of p returns them,
// so that the program can compare them with its variables. The keys are the names of the errors in
// the program.
func knownErrors(p execution.Outside) map[string]error {
	known := map[string]error{}
	maps.Copy(known, p.TestedValues)
	maps.Copy(known, p.Errors)
	return known
}
