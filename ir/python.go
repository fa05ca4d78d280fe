// This file has the terms in which messages describe a program whose source is Python.

package ir

import (
	"fmt"
	"strings"
)

// Python is the value of Program.Language for a program whose source is Python.
const Python = "python"

var pythonNames = map[Kind]string{Bool: "bool", Int: "int", F64: "float", String: "str"}

const maxSpelledDepth = 12

// spellPython returns t as a Python type hint. Python's lists and objects are pointers in the IR,
// and a declared pointer type stands for an optional value. depth is the number of types that
// enclose t. It ends the recursion if a declared type contains itself.
func spellPython(p *Program, t *Type, depth int) string {
	spell := func(t *Type) string { return spellPython(p, t, depth+1) }
	def := p.Type(t.Name)
	switch {
	case t.Kind == PtrKind:
		return spell(t.Elem)
	case t.Kind == ListKind:
		return "list[" + spell(t.Elem) + "]"
	case t.Kind == MapKind && FormOf(p, t.Elem) == MemberForm:
		return "set[" + spell(t.Key) + "]"
	case t.Kind == MapKind:
		return "dict[" + spell(t.Key) + ", " + spell(t.Elem) + "]"
	case pythonNames[t.Kind] != "":
		return pythonNames[t.Kind]
	case t.Kind == RefKind:
		return t.Name
	case t.Kind != NamedKind || def == nil || depth > maxSpelledDepth:
		return t.String()
	case def.Form == EntryForm:
		return spell(def.Struct[2].Type)
	case def.Form == TupleForm:
		var items []string
		for _, f := range def.Struct {
			items = append(items, spell(f.Type))
		}
		return "tuple[" + strings.Join(items, ", ") + "]"
	case t.Name == "py.none":
		return "None"
	case def.Is != nil && def.Is.Kind == PtrKind:
		return spell(def.Is) + " | None"
	}
	return strings.TrimPrefix(t.Name, "py.")
}

// pythonRemovalAdvice says how to declare that the field fd of the type def is renamed or removed.
func pythonRemovalAdvice(p *Program, def *TypeDef, fd *FieldDef) string {
	decorator := "stored"
	if p.Entity(def.Name) != nil {
		decorator = "entity"
	}
	return fmt.Sprintf(`above class %s, write @%s(was={"new_name": %q}) or @%[2]s(drop=[%[3]q])`, def.Name, decorator, key(fd, inResult))
}
