// This file marks the functions that may get the running entity, and then work in place.

package plain

import (
	"fmt"
	"go/ast"
	"go/types"
)

// inPlace makes fn tell package world about its parameters that refer to entities. It leaves out
// the functions that have a wrapper of an entity.
func (r *rewriter) inPlace(fn *ast.FuncDecl) {
	if how := r.wraps(r.pkg, fn); r.test || how != notWrapped && how != function {
		return
	}
	for v := range r.pkg.TypesInfo.Defs[fn.Name].(*types.Func).Signature().Params().Variables() {
		if v.Name() != "" && v.Name() != "_" && r.entityOf(v.Type()) != nil {
			r.insert(fn.Body.Lbrace+1, fmt.Sprintf(" defer %s(%s)();", r.inWorld("InPlace"), v.Name()))
		}
	}
}
