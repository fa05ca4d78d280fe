// This file finds the JSON fields of a struct type by the rules of encoding/json for names, tags and embedded
// structs.

package jsonvalue

import (
	"cmp"
	"reflect"
	"slices"

	"github.com/stateful-entities/sfc/internal/base/jsontag"
	"github.com/stateful-entities/sfc/internal/query/refs"
)

// A field is a JSON field of a struct type.
type field struct {
	name      string
	key       []byte // the name as a JSON string, and a colon
	tagged    bool   // the name is from a tag
	index     []int  // index path through embedded structs
	typ       reflect.Type
	omitEmpty bool
	omitZero  bool
	quoted    bool // tag option "string", on a bool, number or string
}

type fieldsKey struct {
	typ reflect.Type
	all bool
}

// fieldsOf returns the JSON fields of a struct type in order. If all is set, it includes unexported fields.
func (c *Codec) fieldsOf(t reflect.Type, all bool) []field {
	key := fieldsKey{t, all}
	if fs, ok := c.fields.Load(key); ok {
		return fs.([]field)
	}
	fs, _ := c.fields.LoadOrStore(key, dominant(collect(t, all)))
	return fs.([]field)
}

// collect returns the fields of a struct and its embedded structs, level by level. It skips a struct type that it has
// found on a higher level. If a struct type is embedded twice on one level, collect returns its fields twice; dominant
// removes them.
func collect(t reflect.Type, all bool) []field {
	type level struct {
		typ   reflect.Type
		index []int
	}
	var found []field
	seen := map[reflect.Type]bool{t: true}
	for current := []level{{typ: t}}; len(current) > 0; {
		var next []level
		for _, at := range current {
			for i := range at.typ.NumField() {
				sf := at.typ.Field(i)
				if !visible(at.typ, sf, all) {
					continue
				}
				f := newField(sf, append(slices.Clip(at.index), i))
				if inner := embedded(sf); inner != nil && !f.tagged {
					if !seen[inner] {
						next = append(next, level{inner, f.index})
					}
					continue
				}
				if f.name != "" {
					found = append(found, f)
				}
			}
		}
		for _, l := range next {
			seen[l.typ] = true
		}
		current = next
	}
	return found
}

// visible reports whether the JSON form of the struct type t can contain the field sf or fields inside it. Every embedded
// struct is visible, even if its type is unexported, since it may have exported fields. If all is set, unexported fields
// are visible too, unless they belong to another package: `type stamp time.Time` does not show the fields of time.Time.
func visible(t reflect.Type, sf reflect.StructField, all bool) bool {
	if sf.Tag.Get("json") == "-" || sf.Name == "_" {
		return false
	}
	own := t.PkgPath() == "" || sf.PkgPath == t.PkgPath()
	return all && own || sf.IsExported() || embedded(sf) != nil
}

// embedded returns the struct type that the field sf embeds, by value or by pointer. It returns nil if sf is an ordinary
// field. Generated types mark some ordinary fields with the tag `sfc:"embedded"`; these count as embedded too.
func embedded(sf reflect.StructField) reflect.Type {
	t := sf.Type
	if t.Kind() == reflect.Pointer && !refs.IsPlain(t) {
		t = t.Elem()
	}
	if !sf.Anonymous && sf.Tag.Get("sfc") != "embedded" || t.Kind() != reflect.Struct {
		return nil
	}
	return t
}

func newField(sf reflect.StructField, index []int) field {
	tag := jsontag.Of(sf.Tag)
	return field{
		name: cmp.Or(tag.Name, sf.Name), tagged: tag.Name != "", index: index, typ: sf.Type,
		omitEmpty: tag.Has("omitempty"), omitZero: tag.Has("omitzero"), quoted: tag.Has("string") && quotable(sf.Type),
	}
}

// quotable reports whether the tag option "string" applies to a field of type t.
func quotable(t reflect.Type) bool {
	if t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	switch k, p := t.Kind(), reflect.PointerTo(t); {
	case t.Implements(refType), p.Implements(jsonMarshaler), p.Implements(textMarshaler):
		return false
	default:
		return k == reflect.Bool || k == reflect.String || k >= reflect.Int && k <= reflect.Float64
	}
}

// dominant keeps one field of each name, as encoding/json does: the one with the shortest index path or, if several are
// equally short, the one with a tag. If this does not leave a single field, dominant drops all fields of that name.
func dominant(fs []field) []field {
	byName := map[string][]field{}
	for _, f := range fs {
		byName[f.name] = append(byName[f.name], f)
	}
	var kept []field
	for _, same := range byName {
		slices.SortStableFunc(same, func(a, b field) int {
			if d := len(a.index) - len(b.index); d != 0 {
				return d
			}
			switch {
			case a.tagged == b.tagged:
				return 0
			case a.tagged:
				return -1
			}
			return 1
		})
		if len(same) > 1 && len(same[0].index) == len(same[1].index) && same[0].tagged == same[1].tagged {
			continue
		}
		kept = append(kept, same[0])
	}
	slices.SortFunc(kept, func(a, b field) int { return slices.Compare(a.index, b.index) })
	for i := range kept {
		kept[i].key = append(quote(kept[i].name), ':')
	}
	return kept
}
