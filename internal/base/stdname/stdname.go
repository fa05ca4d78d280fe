// This file lists the types that Go's library has moved to other packages.

// Package stdname keeps the names of library types the same in all versions of Go.
//
// The IR and stored values name a library type by its import path. If Go moves the type and leaves
// an alias, the old name must stay. For example, a stored interface value has the type name
// encoding/json.RawMessage, though that type is encoding/json/jsontext.Value since Go 1.27.
package stdname

import "strings"

// types has the name that Go gives to each moved type, and the name that sfc stores.
var types = []struct{ present, stored string }{
	{"encoding/json/jsontext.Value", "encoding/json.RawMessage"},
	{"encoding/json/v2.Marshaler", "encoding/json.Marshaler"},
	{"encoding/json/v2.Unmarshaler", "encoding/json.Unmarshaler"},
}

// Stored returns the name that sfc stores for a type or for one of its methods, such as
// encoding/json.RawMessage.String for encoding/json/jsontext.Value.String.
func Stored(name string) string {
	for _, t := range types {
		if method, ok := strings.CutPrefix(name, t.present); ok && (method == "" || method[0] == '.') {
			return t.stored + method
		}
	}
	return name
}

// Present returns the current name in Go of the type that sfc stores under name.
func Present(name string) string {
	for _, t := range types {
		if name == t.stored {
			return t.present
		}
	}
	return name
}
