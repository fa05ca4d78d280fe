// This file finds what clients can reach: the functions and methods that they can request, the types whose values they
// send and receive, and the types that they can name where a parameter contains an interface.

package source

import (
	"fmt"
	"go/token"
	"go/types"
	"reflect"
	"slices"

	"golang.org/x/tools/go/types/typeutil"

	"github.com/stateful-entities/sfc/frontend/internal/pure"
	"github.com/stateful-entities/sfc/frontend/library"
	"github.com/stateful-entities/sfc/internal/base/jsontag"
)

// A Surface describes what clients can reach in a program.
type Surface struct {
	*Program
	Requests    []request     // what clients can request
	Omitted     []Omission    // what they cannot request, although it is exported
	Values      []clientValue // types whose values they send or receive
	ClientNamed []clientNamed // types that they can name in a request

	seen typeutil.Map // from visited types to whether clients send values of them
}

// An Omission is an exported function or method that clients cannot request.
type Omission struct {
	Name string // such as "Transfer" or "User.Each"
	Why  string // completes a sentence that begins with "it": "is generic"
}

// A request is an exported function of the program's package or of a public one, or an exported method of an entity type.
type request struct {
	Fn     *types.Func
	name   string
	Entity *Entity // nil for a function
}

// A clientValue is a type of the program whose values are written or read as JSON. Its methods may define the JSON
// form.
type clientValue struct {
	Type *types.Named
	At   *types.Var // a parameter, result or field of this type
	zero bool       // At is a field with the option omitzero; only the method IsZero counts
}

// A clientNamed is a type whose values clients can send where a parameter has or contains an interface type. The JSON then
// names the type, as in {"$type": "Circle", …}. If only the pointer *T implements the interface, Type is *T. For an entity
// type T, it is always *T.
type clientNamed struct {
	Type types.Type
	At   *types.Var // the parameter, or a field in it
	By   request    // the request with this parameter
}

// FindSurface finds what clients can reach in a program.
func FindSurface(l *Program) *Surface {
	s := &Surface{Program: l}
	s.findRequests()
	for _, r := range s.Requests {
		for v := range r.Fn.Signature().Params().Variables() {
			s.visit(v.Type(), v, &r)
		}
	}
	for _, r := range s.Requests {
		for v := range r.Fn.Signature().Results().Variables() {
			s.visit(v.Type(), v, nil)
		}
	}
	for _, e := range s.SortedEntities() {
		if t, ok := e.Obj.Type().Underlying().(*types.Struct); ok {
			s.fields(t, nil)
		}
	}
	return s
}

// findFunctions finds the functions that clients can request in a public package.
func (s *Surface) findFunctions(p *types.Package) {
	for _, name := range p.Scope().Names() {
		f, ok := p.Scope().Lookup(name).(*types.Func)
		if p != s.Main.Types {
			name = p.Name() + "." + name
		}
		switch {
		case !ok || !f.Exported() || pure.MethodOf(f) != "" || !s.requestable(name, f.Signature()):
		case s.IsPure(f):
			s.omit(name, "is a pure function")
		case s.Policy(f) != nil:
			s.omit(name, "is an outside function")
		case s.isInternal(f):
			s.omit(name, "is internal")
		case s.returnsInternal(f):
			s.omit(name, "returns an internal entity")
		default:
			s.Requests = append(s.Requests, request{Fn: f, name: name})
		}
	}
}

func (s *Surface) findRequests() {
	s.findFunctions(s.Main.Types)
	for _, p := range s.Imported() {
		switch {
		case p == s.Main:
		case slices.Contains(s.Public, p.PkgPath):
			s.findFunctions(p.Types)
		default:
			s.omitUnlisted(p.Types)
		}
	}
	for _, e := range s.SortedEntities() {
		set := types.NewMethodSet(types.NewPointer(e.Obj.Type()))
		for i := range set.Len() {
			m := set.At(i).Obj().(*types.Func)
			name := e.Name + "." + m.Name()
			switch {
			case !m.Exported() || !s.requestable(name, m.Signature()):
			case e.Internal || s.isInternal(m):
				s.omit(name, "is internal")
			case s.ThroughReference(e.Obj.Type(), set.At(i).Index()):
				s.omit(name, "belongs to another entity or an interface that is embedded")
			case s.Package[m.Pkg()] == nil && !library.Lookup(library.NameOf(m)).Allowed:
				s.omit(name, "belongs to a library type that is embedded, and is not allowed in requests")
			default:
				s.Requests = append(s.Requests, request{Fn: m, name: name, Entity: e})
			}
		}
	}
}

