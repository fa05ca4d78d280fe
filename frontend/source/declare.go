// This file collects the declarations of the packages of a program.

package source

import (
	"cmp"
	"go/ast"
	"go/types"
	"slices"
	"strings"

	"golang.org/x/tools/go/packages"

	"github.com/stateful-entities/sfc/frontend/library"
)

// A Func is a function of the program that has a body.
type Func struct {
	Decl *ast.FuncDecl
	Pkg  *packages.Package
	Obj  *types.Func
}

// declare collects the declarations of all packages, and the directives at them.
func (l *Program) declare() {
	l.Entities, l.Funcs, l.Vars = Entities{}, map[*types.Func]*Func{}, map[*types.Var]*packages.Package{}
	l.Was, l.Indexed, l.Drops = map[*types.Var]string{}, map[*types.Var]bool{}, map[*types.TypeName][]string{}
	l.TypeWas = map[*types.TypeName]string{}
	for _, p := range l.Packages {
		l.declarePackage(p)
	}
	l.copies = copyComments(l)
}

// declareLibrary collects the functions of a package of the standard library.
func (l *Program) declareLibrary(p *packages.Package) error {
	if l.library == nil {
		l.library = map[*types.Package]bool{}
	}
	l.library[p.Types] = true
	for _, file := range p.Syntax {
		for _, d := range file.Decls {
			if d, ok := d.(*ast.FuncDecl); ok {
				l.declareFunc(p, d)
			}
		}
	}
	return l.replace(p)
}

func (l *Program) declareFunc(p *packages.Package, d *ast.FuncDecl) {
	if obj, ok := p.TypesInfo.Defs[d.Name].(*types.Func); ok && d.Body != nil {
		l.Funcs[obj] = &Func{d, p, obj}
		if _, migrates := Directive("migrate", d.Doc); migrates && d.Type.Params.NumFields() == 1 {
			l.renames(p, &ast.TypeSpec{Type: d.Type.Params.List[0].Type})
		}
	}
}

// Declares reports whether the program declares the type obj, or a method of it. This also holds for unexported types of
// library packages, since only functions that are compiled from their source use them.
func (l *Program) Declares(obj *types.TypeName) bool {
	return l.Package[obj.Pkg()] != nil || l.library[obj.Pkg()] && !obj.Exported() || l.isPlainStruct(obj)
}

func (l *Program) declarePackage(p *packages.Package) {
	for _, file := range p.Syntax {
		for _, d := range file.Decls {
			switch d := d.(type) {
			case *ast.FuncDecl:
				l.declareFunc(p, d)
			case *ast.GenDecl:
				for _, s := range d.Specs {
					l.declareSpec(p, d, s)
				}
			}
		}
	}
}

func (l *Program) declareSpec(p *packages.Package, d *ast.GenDecl, s ast.Spec) {
	switch s := s.(type) {
	case *ast.ValueSpec:
		for _, name := range s.Names {
			if v, ok := p.TypesInfo.Defs[name].(*types.Var); ok && !library.Lookup(p.PkgPath+"."+name.Name).Allowed {
				l.Vars[v] = p
				l.Was[v], _ = Directive("was", append(TypeDocs(d, &ast.TypeSpec{Doc: s.Doc}), s.Comment)...)
			}
		}
	case *ast.TypeSpec:
		obj, ok := p.TypesInfo.Defs[s.Name].(*types.TypeName)
		if !ok {
			return
		}
		l.renames(p, s)
		was, _ := Directive("was", TypeDocs(d, s)...)
		l.TypeWas[obj] = was
		for _, line := range DropLines(d, s) {
			l.Drops[obj] = append(l.Drops[obj], Dropped(line)...)
		}
		if args, ok := Directive("entity", s.Doc, d.Doc); ok {
			_, internal := Directive("internal", s.Doc, d.Doc)
			internal = internal || slices.Contains(l.Packages[len(l.Imported()):], p)
			e := &Entity{Name: cmp.Or(was[strings.LastIndexByte(was, '.')+1:], obj.Name()), Internal: internal, Obj: obj, Pkg: p, Spec: s}
			for _, arg := range strings.Fields(args) {
				if name, ok := strings.CutPrefix(arg, "name="); ok {
					e.Name = name
				}
			}
			l.Entities[obj] = e
		}
	}
}

// renames collects the directives //sfc:was and //sfc:index on the fields of s, if s declares a struct type.
func (l *Program) renames(p *packages.Package, s *ast.TypeSpec) {
	t, ok := s.Type.(*ast.StructType)
	if !ok {
		return
	}
	for _, field := range t.Fields.List {
		old, renamed := Directive("was", field.Doc, field.Comment)
		_, indexed := Directive("index", field.Doc, field.Comment)
		for _, name := range field.Names {
			v, ok := p.TypesInfo.Defs[name].(*types.Var)
			if ok && renamed {
				l.Was[v] = old
			}
			if ok && indexed {
				l.Indexed[v] = true
			}
		}
	}
}
