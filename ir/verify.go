// This file contains the verifier and its rules for declarations. The rules for functions, instructions and
// expressions are in the other files whose names begin with verify.

package ir

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Verify checks that a program is valid, so that backends can rely on it. It does not trust the frontend. It checks
// names, types, control flow, definite assignment, the rules for receivers, cells, panic slots, keys and states, and
// the derived facts that the program contains.
//
// Errors are of type [Problems]. They are in the order of the program, and limited in number. If the program was read
// from a file, they have positions in it.
func Verify(p *Program) error {
	v := &verifier{p: p}
	v.program()
	for _, d := range p.Types {
		v.typeDef(d)
	}
	for _, e := range p.Entities {
		v.entity(e)
	}
	for _, d := range p.Vars {
		v.in(d, func() { v.name(d.Name); v.valueType(d.Type) })
	}
	for _, t := range p.Capacities {
		v.valueType(t)
	}
	for _, x := range p.Externs {
		v.extern(x)
	}
	for _, f := range p.Funcs {
		v.in(f, func() { v.function(f) })
	}
	if len(v.errs) == 0 {
		v.facts()
	}
	if len(v.errs) > 0 {
		return v.errs
	}
	return nil
}

// A verifier walks over a program and collects problems.
type verifier struct {
	p     *Program
	where place
	at    any // innermost enclosing part of the program that may have a position
	errs  Problems

	s     *Scope         // of the current function
	types map[Expr]*Type // types of its expressions that have been checked
	depth int            // of the current expression
}

func (v *verifier) fail(format string, args ...any) {
	if len(v.errs) >= maxErrors {
		return
	}
	e := &Problem{Where: v.where.String(), Message: fmt.Sprintf(format, args...)}
	if pos, ok := v.p.positions[v.at]; ok {
		e.File, e.Line, e.Col = v.p.source, pos.line, pos.col
	}
	v.errs = append(v.errs, e)
}

// in executes the function check for x, which is a declaration or a block. Problems that check reports get the position
// of x.
func (v *verifier) in(x any, check func()) {
	old := v.at
	back := v.where.enter(x)
	if _, ok := v.p.positions[x]; ok {
		v.at = x
	}
	check()
	back()
	v.at = old
}

func (v *verifier) program() {
	if v.p.IR != Version {
		v.fail("format %q is not %s", v.p.IR, Version)
	}
	if v.p.ID == "" {
		v.fail("the program has no id")
	} else {
		v.name(v.p.ID)
	}
	if !isIdentifier(v.p.Name) {
		v.fail("the program's name %q is no identifier", v.p.Name)
	}
	if v.p.Version < 1 {
		v.fail("version %d: versions begin with 1", v.p.Version)
	}
	unique(v, "type", v.p.Types, func(d *TypeDef) string { return d.Name })
	unique(v, "entity type", v.p.Entities, func(d *Entity) string { return d.Name })
	unique(v, "variable", v.p.Vars, func(d *Var) string { return d.Name })
	unique(v, "extern", v.p.Externs, func(d *Extern) string { return d.Name })
	unique(v, "function", v.p.Funcs, func(d *Func) string { return d.Name })
	v.ranks()
	v.roots()
	v.topics()
	for _, symbol := range v.p.Anchors {
		if !anchorSymbol.MatchString(symbol) {
			v.fail("anchors: %q must be the symbol of a function, such as example.com/shop.Buy", symbol)
		}
	}
	for _, name := range v.p.Webhooks {
		if f := v.p.Func(name); f == nil || !f.Exported || f.Entity != "" {
			v.fail("webhooks: %q must be an exported function or constructor", name)
		}
	}
	if v.p.Init != "" {
		f := v.p.Func(v.p.Init)
		switch {
		case f == nil:
			v.fail("init function %q is not declared", v.p.Init)
		case len(f.Params)+len(f.Results)+len(f.Captures) > 0 || f.Entity != "" || f.Exported:
			v.fail("init function %q must be a plain function without parameters and results, and not exported", v.p.Init)
		}
	}
}