// omitUnlisted records the exported functions of a package that is not public, if they have //sfc:process, or return an entity as constructors do.
func (s *Surface) omitUnlisted(p *types.Package) {
	for _, name := range p.Scope().Names() {
		f, ok := p.Scope().Lookup(name).(*types.Func)
		if !ok || !f.Exported() || s.returnsInternal(f) {
			continue
		}
		if results := f.Signature().Results(); s.IsProcess(f) || results.Len() > 0 && s.RefTo(results.At(0).Type()) != nil {
			s.omit(p.Name()+"."+name, fmt.Sprintf("is not in package %s: list its package under public in sfc.yaml", s.Main.Types.Name()))
		}
	}
}

// isInternal reports whether the directive //sfc:internal hides a function or method from clients.
func (s *Surface) isInternal(fn *types.Func) bool {
	f := s.Funcs[fn.Origin()]
	if f == nil { // of the standard library
		return false
	}
	_, internal := Directive("internal", f.Decl.Doc)
	return internal
}

// IsProcess reports whether a function or method has the directive //sfc:process.
func (l *Program) IsProcess(fn *types.Func) (has bool) {
	if f := l.Funcs[fn.Origin()]; f != nil {
		_, has = Directive("process", f.Decl.Doc)
	}
	return has
}

// returnsInternal reports whether a function returns a reference to an internal entity, as its constructors do.
func (s *Surface) returnsInternal(fn *types.Func) bool {
	for v := range fn.Signature().Results().Variables() {
		if e := s.RefTo(v.Type()); e != nil && e.Internal {
			return true
		}
	}
	return false
}

func (s *Surface) omit(name, why string) { s.Omitted = append(s.Omitted, Omission{name, why}) }

// requestable reports whether a function with this signature can be called with JSON. If not, it records the omission.
func (s *Surface) requestable(name string, sig *types.Signature) bool {
	if sig.TypeParams().Len() > 0 {
		s.omit(name, "is generic")
		return false
	}
	return s.sayable(name, "parameter", sig.Params()) && s.sayable(name, "result", sig.Results())
}

// sayable reports whether all parameters or results in a list have a JSON form. If not, it records the omission.
func (s *Surface) sayable(name, what string, list *types.Tuple) bool {
	for i, v := range slices.Collect(list.Variables()) {
		if s.hasNoJSON(v.Type()) || StandIn(v.Type()) == "Context" && (i > 0 || what == "result") {
			s.omit(name, fmt.Sprintf("has a %s of type %s, which has no JSON form", what, types.TypeString(v.Type(), types.RelativeTo(s.Main.Types))))
			return false
		}
	}
	return true
}

// hasNoJSON reports whether a part of a type has no JSON form.
func (s *Surface) hasNoJSON(t types.Type) bool {
	return FindPart(t, func(t types.Type) (found, inside bool) {
		if kind := StandIn(t); kind != "" && kind != "Context" && kind != "Mutex" {
			return true, false
		}
		if n, ok := t.(*types.Named); ok && (s.EntityOf(n) != nil || s.Package[n.Obj().Pkg()] == nil) {
			return false, false
		}
		return IsCode(t), true
	}) != nil
}

// visit records a type whose values clients see, and the types inside of it. by is the request in which clients send
// the values, nil if they only receive them. at is the parameter, result or field of that type.
func (s *Surface) visit(t types.Type, at *types.Var, by *request) {
	t = types.Unalias(t)
	if given, again := s.seen.At(t).(bool); again && (given || by == nil) {
		return
	}
	s.seen.Set(t, by != nil)
	if n, ok := t.(*types.Named); ok {
		switch {
		case s.EntityOf(n) != nil || s.Package[n.Obj().Pkg()] == nil && !types.IsInterface(n) && !s.isPlainStruct(n.Obj()):
			return
		case !types.IsInterface(n):
			s.show(n, at, false)
		}
	}
	switch u := t.Underlying().(type) {
	case *types.Interface:
		if by != nil {
			s.bring(u, at, by)
		}
	case *types.Struct:
		s.fields(u, by)
	default:
		EachPart(t, func(part types.Type) { s.visit(part, at, by) })
	}
}

