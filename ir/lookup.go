// This file finds declarations by name, and answers questions about types that depend on declarations.

package ir

import (
	"slices"
	"strings"
	"sync/atomic"
)

// An index maps the names of declarations to their positions in the lists of the program. It is a cache: find checks
// every result against the program, and builds a new index if the program has changed.
type index struct {
	types, entities, vars, externs, funcs map[string]int

	stale atomic.Int32 // lookups that it has failed
}

// maxStale is the number of linear searches that cost about as much as a new index.
const maxStale = 64

func (p *Program) makeIndex() *index {
	ix := &index{types: map[string]int{}, entities: map[string]int{}, vars: map[string]int{}, externs: map[string]int{}, funcs: map[string]int{}}
	for i, d := range p.Types {
		ix.types[d.Name] = i
	}
	for i, d := range p.Entities {
		ix.entities[d.Name] = i
	}
	for i, d := range p.Vars {
		ix.vars[d.Name] = i
	}
	for i, d := range p.Externs {
		ix.externs[d.Name] = i
	}
	for i, d := range p.Funcs {
		ix.funcs[d.Name] = i
	}
	return ix
}

// find returns the declaration in list that has the given name, or nil. The function positions returns the part of an
// index that belongs to this list.
func find[D any](p *Program, list []*D, name string, positions func(*index) map[string]int, nameOf func(*D) string) *D {
	ix := p.index.Load()
	if ix != nil {
		if _, declared := positions(ix)[""]; name == "" && !declared { // the name of most types
			return nil
		}
		if i, ok := positions(ix)[name]; ok && i < len(list) && nameOf(list[i]) == name {
			return list[i]
		}
	}
	for _, d := range list {
		if nameOf(d) == name {
			if ix == nil || ix.stale.Add(1) > maxStale {
				p.index.Store(p.makeIndex())
			}
			return d
		}
	}
	return nil
}

// Func returns the function with the given name, or nil. Func and the other lookups may be called concurrently, as long
// as nobody changes the program.
func (p *Program) Func(name string) *Func {
	return find(p, p.Funcs, name, func(ix *index) map[string]int { return ix.funcs }, func(d *Func) string { return d.Name })
}

// Type returns the declared type with the given name, or nil.
func (p *Program) Type(name string) *TypeDef {
	return find(p, p.Types, name, func(ix *index) map[string]int { return ix.types }, func(d *TypeDef) string { return d.Name })
}

// Entity returns the entity type with the given name, or nil.
func (p *Program) Entity(name string) *Entity {
	return find(p, p.Entities, name, func(ix *index) map[string]int { return ix.entities }, func(d *Entity) string { return d.Name })
}

// Var returns the package variable with the given name, or nil.
func (p *Program) Var(name string) *Var {
	return find(p, p.Vars, name, func(ix *index) map[string]int { return ix.vars }, func(d *Var) string { return d.Name })
}

// Extern returns the extern with the given name, or nil.
func (p *Program) Extern(name string) *Extern {
	return find(p, p.Externs, name, func(ix *index) map[string]int { return ix.externs }, func(d *Extern) string { return d.Name })
}

// Block returns the block with the given name, or nil.
func (f *Func) Block(name string) *Block {
	for _, b := range f.Blocks {
		if b.Name == name {
			return b
		}
	}
	return nil
}

// IsStruct reports whether d defines a struct type.
func (d *TypeDef) IsStruct() bool { return d.Is == nil && (len(d.Struct) > 0 || d.Empty == "struct") }

// IsInterface reports whether d defines an interface type.
func (d *TypeDef) IsInterface() bool {
	return d.Is == nil && (len(d.Iface) > 0 || d.Empty == "interface")
}

