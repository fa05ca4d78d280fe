// This file checks the declarations of migrations, and the former names of types and packages.

package check

import (
	"go/ast"
	"go/token"
	"go/types"
	"path"
	"slices"
	"strings"

	"golang.org/x/mod/module"
	"golang.org/x/tools/go/packages"

	"github.com/stateful-entities/sfc/frontend/source"
)

// checkMigrations checks the directive and the signature of each migration. Package frontend checks what they do.
func (c *Checker) checkMigrations() {
	count := map[*source.Entity]int{}
	for _, m := range c.Migrations() {
		name := m.Decl.Name
		switch count[m.Entity]++; {
		case m.Decl.Recv != nil: // checkDirectives reports it
		case m.Number == 0:
			c.declared("SF1123", name, "//sfc:migrate wants an entity type and a number from 1").WithHelp("write //sfc:migrate Customer 1")
		case m.Entity == nil:
			c.declared("SF1123", name, "migration %s is for %q, which is no entity type of its package", name.Name, m.Type).
				WithHelp("declare the migration beside the entity type. To change another type, migrate the fields of entities that contain it")
		case m.Number != count[m.Entity]:
			c.declared("SF1123", name, "migration %s has the number %d, but it is migration %d of %s", name.Name, m.Number, count[m.Entity], m.Type).
				WithHelp("number the migrations of a type 1, 2, 3, and keep all of them: a stored state may have had none")
		case name.IsExported():
			c.declared("SF1123", name, "migration %s is exported, so clients could request it", name.Name).WithHelp("begin its name with a small letter")
		default:
			c.checkMigration(m)
		}
	}
}

// checkMigration checks the signature of a migration, and the fields in it.
func (c *Checker) checkMigration(m source.Migration) {
	sig, name := m.Obj.Signature(), m.Decl.Name
	structOf := func(list *types.Tuple, more bool) *types.Struct {
		if list.Len() != 1 && !more || c.EntityOf(list.At(0).Type()) != nil {
			return nil
		}
		s, _ := list.At(0).Type().Underlying().(*types.Struct)
		return s
	}
	fails := sig.Results().Len() == 2 && types.Identical(sig.Results().At(1).Type(), types.Universe.Lookup("error").Type())
	old, now := structOf(sig.Params(), false), structOf(sig.Results(), fails)
	if old == nil || now == nil || sig.TypeParams().Len() > 0 {
		c.declared("SF1123", name, "migration %s must take a struct with the fields that it reads, and return a struct with those that it sets", name.Name).
			WithHelp("`func %s(old struct{ Name string }) (now struct{ First, Last string })`; a second result of type error is allowed", name.Name)
		return
	}
	w := &stateWalk{Checker: c, seen: map[types.Type]bool{}}
	for _, f := range slices.Concat(slices.Collect(old.Fields()), slices.Collect(now.Fields())) {
		w.field, w.path = f, name.Name+"."+f.Name()
		w.visit(f.Type())
	}
	for f := range now.Fields() {
		for key := range c.keysOf(m.Entity) {
			if key.Name() == f.Name() {
				c.declared("SF1123", source.Place(f), "migration %s sets %s, which is part of the key of %s", name.Name, f.Name(), m.Type).
					WithHelp("an entity keeps its key: create a new entity in a method, and call that for all with `sfc backfill`")
			}
		}
	}
}

// eachType calls visit for the declarations of types at package level in a file.
func eachType(f *ast.File, visit func(*ast.GenDecl, *ast.TypeSpec)) {
	for _, decl := range f.Decls {
		if d, ok := decl.(*ast.GenDecl); ok && d.Tok == token.TYPE {
			for _, s := range d.Specs {
				visit(d, s.(*ast.TypeSpec))
			}
		}
	}
}

// checkFormerName checks the directive //sfc:was in a line if it marks anything but a field, and reports whether it does.
func (c *Checker) checkFormerName(line *ast.Comment, was string) (marks bool) {
	has := func(g *ast.CommentGroup) bool { return g != nil && slices.Contains(g.List, line) }
	for _, p := range c.Packages {
		for _, f := range p.Syntax {
			if has(f.Doc) {
				c.checkFormerPath(line, p.Types, was)
				return true
			}
			eachRenamable(f, func(name *ast.Ident, docs ...*ast.CommentGroup) {
				if slices.ContainsFunc(docs, has) {
					marks = true
					c.checkFormerObject(line, p, p.TypesInfo.Defs[name], was)
				}
			})
			eachType(f, func(d *ast.GenDecl, s *ast.TypeSpec) {
				if obj, ok := p.TypesInfo.Defs[s.Name].(*types.TypeName); ok && slices.ContainsFunc(source.TypeDocs(d, s), has) {
					marks = true
					c.checkFormerType(line, obj, was)
				}
			})
		}
	}
	return marks
}

func (c *Checker) checkFormerPath(line *ast.Comment, p *types.Package, was string) {
	name := path.Base(was)
	taken := slices.ContainsFunc(c.Packages, func(o *packages.Package) bool { return o.Types != p && c.StoredName(o.Types) == name })
	switch {
	case module.CheckImportPath(was) != nil || p != c.Main.Types && !token.IsIdentifier(name):
		c.declared("SF1005", line, "//sfc:was wants the earlier import path of the program's package, or the earlier name of another one, got %q", was).
			WithHelp("write //sfc:was example.com/shop")
	case was != c.FormerPath(p):
		c.declared("SF1005", line, "package %s has two directives //sfc:was", p.Name()).WithHelp("keep the one with the first name under which states were stored")
	case p != c.Main.Types && taken:
		c.declared("SF1005", line, "//sfc:was %s: another package is stored under this name", was).WithHelp("give the other package another name")
	}
}

func (c *Checker) checkFormerType(line *ast.Comment, obj *types.TypeName, was string) {
	if words := strings.Split(was, "."); len(words) > 2 || !allIdentifiers(words) || obj.IsAlias() {
		c.declared("SF1005", line, "//sfc:was wants the earlier name of a type that is no alias, got %q", was).
			WithHelp("write //sfc:was OldName, or //sfc:was oldpackage.OldName if the type has moved")
		return
	}
	for other := range c.TypeWas {
		if other != obj && !other.IsAlias() && c.StoredType(other) == c.StoredType(obj) {
			c.declared("SF1005", line, "//sfc:was %s: another type is stored under this name", was).WithHelp("give the other type another name")
			return
		}
	}
}
