// This file splits the tag of a field into its name and its options.

// Package jsontag reads the key "json" in the tag of a struct field, as encoding/json does.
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
	Name    string   // of the member, or "" if the tag gives none
	Options []string // such as "omitempty" or "case:strict"
}

// Of returns the meaning of a whole tag, such as `json:"id,omitempty" db:"id"`.
func Of(whole reflect.StructTag) Tag {
	text := whole.Get("json")
	if text == "-" {
		return Tag{Hidden: true}
	}
	parts := strings.Split(text, ",")
	return Tag{Name: usable(parts[0]), Options: parts[1:]}
}

// Has reports whether t has the given option.
func (t Tag) Has(option string) bool { return slices.Contains(t.Options, option) }

// usable returns the part of a name that counts. Quotes and backslashes are reserved. Of a name
// with one of them, only the identifier at its start counts: a"b means a, and 'a' means no name.
func usable(name string) string {
	if !strings.ContainsAny(name, "\\'\"`") {
		return string([]rune(name)) // replaces invalid UTF-8
	}
	for i, r := range name {
		isInIdentifier := r == '_' || unicode.IsLetter(r) || i > 0 && unicode.IsNumber(r)
		if !isInIdentifier {
			return name[:i]
		}
	}
	return name
}
