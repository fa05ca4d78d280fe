// This file writes types in Go syntax, for messages and for generated code.

package ir

import (
	"fmt"
	"strings"
)

// goNames are the Go names of the basic kinds.
var goNames = map[Kind]string{
	Bool: "bool", Int: "int", Uint: "uint", I8: "int8", I16: "int16", I32: "int32", I64: "int64",
	U8: "uint8", U16: "uint16", U32: "uint32", U64: "uint64", F32: "float32", F64: "float64", C64: "complex64", C128: "complex128",
	String: "string", Any: "any", Error: "error",
}

// Spell returns the text of a type in Go syntax. For lists, arrays, maps and pointers it writes the syntax around the
// element types itself. For all other types, such as declared types, references and basic types, it calls named and uses
// the result. If the result is "", Spell writes the type in the usual Go syntax.
func Spell(t *Type, named func(*Type) string) string {
	switch t.Kind {
	case ListKind:
		return "[]" + Spell(t.Elem, named)
	case ArrayKind:
		return fmt.Sprintf("[%d]%s", t.Len, Spell(t.Elem, named))
	case MapKind:
		return "map[" + Spell(t.Key, named) + "]" + Spell(t.Elem, named)
	case PtrKind:
		return "*" + Spell(t.Elem, named)
	}
	if words := named(t); words != "" {
		return words
	}
	if t.Kind == FuncKind {
		return "func" + spellSignature(t, named)
	}
	return goNames[t.Kind]
}

// spellSignature returns the parameters and results of a func type in Go syntax.
func spellSignature(t *Type, named func(*Type) string) string {
	var params, results []string
	for i, p := range t.Params {
		text := Spell(p, named)
		if t.Variadic && i == len(t.Params)-1 {
			text = "..." + Spell(p.Elem, named)
		}
		params = append(params, text)
	}
	for _, r := range t.Results {
		results = append(results, Spell(r, named))
	}
	text := "(" + strings.Join(params, ", ") + ")"
	switch len(results) {
	case 0:
		return text
	case 1:
		return text + " " + results[0]
	}
	return text + " (" + strings.Join(results, ", ") + ")"
}

// Spelled returns a type in the form that it has in the source of the program: a reference is a pointer, a declared type
// has its name, and an anonymous type is written out.
func Spelled(p *Program, t *Type) string {
	if p.Language == Python {
		return spellPython(p, t, 0)
	}
	s := speller{p: p, open: map[string]bool{}}
	return s.spell(t)
}

// speller writes the types of a program in Go syntax. open holds the anonymous types that it is currently writing. In an
// invalid program such a type may contain itself, and open then prevents endless recursion.
type speller struct {
	p    *Program
	open map[string]bool
}

func (s *speller) spell(t *Type) string {
	return Spell(t, func(t *Type) string {
		if text := s.hidden(t); text != "" {
			return text
		}
		switch t.Kind {
		case RefKind:
			return "*" + t.Name
		case Time:
			return "time.Time"
		case Duration:
			return "time.Duration"
		case Host: // go:math/big.Int
			return t.Name[strings.LastIndexAny(t.Name, ":/")+1:]
		case NamedKind:
			return s.declared(t.Name)
		}
		return ""
	})
}

func (s *speller) declared(name string) string {
	d := s.p.Type(name)
	if d != nil && d.Local != "" && strings.Contains(name, "@") { // a local type
		return Instance(d.Local, ", ", s.spell)
	}
	if d == nil || !d.Alias || s.open[name] {
		return Instance(name, ", ", s.spell)
	}
	s.open[name] = true
	defer delete(s.open, name)
	var parts []string
	for _, f := range d.Struct {
		parts = append(parts, f.Name+" "+s.spell(f.Type))
	}
	if d.IsStruct() {
		return "struct{" + strings.Join(parts, "; ") + "}"
	}
	for _, m := range d.Iface {
		parts = append(parts, m.Name+strings.TrimPrefix(s.spell(m.Type), "func"))
	}
	return "interface{" + strings.Join(parts, "; ") + "}"
}

// Instance returns the name of a declared type with other texts for its type arguments, which spell returns. For Pair[list int], it
// can return Pair[[]int]. A name without type arguments stays unchanged.
func Instance(name, separator string, spell func(*Type) string) string {
	base, args, ok := strings.Cut(name, "[")
	types, err := parseTypes(strings.TrimSuffix(args, "]"))
	if !ok || err != nil {
		return name
	}
	var list []string
	for _, t := range types {
		list = append(list, spell(t))
	}
	return base + "[" + strings.Join(list, separator) + "]"
}
