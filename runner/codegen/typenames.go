// This file tells the runner the source names of types that have another name in the generated package. Go's messages
// then show the same names as for the source program.

package codegen

import (
	"cmp"
	"fmt"
	"go/token"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/internal/base/stdname"
	"github.com/stateful-entities/sfc/ir"
)

// writeTypeNames declares a variable with the value of Program.Names, and returns the variable's
// name. The variable maps each generated type to the name that Go would print for the type in the
// source program, such as shop.Box[example.com/money.Amount]. It omits types for which both names
// are the same.
func (g *gen) writeTypeNames(f *file) string {
	var lines []string
	for _, d := range g.p.Types {
		if isAlias(d) {
			continue
		}
		generated := PackageName(g.p) + "." + g.types[d.Name]
		if shown := g.shownType(ir.NamedType(d.Name)); shown != generated {
			lines = append(lines, fmt.Sprintf("%q: %q,", generated, shown))
		}
	}
	for _, e := range g.p.Entities {
		lines = append(lines, fmt.Sprintf("%q: %q,", PackageName(g.p)+"."+g.refID(e.Name), g.shownType(ir.RefType(e.Name))))
	}
	name := g.global.pick("sourceNames")
	f.linef("var %s = runner.ShareNames(map[string]string{", name)
	f.lines(lines...)
	f.lines("})\n")
	return name
}

// mayShowTypes reports whether a call of x formats its last argument with a format that may have
// %T.
func mayShowTypes(x *ir.Extern, args []ir.Expr) bool {
	formatting := []string{"go:fmt.Sprintf", "go:fmt.Errorf", "go:fmt.Fprintf", "go:fmt.Appendf", "go:log.Panicf"}
	if !slices.Contains(formatting, x.Name) || len(args) < 2 {
		return false
	}
	format, isConstant := args[len(args)-2].(*ir.Lit)
	return !isConstant || typeVerb.MatchString(fmt.Sprint(format.Value))
}

var typeVerb = regexp.MustCompile(`%[-+# 0-9.*]*T`)

// writeRealTypes writes Program.RealTypes and Program.Path.
func (g *gen) writeRealTypes(f *file) {
	if len(g.p.Outside) == 0 {
		return
	}
	if g.p.Path != "" {
		f.linef("p.Path = %q", g.p.Path)
	}
	var lines []string
	for _, d := range g.p.Types {
		if d.Alias || d.Kept != nil { // a type of an earlier version may have other fields
			continue
		}
		name := g.shownArgument(ir.NamedType(d.Name))
		if origin, _, _ := strings.Cut(name, "["); slices.Contains(g.p.RealTypes, origin) {
			lines = append(lines, fmt.Sprintf("%s.TypeFor[%s](): %q,", g.use(f, "reflect"), g.types[d.Name], name))
		}
	}
	if len(lines) > 0 {
		f.linef("p.RealTypes = map[%s.Type]string{", g.use(f, "reflect"))
		f.lines(lines...)
		f.lines("}")
	}
}

// shownType returns the text that Go prints for a type, outside of type arguments. outer holds the types without names around t,
// because in an invalid program such a type may contain itself.
func (g *gen) shownType(t *ir.Type, outer ...*ir.TypeDef) string {
	return ir.Spell(t, func(t *ir.Type) string {
		switch t.Kind {
		case ir.Host:
			return ir.Spelled(g.p, t)
		case ir.RefKind:
			return "*" + g.shownType(ir.NamedType(t.Name))
		case ir.NamedKind:
			d := g.p.Type(t.Name)
			if d.Alias {
				return g.shownLiteral(d, outer)
			}
			return g.shownPackage(d) + "." + g.shownName(d)
		}
		return g.shownArgument(t)
	})
}

// shownLiteral returns the text that Go prints for a struct or interface type without a name, such as struct { shop.Line; n int }.
func (g *gen) shownLiteral(d *ir.TypeDef, outer []*ir.TypeDef) string {
	if slices.Contains(outer, d) {
		return d.Name
	}
	outer = append(outer, d)
	kind, parts := "struct", []string(nil)
	for _, f := range d.Struct {
		text := g.shownType(f.Type, outer...)
		if !f.Embedded {
			text = f.Name + " " + text
		}
		if tag, _, _ := strings.Cut(" "+f.Tag, ` package:"`); len(tag) > 1 { // the frontend adds the package
			text += fmt.Sprintf(" %q", tag[1:])
		}
		parts = append(parts, text)
	}
	for _, m := range d.Iface {
		name := m.Name
		if !token.IsExported(name) && !strings.Contains(name, ".") {
			name = g.p.Name + "." + name
		}
		kind, parts = "interface", append(parts, name+strings.TrimPrefix(g.shownType(m.Type, outer...), "func"))
	}
	if parts == nil {
		return d.Empty + " {}"
	}
	return kind + " { " + strings.Join(parts, "; ") + " }"
}

