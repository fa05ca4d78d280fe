// This file lowers the go statements with the directive //sfc:process.

package lower

import (
	"go/ast"

	"github.com/stateful-entities/sfc/frontend/internal/outside"
)

// isOwnProcess reports whether s has the directive //sfc:process.
func (f *fn) isOwnProcess(s *ast.GoStmt) bool {
	for _, file := range f.pkg.Syntax {
		if file.FileStart <= s.Pos() && s.Pos() < file.FileEnd {
			return outside.IsOwnProcess(f.Fset, file, s)
		}
	}
	return false
}

// ownProcess is like goStmt, but always starts a process and never a goroutine. As with a go
// statement in a request, the channels and contexts that the process receives become signals, and
// all other values are copied.
func (f *fn) ownProcess(call *ast.CallExpr) {
	start := f.started(call, nil)
	if start == nil {
		return
	}
	if f.returnsError(call) && start.On == nil {
		f.failOnError(start, call)
	}
	if f.copiesArguments(start, call) {
		f.effect(start)
	}
}
