// This file marks the functions that may get the running entity, and then work in place.

package plain

import (
	"fmt"
	"go/ast"
	"go/types"
	"slices"
	"strings"
)

// inPlace makes fn tell package world about its parameters that refer to entities. It leaves out
// the functions that have a wrapper of an entity, and packages that ask for a copy, because the
// mark also holds for the callees of fn.
func (r *rewriter) inPlace(fn *ast.FuncDecl) {
	if how := r.wraps(r.pkg, fn); r.test || how != notWrapped && how != function {
		return
	}
	asksForCopy := func(c *ast.Comment) bool { return strings.HasPrefix(c.Text, "//sfc:copy") }
	for _, file := range r.pkg.Syntax {
		for _, group := range file.Comments {
			if slices.ContainsFunc(group.List, asksForCopy) {
				return
			}
		}
	}
	for v := range r.pkg.TypesInfo.Defs[fn.Name].(*types.Func).Signature().Params().Variables() {
		if v.Name() != "" && v.Name() != "_" && r.entityOf(v.Type()) != nil {
			r.insert(fn.Body.Lbrace+1, fmt.Sprintf(" defer %s(%s)();", r.inWorld("InPlace"), v.Name()))
		}
	}
}
