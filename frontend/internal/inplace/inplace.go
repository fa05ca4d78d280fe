// Package inplace names the functions that work in place: they are no methods of an entity in the
// source, but are lowered as methods, because one of their parameters is the running entity.
package inplace

import (
	"fmt"
	"regexp"

	"github.com/stateful-entities/sfc/ir"
)

var suffix = regexp.MustCompile(`\[own\d+\](\[context\])?$`)

// Suffix returns what follows the name of a function whose nth parameter is the running entity.
// Parameters count from 1, and 0 stands for the receiver.
func Suffix(n int) string { return fmt.Sprintf("[own%d]", n) }

// Is reports whether fn works in place. It reports false for the literals in such a function.
func Is(fn *ir.Func) bool { return fn.Self != "" && suffix.MatchString(fn.Name) }
