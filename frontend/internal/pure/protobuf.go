// This file recognizes the code that the Protobuf compiler has generated.

package pure

import (
	"go/token"
	"go/types"
	"strings"
)

// IsProtobuf reports whether pos is in a file that the Protobuf compiler has generated.
func IsProtobuf(fset *token.FileSet, pos token.Pos) bool {
	return pos.IsValid() && strings.HasSuffix(fset.File(pos).Name(), ".pb.go")
}

// IsMessageCache reports whether f is one of the two fields in which a Protobuf message caches its
// type and its size. Protobuf recomputes both fields when it needs them, so compiled programs omit
// them.
func IsMessageCache(f *types.Var) bool {
	if f.Name() != "state" && f.Name() != "sizeCache" {
		return false
	}
	return strings.HasPrefix(f.Type().String(), "google.golang.org/protobuf/")
}

// IsMessage reports whether t is the struct of a Protobuf message.
func IsMessage(t types.Type) bool {
	s, isStruct := t.Underlying().(*types.Struct)
	if !isStruct || s.NumFields() == 0 || !IsMessageCache(s.Field(0)) {
		return false
	}
	return types.NewMethodSet(types.NewPointer(t)).Lookup(nil, "ProtoReflect") != nil
}