// Underlying returns the underlying type of t. A [Type] cannot contain the definition of a struct or interface. So for
// these, the result is the declared type that has the definition; use [Fields] and [Sigs] to read it. The result is nil
// if a name is not declared, or is declared in terms of itself.
func Underlying(p *Program, t *Type) *Type {
	for n := 0; t != nil && t.Kind == NamedKind; n++ {
		d := p.Type(t.Name)
		if d == nil || n > len(p.Types) {
			return nil
		}
		if d.IsStruct() || d.IsInterface() {
			return t
		}
		t = d.Is
	}
	return t
}

// Fields returns the fields of t, and whether t is a struct type.
func Fields(p *Program, t *Type) ([]*FieldDef, bool) {
	u := Underlying(p, t)
	if u == nil || u.Kind != NamedKind {
		return nil, false
	}
	d := p.Type(u.Name)
	return d.Struct, d.IsStruct()
}

// FieldOf returns the field of a struct type with the given name, or nil.
func FieldOf(p *Program, t *Type, name string) *FieldDef {
	fields, _ := Fields(p, t)
	return fieldOf(fields, name)
}

var errorSigs = []*Sig{{Name: "Error", Type: &Type{Kind: FuncKind, Results: []*Type{Basic(String)}}}}

// Sigs returns the method set of t, and whether t is an interface type. The types any and error are interface types too.
func Sigs(p *Program, t *Type) ([]*Sig, bool) {
	u := Underlying(p, t)
	switch {
	case u == nil:
		return nil, false
	case u.Kind == Any:
		return nil, true
	case u.Kind == Error:
		return errorSigs, true
	case u.Kind != NamedKind:
		return nil, false
	}
	d := p.Type(u.Name)
	return d.Iface, d.IsInterface()
}

// SigOf returns the type of a method of the interface type t, or nil if t has no such method.
func SigOf(p *Program, t *Type, method string) *Type {
	sigs, _ := Sigs(p, t)
	for _, s := range sigs {
		if s.Name == method {
			return s.Type
		}
	}
	return nil
}

// IsInterface reports whether t is an interface type: any, error or a declared one.
func IsInterface(p *Program, t *Type) bool {
	_, ok := Sigs(p, t)
	return ok
}

// FindType returns the first type for which is returns true, among t and the types that occur in it. These are the types of
// fields and elements, and those behind declared names. If pointers is set, also what lists, maps and pointers lead to
// counts. FindType returns nil if there is no such type.
func FindType(p *Program, t *Type, pointers bool, is func(*Type) bool) *Type {
	declared := map[string]bool{} // types that have been searched, since types may be recursive
	var find func(parts ...*Type) *Type
	find = func(parts ...*Type) *Type {
		for _, t := range parts {
			if t == nil || t.Kind == NamedKind && declared[t.Name] {
				continue
			}
			if is(t) {
				return t
			}
			var inside []*Type
			switch {
			case t.Kind == NamedKind && p.Type(t.Name) != nil:
				d := p.Type(t.Name)
				declared[t.Name] = true
				inside = append(make([]*Type, 0, 1+len(d.Struct)), d.Is)
				for _, f := range d.Struct {
					inside = append(inside, f.Type)
				}
			case t.Kind == ArrayKind || pointers:
				inside = []*Type{t.Key, t.Elem}
			}
			if found := find(inside...); found != nil {
				return found
			}
		}
		return nil
	}
	return find(t)
}

// FuncType returns the type that f has as a func value. The receiver of a method becomes the first parameter. Only the
// receiver of an entity's method is left out.
func FuncType(f *Func) *Type {
	t := &Type{Kind: FuncKind, Variadic: f.Variadic}
	for _, l := range f.Params {
		t.Params = append(t.Params, l.Type)
	}
	for _, l := range f.Results {
		t.Results = append(t.Results, l.Type)
	}
	return t
}

