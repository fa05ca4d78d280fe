// Package typenames translates the names that the first release of sfc gave to types into those of a later version of the program.
//
// A value in an interface is stored with the name of its type. The first release numbered the types that have no name of their own
// in a package, in the order in which it met them: struct$1, paid, paid$1. Later releases derive these names from the structure of the
// type or from the function that declares it: struct@5c1e09a2, paid@0d3b77f1. The IR does not have all that goes into such a name, so the
// types of the two programs are matched by what identifies them in Go. The same goes for a few types that the first release took from
// the library, and later ones compile with the program: go:net/url.EscapeError is now url.EscapeError.
package typenames

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/stateful-entities/sfc/ir"
)

// Upgrade renames the types of the earlier versions of a program, in place, so that each has the name of the same type in the
// last one. versions is in ascending order.
//
// The result has an element for each earlier version. It maps the former texts of the version's dynamic types to their present ones,
// which may be the same. It is nil for a version that was not changed. If the newest earlier version needs no change, none is changed.
func Upgrade(versions ...*ir.Program) []map[string]string {
	now := versions[len(versions)-1]
	texts := make([]map[string]string, len(versions)-1)
	var later map[string]string
	for i, p := range slices.Backward(versions[:len(versions)-1]) {
		if slices.ContainsFunc(p.Types, func(d *ir.TypeDef) bool { return strings.Contains(d.Name, "@") }) {
			break // only later releases write such names
		}
		names := match(p, now, later)
		if changesPackage(p, now, names) {
			break
		}
		compiled := matchLibrary(p, now, names)
		if later = names; compiled == nil && !slices.ContainsFunc(p.Types, func(d *ir.TypeDef) bool { return names[d.Name] != d.Name }) {
			if i == len(texts)-1 {
				break // a later release may have written this version, and stored values under the present names
			}
			continue
		}
		texts[i] = map[string]string{}
		for _, t := range ir.DynamicTypes(p) {
			texts[i][t.String()] = renamed(t, names).String()
		}
		rename(reflect.ValueOf(p), names)
		p.Types = append(p.Types, compiled...)
	}
	return texts
}

// changesPackage reports whether some type of old would be renamed while a type of another package
// has its former name in now. Such a change comes from an edit of the program, and must stay
// visible to [ir.Diff], because clients and stored processes still use the name for the old type.
func changesPackage(old, now *ir.Program, names map[string]string) bool {
	return slices.ContainsFunc(old.Types, func(d *ir.TypeDef) bool {
		heir := now.Type(d.Name)
		return names[d.Name] != d.Name && heir != nil && heir.Package != d.Package
	})
}

// match returns a map from the names of all types of old to those that they should have; no two get the same. later is the result for the
// version that followed old, or nil.
func match(old, now *ir.Program, later map[string]string) map[string]string {
	names, taken := map[string]string{}, map[string]bool{}
	present := byIdentity(now)
	for identity, former := range byIdentity(old) {
		if len(present[identity]) == len(former) {
			for i, d := range former {
				names[d.Name], taken[present[identity][i].Name] = present[identity][i].Name, true
			}
		}
	}
	// A type that has been edited since has no match. The first release took it for the type with the same name in the next version.
	for _, d := range old.Types {
		if names[d.Name] == "" {
			name := cmp.Or(later[d.Name], d.Name)
			for taken[name] {
				name += "@0" // as of a local type
			}
			names[d.Name], taken[name] = name, true
		}
	}
	return names
}

// matchLibrary adds to names the types of the library whose values old stores, and that now declares. It returns declarations for them.
func matchLibrary(old, now *ir.Program, names map[string]string) (compiled []*ir.TypeDef) {
	used := ir.DynamicTypes(old)
	for _, d := range old.Types {
		used = append(used, ir.NamedType(d.Name))
	}
	for _, d := range now.Types {
		host := "go:" + d.Package + "." + baseName(d)
		has := func(t *ir.Type) bool { return ir.FindType(old, t, true, ir.HostType(host).Equal) != nil }
		if d.Package != "" && d.Is != nil && slices.ContainsFunc(used, has) {
			names[host], compiled = d.Name, append(compiled, &ir.TypeDef{Name: d.Name, Package: d.Package, Is: d.Is})
		}
	}
	return compiled
}

// byIdentity returns the declared types of p by their identities. Types that the IR cannot tell apart share one.
func byIdentity(p *ir.Program) map[string][]*ir.TypeDef {
	x := identities{p: p, known: map[string]string{}, owners: map[*ir.TypeDef]string{}}
	spans := spansOf(p)
	for _, d := range p.Types {
		x.owners[d] = ownerOf(d, spans)
	}
	groups := map[string][]*ir.TypeDef{}
	for _, d := range p.Types {
		identity := x.declared(d)
		groups[identity] = append(groups[identity], d)
	}
	return groups
}

// identities computes texts that identify types, and do not depend on how a release names them.
type identities struct {
	p      *ir.Program
	known  map[string]string      // by the name of the type
	owners map[*ir.TypeDef]string // results of ownerOf
}

func (x identities) of(t *ir.Type) string {
	return ir.Spell(t, func(t *ir.Type) string {
		if d := x.p.Type(t.Name); d != nil && t.Kind == ir.NamedKind {
			return x.declared(d)
		}
		if t.Kind == ir.FuncKind {
			return ""
		}
		return strings.TrimPrefix(t.String(), "go:")
	})
}

