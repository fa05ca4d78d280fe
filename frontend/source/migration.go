// This file finds the directives that concern earlier versions of a program: migrations, and former names of types and packages.

package source

import (
	"cmp"
	"go/ast"
	"go/types"
	"path"
	"slices"
	"strconv"
	"strings"
)

// A Migration is a function that is marked with //sfc:migrate.
type Migration struct {
	*Func
	Type   string  // the first argument of the directive
	Entity *Entity // the entity type that Type names, or nil
	Number int     // 0 if the directive lacks a valid one
}

// Migrations returns the migrations of all entity types, in the order of their numbers.
func (l *Program) Migrations() (list []Migration) {
	for _, f := range l.Funcs {
		args, marked := Directive("migrate", f.Decl.Doc)
		if !marked || l.Package[f.Obj.Pkg()] == nil {
			continue
		}
		m := Migration{Func: f}
		if words := strings.Fields(args); len(words) == 2 {
			number, _ := strconv.Atoi(words[1])
			m.Type, m.Number = words[0], max(number, 0)
		}
		if obj, ok := f.Pkg.Types.Scope().Lookup(m.Type).(*types.TypeName); ok {
			m.Entity = l.Entities[obj]
		}
		list = append(list, m)
	}
	slices.SortFunc(list, func(a, b Migration) int {
		x, y := l.Fset.Position(a.Decl.Pos()), l.Fset.Position(b.Decl.Pos())
		return cmp.Or(a.Number-b.Number, strings.Compare(x.Filename, y.Filename), x.Offset-y.Offset)
	})
	return list
}

// FormerPath returns the import path that //sfc:was gives above a package clause of p, or "".
func (l *Program) FormerPath(p *types.Package) string {
	var docs []*ast.CommentGroup
	if own := l.Package[p]; own != nil {
		for _, file := range own.Syntax {
			docs = append(docs, file.Doc)
		}
	}
	was, _ := Directive("was", docs...)
	return was
}

// TypeDocs returns the comments above the type declaration s, which is a part of d.
func TypeDocs(d *ast.GenDecl, s *ast.TypeSpec) []*ast.CommentGroup {
	if d.Lparen.IsValid() {
		return []*ast.CommentGroup{s.Doc}
	}
	return []*ast.CommentGroup{s.Doc, d.Doc}
}

// StoredName returns the name under which the types of a package are stored: its former name if it has one.
func (l *Program) StoredName(p *types.Package) string {
	if was := l.FormerPath(p); was != "" && p != l.Main.Types {
		return path.Base(was)
	}
	return cmp.Or(l.qualifiers[p.Path()], p.Name())
}

// StoredType returns the name under which a type at package level is stored, without type arguments: its former name if it has one.
func (l *Program) StoredType(obj *types.TypeName) string {
	if e := l.Entities[obj]; e != nil {
		return e.Name
	}
	name := cmp.Or(l.TypeWas[obj], obj.Name())
	if !strings.Contains(name, ".") {
		name = l.StoredName(obj.Pkg()) + "." + name
	}
	return strings.TrimPrefix(name, l.Main.Types.Name()+".")
}
