// This file generates the code for strict programs, and for types that have an ir.TypeDef.Form; see
// ir/strict.go.

package codegen

import (
	"fmt"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/ir"
)

// writeForm declares the methods by which the runner and package jsonvalue learn the form of a
// type, and the values of an enumeration.
func (g *gen) writeForm(f *file, d *ir.TypeDef) {
	if d.Form != "" {
		f.linef("func (%s) SfcForm() string { return %q }\n", g.types[d.Name], d.Form)
	}
	var values []string
	for _, c := range ir.Members(g.p, d.Name) {
		values = append(values, c.Value)
	}
	kind := g.underlying(ir.NamedType(d.Name)).Kind
	if g.p.Strict && values != nil && (kind == ir.String || isInteger(kind)) {
		f.linef("func (%s) SfcValues() []string { return %#v }\n", g.types[d.Name], values)
	}
}

// tagWithDefault returns the tag of a field, with its default for package jsonvalue.
func tagWithDefault(fd *ir.FieldDef) string {
	if fd.Default == "" {
		return fd.Tag
	}
	return strings.TrimSpace(fmt.Sprintf("%s default:%q", fd.Tag, fd.Default))
}

// defaultsOf returns the value of runner.Func.Defaults.
func defaultsOf(f *ir.Func) (defaults []string) {
	for _, p := range f.Params {
		defaults = append(defaults, p.Default)
	}
	if strings.Join(defaults, "") == "" {
		return nil
	}
	return defaults
}

// hasOwnDecoder reports whether the stored values of a struct type are read by a generated
// function, and not by the runner's table.
func (g *gen) hasOwnDecoder(name string) bool {
	hasInitial := func(fd *ir.FieldDef) bool { return fd.Initial != "" }
	return g.p.Entity(name) != nil || slices.ContainsFunc(g.p.Type(name).Struct, hasInitial)
}

// setInitial returns the statement that gives a field of *v its initial value.
func (g *gen) setInitial(f *file, fd *ir.FieldDef) string {
	return fmt.Sprintf("%s.Initial(%q, %q, &v.%[2]s)", g.use(f, runnerPath+"/jsonvalue"), fd.Name, fd.Initial)
}