// unique checks that all declarations in a list have different names.
func unique[D any](v *verifier, what string, list []*D, name func(*D) string) {
	seen := map[string]bool{}
	for _, d := range list {
		if seen[name(d)] {
			v.in(d, func() { v.fail("%s %q is declared twice", what, name(d)) })
		}
		seen[name(d)] = true
	}
}

// ranks checks that the ranks are either all absent (0) or all different.
func (v *verifier) ranks() {
	byRank := map[int]string{}
	some := false
	for _, e := range v.p.Entities {
		some = some || e.Rank != 0
	}
	for _, e := range v.p.Entities {
		v.in(e, func() {
			if other, ok := byRank[e.Rank]; ok && some {
				v.fail("rank %d is the rank of %q too", e.Rank, other)
			}
			if e.Rank < 0 {
				v.fail("rank %d is negative", e.Rank)
			}
		})
		byRank[e.Rank] = e.Name
	}
}

func isIdentifier(s string) bool {
	for i, r := range s {
		if r != '_' && !unicode.IsLetter(r) && (i == 0 || !unicode.IsDigit(r)) {
			return false
		}
	}
	return s != ""
}

// name checks that a name is not empty, and that all its characters are printable.
func (v *verifier) name(s string) {
	if s == "" {
		v.fail("a name is empty")
		return
	}
	if !utf8.ValidString(s) || strings.ContainsFunc(s, func(r rune) bool { return !unicode.IsPrint(r) }) {
		v.fail("name %q is not printable", s)
	}
}

// use says where a type is used. Some types are allowed only for the variables of functions.
type use uint8

const (
	inValue use = iota // fields, elements, package variables, results: may be stored
	inLocal            // variables of functions: may also be a panic slot or a pointer to a draft
)

// valueType checks the type of a field, an element, a package variable or a result. It returns false if it has reported a
// problem.
func (v *verifier) valueType(t *Type) bool { return v.typ(t, inValue, 0) }

// typ checks that a type is well formed, and that its names are declared. An entity type may be used only through a
// reference or, in a variable of a function, as a draft. typ returns false if it has reported a problem.
func (v *verifier) typ(t *Type, u use, depth int) bool {
	switch {
	case t == nil || t.Kind == Invalid:
		v.fail("a type is missing")
		return false
	case depth > maxTypeDepth:
		v.fail("a type is nested deeper than %d", maxTypeDepth)
		return false
	}
	switch t.Kind {
	case ListKind:
		return v.typ(t.Elem, inValue, depth+1)
	case ArrayKind:
		return v.typ(t.Elem, inValue, depth+1)
	case MapKind:
		ok := v.typ(t.Key, inValue, depth+1) && v.typ(t.Elem, inValue, depth+1)
		if ok && !v.comparable(t.Key) {
			v.fail("map key of type %s: its values cannot be compared", t.Key)
			return false
		}
		return ok
	case PtrKind:
		if u == inLocal && t.Elem != nil && t.Elem.Kind == NamedKind && v.p.Entity(t.Elem.Name) != nil {
			return v.p.Type(t.Elem.Name) != nil
		}
		return v.typ(t.Elem, inValue, depth+1)
	case RefKind:
		if v.p.Entity(t.Name) == nil {
			v.fail("entity type %q is not declared", t.Name)
			return false
		}
	case FuncKind:
		ok := true
		for _, e := range append(slices.Clone(t.Params), t.Results...) {
			ok = v.typ(e, inValue, depth+1) && ok
		}
		if t.Variadic && (len(t.Params) == 0 || t.Params[len(t.Params)-1].Kind != ListKind) {
			v.fail("a variadic function's last parameter is a list")
			ok = false
		}
		return ok
	case PanicKind:
		if u != inLocal || depth > 0 {
			v.fail("a panic slot is a local: nothing else is of type panic")
			return false
		}
	case Host:
		if !IsHostName(t.Name) {
			v.fail("host type %q does not begin with its host: go:strings.Builder", t.Name)
			return false
		}
	case NamedKind:
		switch {
		case v.p.Type(t.Name) == nil:
			v.fail("type %q is not declared", t.Name)
			return false
		case v.p.Entity(t.Name) != nil:
			v.fail("entity type %q stands as a value: write ref %s", t.Name, t.Name)
			return false
		}
	}
	return true
}

