// This file checks filters at compile time, where there are types of the IR but no Go types.

package query

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/stateful-entities/sfc/internal/compile/irjson"
	"github.com/stateful-entities/sfc/ir"
	"github.com/stateful-entities/sfc/runner/jsonvalue"
)

// Check type-checks a filter for an entity type of a program. args maps the name of each argument
// to its type, or to nil if the type is unknown. If more is set, any other name may be an argument
// too. Check runs no marshalers, so the query can still fail at run time if it has a text that an
// unmarshaler cannot read.
func Check(p *ir.Program, entity, filter string, args map[string]*ir.Type, more bool) error {
	if p.Entity(entity) == nil {
		return fmt.Errorf("no entity type %q", entity)
	}
	if filter == "" {
		return nil
	}
	m := &former{p: p, forms: map[string]*jsonvalue.Form{}, coded: map[*jsonvalue.Form]*coded{}}
	state := &jsonvalue.Form{}
	m.fillStruct(state, ir.NamedType(entity))
	samples := arguments{values: map[string]any{}, more: more}
	for name, t := range args {
		samples.values[name] = unknown{}
		if t != nil {
			samples.values[name] = m.sample(m.form(t), true)
		}
	}
	s := newSchema(state, entity)
	maps.Copy(s.coded, m.coded)
	f := &Expression{source: source{types: s, clause: "where", text: filter}}
	if err := f.compile(samples); err != nil {
		return errors.New(f.fail("%v", err).Message)
	}
	return nil
}

// A former builds the forms that jsonvalue.Codec.StateForm would give for the generated types.
type former struct {
	p     *ir.Program
	forms map[string]*jsonvalue.Form
	coded map[*jsonvalue.Form]*coded
}

func (m *former) form(t *ir.Type) *jsonvalue.Form {
	f := m.forms[t.String()]
	if f != nil {
		return f
	}
	f = &jsonvalue.Form{}
	m.forms[t.String()] = f
	if u := ir.Underlying(m.p, t); u.Kind == ir.PtrKind {
		m.fill(f, u.Elem)
		f.Null = true
		m.coded[f] = m.coded[m.form(u.Elem)]
	} else {
		m.fill(f, t)
	}
	return f
}

func (m *former) fill(f *jsonvalue.Form, t *ir.Type) {
	u := ir.Underlying(m.p, t)
	_, isStruct := ir.Fields(m.p, t)
	switch {
	case irjson.Marshals(m.p, t), u.Kind == ir.Host, u.Kind == ir.PtrKind, m.embedsHost(t, map[string]bool{}):
		m.fillMarshaled(f, t)
	case isStruct:
		m.fillStruct(f, t)
	case u.Kind == ir.RefKind, u.Kind == ir.Error:
		f.Is, f.Null = m.kind(u), true
	case u.Kind == ir.ListKind && ir.Underlying(m.p, u.Elem).Kind == ir.U8 && !irjson.Marshals(m.p, u.Elem):
		f.Is, f.Null, f.Coded = jsonvalue.Text, true, true
	case u.Kind == ir.ListKind, u.Kind == ir.ArrayKind:
		f.Is, f.Elem = jsonvalue.List, m.form(u.Elem)
	case u.Kind == ir.MapKind:
		key := &jsonvalue.Form{Is: m.kind(u.Key)}
		if key.Is == jsonvalue.Time || irjson.HasMethod(m.p, u.Key, "MarshalText") {
			key.Is = jsonvalue.Text
		}
		if key.Is == jsonvalue.Text || key.Is == jsonvalue.Int || key.Is == jsonvalue.Uint {
			f.Is, f.Key, f.Elem = jsonvalue.Map, key, m.form(u.Elem)
		}
	default:
		f.Is = m.kind(t)
	}
}

