// This file describes the indexes of an entity type.

package codegen

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/stateful-entities/sfc/internal/compile/irjson"
	"github.com/stateful-entities/sfc/ir"
)

// maxIndexPaths limits the fields that lead to an entity's indexes. Structs that each have two fields
// of the next struct type would otherwise give an exponential number of indexes.
const maxIndexPaths = 1000

// indexes returns the elements of the list EntityType.Indexes. There is one for each path of fields
// that leads to a marked field, and passes no struct type twice.
func (g *gen) indexes(e *ir.Entity) (list []string) {
	paths := 0
	var visit func(t *ir.Type, shownPrefix, storedPrefix string, passed map[string]bool)
	visit = func(t *ir.Type, shownPrefix, storedPrefix string, passed map[string]bool) {
		paths++
		if paths > maxIndexPaths {
			return
		}
		passed[t.Name] = true
		defer delete(passed, t.Name)
		for _, f := range irjson.Fields(g.p, t) {
			shown, stored := shownPrefix+f.Key, storedPrefix
			for _, outer := range f.Through {
				stored += cmp.Or(outer.Was, outer.Name) + "."
			}
			stored += cmp.Or(f.Was, f.Name)
			if f.Index {
				direct := shownPrefix == "" && len(f.Through) == 0
				list = append(list, g.index(e, f.FieldDef, shown, stored, direct))
			}
			inner := g.pointee(f.Type)
			if !passed[inner.Name] && !irjson.Marshals(g.p, inner) && g.leadsToIndex(inner, map[string]bool{}) {
				visit(inner, shown+".", stored+".", passed)
			}
		}
	}
	visit(ir.NamedType(e.Name), "", "", map[string]bool{})
	if paths > maxIndexPaths {
		const text = "entity %s has more than %d nested structs with indexes: remove //sfc:index from the struct that many fields lead to"
		g.errs = append(g.errs, fmt.Errorf(text, e.Name, maxIndexPaths))
	}
	return list
}

// pointee returns the type that t points to, or t if it is no pointer.
func (g *gen) pointee(t *ir.Type) *ir.Type {
	if u := g.underlying(t); u.Kind == ir.PtrKind {
		return u.Elem
	}
	return t
}

// leadsToIndex reports whether t is a struct with a marked field, at any depth.
func (g *gen) leadsToIndex(t *ir.Type, seen map[string]bool) bool {
	fields, isStruct := ir.Fields(g.p, t)
	if !isStruct || seen[t.Name] {
		return false
	}
	seen[t.Name] = true
	return slices.ContainsFunc(fields, func(f *ir.FieldDef) bool {
		return f.Index || g.leadsToIndex(g.pointee(f.Type), seen)
	})
}

// index returns the literal of one runner.Index. direct says that the entity's own struct declares
// the field.
func (g *gen) index(e *ir.Entity, f *ir.FieldDef, shown, stored string, direct bool) string {
	text := fmt.Sprintf("{Field: %q", shown)
	if stored != shown {
		text += fmt.Sprintf(", Stored: %q", stored)
	}
	if convert := g.indexConversion(f.Type); direct && convert != "" {
		text += fmt.Sprintf(", Value: func(state any) any { return %s(state.(*%s).%s) }", convert, g.types[e.Name], f.Name)
	}
	return text + "},"
}

// indexConversion returns the function that converts a field to a result of Index.Value, or "".
func (g *gen) indexConversion(t *ir.Type) string {
	switch u := g.underlying(t); {
	case irjson.Marshals(g.p, t):
	case u.Kind == ir.Bool:
		return "bool"
	case u.Kind == ir.F32:
		return "float32"
	case u.Kind == ir.F64:
		return "float64"
	case u.Kind == ir.Time:
		return "any"
	case u.Kind == ir.RefKind && g.underlying(g.funcs[g.p.Entity(u.Name).Key].f.Results[0].Type).Kind != ir.String:
		return "runner.IndexedKey"
	case u.Kind == ir.RefKind, u.Kind == ir.String:
		return "string"
	case u.Kind == ir.Uint, u.Kind >= ir.U8 && u.Kind <= ir.U64:
		return "uint64"
	case isInteger(u.Kind), u.Kind == ir.Duration:
		return "int64"
	}
	return ""
}