// comparable reports whether values of type t can be compared. This includes interface types, although comparing their
// values may panic.
func (v *verifier) comparable(t *Type) bool {
	return FindType(v.p, t, false, func(t *Type) bool {
		u := Underlying(v.p, t)
		return u == nil || slices.Contains([]Kind{ListKind, MapKind, FuncKind, PanicKind}, u.Kind)
	}) == nil
}

func (v *verifier) typeDef(d *TypeDef) {
	v.in(d, func() {
		if t, err := ParseType(d.Name); err != nil || t.Kind != NamedKind || t.Name != d.Name {
			v.fail("%q cannot be the name of a type: it is a word of the type syntax, or no name", d.Name)
		}
		v.definition(d)
		v.structFields(d)
		v.form(d)
		v.absentValues(d)
		v.methods(d)
		v.interfaceSigs(d)
	})
}

// definition checks that a type has exactly one definition: another type, a struct or an interface. It also checks that
// values of the type do not contain values of the same type.
func (v *verifier) definition(d *TypeDef) {
	n := 0
	for _, is := range []bool{d.Is != nil, len(d.Struct) > 0, len(d.Iface) > 0, d.Empty != ""} {
		if is {
			n++
		}
	}
	switch {
	case n != 1:
		v.fail("a type is one of is, struct, interface, or empty")
	case d.Empty != "" && d.Empty != "struct" && d.Empty != "interface":
		v.fail("empty is \"struct\" or \"interface\", not %q", d.Empty)
	case d.Is != nil && d.Alias:
		v.fail("an alias is of a struct or an interface: write the type itself")
	case d.Is != nil && v.typ(d.Is, inValue, 0):
		if Underlying(v.p, NamedType(d.Name)) == nil {
			v.fail("type %q is declared by way of itself", d.Name)
		} else if v.holdsItself(d) {
			v.fail("type %q holds itself by value", d.Name)
		}
	case v.holdsItself(d):
		v.fail("struct %q holds itself by value", d.Name)
	}
}

// holdsItself reports whether a value of a type would contain another value of the same type.
func (v *verifier) holdsItself(d *TypeDef) bool {
	holds := func(t *Type) bool {
		return FindType(v.p, t, false, func(t *Type) bool { return t.Kind == NamedKind && t.Name == d.Name }) != nil
	}
	return holds(d.Is) || slices.ContainsFunc(d.Struct, func(f *FieldDef) bool { return holds(f.Type) })
}

func (v *verifier) structFields(d *TypeDef) {
	seen := map[string]bool{"_": false}
	for _, f := range d.Struct {
		v.in(f, func() {
			v.name(f.Name)
			if seen[f.Name] {
				v.fail("field %q is declared twice", f.Name)
			}
			v.valueType(f.Type)
		})
		seen[f.Name] = f.Name != "_"
	}
	for _, name := range d.Drop {
		v.name(name)
		if !d.IsStruct() || seen[name] {
			v.fail("drop names %q, which is no earlier field of a struct", name)
		}
	}
}