// nilReceiver returns the text of Go's panic when the method name of d, which has a value receiver, is called through an interface that
// holds a nil pointer. It returns "" for a promoted method, for which the text is that of any other nil pointer.
func (g *gen) nilReceiver(d *ir.TypeDef, name string) string {
	if slices.ContainsFunc(d.Methods, func(m *ir.Method) bool { return m.Name == name && m.Promoted }) {
		return ""
	}
	typ, _, generic := strings.Cut(g.shownName(d), "[")
	if generic {
		typ += "[...]"
	}
	dir, last := path.Split(g.shownPath(d))
	pkg := dir + strings.ReplaceAll(last, ".", "%2e") // as in the names of the linker
	return fmt.Sprintf("value method %s.%s.%s called using nil *%[2]s pointer", pkg, typ, name[strings.IndexByte(name, '.')+1:])
}

// shownPath returns the import path of the package that declares a type. That of a command is main.
func (g *gen) shownPath(d *ir.TypeDef) string {
	if d.Package == "" && g.p.Name == "main" {
		return "main"
	}
	return cmp.Or(d.Package, g.p.Path, g.p.ID)
}

// shownPackage returns the name of the package that declares a type.
func (g *gen) shownPackage(d *ir.TypeDef) string {
	if d.Package == "" {
		return g.p.Name
	}
	name, _, _ := strings.Cut(d.Name, "[")
	if local, _, _ := strings.Cut(d.Local, "["); strings.Contains(local, ".") { // the type has moved, or its package was renamed
		name = local
	}
	pkg, _, _ := strings.Cut(name, ".")
	folder := path.Base(d.Package)
	number, extends := strings.CutPrefix(pkg, folder)
	isNumbered := extends && number != "" && strings.Trim(number, "0123456789") == ""
	if isNumbered && g.hasPackage(folder) {
		return folder // the frontend numbers the packages that have the same name
	}
	return pkg
}

// hasPackage reports whether the program has a package of the given name.
func (g *gen) hasPackage(name string) bool {
	return g.p.Name == name ||
		slices.ContainsFunc(g.p.Types, func(d *ir.TypeDef) bool { return strings.HasPrefix(d.Name, name+".") }) ||
		slices.ContainsFunc(g.p.Funcs, func(f *ir.Func) bool { return strings.HasPrefix(f.Name, name+".") }) ||
		slices.ContainsFunc(g.p.Vars, func(v *ir.Var) bool { return strings.HasPrefix(v.Name, name+".") })
}

// shownName returns the name of a type without its package, but with type arguments, such as Box[int]. In the IR, some
// names begin with a package, which shownName removes: those of types from other packages, and those that would be keywords
// of the IR, as in shop.list.
func (g *gen) shownName(d *ir.TypeDef) string {
	name := cmp.Or(d.Local, d.Name)
	base, _, _ := strings.Cut(name, "[")
	return ir.Instance(name[strings.LastIndexByte(base, '.')+1:], ",", func(t *ir.Type) string { return ir.Spell(t, g.shownArgument) })
}

// shownArgument returns the text that Go prints when the named type t is a type argument. It contains the import path, as in
// example.com/money.Amount.
func (g *gen) shownArgument(t *ir.Type) string {
	switch t.Kind {
	case ir.Any:
		return "interface {}"
	case ir.Time:
		return "time.Time"
	case ir.Duration:
		return "time.Duration"
	case ir.Host: // go:math/big.Int
		return stdname.Present(strings.TrimPrefix(t.Name, "go:"))
	case ir.RefKind:
		return "*" + g.shownArgument(ir.NamedType(t.Name))
	case ir.NamedKind:
		d := g.p.Type(t.Name)
		if d.Alias {
			return g.shownLiteral(d, nil)
		}
		return g.shownPath(d) + "." + g.shownName(d)
	}
	return ""
}
