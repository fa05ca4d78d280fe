// This file warns about types whose JSON in the server differs from their JSON in encoding/json.

package check

import (
	"go/types"
	"reflect"
	"slices"

	"golang.org/x/tools/go/types/typeutil"

	"github.com/stateful-entities/sfc/frontend/internal/generic"
	"github.com/stateful-entities/sfc/frontend/source"
	"github.com/stateful-entities/sfc/internal/base/jsontag"
)

// A jsonWalk visits the types that the server either decodes from JSON or encodes as JSON.
type jsonWalk struct {
	*Checker
	reads   bool // the server decodes the values; otherwise it encodes them
	isState bool // the values are states, whose JSON includes unexported fields
	seen    typeutil.Map
	// warned is shared by all walks. Its keys are objects, so that all instances of a generic type
	// cause only one warning.
	warned map[types.Object]bool
}

// checkJSONForms looks at the types that clients, webhooks and topics send or receive.
func (c *Checker) checkJSONForms() {
	warned := map[types.Object]bool{}
	arguments := &jsonWalk{Checker: c, warned: warned, reads: true}
	results := &jsonWalk{Checker: c, warned: warned}
	states := &jsonWalk{Checker: c, warned: warned, isState: true}
	for _, r := range c.surface.Requests {
		for v := range r.Fn.Signature().Params().Variables() {
			arguments.visit(v.Type())
		}
		for v := range r.Fn.Signature().Results().Variables() {
			results.visit(v.Type())
		}
	}
	for _, e := range c.SortedEntities() {
		if !e.Internal {
			states.visit(e.Obj.Type().Underlying())
		}
	}
}

func (w *jsonWalk) visit(t types.Type) {
	t = types.Unalias(t)
	if w.seen.At(t) != nil {
		return
	}
	w.seen.Set(t, true)
	if p, ok := t.(*types.TypeParam); ok {
		for _, x := range w.instancesOf(p) {
			w.visit(x.typ)
		}
		return
	}
	if n, ok := t.(*types.Named); ok && !w.looksInto(n) {
		return
	}
	switch u := t.Underlying().(type) {
	case *types.Interface:
		for _, x := range w.boxes {
			mayBeHeld := !x.library && !x.instance && !x.panics && (x.client || !w.reads)
			if mayBeHeld && types.Implements(x.typ, u) {
				w.visit(x.typ)
			}
		}
	case *types.Struct:
		for i := range u.NumFields() {
			w.field(u.Field(i), jsontag.Of(reflect.StructTag(u.Tag(i))))
		}
	default:
		source.EachPart(t, w.visit)
	}
}

// looksInto reports whether the JSON of t is built from the JSON of its fields or elements. It
// warns if t customizes its JSON only with a method that the server does not call, such as
// MarshalJSONTo.
func (w *jsonWalk) looksInto(t *types.Named) bool {
	if types.IsInterface(t) { // the JSON of an error is its message
		return !hasMethod(t, "Error") && source.StandIn(t) == ""
	}
	isDeclared := w.ours(t.Obj().Pkg()) || w.isPlainStruct(t.Obj())
	if !isDeclared || w.EntityOf(t) != nil || w.hasOwnForm(t) {
		return false
	}
	unused := [][2]string{{"MarshalJSONTo", "MarshalJSON"}, {"AppendText", "MarshalText"}}
	if w.reads {
		unused = [][2]string{{"UnmarshalJSONFrom", "UnmarshalJSON"}}
	}
	for _, names := range unused {
		if hasMethod(types.NewPointer(t), names[0]) {
			w.warn(t.Obj(), "does not use the method "+names[0]+" of type", "add the method `"+names[1]+"`")
			return false
		}
	}
	return true
}

// hasOwnForm reports whether the server converts values of t with one of their methods.
func (w *jsonWalk) hasOwnForm(t types.Type) bool {
	if w.reads {
		return hasMethod(types.NewPointer(t), "UnmarshalJSON", "UnmarshalText")
	}
	return hasMethod(types.NewPointer(t), "MarshalJSON", "MarshalText")
}

// field checks the options of a field, and visits its type.
func (w *jsonWalk) field(f *types.Var, tag jsontag.Tag) {
	if tag.Hidden || !f.Exported() && !f.Embedded() && !w.isState {
		return
	}
	inner := pointedTo(f.Type())
	_, isStruct := inner.Underlying().(*types.Struct)
	_, isMap := inner.Underlying().(*types.Map)
	_, isBasic := inner.Underlying().(*types.Basic)
	isRaw := types.TypeString(types.Unalias(inner), nil) == "encoding/json/jsontext.Value"
	canBeFlattened := f.Exported() && tag.Name == "" && (isStruct && !f.Embedded() || isMap || isRaw)
	if tag.Has("embed") && canBeFlattened {
		w.warn(f.Origin(), "ignores the option embed of field", "embed a struct without a field name, or give the type around the field the methods `MarshalJSON` and `UnmarshalJSON`")
	}
	// The server removes the quotes before it calls the unmarshaler, but encoding/json does not.
	if tag.Has("string") && isBasic && w.reads && w.hasOwnForm(inner) && !hasMarshaler(inner) {
		w.warn(f.Origin(), "applies the option string before the unmarshaler of field", "remove the option, and let the unmarshaler read the string")
	}
	w.visit(f.Type())
}

// warn reports that the server treats the type or field o differently from encoding/json. The
// message begins with "the server", followed by what and the name of o.
func (w *jsonWalk) warn(o types.Object, what, help string) {
	if w.warned[o] {
		return
	}
	w.warned[o] = true
	w.declared("SF1126", source.Place(o), "the server %s %s, so its JSON differs from that of encoding/json", what, o.Name()).
		WithHelp("%s", help).Warning = true
}

// hasMethod reports whether t has a method with one of the given names.
func hasMethod(t types.Type, names ...string) bool {
	return slices.ContainsFunc(names, func(name string) bool { return generic.Visible(t, name) != nil })
}
