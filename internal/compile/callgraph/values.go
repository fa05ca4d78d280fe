// This file defines what the analysis behind a graph knows about values.

package callgraph

import "github.com/stateful-entities/sfc/ir"

// A Value is an interface value or a func value.
type Value struct {
	Type    *ir.Type // the dynamic type of an interface value
	Extern  string   // or the library function that has returned the interface value
	Closure *ir.Func // or the body of a func value

	In   *ir.Func // the function that converts it to an interface; nil if it is decoded
	Step ir.Step  // the step with the conversion
}

// Values says which values may get where. Each answer includes the values inside of other values.
type Values interface {
	// InField returns the values that a field of an entity type may hold, apart from those in
	// contexts.
	InField(entity, field string) []Value
	// InStates returns the values that any entity or signal may hold.
	InStates() []Value
	// InFunc returns the values that the variables of fn may hold. It reports false if no request
	// leads to fn.
	InFunc(fn *ir.Func) ([]Value, bool)
	// Exposed returns the values that code other than the program's may get: the library, outside
	// functions, and the server when it shows results, panics, processes and states.
	Exposed() []Value
	// ChangesFields reports whether a call of the method fn may write to a field of an entity of
	// its type. Memory that the fields only point to does not count.
	ChangesFields(fn *ir.Func) bool
	// StartsWith returns the steps that give a copy of memory of a package variable to a process,
	// timer or signal, unless they accept copies. Only memory whose type matters counts. The copies
	// must have been checked.
	StartsWith(variable string, matters func(*ir.Type) bool) []Site
}

// A Site is a step of a function.
type Site struct {
	Func *ir.Func
	Step ir.Step
}
