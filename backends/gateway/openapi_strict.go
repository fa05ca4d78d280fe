// This file describes the JSON of the types of strict programs; see ir.Program.

package gateway

import (
	"cmp"
	"encoding/json"

	"github.com/stateful-entities/sfc/ir"
)

// strictSchema returns the schema of the values of t in a strict program. In such a program, only a
// value of a declared (named) pointer type may be null.
func (d *describer) strictSchema(t *ir.Type) (object, error) {
	switch u := ir.Underlying(d.p, t); {
	case t.Kind == ir.PtrKind:
		return d.schema(t.Elem)
	case u.Kind == ir.PtrKind && !d.pointsToItself(u):
		return d.optional(u.Elem)
	case ir.FormOf(d.p, t) == ir.TupleForm:
		return d.tuple(d.p.Type(t.Name).Struct)
	case ir.FormOf(d.p, t) == ir.EntryForm:
		return d.schema(d.p.Type(t.Name).Struct[2].Type)
	case t.Kind == ir.MapKind && ir.FormOf(d.p, t.Elem) == ir.MemberForm:
		return d.list(ir.ListType(t.Key), object{"type": "array"})
	}
	s, err := d.schemaWithZeros(t)
	if err != nil {
		return nil, err
	}
	delete(s, "nullable")
	var values []any
	for _, c := range ir.Members(d.p, t.Name) {
		if s["type"] == "integer" {
			values = append(values, json.Number(c.Value))
		} else {
			values = append(values, c.Value)
		}
	}
	if t.Kind == ir.NamedKind && values != nil {
		s["enum"] = values
	}
	return s, nil
}

// optional returns a schema that allows the values of t, and also null.
func (d *describer) optional(t *ir.Type) (object, error) {
	s, err := d.schema(t)
	// Clients recognize a reference by its own schema, so that schema is not wrapped in allOf.
	if t.Kind == ir.RefKind && err == nil {
		s["nullable"] = true
		return s, nil
	}
	return object{"nullable": true, "allOf": []any{s}}, err
}

func (d *describer) tuple(fields []*ir.FieldDef) (_ object, err error) {
	var items []object
	for _, f := range fields {
		item, itemErr := d.schema(f.Type)
		items, err = append(items, item), cmp.Or(err, itemErr)
	}
	return object{"type": "array", "items": object{}, "minItems": len(items), "maxItems": len(items), pairKey: items}, err
}

// withDefault sets the default value of the schema s to the JSON in text, unless text is empty. It
// returns s.
func withDefault(s object, text string) object {
	if text != "" {
		s["default"] = json.RawMessage(text)
	}
	return s
}
