// This file finds the indexes of an entity type.

package irjson

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/stateful-entities/sfc/ir"
)

// MaxIndexes limits the number of indexes of an entity type, and the number of nested structs that
// lead to indexes. Without a limit, a chain of struct types that each have two fields of the next
// type would give exponentially many indexes.
const MaxIndexes = 1000

// An Index is a path from an entity type to a field that is marked with //sfc:index.
type Index struct {
	*ir.FieldDef
	Shown, Stored string // the path with the names in JSON, and with the stored names
	Direct        bool   // the entity's own struct declares the field
}

// Indexes returns an index for each path that leads from the entity type to a marked field without
// passing through the same struct type twice. It returns an error if the entity type exceeds
// [MaxIndexes].
func Indexes(p *ir.Program, entity string) (list []Index, err error) {
	nested := 0
	passed := map[string]bool{}
	var visit func(t *ir.Type, shownPrefix, storedPrefix string)
	visit = func(t *ir.Type, shownPrefix, storedPrefix string) {
		if nested > MaxIndexes {
			return
		}
		passed[t.Name] = true
		defer delete(passed, t.Name)
		for _, f := range Fields(p, t) {
			shown, stored := shownPrefix+f.Key, storedPrefix
			for _, outer := range f.Through {
				stored += cmp.Or(outer.Was, outer.Name) + "."
			}
			stored += cmp.Or(f.Was, f.Name)
			if f.Index {
				list = append(list, Index{f.FieldDef, shown, stored, shownPrefix == "" && len(f.Through) == 0})
			}
			inner := pointee(p, f.Type)
			if !Marshals(p, inner) && leadsToIndex(p, inner, maps.Clone(passed)) {
				nested++
				visit(inner, shown+".", stored+".")
			}
		}
	}
	visit(ir.NamedType(entity), "", "")
	if max(nested, len(list)) > MaxIndexes {
		return nil, fmt.Errorf("entity %s has more than %d indexes, or nested structs that lead to indexes", entity, MaxIndexes)
	}
	return list, nil
}

// pointee returns the type that t points to, or t if it is no pointer.
func pointee(p *ir.Program, t *ir.Type) *ir.Type {
	if u := ir.Underlying(p, t); u.Kind == ir.PtrKind {
		return u.Elem
	}
	return t
}

// leadsToIndex reports whether t is a struct with a marked field, at any depth. It does not enter
// the struct types in seen, and adds those that it enters.
func leadsToIndex(p *ir.Program, t *ir.Type, seen map[string]bool) bool {
	fields, isStruct := ir.Fields(p, t)
	if !isStruct || seen[t.Name] {
		return false
	}
	seen[t.Name] = true
	return slices.ContainsFunc(fields, func(f *ir.FieldDef) bool {
		return f.Index || leadsToIndex(p, pointee(p, f.Type), seen)
	})
}
