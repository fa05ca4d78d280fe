// This file finds the dynamic types of a program: the concrete types that its interface values may hold.

package ir

import (
	"maps"
	"slices"
	"strings"
)

// DynamicTypes returns the concrete types that interface values of p may hold, sorted by their text. The program can encode and decode values of
// these types in interfaces. They are the types that it converts to an interface or names in a type assertion, all types with methods,
// and all references. If clients can send interface values as arguments, they may choose any declared type, so all of these are included, too.
func DynamicTypes(p *Program) []*Type {
	set, open := newTypeSet(p), takesInterfaces(p)
	for _, f := range p.Funcs {
		set.addUsed(f)
	}
	for _, d := range p.Types {
		if d.IsInterface() || d.Alias || p.Entity(d.Name) != nil || len(d.Methods) == 0 && !open {
			continue
		}
		set.add(NamedType(d.Name))
		if u := Underlying(p, NamedType(d.Name)); u != nil && u.Kind != PtrKind {
			set.add(PtrType(NamedType(d.Name)))
		}
	}
	for _, e := range p.Entities {
		set.add(RefType(e.Name))
	}
	return set.sorted()
}

// storableTypes returns those of the dynamic types whose values p may put into an interface that is stored.
func storableTypes(p *Program) []*Type {
	set := newTypeSet(p)
	for _, f := range p.Funcs {
		if set.addBoxed(f, lentBoxes(p, f)); f.Kept != nil && strings.HasPrefix(f.Name, "sfc.timer_") && len(f.Params) > 0 { // an earlier version has stored it
			set.add(f.Params[0].Type)
		}
	}
	if takesInterfaces(p) {
		for _, t := range DynamicTypes(p) {
			if !strings.Contains(t.String(), "@") { // clients do not name local types, or those without names
				set.add(t)
			}
		}
	}
	return set.sorted()
}

// takesInterfaces reports whether the arguments of a request may contain interface values.
func takesInterfaces(p *Program) bool {
	holds := func(l *Local) bool {
		return FindType(p, l.Type, true, func(t *Type) bool { return IsInterface(p, t) }) != nil
	}
	return slices.ContainsFunc(p.Funcs, func(f *Func) bool { return f.Exported && slices.ContainsFunc(f.Params, holds) })
}

// lentBoxes returns the conversions to interfaces in f whose only use is as an argument of a library function that neither keeps nor returns it,
// as in json.Marshal(x) and fmt.Sprint(x, y).
func lentBoxes(p *Program, f *Func) map[*Box]bool {
	scope, uses, lists := NewScope(p, f), map[string]int{}, map[string][]Expr{}
	for step := range f.Steps() {
		for _, name := range scope.Uses(step) {
			uses[name]++
		}
		if l, ok := step.(*List); ok && scope.Local(l.Into) != nil && scope.Local(l.Into).Temp {
			lists[l.Into] = l.Elems
		}
	}
	lent := map[*Box]bool{}
	for step := range f.Steps() {
		call, ok := step.(*CallExtern)
		if !ok || p.Extern(call.Extern) == nil || p.Extern(call.Extern).Link != "" {
			continue
		}
		effects, err := ParseEffects(p.Extern(call.Extern).Effects, len(call.Args))
		for i, arg := range call.Args {
			if err != nil || slices.ContainsFunc(effects, func(e Effect) bool { return e.Arg == i && strings.IndexByte("kre", e.Kind) >= 0 }) {
				continue
			}
			values := []Expr{arg}
			if n, ok := arg.(*Name); ok && uses[n.Name] == 1 && p.Extern(call.Extern).Variadic && len(effects) == 0 {
				values = lists[n.Name]
			}
			for _, v := range values {
				if b, ok := v.(*Box); ok {
					lent[b] = true
				}
			}
		}
	}
	return lent
}

// A typeSet collects concrete types of a program.
type typeSet struct {
	p      *Program
	byText map[string]*Type
}

// newTypeSet returns a set with the types that the library puts into interfaces of p: those that package json decodes into a value of type any.
func newTypeSet(p *Program) typeSet {
	set := typeSet{p, map[string]*Type{}}
	if slices.ContainsFunc(p.Externs, func(x *Extern) bool { return x.Link != "" || strings.HasPrefix(x.Name, "go:encoding/json.") }) {
		set.add(ListType(Basic(Any)))
		set.add(MapType(Basic(String), Basic(Any)))
	}
	return set
}

// add adds t, unless it is no concrete type.
func (s typeSet) add(t *Type) {
	if u := Underlying(s.p, t); u != nil && u.Kind != PanicKind && !IsInterface(s.p, t) {
		s.byText[t.String()] = t
	}
}

// addBoxed adds the types that f converts to interfaces, except at the given conversions.
func (s typeSet) addBoxed(f *Func, except map[*Box]bool) {
	scope := NewScope(s.p, f)
	WalkExprs(f, func(x Expr) {
		if b, ok := x.(*Box); ok && !except[b] {
			if t, err := scope.TypeOf(b.X); err == nil {
				s.add(t)
			}
		}
	})
}

// addUsed adds the types that f converts to interfaces or names in type assertions.
func (s typeSet) addUsed(f *Func) {
	s.addBoxed(f, nil)
	for step := range f.Steps() {
		if a, ok := step.(*Assert); ok {
			s.add(a.Type)
		}
	}
}

func (s typeSet) sorted() []*Type {
	var list []*Type
	for _, text := range slices.Sorted(maps.Keys(s.byText)) {
		list = append(list, s.byText[text])
	}
	return list
}

// BuiltIn reports whether every program can encode and decode values of type t in interfaces, even if t is none of its dynamic types. This is so
// for basic types, times, durations and some types of the standard library.
func BuiltIn(t *Type) bool {
	host := t
	if t.Kind == PtrKind {
		host = t.Elem
	}
	if host.Kind == Host {
		switch host.Name {
		case "go:time.Location", "go:encoding/binary.bigEndian", "go:encoding/binary.littleEndian",
			"go:unicode.RangeTable", "go:hash/crc32.Table", "go:log/slog.Attr", "go:log/slog.Value", "go:math/rand/v2.PCG", "go:math/rand/v2.ChaCha8":
			return true
		}
		return false
	}
	return t.Kind >= Bool && t.Kind <= String || t.Kind == Time || t.Kind == Duration
}