// methods checks that every method of a concrete type names a function with a receiver of that type.
func (v *verifier) methods(d *TypeDef) {
	if len(d.Methods) > 0 && d.IsInterface() {
		v.fail("an interface has no methods of its own: list them under interface")
	}
	for _, m := range d.Methods {
		v.in(m, func() {
			f := v.p.Func(m.Func)
			recv := NamedType(d.Name)
			if m.Pointer {
				recv = PtrType(recv)
			}
			switch {
			case f == nil:
				v.fail("method %q: function %q is not declared", m.Name, m.Func)
			case !v.hasBody(f):
			case v.p.Entity(d.Name) != nil:
				if f.Entity != d.Name || f.Self == "" {
					v.fail("method %q: function %q is no method of entity type %q", m.Name, m.Func, d.Name)
				}
			case f.Self != "" || len(f.Captures) > 0 || len(f.Params) == 0 || !f.Params[0].Type.Equal(recv):
				v.fail("method %q: the first parameter of function %q is not the receiver, of type %s", m.Name, m.Func, recv)
			}
		})
	}
	unique(v, "method", d.Methods, func(m *Method) string { return m.Name })
}

func (v *verifier) interfaceSigs(d *TypeDef) {
	for i, s := range d.Iface {
		v.in(s, func() {
			v.name(s.Name)
			if v.valueType(s.Type) && s.Type.Kind != FuncKind {
				v.fail("method %q is of type %s, not a func type", s.Name, s.Type)
			}
			if i > 0 && d.Iface[i-1].Name >= s.Name {
				v.fail("method %q: the methods of an interface are sorted by name, each once", s.Name)
			}
		})
	}
}

func (v *verifier) extern(x *Extern) {
	v.in(x, func() {
		if x.Twin != "" && x.Replacement == "" {
			v.fail("the field Twin is only for reading: set Replacement")
		}
		if !IsHostName(x.Name) {
			v.fail("an extern's name begins with its host: go:strings.Fields")
		}
		for _, t := range append(slices.Clone(x.Params), x.Results...) {
			v.valueType(t)
		}
		if x.Link != "" && (x.Method || x.Variadic || x.Calls || x.Debug || x.Replacement != "") {
			v.fail("an extern with a link has none of method, variadic, calls, debug and twin")
		}
		if x.Method && len(x.Params) == 0 {
			v.fail("a method's first parameter is its receiver")
		}
		if n := len(x.Params); x.Variadic && (n == 0 || x.Params[n-1] == nil || x.Params[n-1].Kind != ListKind) {
			v.fail("a variadic extern's last parameter is a list")
		}
		if _, err := ParseEffects(x.Effects, len(x.Params)); err != nil {
			v.fail("%v", err)
		}
	})
}

// entity checks an entity type, its state and its key function.
func (v *verifier) entity(e *Entity) {
	v.in(e, func() {
		if !isIdentifier(e.Name) {
			v.fail("an entity type's name is an identifier")
		}
		d := v.p.Type(e.Name)
		if d == nil || !d.IsStruct() || d.Alias {
			v.fail("entity type %q needs a struct type of its name", e.Name)
			return
		}
		for _, f := range d.Struct {
			if bad := v.notState(f.Type); bad != nil {
				v.fail("field %q: a value of type %s cannot be in state", f.Name, bad)
			}
		}
		v.key(e)
		v.migrations(e)
	})
}

// notState returns a type that occurs in t and whose values cannot be stored in a state or sent to another entity, such
// as a func type. It returns nil if there is none. It does not look into interfaces, whose values can only be checked
// when the program runs.
func (v *verifier) notState(t *Type) *Type {
	return FindType(v.p, t, true, func(t *Type) bool { return t.Kind == FuncKind || t.Kind == PanicKind })
}

