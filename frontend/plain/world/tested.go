// This file tells which errors the running workflow tests for.

package world

import (
	"maps"
	"slices"
)

// testable has all errors that workflows test for, by their names in ir.Func.Final.
var testable = map[string]finalErrors{}

// TestedValue registers an error variable or constant that a workflow tests for.
func TestedValue(name string, value error) { testable[name] = finalErrors{values: []error{value}} }

// TestedType registers an error type that a workflow tests for. Unless the type is generic, the
// caller also passes a nil pointer to the type.
func TestedType(name string, pointer ...any) { testable[name] = finalErrors{types: pointer} }

// Workflow is called at the start of each function that waits. If a process can begin with the
// function, names lists the errors that this process tests for. Otherwise names is nil.
//
// Only the first call in each goroutine has an effect. If names is nil in that call, the goroutine
// keeps the list of the workflow that has started it.
func Workflow(names []string) {
	t := self()
	if t == nil || t.begun.Swap(true) || names == nil {
		return
	}
	t.tested = names
}

// testedNames returns the errors that the calling workflow tests for, or nil outside of workflows.
func testedNames() []string {
	if t := self(); t != nil {
		return t.tested
	}
	return nil
}

// isTested reports whether the calling workflow tests for err. If there is no calling workflow,
// because a Go test calls a helper directly, isTested reports whether any workflow tests for err.
func isTested(err error) bool {
	names := testedNames()
	if names == nil {
		names = slices.Collect(maps.Keys(testable))
	}
	matches := func(name string) bool { return testable[name].match(err) }
	return finalErrors{names: names}.match(err) || slices.ContainsFunc(names, matches)
}
