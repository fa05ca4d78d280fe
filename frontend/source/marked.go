// This file finds the functions with the directives //sfc:outside and //sfc:pure.

package source

import (
	"go/types"

	"golang.org/x/tools/go/packages"

	"github.com/stateful-entities/sfc/frontend/internal/outside"
	"github.com/stateful-entities/sfc/ir"
)

// Policy returns the options of the function o if it has the directive //sfc:outside, and otherwise nil.
// A pure function is plain Go too, so it counts as an outside function with one attempt.
func (l *Program) Policy(o types.Object) *ir.Policy {
	fn, _ := o.(*types.Func)
	f := l.Funcs[fn]
	if f == nil || f.Decl.Recv != nil {
		return nil
	}
	if l.IsPure(o) {
		return &ir.Policy{Attempts: 1}
	}
	options, marked := Directive("outside", f.Decl.Doc)
	if !marked {
		return nil
	}
	p, _ := outside.ParseOptions(options) // package check reports the error
	return p
}

// IsPure reports whether o is a function with the directive //sfc:pure.
func (l *Program) IsPure(o types.Object) bool {
	fn, _ := o.(*types.Func)
	f := l.Funcs[fn]
	if f == nil || f.Decl.Recv != nil {
		return false
	}
	_, marked := Directive("pure", f.Decl.Doc)
	return marked
}

// OutsideCode returns the program for package outside. l.Outside must not change afterwards.
func (l *Program) OutsideCode() *outside.Code {
	if l.code == nil {
		l.code = &outside.Code{Packages: l.Packages, Outside: l.Outside, Boxed: map[*packages.Package][]types.Type{}}
		l.code.Embedders = l.embedders
	}
	return l.code
}
