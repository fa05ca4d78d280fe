// This file recognizes the types that describe a record of a topic.

// Package record knows the types sfc.Record and sfc.Header, which programs use as plain data.
package record

import "go/types"

// IsType reports whether obj is sfc.Record or sfc.Header.
func IsType(obj *types.TypeName) bool {
	isOurs := obj.Pkg() != nil && obj.Pkg().Path() == "github.com/stateful-entities/sfc"
	return isOurs && (obj.Name() == "Record" || obj.Name() == "Header")
}