// embedsHost reports whether a struct embeds a type of the standard library, which may have a
// marshaler.
func (m *former) embedsHost(t *ir.Type, seen map[string]bool) bool {
	seen[t.Name] = true
	fields, _ := ir.Fields(m.p, t)
	return slices.ContainsFunc(fields, func(f *ir.FieldDef) bool {
		inner := cmp.Or(f.Type.Elem, f.Type)
		isHost := inner.Kind == ir.Host || inner.Kind == ir.Time
		return f.Embedded && (isHost || !seen[inner.Name] && m.embedsHost(inner, seen))
	})
}

// fillMarshaled fills f for a type whose JSON cannot be derived from the IR, such as a type with a
// marshaler. If the type is a struct, it is treated as a decimal. Decimals can be compared with
// everything, so no valid filter is refused.
func (m *former) fillMarshaled(f *jsonvalue.Form, t *ir.Type) {
	if irjson.HasMethod(m.p, t, "MarshalText") && !irjson.HasMethod(m.p, ir.PtrType(t), "MarshalJSON") {
		f.Is, f.Coded = jsonvalue.Text, true
	}
	c := &coded{kind: m.kind(t), reads: irjson.HasMethod(m.p, ir.PtrType(t), "UnmarshalText", "UnmarshalJSON")}
	if c.kind == jsonvalue.Anything {
		c.kind, c.reads = decimalKind, true
	}
	c.format = func() format { return format{exact: true} }
	m.coded[f] = c
}

func (m *former) fillStruct(f *jsonvalue.Form, t *ir.Type) {
	f.Is, f.Name = jsonvalue.Object, "struct "+t.Name // a type must not have the name of a variable
	for _, field := range irjson.Fields(m.p, t) {
		form := m.form(field.Type)
		if irjson.IsQuoted(m.p, field) {
			form = &jsonvalue.Form{Is: jsonvalue.Text, Null: form.Null, Coded: true}
		}
		f.Fields = append(f.Fields, jsonvalue.FormField{Name: field.Key, Form: form})
	}
}

// kind returns the kind of a scalar type, or Anything for any other type.
func (m *former) kind(t *ir.Type) jsonvalue.FormKind {
	switch u := ir.Underlying(m.p, t); u.Kind {
	case ir.Bool:
		return jsonvalue.Bool
	case ir.Int, ir.I8, ir.I16, ir.I32, ir.I64, ir.Duration:
		return jsonvalue.Int
	case ir.Uint, ir.U8, ir.U16, ir.U32, ir.U64:
		return jsonvalue.Uint
	case ir.F32, ir.F64:
		return jsonvalue.Float
	case ir.String, ir.Error:
		return jsonvalue.Text
	case ir.Time:
		return jsonvalue.Time
	case ir.RefKind:
		if m.kind(m.p.Func(m.p.Entity(u.Name).Key).Results[0].Type) == jsonvalue.Text {
			return jsonvalue.Text
		}
		return jsonvalue.Int
	}
	return jsonvalue.Anything
}

// sample returns a sample argument of the form f, represented as parseArgs would return it.
// outermost is false for the elements of a list.
func (m *former) sample(f *jsonvalue.Form, outermost bool) any {
	switch {
	case f.Is == jsonvalue.Object, f.Is == jsonvalue.Map:
		return map[string]any{} // setValue refuses this argument
	case f.Is == jsonvalue.List && outermost:
		return []any{m.sample(f.Elem, false)}
	case f.Is == jsonvalue.Text && m.coded[f].isExact():
		return unknown{} // a decimal, or any other struct with a text
	case f.Is == jsonvalue.Text && m.coded[f].isOrdered():
		return map[string]any{"$shown": "text", "$go": json.Number("1"), "$type": "any"}
	case f.Is == jsonvalue.Text:
		return "text"
	case f.Is == jsonvalue.Bool:
		return true
	case f.Is == jsonvalue.Int, f.Is == jsonvalue.Uint:
		return json.Number("1")
	case f.Is == jsonvalue.Float:
		return map[string]any{"$float": "1"}
	case f.Is == jsonvalue.Time:
		return map[string]any{"$time": "2000-01-01T00:00:00Z"}
	}
	return unknown{}
}
