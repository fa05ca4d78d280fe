// This file splits the tag of a field into its name and its options.

// Package jsontag reads the tags of struct fields, and finds the fields of a struct, as
// encoding/json does.
package jsontag

import (
	"reflect"
	"slices"
	"strings"
	"unicode"
)

// A Tag is what the tag of a field says about JSON.
type Tag struct {
	Hidden  bool     // the tag is "-", so JSON never has the field
	Name    string   // the name of the JSON member, or "" if the tag gives none
	Options []string // such as "omitempty" or "case:strict"
}

// Of parses the json key of a whole struct tag, such as `json:"id,omitempty" db:"id"`.
func Of(whole reflect.StructTag) Tag {
	text := whole.Get("json")
	if text == "-" {
		return Tag{Hidden: true}
	}
	parts := strings.Split(text, ",")
	tag := Tag{Name: string([]rune(parts[0]))} // the conversion replaces invalid UTF-8
	if strings.ContainsAny(tag.Name, "\\'\"`") {
		// Backslashes and quotes are reserved. Only the leading identifier of such a name counts, so a"b
		// means a.
		tag.Name = identifier(tag.Name)
	}
	for _, part := range parts[1:] {
		option := identifier(part)
		if value, hasValue := strings.CutPrefix(part, "case:"); hasValue {
			option += ":" + identifier(value)
		}
		tag.Options = append(tag.Options, option)
	}
	return tag
}

// Has reports whether t has the given option.
func (t Tag) Has(option string) bool { return slices.Contains(t.Options, option) }

// identifier returns the identifier at the start of text, which may be empty.
func identifier(text string) string {
	for i, r := range text {
		isInIdentifier := r == '_' || unicode.IsLetter(r) || i > 0 && unicode.IsNumber(r)
		if !isInIdentifier {
			return text[:i]
		}
	}
	return text
}
