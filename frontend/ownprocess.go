// This file checks the go statements with the directive //sfc:process.

package frontend

import (
	"go/ast"

	"github.com/stateful-entities/sfc/frontend/alias"
	"github.com/stateful-entities/sfc/frontend/internal/outside"
)

// isOwnProcess reports whether a finding is about memory that a go statement with //sfc:process
// shares with the process that it starts.
func (c *compilation) isOwnProcess(found alias.Finding) bool {
	s, isGo := c.Nodes[found.At.Step].(*ast.GoStmt)
	file := c.file(found.At.File)
	return isGo && file != nil && outside.IsOwnProcess(c.Fset, file, s) && (found.Start || found.Kind == alias.Room)
}
