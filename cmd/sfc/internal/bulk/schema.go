// This file interprets the schemas in a server's description of its API.

package bulk

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// A schema is what this package needs of the description of a value.
type schema struct {
	Type, Format string
	Description  string
	Nullable     bool
	Ref          string `json:"$ref"`
	Entity       string `json:"x-sfc-ref"`
	Custom       bool   `json:"x-sfc-custom"` // a marshaler may write the value in another form
	Items        *schema
	AllOf, OneOf []schema
	Omitted      []string `json:"x-sfc-omitted"` // properties that are left out when they are zero
	Properties   map[string]schema
	Values       json.RawMessage `json:"additionalProperties"` // false, or the schema of a map's values
}

// Types describes the types of a program. The zero value describes none.
type Types struct {
	Components struct{ Schemas map[string]schema }
	Paths      map[string]struct {
		Get struct {
			Responses map[string]struct {
				Content map[string]struct{ Schema schema }
			}
		}
	}
}

// state returns the schema of the states of an entity type.
func (ts *Types) state(entity string) schema {
	return ts.resolve(ts.Paths["/v1/"+entity+"/{key}"].Get.Responses["200"].Content["application/json"].Schema.Properties["state"])
}

// field returns the schema of a field of an entity type, and whether it is known.
func (ts *Types) field(entity, name string) (schema, bool) {
	s, ok := ts.state(entity).Properties[name]
	return ts.resolve(s), ok
}

// omitted returns the value that a field has if an export leaves it out. It returns nil if that never happens, or if the value is not known.
func (ts *Types) omitted(entity, name string) json.RawMessage {
	switch s, _ := ts.field(entity, name); {
	case !slices.Contains(ts.state(entity).Omitted, name):
		return nil
	case s.Nullable:
		return []byte("null")
	case s.isNumber():
		return []byte("0")
	case s.Format == "date-time":
		return []byte(`"0001-01-01T00:00:00Z"`)
	default:
		return map[string][]byte{"boolean": []byte("false"), "string": []byte(`""`), "object": []byte("{}")}[s.Type]
	}
}

// resolve returns the schema to which the references and pointers in s lead.
func (ts *Types) resolve(s schema) schema {
	t := s.target()
	if named, ok := ts.Components.Schemas[strings.TrimPrefix(t.Ref, "#/components/schemas/")]; ok {
		t = ts.resolve(named)
	}
	if t.Custom && t.Type != "string" {
		t = schema{Nullable: t.Nullable || t.Type == "object"}
	}
	t.Nullable = t.Nullable || s.Nullable || t.isAny() || t.isJSON() || t.goType() == "decimal.NullDecimal"
	return t
}

// target returns the schema of what a pointer points to, and s for other values.
func (s schema) target() schema {
	if len(s.AllOf) == 1 {
		return s.AllOf[0].target()
	}
	return s
}

var marshaler = regexp.MustCompile(`^as (?:encoding/json writes a )?(?:\S*/)?(\S+)`)

// goType returns the name of a type that writes its own JSON, such as big.Int, and "" for other types.
func (s schema) goType() string {
	if m := marshaler.FindStringSubmatch(s.Description); m != nil {
		return m[1]
	}
	return ""
}

// isExact reports whether the values are numbers with any number of digits.
func (s schema) isExact() bool {
	switch s.goType() {
	case "decimal.Decimal", "decimal.NullDecimal", "json.Number", "big.Int", "big.Rat":
		return true
	}
	return false
}

func (s schema) isFloat() bool   { return len(s.OneOf) > 0 && s.OneOf[0].Type == "number" }
func (s schema) isInteger() bool { return s.Type == "integer" || s.goType() == "big.Int" }
func (s schema) isNumber() bool {
	return s.Type == "integer" || s.Type == "number" || s.isFloat() || s.isExact()
}
func (s schema) isAny() bool { return strings.HasPrefix(s.Description, "any value") }
func (s schema) isJSON() bool {
	return s.goType() == "json.RawMessage" || s.goType() == "jsontext.Value"
}

// isOpen reports whether the values may be JSON of any kind: the type reads itself, or is an interface.
func (s schema) isOpen() bool { return s.Type == "" && s.Ref == "" && !s.isNumber() }

// unquoted returns the value of a field without the quotes that the option "string" in its tag has added.
func (s schema) unquoted(value json.RawMessage) json.RawMessage {
	var text string
	if s.Description == "a value of JSON within a text" && json.Unmarshal(value, &text) == nil && json.Valid([]byte(text)) {
		return json.RawMessage(text)
	}
	return value
}

// manyDigits matches JSON that may have an integer which no float64 holds.
var manyDigits = regexp.MustCompile(`\d{16}`)

// checkDigits returns an error if value has an integer that would lose digits, because a number in the type any becomes a float64.
func (ts *Types) checkDigits(s schema, value json.RawMessage) error {
	if !manyDigits.Match(value) {
		return nil
	}
	var x any
	d := json.NewDecoder(strings.NewReader(string(value)))
	d.UseNumber()
	if err := d.Decode(&x); err != nil {
		return err
	}
	if n := ts.rounded(s, x); n != "" {
		return fmt.Errorf(`%.100s would lose digits in the type any: write it as {"$type": "int64", "$value": %.100[1]s}`, n)
	}
	return nil
}

// rounded returns one of the integers that [Types.checkDigits] looks for, or "".
func (ts *Types) rounded(s schema, x any) (found json.Number) {
	var inside schema
	if s = ts.resolve(s); s.isAny() {
		inside = s
	} else if s.Items != nil {
		inside = *s.Items
	} else {
		_ = json.Unmarshal(s.Values, &inside) // fails for all but maps
	}
	switch x := x.(type) {
	case json.Number:
		f, _ := x.Float64() // infinite if x is too large
		if s.isAny() && !strings.ContainsAny(string(x), ".eE") && strconv.FormatFloat(f, 'f', -1, 64) != string(x) && strconv.FormatFloat(f, 'f', 0, 64) != string(x) {
			return x
		}
	case []any:
		for _, item := range x {
			found = max(found, ts.rounded(inside, item))
		}
	case map[string]any:
		for name, member := range x {
			if field, ok := s.Properties[name]; ok {
				found = max(found, ts.rounded(field, member))
			} else if x["$type"] == nil {
				found = max(found, ts.rounded(inside, member))
			}
		}
	}
	return found
}
