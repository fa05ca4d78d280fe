// This file describes the JSON of the program's types as schemas of OpenAPI.

package gateway

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/stateful-entities/sfc/internal/compile/irjson"
	"github.com/stateful-entities/sfc/ir"
)

// integers maps integer kinds to their format in OpenAPI.
var integers = map[ir.Kind]string{
	ir.Int: "int64", ir.I64: "int64", ir.I32: "int32", ir.I16: "int16", ir.I8: "int8", ir.Duration: "int64",
	ir.Uint: "uint64", ir.U64: "uint64", ir.U32: "uint32", ir.U16: "uint16", ir.U8: "uint8",
}

// schema returns the schema of a type's values in JSON (package jsonvalue).
func (d *describer) schema(t *ir.Type) (object, error) {
	if d.p.Strict {
		return d.strictSchema(t)
	}
	return d.schemaWithZeros(t)
}

// schemaWithZeros is like schema for a program in which pointers, lists and maps may be nil.
func (d *describer) schemaWithZeros(t *ir.Type) (object, error) {
	if format, ok := integers[t.Kind]; ok {
		return object{"type": "integer", "format": format}, nil
	}
	switch t.Kind {
	case ir.Bool:
		return object{"type": "boolean"}, nil
	case ir.F32, ir.F64:
		return object{"oneOf": []any{object{"type": "number"}, object{"type": "string", "enum": []string{"NaN", "+Inf", "-Inf"}}}}, nil
	case ir.String:
		return object{"type": "string"}, nil
	case ir.Time:
		return object{"type": "string", "format": "date-time"}, nil
	case ir.Error:
		return object{"type": "string", "nullable": true, "description": "an error's message"}, nil
	case ir.Any, ir.FuncKind:
		return object{"description": `any value; as an argument {"$type": name, "$value": value} gives it a type of the program`}, nil
	case ir.Host:
		if t.Name == "go:json.Number" {
			return object{"type": "number"}, nil
		}
		return object{"description": "as encoding/json writes a " + strings.TrimPrefix(t.Name, "go:")}, nil
	case ir.RefKind:
		key, err := d.keySchema(t.Name)
		if err != nil {
			return nil, err
		}
		if key["nullable"] = true; !d.p.Entity(t.Name).Internal {
			key["x-sfc-ref"] = t.Name
		}
		return key, nil
	case ir.ListKind:
		if ir.Underlying(d.p, t.Elem).Kind == ir.U8 && !irjson.Marshals(d.p, t.Elem) {
			return object{"type": "string", "format": "byte", "nullable": true}, nil
		}
		return d.list(t, object{"type": "array", "nullable": true})
	case ir.ArrayKind:
		return d.list(t, object{"type": "array", "minItems": t.Len, "maxItems": t.Len})
	case ir.MapKind:
		return d.mapping(t)
	case ir.PtrKind:
		s, err := d.schema(t.Elem)
		return object{"nullable": true, "allOf": []any{s}}, err
	case ir.NamedKind:
		return d.named(t)
	}
	return object{}, nil
}

func (d *describer) list(t *ir.Type, s object) (object, error) {
	items, err := d.schema(t.Elem)
	s["items"] = items
	return s, err
}

func (d *describer) mapping(t *ir.Type) (object, error) {
	text, _ := ir.MethodOf(d.p, t.Key, "MarshalText")
	switch k := ir.Underlying(d.p, t.Key); {
	case text != nil:
	case slices.Contains([]ir.Kind{ir.Bool, ir.F32, ir.F64, ir.ArrayKind, ir.NamedKind, ir.Any, ir.Error, ir.PtrKind}, k.Kind):
		key, keyErr := d.schema(t.Key)
		value, err := d.schema(t.Elem)
		pair := object{"type": "array", "items": object{}, "minItems": 2, "maxItems": 2, pairKey: []object{key, value}}
		return object{"type": "array", "items": pair, "nullable": true}, cmp.Or(keyErr, err)
	}
	values, err := d.schema(t.Elem)
	return object{"type": "object", "additionalProperties": values, "nullable": true}, err
}

// named returns the schema of a declared type. A composite type becomes a component, and the result refers to it, so
// that the schema of a recursive type is finite.
func (d *describer) named(t *ir.Type) (object, error) {
	if _, isInterface := ir.Sigs(d.p, t); isInterface {
		return object{"nullable": true, "description": "a value of type " + t.Name + `; as an argument {"$type": name, "$value": value}`}, nil
	}
	if m, _ := ir.MethodOf(d.p, t, "MarshalJSON"); m != nil {
		return object{"description": "as " + t.Name + " marshals itself"}, nil
	}
	if m, _ := ir.MethodOf(d.p, t, "MarshalText"); m != nil {
		return object{"type": "string"}, nil
	}
	u := ir.Underlying(d.p, t)
	describe, id := d.schema, t.Name
	switch u.Kind {
	case ir.NamedKind:
		id = u.Name
		describe = func(u *ir.Type) (object, error) { return d.structSchema(u, false) }
	case ir.ListKind, ir.ArrayKind, ir.MapKind:
	case ir.PtrKind:
		if d.pointsToItself(u) {
			return object{"nullable": true, "description": "pointers and nothing else"}, nil
		}
	default:
		s, err := d.schema(u)
		if err == nil && irjson.Marshals(d.p, t) {
			s[customKey] = true
		}
		return s, err
	}
	// The suffix distinguishes the schema of values from that of states: values contain only exported fields.
	return d.component(id, ".value", func() (object, error) {
		s, err := describe(u)
		if err == nil && irjson.Marshals(d.p, t) {
			s[customKey] = true
		}
		return s, err
	})
}

// pointsToItself reports whether the pointer type u leads only to further pointers, as in type P *P. The JSON of such a
// pointer has no content.
func (d *describer) pointsToItself(u *ir.Type) bool {
	for range len(d.p.Types) {
		if u == nil || u.Kind != ir.PtrKind {
			return false
		}
		u = ir.Underlying(d.p, u.Elem)
	}
	return u != nil && u.Kind == ir.PtrKind
}

// structSchema returns the schema of a struct. Unexported fields are among its properties only if all is true.
func (d *describer) structSchema(t *ir.Type, all bool) (object, error) {
	if _, ok := ir.Fields(d.p, t); !ok {
		return nil, fmt.Errorf("%s is not a struct", t)
	}
	properties, hidden, omitted := object{}, object{}, []string{}
	for _, f := range irjson.Fields(d.p, t) {
		into := properties
		if first, _ := utf8.DecodeRuneInString(f.Name); !all && !d.p.Strict && !unicode.IsUpper(first) && irjson.Embedded(d.p, f.FieldDef) == nil {
			if into = hidden; !d.inState {
				continue
			}
		}
		schema, err := d.schema(f.Type)
		if err != nil {
			return nil, err
		}
		if irjson.IsQuoted(d.p, f) {
			schema = object{"type": "string", "description": "a value of JSON within a text"}
			if f.Type.Kind == ir.PtrKind {
				schema["nullable"], schema["format"] = true, "json"
			}
		}
		into[f.Key] = withDefault(schema, f.Default)
		if f.BehindPointer || slices.Contains(f.Options, "omitempty") || slices.Contains(f.Options, "omitzero") {
			omitted = append(omitted, f.Key)
		}
	}
	s := object{"type": "object", "properties": properties}
	if len(hidden) > 0 {
		s[hiddenKey] = hidden
	}
	if len(omitted) > 0 {
		s[omittedKey] = omitted
	}
	return s, nil
}
