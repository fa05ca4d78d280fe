// This file instruments the functions that may get the running entity as an argument. Such a
// function then works in place: it uses the entity as a method uses its receiver.

package plain

import (
	"fmt"
	"go/ast"
	"go/types"
)

// inPlace inserts a call of world.InPlace into fn for each parameter that refers to an entity. It
// skips the functions that already get the wrapper of an entity's method or constructor.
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
