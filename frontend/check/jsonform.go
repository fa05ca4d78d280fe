// This file warns where the server's JSON of a type is not what encoding/json would write.

package check

import (
	"go/types"
	"reflect"
	"slices"

	"github.com/stateful-entities/sfc/frontend/internal/generic"
	"github.com/stateful-entities/sfc/frontend/source"
	"github.com/stateful-entities/sfc/internal/base/jsontag"
)

// unusedMethods lists the methods that encoding/json calls and the server does not. With one of
// the methods in used, the type has a form of its own on the server too.
var unusedMethods = []struct {
	name string
	used []string
}{
	{"MarshalJSONTo", []string{"MarshalJSON"}},
	{"UnmarshalJSONFrom", []string{"UnmarshalJSON"}},
	{"AppendText", []string{"MarshalText", "MarshalJSON"}},
}

// checkJSONForms looks at the types that clients, webhooks and topics send or receive.
func (c *Checker) checkJSONForms() {
	warned := map[types.Object]bool{} // the instances of a generic type share their declarations
	for _, v := range c.surface.Values {
		c.checkUnusedMethods(v.Type, warned)
		writesItself := hasMethod(v.Type, "MarshalJSON", "MarshalText")
		readsItself := hasMethod(v.Type, "UnmarshalJSON", "UnmarshalText")
		if !writesItself || !readsItself {
			c.checkEmbedOptions(v.Type.Underlying(), warned)
		}
	}
	for _, e := range c.SortedEntities() {
		c.checkEmbedOptions(e.Obj.Type().Underlying(), warned)
	}
	for _, r := range c.surface.Requests {
		for _, list := range []*types.Tuple{r.Fn.Signature().Params(), r.Fn.Signature().Results()} {
			for v := range list.Variables() {
				c.checkEmbedOptions(v.Type(), warned)
			}
		}
	}
}

// checkUnusedMethods warns if only a method that the server does not call gives t its form.
func (c *Checker) checkUnusedMethods(t *types.Named, warned map[types.Object]bool) {
	for _, m := range unusedMethods {
		if warned[t.Obj()] || !hasMethod(t, m.name) || hasMethod(t, m.used...) {
			continue
		}
		warned[t.Obj()] = true
		c.declared("SF1126", source.Place(t.Obj()), "the server does not use the method %s of type %s, so its JSON differs from that of encoding/json", m.name, t.Obj().Name()).
			WithHelp("add the method `%s`", m.used[0]).Warning = true
	}
}

// checkEmbedOptions warns of the fields with the option embed in t. It does not look into named
// types, because the surface lists each of them.
func (c *Checker) checkEmbedOptions(t types.Type, warned map[types.Object]bool) {
	switch t := types.Unalias(t).(type) {
	case *types.Named:
	case *types.Struct:
		for i := range t.NumFields() {
			f, tag := t.Field(i).Origin(), jsontag.Of(reflect.StructTag(t.Tag(i)))
			if tag.Hidden {
				continue
			}
			c.checkEmbedOptions(t.Field(i).Type(), warned)
			_, isStruct := pointedTo(f.Type()).Underlying().(*types.Struct)
			isEmbeddedAnyway := f.Embedded() && isStruct
			if !tag.Has("embed") || tag.Name != "" || !f.Exported() || isEmbeddedAnyway || warned[f] {
				continue
			}
			warned[f] = true
			c.declared("SF1126", source.Place(f), "the server ignores the option embed of field %s, so its JSON differs from that of encoding/json", f.Name()).
				WithHelp("embed a struct without a field name, or give the type around the field the methods `MarshalJSON` and `UnmarshalJSON`").Warning = true
		}
	default:
		source.EachPart(t, func(part types.Type) { c.checkEmbedOptions(part, warned) })
	}
}

// hasMethod reports whether a pointer to t has a method with one of the given names.
func hasMethod(t types.Type, names ...string) bool {
	return slices.ContainsFunc(names, func(name string) bool {
		return generic.Visible(types.NewPointer(t), name) != nil
	})
}
