// This file describes the indexes of an entity type.

package codegen

import (
	"fmt"

	"github.com/stateful-entities/sfc/internal/compile/irjson"
	"github.com/stateful-entities/sfc/ir"
)

// indexes returns the elements of the list EntityType.Indexes.
func (g *gen) indexes(e *ir.Entity) (list []string) {
	all, err := irjson.Indexes(g.p, e.Name)
	if err != nil {
		g.errs = append(g.errs, err)
	}
	for _, ix := range all {
		text := fmt.Sprintf("{Field: %q", ix.Shown)
		if ix.Stored != ix.Shown {
			text += fmt.Sprintf(", Stored: %q", ix.Stored)
		}
		if convert := g.indexConversion(ix.Type); ix.Direct && convert != "" {
			text += fmt.Sprintf(", Value: func(state any) any { return %s(state.(*%s).%s) }", convert, g.types[e.Name], ix.Name)
		}
		list = append(list, text+"},")
	}
	return list
}

// indexConversion returns the name of the conversion or function that turns a field of type t into
// a result of Index.Value. It returns "" if there is none.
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
