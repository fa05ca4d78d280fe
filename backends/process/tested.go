// This file adds the errors that a workflow tests for to those that a package declares.

package process

import (
	"maps"

	"github.com/stateful-entities/sfc/runner/execution"
)

// isFinal reports whether err completes a call of the function by the given workflow. A call with
// a limit of attempts gets any error in the end, so the workflow's tests do not shorten its retries.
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

// knownErrors returns the error values that keep their identity in the calls of p, by their names
// in the program.
func knownErrors(p execution.Outside) map[string]error {
	known := map[string]error{}
	maps.Copy(known, p.TestedValues)
	maps.Copy(known, p.Errors)
	return known
}
