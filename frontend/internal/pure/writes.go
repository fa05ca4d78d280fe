// This file records how far each call of a pure function may write through its arguments.

// Package pure has the facts about functions with the directive //sfc:pure that several passes of
// the compiler share.
package pure

import (
	"go/token"
	"go/types"
)

// A Reach says which memory a call may change through an argument.
type Reach uint8

// The values of Reach, in ascending order.
const (
	Nothing    Reach = iota
	Direct           // only the memory that the argument points to directly
	Everything       // all memory that is reachable from the argument
)

// Effect returns the letter of an ir.Effect for r, which must not be Nothing.
func (r Reach) Effect() string {
	if r == Direct {
		return "w"
	}
	return "W"
}

// An Argument is an argument of one call in the source.
type Argument struct {
	Call  token.Pos // the end of the call
	Index int
	// Least is the reach of the writes that are evident in the source of the function. Most is the
	// reach of all writes that the function may make.
	Least, Most Reach
	Appends     bool // the source of the function appends to the argument
}

// Writes holds the reach of each argument whose reach has been reduced below [Argument.Most].
type Writes map[Argument]Reach

// Of returns the reach of a.
func (w Writes) Of(a Argument) Reach {
	if reach, ok := w[a]; ok {
		return reach
	}
	return a.Most
}

// Variables describes the package variables of one pure function.
type Variables struct {
	Used []string // the ir.Var.Outside of each variable that the function uses
	// Returned describes each [Memory] that the function may return. It maps the text of the IR type
	// of Memory.Contents to Memory.Variable.
	Returned map[string]string
	// ReturnsArgument says that the source of the function returns memory of an argument. That
	// argument may itself be a package variable.
	ReturnsArgument bool
}

// A Memory is a variable, slice or map that is reachable from a package variable.
type Memory struct {
	Variable string // the package variable; "" if the memory is reachable from a parameter instead
	Contents types.Type
}
