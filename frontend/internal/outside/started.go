// This file finds the go statements with //sfc:process, which start a separate process rather than
// a goroutine of the current process.

package outside

import (
	"go/ast"
	"go/token"
	"maps"
	"slices"
	"strings"
)

// OwnProcesses finds the go statements in file that have the directive //sfc:process. It returns a
// map from each directive to the call of its statement. The directive must be at the end of the
// statement's first or last line, or alone on the line above the statement. If nested go statements
// share a line, the directive marks the outermost.
func OwnProcesses(fset *token.FileSet, file *ast.File) map[*ast.Comment]*ast.CallExpr {
	marked := map[*ast.Comment]*ast.CallExpr{}
	for _, group := range file.Comments {
		for _, comment := range group.List {
			if strings.Fields(comment.Text)[0] != "//sfc:process" {
				continue
			}
			if s := goStmtAt(fset, file, comment); s != nil {
				marked[comment] = s.Call
			}
		}
	}
	return marked
}

// IsOwnProcess reports whether s, a statement of the file, has the directive //sfc:process.
func IsOwnProcess(fset *token.FileSet, file *ast.File, s *ast.GoStmt) bool {
	return slices.Contains(slices.Collect(maps.Values(OwnProcesses(fset, file))), s.Call)
}

// goStmtAt returns the go statement that a comment belongs to, or nil.
func goStmtAt(fset *token.FileSet, file *ast.File, comment *ast.Comment) *ast.GoStmt {
	line := func(pos token.Pos) int { return fset.PositionFor(pos, false).Line }
	at, isAlone := line(comment.Pos()), true
	var beside, below *ast.GoStmt
	ast.Inspect(file, func(n ast.Node) bool {
		if _, isComment := n.(*ast.CommentGroup); n == nil || isComment {
			return false
		}
		first, last := line(n.Pos()), line(n.End())
		if d, ok := n.(*ast.FuncDecl); ok && comment.Pos() < d.Pos() {
			return false
		}
		s, isGo := n.(*ast.GoStmt)
		switch isBeside := first == at || last == at; {
		case isGo && isBeside && (beside == nil || beside.End() < s.Pos()):
			beside = s
		case isBeside:
			isAlone = false
		case isGo && first == at+1 && below == nil:
			below = s
		}
		return first <= at+1 && at <= last
	})
	if beside == nil && isAlone {
		return below
	}
	return beside
}
