// This file checks the directives //sfc:index, which mark the fields by whose values queries find entities.

package check

import (
	"go/types"
	"reflect"
	"slices"

	"github.com/stateful-entities/sfc/frontend/internal/generic"
	"github.com/stateful-entities/sfc/frontend/source"
	"github.com/stateful-entities/sfc/internal/base/jsontag"
)

// checkIndexes refuses //sfc:index on a field that no filter can name by a path such as Terms.Rate,
// and on a field whose values have no order.
func (c *Checker) checkIndexes() {
	reached := map[*types.Var]bool{}
	seen := map[*types.Struct]bool{}
	var visit func(t types.Type, entity string)
	visit = func(t types.Type, entity string) {
		s, ok := t.Underlying().(*types.Struct)
		if !ok || seen[s] {
			return
		}
		seen[s] = true
		for i := range s.NumFields() {
			f, tag := s.Field(i), jsontag.Of(reflect.StructTag(s.Tag(i)))
			reached[f.Origin()] = true
			inner := pointedTo(f.Type())
			_, isStruct := inner.Underlying().(*types.Struct)
			isData := isStruct && c.EntityOf(f.Type()) == nil
			flattened := isData && f.Embedded() && tag.Name == "" && !tag.Hidden
			if c.Indexed[f.Origin()] {
				c.checkIndex(f, tag, entity)
			}
			if flattened || isData && !tag.Hidden && !hasMarshaler(inner) {
				visit(inner, entity)
			}
		}
	}
	for _, e := range c.SortedEntities() {
		visit(e.Obj.Type(), e.Obj.Name())
	}
	for f := range c.Indexed {
		if !reached[f] {
			c.declared("SF1122", source.Place(f), "field %s cannot have an index: it is not a field of an entity", f.Name()).
				WithHelp("mark a field of an entity, or of a struct in it that is in no slice or map and has no marshaler")
		}
	}
}

// checkIndex checks one field that has //sfc:index.
func (c *Checker) checkIndex(f *types.Var, tag jsontag.Tag, entity string) {
	var why string
	switch t := pointedTo(f.Type()); {
	case tag.Hidden:
		why = "states do not show it"
	case tag.Has("string") && !hasMarshaler(t):
		why = "states show it as a text"
	case c.EntityOf(f.Type()) == nil && !hasIndexOrder(t):
		why = "it is of type " + types.TypeString(f.Type(), types.RelativeTo(f.Pkg()))
	default:
		return
	}
	c.declared("SF1122", source.Place(f), "field %s of %s cannot have an index: %s", f.Name(), entity, why).
		WithHelp("an index is for strings, numbers, decimals, booleans, times and references")
}

// hasIndexOrder reports whether queries can order the values of a type.
func hasIndexOrder(t types.Type) bool {
	if b, ok := t.Underlying().(*types.Basic); ok {
		return b.Info()&types.IsOrdered != 0 || b.Info()&types.IsBoolean != 0 && !hasMarshaler(t)
	}
	isTime := types.TypeString(types.Unalias(t), nil) == "time.Time"
	return isTime || hasMarshaler(t) && decimalsIn(t) == 1
}

// decimalsIn returns 1 if t is a decimal type. Otherwise it returns the number of decimals that the
// struct t embeds by value.
func decimalsIn(t types.Type) (n int) {
	s, ok := t.Underlying().(*types.Struct)
	if !ok || s.NumFields() == 0 {
		return 0
	}
	switch first := s.Field(0); first.Pkg().Path() + "." + first.Name() {
	case "github.com/shopspring/decimal.value", "github.com/shopspring/decimal.Decimal", "math/big.neg":
		return 1 // Decimal, NullDecimal and big.Int, or a type that is declared as one of them
	}
	for f := range s.Fields() {
		if f.Embedded() || s.NumFields() == 1 {
			n += decimalsIn(f.Type())
		}
	}
	return n
}

func hasMarshaler(t types.Type) bool {
	return slices.ContainsFunc([]string{"MarshalJSON", "MarshalText"}, func(name string) bool {
		m, _, _ := types.LookupFieldOrMethod(t, true, nil, name)
		return m != nil && !generic.IsMethod(m)
	})
}

// pointedTo returns the type that t points to, or t if it is no pointer.
func pointedTo(t types.Type) types.Type {
	if p, ok := t.Underlying().(*types.Pointer); ok {
		return p.Elem()
	}
	return t
}
