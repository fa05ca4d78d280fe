// This file rewrites each use of a generic method so that it looks like the use of any other
// method.

// Package generic has helpers for generic methods, which are methods with type parameters of their
// own.
package generic

import (
	"go/ast"
	"go/types"

	"golang.org/x/tools/go/ast/astutil"
)

// IsMethod reports whether o is a generic method. Such a method implements no interface, and
// reflection does not show it.
func IsMethod(o types.Object) bool {
	fn, ok := o.(*types.Func)
	return ok && fn.Signature().Recv() != nil && fn.Signature().TypeParams().Len() > 0
}

// Visible returns the method of t with the given name, or nil. Like reflection and interfaces, it
// does not see generic methods.
func Visible(t types.Type, name string) *types.Func {
	o, _, _ := types.LookupFieldOrMethod(t, false, nil, name)
	if fn, ok := o.(*types.Func); ok && !IsMethod(fn) {
		return fn
	}
	return nil
}

// Method returns the selector x.M if e has the form x.M[T] and M is a generic method. Otherwise it
// returns nil.
func Method(info *types.Info, e ast.Node) *ast.SelectorExpr {
	var indexed ast.Expr
	switch e := e.(type) {
	case *ast.IndexExpr:
		indexed = e.X
	case *ast.IndexListExpr:
		indexed = e.X
	}
	method, ok := ast.Unparen(indexed).(*ast.SelectorExpr)
	if !ok || !IsMethod(info.Uses[method.Sel]) {
		return nil
	}
	return method
}

// HideArguments replaces each x.M[T] in the files by x.M, as if Go had inferred T.
//
// Afterwards, every pass finds a plain selector wherever a method is used, and finds the type
// arguments only in info.Instances. For example, the check for writes through a receiver needs no
// special case for cache.Put[int](k, v).
func HideArguments(info *types.Info, files []*ast.File) {
	isUsed := false
	for id := range info.Instances {
		isUsed = isUsed || IsMethod(info.Uses[id])
	}
	if !isUsed {
		return
	}
	for _, file := range files {
		astutil.Apply(file, nil, func(c *astutil.Cursor) bool {
			if method := Method(info, c.Node()); method != nil {
				info.Types[method] = info.Types[c.Node().(ast.Expr)]
				c.Replace(method)
			}
			return true
		})
	}
	for _, i := range info.InitOrder {
		if method := Method(info, i.Rhs); method != nil {
			i.Rhs = method
		}
	}
}

// TypeOf is like info.TypeOf, but also returns the instantiated type of a generic function that is
// an element of a composite literal, such as show in []func(int){show}. For such an element,
// info.TypeOf returns the generic type.
func TypeOf(info *types.Info, e ast.Expr) types.Type {
	t := info.TypeOf(e)
	if sig, ok := t.(*types.Signature); !ok || sig.TypeParams().Len() == 0 {
		return t
	}
	if inst, ok := info.Instances[nameOf(e)]; ok {
		return inst.Type
	}
	return t
}

// nameOf returns the identifier with which e names a function, or nil.
func nameOf(e ast.Expr) *ast.Ident {
	switch e := ast.Unparen(e).(type) {
	case *ast.Ident:
		return e
	case *ast.SelectorExpr:
		return e.Sel
	case *ast.IndexExpr:
		return nameOf(e.X)
	case *ast.IndexListExpr:
		return nameOf(e.X)
	}
	return nil
}

// HiddenTypes returns the named types in the type arguments of the generic method that id names,
// such as Set[int] for x.M[[]Set[int]]. After [HideArguments], the syntax does not show them.
func HiddenTypes(info *types.Info, id *ast.Ident) (list []*types.Named) {
	if !IsMethod(info.Uses[id]) {
		return nil
	}
	for arg := range info.Instances[id].TypeArgs.Types() {
		list = appendNamed(list, arg)
	}
	return list
}

// appendNamed appends the named types that occur in the spelling of t.
func appendNamed(list []*types.Named, t types.Type) []*types.Named {
	switch t := types.Unalias(t).(type) {
	case *types.Named:
		list = append(list, t)
		for arg := range t.TypeArgs().Types() {
			list = appendNamed(list, arg)
		}
	case *types.Map:
		return appendNamed(appendNamed(list, t.Key()), t.Elem())
	case interface{ Elem() types.Type }:
		return appendNamed(list, t.Elem())
	case *types.Signature:
		return appendNamed(appendNamed(list, t.Params()), t.Results())
	case *types.Tuple:
		for v := range t.Variables() {
			list = appendNamed(list, v.Type())
		}
	case *types.Struct:
		for v := range t.Fields() {
			list = appendNamed(list, v.Type())
		}
	}
	return list
}