// MethodOf returns the function that implements a method of a concrete type (`T`, `ptr T` or `ref E`), and its type without
// the receiver. Both are nil if there is no such method. For a reference the function is the method of an entity type, so
// calling it is an invocation.
func MethodOf(p *Program, t *Type, name string) (*Func, *Type) {
	if t == nil {
		return nil, nil
	}
	base := t
	if t.Kind == PtrKind {
		base = t.Elem
	}
	d := p.Type(base.Name)
	switch {
	case t.Kind == RefKind:
		if f := boundMethod(p, d, name, true); f != nil {
			return f, FuncType(f)
		}
		f := p.Func(t.Name + "." + name)
		if f != nil && f.Entity == t.Name && f.Self != "" && (d == nil || !slices.ContainsFunc(d.Methods, func(m *Method) bool { return m.Func == f.Name })) {
			return f, FuncType(f)
		}
		return nil, nil
	case base.Kind != NamedKind:
		return nil, nil
	}
	f := boundMethod(p, d, name, t.Kind == PtrKind)
	if f == nil || len(f.Params) == 0 || p.Entity(base.Name) != nil { // last, since a lookup that fails is a linear search
		return nil, nil
	}
	ft := FuncType(f)
	ft.Params = ft.Params[1:]
	return f, ft
}

// boundMethod returns the function that implements a method of the declared type d, or nil if there is no such method. It
// finds methods with a pointer receiver only if pointer is set.
func boundMethod(p *Program, d *TypeDef, name string, pointer bool) *Func {
	if d == nil {
		return nil
	}
	for _, m := range d.Methods {
		if m.Name == name && (pointer || !m.Pointer) {
			return p.Func(m.Func)
		}
	}
	return nil
}

// Implements reports whether t has all methods of the interface type iface. It always returns true if t is a time, a
// duration or another concrete type of the host library. The program does not contain their methods, and the frontend has
// checked them.
func Implements(p *Program, t, iface *Type) bool {
	want, ok := Sigs(p, iface)
	if !ok || t == nil {
		return false
	}
	if have, ok := Sigs(p, t); ok {
		return hasSigs(have, want)
	}
	if len(want) == 0 || isHost(p, t) {
		return true
	}
	for _, s := range want {
		f, ft := MethodOf(p, t, s.Name)
		if f == nil || !ft.Equal(s.Type) {
			return false
		}
	}
	return true
}

// ConcreteTypes returns the types of the program that can have methods and are no interfaces: for each entity type the
// reference to it, and for each other declared type this type and the pointer to it.
func ConcreteTypes(p *Program) []*Type {
	var list []*Type
	for _, e := range p.Entities {
		list = append(list, RefType(e.Name))
	}
	for _, d := range p.Types {
		if !d.IsInterface() && (!d.Alias || len(d.Methods) > 0) && p.Entity(d.Name) == nil {
			list = append(list, NamedType(d.Name), PtrType(NamedType(d.Name)))
		}
	}
	return list
}

// hasSigs reports whether the first method set contains all methods of the second one.
func hasSigs(have, want []*Sig) bool {
	for _, w := range want {
		if !slices.ContainsFunc(have, func(h *Sig) bool { return h.Name == w.Name && h.Type.Equal(w.Type) }) {
			return false
		}
	}
	return true
}

// IsHostName reports whether a name belongs to the library of a host, as go:io.EOF does.
func IsHostName(name string) bool {
	host, _, found := strings.Cut(name, ":")
	return found && host != "" && !strings.ContainsFunc(host, func(r rune) bool { return r < 'a' || r > 'z' })
}

// isHost reports whether the methods of t are defined by the host library.
func isHost(p *Program, t *Type) bool {
	if t.Kind == PtrKind {
		t = t.Elem
	}
	return t.Kind == Host || t.Kind == Time || t.Kind == Duration
}

// Labels returns pointers to the fields Back and Shared of a step. They are nil if it has none.
func Labels(s Step) (back *bool, shared *[]string) {
	switch s := s.(type) {
	case *Call:
		return &s.Back, &s.Shared
	case *CallInterface:
		return &s.Back, &s.Shared
	case *CallFunc:
		return &s.Back, &s.Shared
	}
	return nil, nil
}