// facts checks the rules that depend on the results of [Analyze], for example that key functions only read. It also
// compares these results with the derived facts that the program contains.
func (v *verifier) facts() {
	x := Analyze(v.p)
	if v.p.Init != "" && x.Func(v.p.Init).Suspends {
		v.fail("init function %q reaches another entity", v.p.Init)
	}
	for _, e := range v.p.Entities {
		v.in(e, func() {
			if k := x.Func(e.Key); k.Suspends || k.Effects == Writes {
				v.fail("key function %q must only read the entity's own state", e.Key)
			}
			if m := v.p.Func(MigratorOf(e)); e.Migrations != "" {
				if impure, _ := x.Impure(v.p, m); impure != nil || x.Func(m.Name).Suspends {
					v.fail("migrations must only compute with the stored state")
				}
			}
		})
	}
	if len(v.p.Edges) > 0 && !sameEdges(v.p.Edges, x.Edges) {
		v.fail("the dataflow edges are not those of the functions")
	}
	v.keysKept(x)
	v.assignedVars(x)
	v.callBacks(x)
	for _, f := range v.p.Funcs {
		v.in(f, func() { v.funcFacts(f, x.Func(f.Name)) })
	}
}

func sameEdges(a, b []*Edge) bool {
	set := func(list []*Edge) map[Edge]bool {
		m := map[Edge]bool{}
		for _, e := range list {
			m[*e] = true
		}
		return m
	}
	return slices.EqualFunc(a, b, func(x, y *Edge) bool { return *x == *y }) || maps.Equal(set(a), set(b))
}

// funcFacts compares the derived facts that f contains with the results of [Analyze], which are in the parameter facts. f
// need not contain all facts. It may also state stronger effects than the results, because an earlier version of Analyze
// may have been less precise.
func (v *verifier) funcFacts(f *Func, facts *FuncFacts) {
	if f.Suspends && !facts.Suspends {
		v.fail("stated to suspend, but it cannot reach another entity")
	}
	if f.Recursive && !facts.Recursive {
		v.fail("stated to be recursive, but it is not")
	}
	switch {
	case f.Effects != "" && f.Effects != Reads && f.Effects != Writes:
		v.fail("effects %q: want %q or %q", f.Effects, Reads, Writes)
	case f.Effects == Reads && facts.Effects == Writes:
		v.fail("stated to only read, but it may write")
	}
	for _, b := range f.Blocks {
		if want := facts.Live[b.Name]; len(b.Live) > 0 && !sameNames(b.Live, want) {
			v.in(b, func() { v.fail("live is [%s], not [%s]", strings.Join(want, ", "), strings.Join(b.Live, ", ")) })
		}
	}
}

func sameNames(a, b []string) bool {
	return slices.Equal(slices.Sorted(slices.Values(a)), slices.Sorted(slices.Values(b)))
}

// assignedVars checks that requests do not assign package variables.
func (v *verifier) assignedVars(x *Facts) {
	late := x.LateAssignments(v.p)
	for _, f := range v.p.Funcs {
		v.eachStep(f, func(step Step) {
			if set, ok := step.(*Set); ok && late[set] != "" {
				v.fail("variable %q is assigned outside initialisation", late[set])
			}
		})
	}
}

// callBacks checks that functions that are passed to the host library do not suspend, because the library cannot be
// suspended while it calls them.
func (v *verifier) callBacks(x *Facts) {
	for _, f := range v.p.Funcs {
		values := x.FuncValues(x.graph.scopes[f.Name])
		v.eachStep(f, func(step Step) {
			if c, ok := step.(*CallExtern); ok {
				for _, g := range values.Leaving(c) {
					v.fail("function %q reaches another entity: %s cannot call it back", g.Name, c.Extern)
				}
			}
		})
	}
}

// rootOf removes all field selections and indexes from the end of a place: for a.b[i].c it returns a.
func rootOf(place Expr) Expr {
	for {
		switch x := place.(type) {
		case *Field:
			place = x.X
		case *Index:
			place = x.X
		default:
			return place
		}
	}
}

// anchorSymbol matches an element of Program.Anchors.
var anchorSymbol = regexp.MustCompile(`^[\pL\pN_./%~+(*)-]+\.[\pL\pN_]+$`)