func (s *Surface) fields(t *types.Struct, by *request) {
	for i := range t.NumFields() {
		f := t.Field(i)
		s.visit(f.Type(), f, by)
		n, ok := Deref(f.Type()).(*types.Named)
		if ok && jsontag.Of(reflect.StructTag(t.Tag(i))).Has("omitzero") && s.EntityOf(n) == nil && s.Package[n.Obj().Pkg()] != nil {
			s.show(n, f, true)
		}
	}
}

func (s *Surface) show(t *types.Named, at *types.Var, zero bool) {
	s.Values = append(s.Values, clientValue{t, at, zero})
}

// bring records the types that clients can send for a parameter that contains the interface type face. These are the types
// of the program that implement face, but not those of the standard library. If face has no methods, bring records nothing: such an interface accepts the types
// that the program itself converts to interfaces. at and by are as for visit.
func (s *Surface) bring(face *types.Interface, at *types.Var, by *request) {
	if face.NumMethods() == 0 {
		return
	}
	for _, p := range s.Imported() {
		if slices.Contains(library.Compiled, p.PkgPath) {
			continue
		}
		for _, name := range p.Types.Scope().Names() {
			o, ok := p.Types.Scope().Lookup(name).(*types.TypeName)
			if !ok || o.IsAlias() || types.IsInterface(o.Type()) {
				continue
			}
			n, ok := o.Type().(*types.Named)
			if !ok || n.TypeParams().Len() > 0 || !types.Implements(types.NewPointer(n), face) {
				continue
			}
			t := types.Type(n)
			if s.EntityOf(n) != nil || !types.Implements(t, face) {
				t = types.NewPointer(n)
			}
			if s.EntityOf(n) != nil || s.readable(n) {
				s.ClientNamed = append(s.ClientNamed, clientNamed{t, at, *by})
				s.visit(t, at, by)
			}
		}
	}
}

// readable reports whether values of a type can be read from JSON. They cannot if a part is a func, a channel, or a
// library type that cannot be stored.
func (s *Surface) readable(t types.Type) bool {
	return FindPart(t, func(t types.Type) (found, inside bool) {
		n, ok := t.(*types.Named)
		switch {
		case !ok:
			return IsCode(t), true
		case n.Obj().Pkg() == nil || s.EntityOf(n) != nil || types.IsInterface(n):
			return false, false
		case s.Package[n.Obj().Pkg()] == nil:
			return !library.CanStore(n.Obj().Pkg().Path() + "." + n.Obj().Name()), false
		}
		return IsCode(t), true
	}) == nil
}

// formSignatures maps the names of the methods that can define a type's JSON form to their signatures.
var formSignatures = map[string]types.Type{
	"MarshalJSON": signature("func() ([]byte, error)"), "UnmarshalJSON": signature("func([]byte) error"),
	"MarshalText": signature("func() ([]byte, error)"), "UnmarshalText": signature("func([]byte) error"), "IsZero": signature("func() bool"),
}

// signature returns the func type with the given text.
func signature(text string) types.Type {
	t, err := types.Eval(token.NewFileSet(), nil, token.NoPos, text)
	if err != nil {
		panic(err) // the texts above are right
	}
	return t.Type
}

// FormMethods returns the methods that define the JSON form of the type x.Type, such as MarshalJSON. They are selections
// on a pointer to x.Type. Promoted methods are included, except those of an embedded library type: the generated code
// embeds that type too, so Go promotes them there.
func (s *Surface) FormMethods(x clientValue) []*types.Selection {
	var list []*types.Selection
	set := types.NewMethodSet(types.NewPointer(x.Type))
	for i := range set.Len() {
		sel := set.At(i)
		m := sel.Obj().(*types.Func)
		want := formSignatures[m.Name()]
		if want == nil || (m.Name() == "IsZero") != x.zero || s.Package[m.Pkg()] == nil || !types.Identical(m.Signature(), want) {
			continue
		}
		list = append(list, sel)
	}
	return list
}
