// Package inplace names the functions that work in place. In the source, such a function is not a
// method of an entity. It is lowered as one because it gets the running entity as an argument, and
// so it uses the entity directly, as a method uses its receiver.
package inplace

import (
	"fmt"
	"regexp"

	"github.com/stateful-entities/sfc/ir"
)

var suffix = regexp.MustCompile(`\[own\d+\](\[context\])?$`)

// Suffix returns the suffix for the name of a function whose nth parameter is the running entity.
// Parameters count from 1, and 0 stands for the receiver.
func Suffix(n int) string { return fmt.Sprintf("[own%d]", n) }

// Is reports whether fn works in place. It reports false for the function literals inside such a
// function.
func Is(fn *ir.Func) bool { return fn.Self != "" && suffix.MatchString(fn.Name) }