func (x identities) declared(d *ir.TypeDef) string {
	if text, ok := x.known[d.Name]; ok {
		return text
	}
	x.known[d.Name] = d.Name // ends the recursion in an invalid program
	text := x.structure(d)
	if !d.Alias {
		name := d.Name[:strings.LastIndexByte(d.Name, ']')+1]
		_, arguments, _ := strings.Cut(ir.Instance(name, ",", x.of), "[")
		text = d.Package + "." + baseName(d) // as for a type of the library
		if x.owners[d] != "" || arguments != "" {
			text = fmt.Sprintf("<%s %s %d [%s>", text, x.owners[d], x.ordinal(d), arguments)
		}
	}
	x.known[d.Name] = text
	return text
}

// structure returns the identity of a type without a name, and "" for others.
func (x identities) structure(d *ir.TypeDef) string {
	if !d.Alias {
		return ""
	}
	parts := []string{d.Empty}
	for _, f := range d.Struct {
		tag, _, _ := strings.Cut(" "+f.Tag, ` package:"`) // later releases add the package of an unexported field
		parts = append(parts, fmt.Sprintf("%s %s %q %t", f.Name, x.of(f.Type), strings.TrimSpace(tag), f.Embedded))
	}
	for _, m := range d.Iface {
		parts = append(parts, m.Name+" "+x.of(m.Type))
	}
	return "{" + strings.Join(parts, ";") + "}"
}

// ordinal returns how many types of the same name the function that declares d declares before it.
func (x identities) ordinal(d *ir.TypeDef) int {
	if x.owners[d] == "" {
		return 0
	}
	_, line := position(d)
	lines := map[int]bool{} // the instances of a generic type have the same line
	for _, other := range x.p.Types {
		if _, at := position(other); at < line && other.Package == d.Package && x.owners[other] == x.owners[d] && baseName(other) == baseName(d) {
			lines[at] = true
		}
	}
	return len(lines)
}

// baseName returns the name of d without its package, type arguments, number and hash.
func baseName(d *ir.TypeDef) string {
	name := d.Name[:strings.IndexAny(d.Name+"$", "[$@")]
	return name[strings.LastIndexByte(name, '.')+1:]
}

// position returns where d is declared.
func position(d *ir.TypeDef) (file string, line int) {
	i := strings.LastIndexByte(d.At, ':')
	line, _ = strconv.Atoi(d.At[i+1:]) // 0 if it is not known
	return d.At[:max(i, 0)], line
}

// A span is the lines of a function from its head to its last statement.
type span struct {
	function, file string
	first, last    int
}

// spansOf returns the spans of the functions of p. A function literal has the name of the function around it.
func spansOf(p *ir.Program) (spans []span) {
	for _, f := range p.Funcs {
		if f.Name == p.Init { // has the initializers of all package variables, wherever they are
			continue
		}
		s := span{f.Name[:strings.IndexAny(f.Name+"$", "[$")], f.File, f.At, f.At}
		for step := range f.Steps() {
			s.last = max(s.last, ir.Line(step))
		}
		spans = append(spans, s)
	}
	return spans
}

// ownerOf returns the name of the function that declares d, or "" if its package does. A local type of which there are values is used
// after its declaration, so the span of its function includes it.
func ownerOf(d *ir.TypeDef, spans []span) string {
	file, line := position(d)
	var owner span
	for _, s := range spans {
		if s.file == file && s.first > owner.first && s.first <= line && line <= s.last {
			owner = s
		}
	}
	return owner.function
}

// rename replaces the names of types in v, which is a part of a program.
func rename(v reflect.Value, names map[string]string) {
	switch v.Kind() {
	case reflect.Pointer, reflect.Interface:
		if v.IsNil() {
			return
		}
		switch x := v.Interface().(type) {
		case *ir.Type: // may be shared, so it is replaced
			v.Set(reflect.ValueOf(renamed(x, names)))
			return
		case *ir.TypeDef:
			if names[x.Name] != x.Name && !x.Alias && x.Local == "" { // keeps the name in messages
				x.Local = x.Name[strings.LastIndexByte(x.Name, '.')+1:]
			}
			x.Name = names[x.Name]
		}
		rename(v.Elem(), names)
	case reflect.Slice:
		for i := range v.Len() {
			rename(v.Index(i), names)
		}
	case reflect.Struct:
		for field, value := range v.Fields() {
			if field.IsExported() {
				rename(value, names)
			}
		}
	}
}

// renamed returns a copy of t in which the declared types have their new names.
func renamed(t *ir.Type, names map[string]string) *ir.Type {
	if t == nil {
		return nil
	}
	c := *t
	if name := names[t.Name]; name != "" && t.Kind != ir.RefKind {
		c.Kind, c.Name = ir.NamedKind, name
	}
	c.Key, c.Elem, c.Params, c.Results = renamed(t.Key, names), renamed(t.Elem, names), nil, nil
	for _, p := range t.Params {
		c.Params = append(c.Params, renamed(p, names))
	}
	for _, r := range t.Results {
		c.Results = append(c.Results, renamed(r, names))
	}
	return &c
}
