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
	Direct           // the memory that the argument refers to
	Everything       // all memory that the argument leads to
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
	// Least is what the source of the function evidently writes to, and Most what it may write to.
	Least, Most Reach
	Appends     bool // the source of the function appends to it
}

// Writes has the arguments whose reach is less than their field Most.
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
	Used     []string          // their values of ir.Var.Outside
	Returned map[string]string // the fields of each Memory that it may return: Variable by the IR of Contents
	// ReturnsArgument says that its source returns memory of an argument, which may be such a variable.
	ReturnsArgument bool
}

// A Memory is a variable, slice or map that a package variable leads to.
type Memory struct {
	Variable string // "" for a parameter
	Contents types.Type
}
