// This file compiles functions of the standard library from their source, as if they were functions of the program. This is
// necessary if a function that they get as an argument reaches another entity: compiled code can be suspended during the
// call, the library itself cannot.

package lower

import (
	"go/ast"
	"go/types"

	"github.com/stateful-entities/sfc/frontend/library"
	"github.com/stateful-entities/sfc/frontend/source"
	"github.com/stateful-entities/sfc/ir"
)

// A LibraryCall identifies the calls of a library function on one line of the program.
type LibraryCall struct {
	Extern string // the name that the function has in the IR, with its type arguments
	File   string // relative to the module
	Line   int
}

// A librarySite is a call whose callee is compiled from its source. Each such call has functions of its own, so that panics
// and findings in them have the position of the call.
type librarySite struct {
	call ast.Node
	file string
	at   int
	name string // prefix of the names of these functions

	query *ir.Query // for a call of sfc.Select with a constant filter
}

// fromSource reports whether a library function is compiled from its source where f uses it, which is at n. In code that
// comes from the library itself, this is so for functions that call back, and for those that programs cannot call.
func (f *fn) fromSource(obj *types.Func, targs []types.Type, n ast.Node) bool {
	d := f.Funcs[obj.Origin()]
	if f.site != nil {
		row := library.Lookup(library.NameOf(obj))
		return d != nil && (!row.Allowed || row.Calls || row.Iter)
	}
	call := f.libraryCall(obj, targs, n)
	if !f.compile[call] && f.iterates(obj, n) {
		f.compile[call] = true
	}
	if e, ok := n.(*ast.CallExpr); ok && f.compile[call] {
		for _, a := range e.Args {
			delete(f.passed, ast.Unparen(a))
		}
	}
	return f.compile[call] && d != nil && (!anySlice(obj, d) || f.elementType(n) != nil)
}

// libraryCall returns the key for the use of a library function at n, which is a call or a func value.
func (f *fn) libraryCall(obj *types.Func, targs []types.Type, n ast.Node) LibraryCall {
	line := f.at
	if _, ok := n.(*ast.CallExpr); !ok {
		line = f.line(n.Pos())
	}
	file := f.out.File
	if f.out.Name == initName { // see initPackage
		file = f.File(f.Main.Syntax[0].Pos())
	}
	return LibraryCall{f.externName(obj, targs), file, line}
}

// iterates reports whether a library function gets or returns an iterator of the program where n uses it. The library itself
// only handles iterators that one library function makes and another one gets, as in slices.Sorted(maps.Keys(m)).
func (f *fn) iterates(obj *types.Func, n ast.Node) bool {
	call, isCall := n.(*ast.CallExpr)
	for i, p := range variables(obj.Signature().Params()) {
		if isIterator(p.Type()) && !(isCall && i < len(call.Args) && f.libraryIterator(call.Args[i])) {
			return true
		}
	}
	return library.Lookup(library.NameOf(obj)).Iter && !f.passed[n]
}

// libraryIterator reports whether e is a call of a library function that returns an iterator, and is not compiled from its
// source. It also records that this iterator is an argument of the library.
func (f *fn) libraryIterator(e ast.Expr) bool {
	call, ok := ast.Unparen(e).(*ast.CallExpr)
	if !ok {
		return false
	}
	obj, targs := f.staticFunc(call.Fun)
	if obj == nil || f.Package[obj.Pkg()] != nil || !library.Lookup(library.NameOf(obj)).Iter || f.compile[f.libraryCall(obj, targs, call)] {
		return false
	}
	f.passed[call] = true
	return true
}

// isIterator reports whether t is iter.Seq or iter.Seq2.
func isIterator(t types.Type) bool {
	n, ok := types.Unalias(t).(*types.Named)
	return ok && n.Obj().Pkg() != nil && n.Obj().Pkg().Path() == "iter"
}

// libraryType returns the type that a parameter or a result of a library function has. It differs from the type of other
// variables for iterators: the library gets those that it has made itself.
func (f *fn) libraryType(t types.Type, n ast.Node) *ir.Type {
	if isIterator(t) {
		return f.hostType(types.Unalias(t).(*types.Named))
	}
	return f.typ(t, n)
}

// declaredFunc returns the name that a function has in the program. If it is a library function, it is compiled from its
// source for the call or the func value n.
func (f *fn) declaredFunc(obj *types.Func, targs []types.Type, n ast.Node, twin bool) string {
	if f.Package[obj.Pkg()] != nil || f.site != nil {
		return f.funcOrTwin(obj, targs, twin)
	}
	f.site = &librarySite{call: n, file: f.out.File, at: f.at, name: f.partName()}
	defer func() { f.site = nil }()
	return f.funcName(obj, targs)
}

// anySlice reports whether the library function obj has a parameter of type any for a slice, as sort.Slice, but its source d
// has one of type []E.
func anySlice(obj *types.Func, d *source.Func) bool {
	return d.Obj.Signature().TypeParams().Len() > obj.Origin().Signature().TypeParams().Len()
}

// replaced returns the function that is compiled if e calls obj, with its type arguments and its signature. This is obj
// itself, unless it is a library function with a replacement.
func (f *fn) replaced(obj *types.Func, targs []types.Type, sig *types.Signature, e *ast.CallExpr) (*types.Func, []types.Type, *types.Signature) {
	d := f.Funcs[obj.Origin()]
	switch {
	case d == nil || d.Obj == obj.Origin():
		return obj, targs, sig
	case !anySlice(obj, d):
		return d.Obj, targs, sig
	}
	targs = []types.Type{f.elementType(e)}
	t, err := types.Instantiate(f.context, d.Obj.Signature(), targs, false)
	if err != nil {
		internal("instance of %s: %v", d.Obj, err)
	}
	return d.Obj, targs, t.(*types.Signature)
}

// elementType returns the type of the elements if the first argument of the call n is a slice, and nil otherwise.
func (f *fn) elementType(n ast.Node) types.Type {
	if call, ok := n.(*ast.CallExpr); ok {
		if s, ok := f.typeOf(call.Args[0]).Underlying().(*types.Slice); ok {
			return s.Elem()
		}
	}
	return nil
}
