// This file lets the rewritten files of modules for old versions of Go use package world.

package plain

import (
	"cmp"
	"fmt"
	"go/ast"
	"go/build/constraint"
	"go/version"
)

// oldestLanguage is the version of Go that rewritten files need. It is also the last one in which
// the iterations of a loop share their variables, so it keeps the meaning of older code.
const oldestLanguage = "go1.21"

// allowGenerics raises the language version of a file that is older than oldestLanguage. The file
// is part of the build, so its own build constraints hold and can be dropped.
func (r *rewriter) allowGenerics(file *ast.File) {
	own := cmp.Or(r.pkg.TypesInfo.FileVersions[file], "go1.16") // the default of a go.mod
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
