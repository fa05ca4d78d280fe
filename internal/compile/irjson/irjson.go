// This file applies the rules of encoding/json to the types of the IR.

// Package irjson tells how JSON shows the types of a program, without generating code for them.
package irjson

import (
	"cmp"
	"reflect"
	"slices"

	"github.com/stateful-entities/sfc/internal/base/jsontag"
	"github.com/stateful-entities/sfc/ir"
)

// A Field is a field of a struct, or of a struct that is embedded in it.
type Field struct {
	*ir.FieldDef
	Key           string         // the name in JSON
	Options       []string       // of the tag
	Through       []*ir.FieldDef // the embedded fields that lead to the field, from the outermost
	BehindPointer bool           // one of the embedded fields is a pointer

	tagged bool // the name is from the tag
}

// Fields returns the fields of a struct, including unexported fields. Like package encoding/json,
// it replaces an embedded struct with its fields. If several fields have the same name, the least
// deeply embedded field wins. Among fields at the same depth, a field whose name comes from a tag
// wins. If there is still no single winner, all fields of that name are omitted.
func Fields(p *ir.Program, t *ir.Type) (found []Field) {
	// taken has the names of the fields at smaller depths, and seen the struct types visited so far.
	taken, seen := map[string]bool{}, map[string]bool{}
	for level := []Field{{FieldDef: &ir.FieldDef{Type: t}}}; len(level) > 0; {
		var here, next []Field
		for _, outer := range level {
			fields, _ := ir.Fields(p, outer.Type)
			// As in encoding/json, the structs that a repeated struct type embeds are visited only once.
			isRepeated := seen[ir.Underlying(p, outer.Type).Name]
			for _, def := range fields {
				tag := jsontag.Of(reflect.StructTag(def.Tag))
				if tag.Hidden {
					continue
				}
				f := Field{def, cmp.Or(tag.Name, def.Name), tag.Options, outer.Through, outer.BehindPointer, tag.Name != ""}
				if inner := Embedded(p, def); inner != nil && tag.Name == "" {
					f.FieldDef = &ir.FieldDef{Type: inner}
					f.Through = append(slices.Clip(f.Through), def)
					f.BehindPointer = f.BehindPointer || def.Type.Kind == ir.PtrKind
					if !isRepeated {
						next = append(next, f)
					}
				} else if def.Name != "_" && !taken[f.Key] {
					here = append(here, f)
				}
			}
			seen[ir.Underlying(p, outer.Type).Name] = true
		}
		rivals, tagged := map[string]int{}, map[string]int{}
		for _, f := range here {
			taken[f.Key] = true
			rivals[f.Key]++
			if f.tagged {
				tagged[f.Key]++
			}
		}
		for _, f := range here {
			if rivals[f.Key] == 1 || f.tagged && tagged[f.Key] == 1 {
				found = append(found, f)
			}
		}
		level = slices.DeleteFunc(next, func(f Field) bool { return seen[ir.Underlying(p, f.Type).Name] })
	}
	return found
}

// Embedded returns the struct type that f embeds by value or by pointer, or nil.
func Embedded(p *ir.Program, f *ir.FieldDef) *ir.Type {
	t := f.Type
	if t.Kind == ir.PtrKind {
		t = t.Elem
	}
	if _, ok := ir.Fields(p, t); !f.Embedded || !ok {
		return nil
	}
	return t
}

// HasMethod reports whether t has a method with one of the given names.
func HasMethod(p *ir.Program, t *ir.Type, names ...string) bool {
	return slices.ContainsFunc(names, func(name string) bool {
		m, _ := ir.MethodOf(p, t, name)
		return m != nil
	})
}

// Marshals reports whether t, or a pointer to t, has a marshaler.
func Marshals(p *ir.Program, t *ir.Type) bool {
	return HasMethod(p, ir.PtrType(t), "MarshalJSON", "MarshalText")
}

// IsQuoted reports whether the tag of a field has the option "string", and the option applies to
// the field's type.
func IsQuoted(p *ir.Program, f Field) bool {
	t := f.Type
	if t.Kind == ir.PtrKind {
		t = t.Elem
	}
	k := ir.Underlying(p, t).Kind
	basic := k >= ir.Bool && k <= ir.F64 || k == ir.String || k == ir.Duration
	return basic && slices.Contains(f.Options, "string") && !Marshals(p, t)
}
