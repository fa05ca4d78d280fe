// This file finds the types of the standard library that are plain data.

package source

import (
	"go/types"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/frontend/internal/record"
	"github.com/stateful-entities/sfc/frontend/library"
	"github.com/stateful-entities/sfc/ir"
)

// isPlainStruct reports whether obj is a type of the standard library that the program can declare
// by its structure: a struct such as sql.NullString, or a slice such as ed25519.PublicKey. All
// fields must be exported and must be data, which rules out handles. The type must have no method
// that decides how its values are printed or encoded.
func (l *Program) isPlainStruct(obj *types.TypeName) bool {
	if record.IsType(obj) {
		return true
	}
	if !l.Settings.Allowed || obj.Pkg() == nil || l.Package[obj.Pkg()] != nil || hasRow(obj) {
		return false
	}
	first, _, _ := strings.Cut(obj.Pkg().Path(), "/")
	if _, isNamed := types.Unalias(obj.Type()).(*types.Named); !isNamed || strings.Contains(first, ".") {
		return false
	}
	if face, ok := obj.Type().Underlying().(*types.Interface); ok { // such as driver.Value
		return face.Empty()
	}
	return FindPart(obj.Type(), func(t types.Type) (found, inside bool) {
		switch t := t.(type) {
		case *types.TypeParam:
			return false, false
		case *types.Basic:
			return t.Kind() == types.Uintptr || t.Kind() == types.UnsafePointer, false
		case *types.Named:
			if t.Obj().Pkg() != nil && hasRow(t.Obj()) {
				return !library.CanStore(t.Obj().Pkg().Path() + "." + t.Obj().Name()), false
			}
			return !isOpenStruct(t), true
		}
		return IsCode(t) || types.IsInterface(t), true
	}) == nil
}

// hasRow reports whether the table in package library allows the type obj.
func hasRow(obj *types.TypeName) bool {
	save, _ := library.LookupType(obj.Pkg().Path() + "." + obj.Name())
	return save != library.SaveRefused
}

// isOpenStruct reports whether t is a struct or slice type that hides nothing: it has no unexported
// fields, and no method that changes how its values are printed or encoded.
func isOpenStruct(t *types.Named) bool {
	s, isStruct := t.Underlying().(*types.Struct)
	isHidden := func(f *types.Var) bool { return !f.Exported() }
	shows := func(m *types.Func) bool {
		// Scan (of sql.Scanner) and Seed (of cryptographic keys) do not change how a value is shown.
		return ir.UsedByHost(m.Name()) != 0 && m.Name() != "Scan" && m.Name() != "Seed"
	}
	_, isSlice := t.Underlying().(*types.Slice)
	isOpen := isSlice || isStruct && !slices.ContainsFunc(slices.Collect(s.Fields()), isHidden)
	return isOpen && !slices.ContainsFunc(slices.Collect(t.Methods()), shows)
}
