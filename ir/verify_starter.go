// This file verifies the functions that have the key process.

package ir

import "slices"

// starter checks that f starts exactly one process, whose function has the same results.
func (v *verifier) starter(f *Func) {
	var started []*Func
	for step := range f.Steps() {
		if s, ok := step.(*Start); ok && s != nil {
			started = append(started, v.p.Func(s.Func))
		}
	}
	same := func(a, b *Local) bool {
		return a != nil && b != nil && a.Type != nil && b.Type != nil && a.Type.Equal(b.Type)
	}
	if !f.Exported || f.Creates != "" || len(f.Blocks) != 1 || len(started) != 1 || started[0] == nil || !slices.EqualFunc(f.Results, started[0].Results, same) {
		v.fail("a function with the key process is exported, and its only block starts one function with the same results")
	}
}

// named returns the function that a step names, or nil. Only requests can name one with the key process, because its own results mean nothing.
func (v *verifier) named(name string) *Func {
	f := v.p.Func(name)
	if f != nil && f.Process {
		v.fail("function %q has the key process: only clients can call it", name)
	}
	return f
}
