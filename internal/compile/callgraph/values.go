// This file defines what the points-to analysis that built a graph knows about values.

package callgraph

import "github.com/stateful-entities/sfc/ir"

// A Value is an interface value or a func value. One of Type, Extern and Closure describes it.
type Value struct {
	Type    *ir.Type // the dynamic type of an interface value
	Extern  string   // the library function that returned an interface value
	Closure *ir.Func // the body of a func value

	In   *ir.Func // the function that converts it to an interface; nil if it is decoded
	Step ir.Step  // the step with the conversion
}

// Values says which interface and func values may reach which places in a program. Each result
// includes the values that are nested in other values.
type Values interface {
	// InField returns the values that a field of an entity type may hold, apart from those in
	// contexts.
	InField(entity, field string) []Value
	// InStates returns the values that any entity or signal may hold.
	InStates() []Value
	// InFunc returns the values that the variables of fn may hold. It reports false if no request
	// leads to fn.
	InFunc(fn *ir.Func) ([]Value, bool)
	// Exposed returns the values that may be passed to code that is not part of the program: to the
	// library, to outside functions, and to the server when it shows results, panics, processes and
	// states.
	Exposed() []Value
	// ChangesFields reports whether a call of the method fn may write to a field of an entity of the
	// receiver's type. Writes to memory that the fields only point to do not count.
	ChangesFields(fn *ir.Func) bool
	// StartsWith returns the steps that pass a copy of memory reachable from the given package
	// variable to a process, timer or signal. It omits steps that explicitly accept copies, and counts
	// only memory for whose type matters returns true. It requires that the analysis has already
	// checked the program's copies.
	StartsWith(variable string, matters func(*ir.Type) bool) []Site
}

// A Site is a step of a function.
type Site struct {
	Func *ir.Func
	Step ir.Step
}
