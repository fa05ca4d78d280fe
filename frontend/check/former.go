// This file checks the directive //sfc:was at functions and package variables.

package check

import (
	"go/ast"
	"go/token"
	"go/types"
	"strings"

	"golang.org/x/tools/go/packages"

	"github.com/stateful-entities/sfc/frontend/source"
)

// eachRenamable calls visit for the functions of f, and for its package variables that are declared alone, with their comments.
func eachRenamable(f *ast.File, visit func(name *ast.Ident, docs ...*ast.CommentGroup)) {
	for _, d := range f.Decls {
		switch d := d.(type) {
		case *ast.FuncDecl:
			visit(d.Name, d.Doc)
		case *ast.GenDecl:
			for _, s := range d.Specs {
				if s, ok := s.(*ast.ValueSpec); ok && d.Tok == token.VAR && len(s.Names) == 1 {
					visit(s.Names[0], append(source.TypeDocs(d, &ast.TypeSpec{Doc: s.Doc}), s.Comment)...)
				}
			}
		}
	}
}

// checkFormerObject checks the former name of the function or variable o of p. It must stand for nothing else.
func (c *Checker) checkFormerObject(line *ast.Comment, p *packages.Package, o types.Object, was string) {
	receiver, words := receiverOf(o), strings.Split(was, ".")
	if !allIdentifiers(words) || len(words) > 2 || len(words) == 2 && receiver != nil {
		c.declared("SF1005", line, "//sfc:was wants the earlier name of %s, got %q", o.Name(), was).
			WithHelp("write //sfc:was oldName, or //sfc:was oldpackage.OldName if a function or variable has moved")
		return
	}
	for _, f := range p.Syntax {
		eachRenamable(f, func(name *ast.Ident, docs ...*ast.CommentGroup) {
			other := p.TypesInfo.Defs[name]
			its, _ := source.Directive("was", docs...)
			if other != o && receiverOf(other) == receiver && (name.Name == was || its == was) {
				c.declared("SF1005", line, "//sfc:was %s: this name also stands for %s", was, name.Name).
					WithHelp("reuse a name only when no process of the earlier version is left, and remove the directive then")
			}
		})
	}
}

// receiverOf returns the type that has the method o, or nil if o is no method.
func receiverOf(o types.Object) *types.TypeName {
	if f, ok := o.(*types.Func); ok && f.Signature().Recv() != nil {
		if t, ok := types.Unalias(source.Deref(f.Signature().Recv().Type())).(*types.Named); ok {
			return t.Obj()
		}
	}
	return nil
}
