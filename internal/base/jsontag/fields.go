// This file finds the JSON fields of a struct type, by the rules for names and embedded structs.

package jsontag

import (
	"cmp"
	"reflect"
	"slices"
)

// A Field is a member of the JSON object of a struct type.
type Field struct {
	Tag
	Key   string // the name of the member
	Index []int  // the path through the embedded structs
	Type  reflect.Type
}

// A Finder finds the fields of struct types. Its zero value finds the same as encoding/json.
type Finder struct {
	// Unexported includes the unexported fields, unless they belong to another package than their
	// struct. So `type stamp time.Time` does not show the fields of time.Time.
	Unexported bool
	// IsReference, if set, reports whether a pointer type is a reference to an entity. An embedded
	// reference is treated as an ordinary field, so the fields of its struct are not promoted.
	IsReference func(reflect.Type) bool
}

// Fields returns the JSON fields of a struct type, in order.
func (r Finder) Fields(t reflect.Type) []Field { return dominant(r.collect(t)) }

// collect returns the fields of a struct and of its embedded structs, in breadth-first order. It
// skips a struct type that it has already found at a smaller depth.
//
// If a struct type T is embedded twice at the same depth, collect returns the direct fields of T
// twice, and dominant then removes them as ambiguous. But as in encoding/json, the structs that T
// embeds are visited only once, so their fields remain.
func (r Finder) collect(t reflect.Type) []Field {
	var found []Field
	seen := map[reflect.Type]bool{t: true}
	for current := []Field{{Type: t}}; len(current) > 0; {
		var next []Field
		for i, outer := range current {
			isRepeated := slices.ContainsFunc(current[:i], func(f Field) bool { return f.Type == outer.Type })
			for sf := range outer.Type.Fields() {
				tag := Of(sf.Tag)
				f := Field{tag, cmp.Or(tag.Name, sf.Name), slices.Concat(outer.Index, sf.Index), sf.Type}
				switch inner := r.embedded(sf); {
				case tag.Hidden || !r.isVisible(outer.Type, sf):
				case inner == nil || tag.Name != "":
					found = append(found, f)
				case !seen[inner] && !isRepeated:
					next = append(next, Field{Index: f.Index, Type: inner})
				}
			}
		}
		for _, f := range next {
			seen[f.Type] = true
		}
		current = next
	}
	return found
}

// isVisible reports whether the JSON of the struct type t can contain the field sf, or fields
// inside sf. An embedded struct is visible even if it is unexported, because it may have exported
// fields.
func (r Finder) isVisible(t reflect.Type, sf reflect.StructField) bool {
	isOwn := t.PkgPath() == "" || sf.PkgPath == t.PkgPath()
	return sf.Name != "_" && (r.Unexported && isOwn || sf.IsExported() || r.embedded(sf) != nil)
}

// embedded returns the struct type that the field sf embeds, by value or by pointer, or nil. A
// named field with the tag `sfc:"embedded"`, which generated types use, also counts as embedded.
func (r Finder) embedded(sf reflect.StructField) reflect.Type {
	t := sf.Type
	isReference := r.IsReference != nil && r.IsReference(t)
	if t.Kind() == reflect.Pointer && !isReference {
		t = t.Elem()
	}
	isEmbedded := sf.Anonymous || sf.Tag.Get("sfc") == "embedded"
	if !isEmbedded || t.Kind() != reflect.Struct {
		return nil
	}
	return t
}

// dominant keeps one field of each name: the field with the shortest path or, if several are
// equally short, the field with a name in its tag. If no single field is left, it keeps none.
func dominant(all []Field) (kept []Field) {
	rank := func(f Field) int {
		if f.Name != "" {
			return 2 * len(f.Index)
		}
		return 2*len(f.Index) + 1
	}
	byKey := map[string][]Field{}
	for _, f := range all {
		byKey[f.Key] = append(byKey[f.Key], f)
	}
	for _, rivals := range byKey {
		slices.SortFunc(rivals, func(a, b Field) int { return rank(a) - rank(b) })
		if len(rivals) == 1 || rank(rivals[0]) < rank(rivals[1]) {
			kept = append(kept, rivals[0])
		}
	}
	slices.SortFunc(kept, func(a, b Field) int { return slices.Compare(a.Index, b.Index) })
	return kept
}
