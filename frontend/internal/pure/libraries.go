// This file describes how a program gets the code of the libraries that its entity code uses.

package pure

import (
	"go/ast"
	"go/types"
	"slices"
	"strings"

	"golang.org/x/tools/go/packages"
)

// WayOut is the help text for a use of library code that cannot be compiled as entity code.
const WayOut = "move this into a function with //sfc:pure, which is plain Go and can use any library that only computes"

// Libraries has the facts about the libraries of a program.
type Libraries struct {
	Module *packages.Module                     // the user's module
	Loaded map[*types.Package]*packages.Package // the packages of the program
	// Listed holds the import paths that sfc.yaml lists. Found holds the import paths that the
	// compiler has added because entity code uses them. Each path also covers the packages below it.
	Listed, Found []string
	// Linked holds the functions and methods of libraries that cannot be compiled as entity code. They
	// are called like pure functions, although they have no directive.
	Linked map[*types.Func]bool
	// Inits has the init functions of libraries, with the variables that each may set. Such a function
	// only counts if entity code uses one of these variables.
	Inits map[*ast.FuncDecl]map[*types.Var]bool
}

// IsFound reports whether p belongs to the program only because entity code uses it. Such a package
// is neither in the user's module nor listed in sfc.yaml.
func (l *Libraries) IsFound(p *types.Package) bool {
	loaded := l.Loaded[p]
	return loaded != nil && !l.IsOwn(loaded) && IsBelow(p.Path(), l.Found) && !IsBelow(p.Path(), l.Listed)
}

// IsOwn reports whether p belongs to the user's module.
func (l *Libraries) IsOwn(p *packages.Package) bool {
	return p.Module != nil && l.Module != nil && p.Module.Path == l.Module.Path
}

// IsBelow reports whether an import path is one of the roots, or lies below one.
func IsBelow(path string, roots []string) bool {
	return slices.ContainsFunc(roots, func(root string) bool { return strings.HasPrefix(path+"/", root+"/") })
}

// An Entry describes how the user's code reaches a place in a library.
type Entry struct {
	Link *types.Func // a function on the way that can be linked; if set, the other fields are empty

	User     string   // the name of the user's function or variable
	At       ast.Node // where the user's code uses the library
	Name     string   // the name of the library's declaration that is used
	Module   string   // the path of the module with that declaration
	Initial  bool     // only the initialization runs the user's code
	Variable bool     // the user's code is the declaration of a variable
	Implicit bool     // the declaration is not named, but may be called through an interface
}

// WithReceiver returns the signature of fn, with the receiver of a method as the first parameter.
func WithReceiver(fn *types.Func) *types.Signature {
	sig := fn.Signature()
	if sig.Recv() == nil {
		return sig
	}
	params := []*types.Var{sig.Recv()}
	for v := range sig.Params().Variables() {
		params = append(params, v)
	}
	return types.NewSignatureType(nil, nil, nil, types.NewTuple(params...), sig.Results(), sig.Variadic())
}
