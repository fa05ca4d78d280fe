// This file takes types apart.

package source

import (
	"go/ast"
	"go/types"
	"slices"

	"github.com/stateful-entities/sfc/frontend/internal/pure"
)

// Deref returns T for *T, and other types unchanged.
func Deref(t types.Type) types.Type {
	t = types.Unalias(t)
	if p, ok := t.(*types.Pointer); ok {
		return types.Unalias(p.Elem())
	}
	return t
}

// Target is like [Deref], and also returns the type that a named pointer type points to.
func Target(t types.Type) types.Type {
	if p, ok := t.Underlying().(*types.Pointer); ok {
		return types.Unalias(p.Elem())
	}
	return types.Unalias(t)
}

// IsPtr reports whether the underlying type of t is a pointer type.
func IsPtr(t types.Type) bool {
	_, ok := t.Underlying().(*types.Pointer)
	return ok
}

// TypeArgs returns the type arguments of t, or nil if t has none.
func TypeArgs(t *types.Named) []types.Type { return slices.Collect(t.TypeArgs().Types()) }

// EachPart calls f with the types that a value of type t directly holds or points to.
func EachPart(t types.Type, f func(types.Type)) {
	switch u := t.Underlying().(type) {
	case *types.Pointer:
		f(u.Elem())
	case *types.Slice:
		f(u.Elem())
	case *types.Array:
		f(u.Elem())
	case *types.Map:
		f(u.Key())
		f(u.Elem())
	case *types.Struct:
		for v := range u.Fields() {
			if !pure.IsMessageCache(v) {
				f(v.Type())
			}
		}
	}
}

// FindPart returns the first type that look has found, among t and the types of what a value of type t holds or leads to. look
// also reports whether to look inside a type. FindPart returns nil if there is no such type.
func FindPart(t types.Type, look func(types.Type) (found, inside bool)) (part types.Type) {
	seen := map[types.Type]bool{}
	var visit func(t types.Type)
	visit = func(t types.Type) {
		t = types.Unalias(t)
		if part != nil || seen[t] {
			return
		}
		seen[t] = true
		if found, inside := look(t); found {
			part = t
		} else if inside {
			EachPart(t, visit)
		}
	}
	visit(t)
	return part
}

// IsCode reports whether the values of a type are funcs or channels.
func IsCode(t types.Type) bool {
	switch t.Underlying().(type) {
	case *types.Signature, *types.Chan:
		return true
	}
	return false
}

// Builtin returns the name of the builtin function that a call names, or "".
func Builtin(info *types.Info, call *ast.CallExpr) string {
	if id, ok := ast.Unparen(call.Fun).(*ast.Ident); ok {
		if b, ok := info.Uses[id].(*types.Builtin); ok {
			return b.Name()
		}
	}
	return ""
}

// LibraryBase returns the library type that the declaration of t is based on, such as time.Time for `type stamp time.Time`.
// It returns nil if there is none, or if all fields of the library type are exported, so that t can be treated like any
// struct.
func (l *Program) LibraryBase(t types.Type) types.Type {
	n, ok := t.(*types.Named)
	if !ok || l.Package[n.Obj().Pkg()] == nil {
		return nil
	}
	s, ok := n.Underlying().(*types.Struct)
	if !ok {
		return nil
	}
	for f := range s.Fields() {
		if f.Exported() || l.Package[f.Pkg()] != nil {
			continue
		}
		scope := f.Pkg().Scope()
		for _, name := range scope.Names() {
			if o, ok := scope.Lookup(name).(*types.TypeName); ok && o.Exported() && o.Type().Underlying() == s {
				return o.Type()
			}
		}
	}
	return nil
}

// Place returns a syntax node at the position of o. It is used to report o when the syntax tree of its declaration is not
// available.
func Place(o types.Object) ast.Node { return &ast.Ident{NamePos: o.Pos(), Name: o.Name()} }

// HidesMethod reports whether a method that s gets from one embedded field hides a deeper one of another field.
func HidesMethod(s *types.Struct) bool {
	for sel := range types.NewMethodSet(types.NewPointer(s)).Methods() {
		for i := range s.NumFields() {
			f, m := s.Field(i), sel.Obj()
			if other, _, _ := types.LookupFieldOrMethod(f.Type(), true, m.Pkg(), m.Name()); other != nil && f.Embedded() && i != sel.Index()[0] {
				return true
			}
		}
	}
	return false
}
