// This file defines what a program sees of an http.Response, which many clients return beside their data.

package outside

import (
	"go/ast"
	"go/types"
)

// responseFields is the number of its first fields that are plain data: Status, StatusCode, Proto, ProtoMajor, ProtoMinor and Header.
const responseFields = 6

// IsResponse reports whether t is http.Response.
func IsResponse(t types.Type) bool {
	n, ok := t.(*types.Named)
	return ok && n.Obj().Name() == "Response" && n.Obj().Pkg().Path() == "net/http"
}

// UsesHeaderAsMap reports whether n is a literal, an index expression, a loop or a call of a builtin function whose map is an http.Header.
func UsesHeaderAsMap(info *types.Info, n ast.Node) bool {
	var x ast.Expr
	switch n := n.(type) {
	case *ast.CompositeLit:
		x = n
	case *ast.IndexExpr:
		x = n.X
	case *ast.RangeStmt:
		x = n.X
	case *ast.CallExpr:
		if info.Types[n.Fun].IsBuiltin() && len(n.Args) > 0 {
			x = n.Args[0]
		}
	}
	t := named(info.TypeOf(x))
	return t != nil && t.Obj().Name() == "Header" && t.Obj().Pkg().Path() == "net/http"
}

// IsOmitted reports whether v is a field of http.Response that programs do not have.
func IsOmitted(v *types.Var) bool {
	if !v.IsField() || v.Pkg() == nil || v.Pkg().Path() != "net/http" || v.Pkg().Scope().Lookup("Response") == nil {
		return false
	}
	s := v.Pkg().Scope().Lookup("Response").Type().Underlying().(*types.Struct)
	for i := responseFields; i < s.NumFields(); i++ {
		if s.Field(i) == v {
			return true
		}
	}
	return false
}
