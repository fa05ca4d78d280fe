// This file names the pure functions of a program, which are the externs with a link.

package golink

import (
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/ir"
)

// PureFuncs is the prefix of the identifiers that a generated package declares for its pure
// functions.
const PureFuncs = "sfcPure"

// Pure returns the pure functions of p, in the order of runner.PureFuncs.Calls.
func Pure(p *ir.Program) []*ir.Extern {
	return slices.DeleteFunc(slices.Clone(p.Externs), func(x *ir.Extern) bool { return x.Link == "" })
}

// PureName returns the name of a pure function in the source, such as check for pure:check$W0.
func PureName(x *ir.Extern) string {
	name, _, _ := strings.Cut(strings.TrimPrefix(x.Name, "pure:"), "$")
	return name
}
