// This file defines what a program sees of an http.Response, which many clients return beside their data.

package outside

import "go/types"

// responseFields is the number of its first fields that are plain data: Status, StatusCode, Proto, ProtoMajor, ProtoMinor and Header.
const responseFields = 6

// IsResponse reports whether t is http.Response.
func IsResponse(t types.Type) bool {
	n, ok := t.(*types.Named)
	return ok && n.Obj().Name() == "Response" && n.Obj().Pkg().Path() == "net/http"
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
