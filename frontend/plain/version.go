// This file lets rewritten files use package world even if their module is written for an old
// version of Go.

package plain

import (
	"cmp"
	"fmt"
	"go/ast"
	"go/build/constraint"
	"go/version"
)

// oldestLanguage is the oldest language version that rewritten files compile with. It is also the
// last version in which all iterations of a loop share the loop variables, so raising an older file
// to it does not change what the file means.
const oldestLanguage = "go1.21"

// allowGenerics raises the language version of a file that is older than oldestLanguage, by
// replacing its build constraints. The original constraints can be dropped: the file is part of the
// build, so they are known to hold.
func (r *rewriter) allowGenerics(file *ast.File) {
	own := cmp.Or(r.pkg.TypesInfo.FileVersions[file], "go1.16") // the default if go.mod has none
	if version.Compare(own, oldestLanguage) >= 0 {
		return
	}
	for _, group := range file.Comments {
		for _, c := range group.List {
			if c.Pos() < file.Package && (constraint.IsGoBuild(c.Text) || constraint.IsPlusBuild(c.Text)) {
				r.replace(c, "//")
			}
		}
	}
	first := file.Package // a byte order mark must stay at the beginning
	if len(file.Comments) > 0 {
		first = min(first, file.Comments[0].Pos())
	}
	at := r.pkg.Fset.Position(first)
	header := fmt.Sprintf("//go:build %s\n\n//line %s:%d:1\n", oldestLanguage, at.Filename, at.Line)
	r.edits = append([]edit{{at.Offset, at.Offset, header}}, r.edits...)
}
