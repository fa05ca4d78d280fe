// This file models calls that reach methods of the standard library through interface values. The IR has no extern for these, so their
// effects come from the table itself.

package alias

import (
	"fmt"
	"slices"
	"strings"

	table "github.com/stateful-entities/sfc/frontend/library"
	"github.com/stateful-entities/sfc/ir"
)

// libraryMethods returns the rows of the library's methods that the call o on an interface value may run.
func (a *analysis) libraryMethods(in *instance, o *op) (rows []*row) {
	for p := range a.get(in, o.args[0], "").all() {
		typ, ok := libraryType(p)
		if !ok {
			continue
		}
		r := cached(a.rows, fmt.Sprint(typ, " ", o.name, " ", len(o.args)), func() *row { return methodRow(typ, o.name, len(o.args)) })
		if !slices.Contains(rows, r) {
			rows = append(rows, r)
		}
	}
	return rows
}

// libraryType reports whether p is an interface value with a type of the library, or a pointer to one. name is that of the type in the
// table, or "" if only the library knows it.
func libraryType(p pointer) (name string, ok bool) {
	t := p.o.typ
	if !p.o.box || p.o.opaque || t == nil {
		return "", p.o.opaque
	}
	if t.Kind == ir.PtrKind {
		t = t.Elem
	}
	if t.Kind == ir.Time {
		return "time.Time", true
	}
	return strings.CutPrefix(t.Name, "go:")
}

// methodRow returns the description of a method of a library type, with the given number of arguments. If typ is "", the result has the
// effects of all methods with that name.
func methodRow(typ, method string, args int) *row {
	r := &row{}
	for _, m := range table.Methods(method) {
		effects, err := ir.ParseEffects(m.Effects, args)
		if err != nil || typ != "" && m.Name != typ+"."+method { // err: it has more parameters
			continue
		}
		for _, e := range effects {
			if !slices.Contains(r.effects, e) {
				r.effects = append(r.effects, e)
			}
		}
		if m.Calls && typ != "" { // callInterface assumes for unknown types that they call back
			r.uses = ir.AnyUse
		}
	}
	return r
}

// argument returns the pointers that the library gets as argument i of the call o. Receivers with types of the program do not get there.
func (a *analysis) argument(in *instance, o *op, i int) *set {
	all := a.all(in, o.args[i])
	if o.kind != opCallFace || i > 0 {
		return all
	}
	out := &set{}
	for p := range all.all() {
		if _, ok := libraryType(p); ok || !p.o.box {
			out.put(p)
		}
	}
	return out
}
