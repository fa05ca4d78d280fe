// This file checks the declarations of entity types: their names, their Key methods, and the receivers of their
// methods.

package check

import (
	"go/ast"
	"go/token"
	"go/types"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/stateful-entities/sfc/frontend/internal/generic"
	"github.com/stateful-entities/sfc/frontend/source"
)

// checkEntityTypes checks the declarations of all entity types.
func (c *Checker) checkEntityTypes() {
	byName := map[string]*source.Entity{}
	for _, e := range c.SortedEntities() {
		if !c.checkEntityForm(e) {
			continue
		}
		c.checkEntityName(e, byName)
		c.checkKeyMethod(e)
		c.checkJSONMethods(e)
	}
	for _, p := range c.Packages {
		for _, f := range p.Syntax {
			if hasDirectives(f) {
				c.checkLocalEntities(f)
			}
		}
	}
}

// checkEntityForm reports whether the type is a struct without type parameters, as all other checks assume. It refuses
// other types.
func (c *Checker) checkEntityForm(e *source.Entity) bool {
	if e.Spec.TypeParams != nil {
		c.malformed = true
		c.declared("SF1104", e.Spec.Name, "entity type %s is generic: its name stands in the API and in storage, for one type", e.Obj.Name()).
			WithHelp("declare an entity type for each instance: `type Int%s struct { … }`", e.Obj.Name())
		return false
	}
	if _, ok := e.Obj.Type().Underlying().(*types.Struct); !ok || e.Spec.Assign.IsValid() {
		c.malformed = true
		c.declared("SF1118", e.Spec.Name, "entity type %s is no struct: an entity is a named state with fields", e.Obj.Name()).
			WithHelp("wrap it: `type %s struct { id string; value %s }`", e.Obj.Name(), types.TypeString(e.Obj.Type().Underlying(), types.RelativeTo(e.Obj.Pkg())))
		return false
	}
	return true
}

// checkJSONMethods warns of a method that would define the JSON form of e in plain Go.
func (c *Checker) checkJSONMethods(e *source.Entity) {
	for _, name := range []string{"MarshalJSON", "MarshalText", "UnmarshalJSON", "UnmarshalText"} {
		if generic.Visible(types.NewPointer(e.Obj.Type()), name) != nil {
			c.declared("SF1125", e.Spec.Name, "the server does not use the method %s of entity type %s: it shows a state with its fields, and a reference as its key", name, e.Obj.Name()).
				WithHelp("hide a field with the tag `json:\"-\"`, or return a struct with the form that clients should see").Warning = true
			return
		}
	}
}

// checkLocalEntities refuses entity types that are declared inside functions.
func (c *Checker) checkLocalEntities(f *ast.File) {
	ast.Inspect(f, func(n ast.Node) bool {
		d, ok := n.(*ast.DeclStmt)
		if !ok {
			return true
		}
		if g := d.Decl.(*ast.GenDecl); g.Tok == token.TYPE {
			for _, s := range g.Specs {
				if _, marked := source.Directive("entity", g.Doc, s.(*ast.TypeSpec).Doc); marked {
					c.malformed = true
					c.declared("SF1118", s.(*ast.TypeSpec).Name, "entity type %s is declared in a function: its name would mean nothing outside", s.(*ast.TypeSpec).Name.Name).
						WithHelp("declare it at package level")
				}
			}
		}
		return true
	})
}

// checkEntityName refuses a name that is reserved, not an identifier, or taken by another entity type.
func (c *Checker) checkEntityName(e *source.Entity, byName map[string]*source.Entity) {
	if e.Name == "requests" || e.Name == "processes" || !token.IsIdentifier(e.Name) {
		c.declared("SF1106", e.Spec.Name, "%q is no name for an entity type: it must be an identifier, and neither \"requests\" nor \"processes\", which are resources of the API", e.Name).
			WithHelp("choose a name for the outside: //sfc:entity name=Ticket")
	}
	first := byName[e.Name]
	if first == nil {
		byName[e.Name] = e
		return
	}
	c.declared("SF1105", e.Spec.Name, "two entity types are called %s; the name is what clients write and storage is keyed by", e.Name).
		WithRelated(c.Position(first.Spec.Name), "the other one").
		WithHelp("give one of them another name for the outside: //sfc:entity name=%s%s", title(e.Obj.Pkg().Name()), e.Name)
}

// title returns an identifier with a capital first letter, so that it is exported: Price for price.
func title(s string) string {
	s = strings.TrimLeft(s, "_")
	first, size := utf8.DecodeRuneInString(s)
	if name := string(unicode.ToUpper(first)) + s[size:]; token.IsExported(name) {
		return name
	}
	return "X" + s // a digit, or a letter of a script without capitals
}

// checkKeyMethod refuses an entity type without a method Key, or with one of the wrong signature.
func (c *Checker) checkKeyMethod(e *source.Entity) {
	m := e.KeyMethod()
	if m == nil {
		d := c.declared("SF1101", e.Spec.Name, "entity type %s has no method Key: nothing tells one %s from another", e.Obj.Name(), e.Obj.Name())
		d.WithHelp("add a method that returns a string or an integer which only constructors set: `func (%s *%s) Key() string { return %s.%s }`",
			ReceiverName(e), e.Obj.Name(), ReceiverName(e), keyField(e))
		d.WithHelp("or take //sfc:entity away, if %s is only a part of something else", article(e.Obj.Name()))
		return
	}
	if c.keyIsElsewhere(e) {
		return
	}
	sig := m.Signature()
	if sig.TypeParams().Len()+sig.Params().Len() == 0 && sig.Results().Len() == 1 && isKey(sig.Results().At(0).Type()) {
		return
	}
	n := source.Place(m)
	if b := c.bodies[m.Origin()]; b != nil {
		n = b.node.(*ast.FuncDecl).Name
	}
	c.declared("SF1102", n, "%s must take nothing and return one string or integer, not `%s`", c.nameOf(m), types.TypeString(sig, types.RelativeTo(e.Obj.Pkg()))).
		WithHelp("`func (%s *%s) Key() string`; join the parts of a compound key: `return a + \"/\" + b`", ReceiverName(e), e.Obj.Name())
}

// keyIsElsewhere refuses an entity type whose method Key is that of an embedded reference or interface. It reports whether that is so.
func (c *Checker) keyIsElsewhere(e *source.Entity) bool {
	_, path, _ := types.LookupFieldOrMethod(types.NewPointer(e.Obj.Type()), true, e.Obj.Pkg(), "Key")
	if !c.ThroughReference(e.Obj.Type(), path) {
		return false
	}
	f := e.Obj.Type().Underlying().(*types.Struct).Field(path[0])
	c.declared("SF1119", source.Place(f), "entity type %s has no key of its own: its method Key belongs to the embedded %s", e.Obj.Name(), f.Name()).
		WithHelp("declare the method, and let it return a field that the constructor sets: `func (%s *%s) Key() string { return %s.id }`", ReceiverName(e), e.Obj.Name(), ReceiverName(e))
	return true
}

// isKey reports whether a type can be the type of a key: its underlying type is a string or an integer.
func isKey(t types.Type) bool {
	b, ok := t.Underlying().(*types.Basic)
	return ok && b.Kind() != types.Uintptr && b.Info()&(types.IsString|types.IsInteger) != 0
}

// ReceiverName returns a name for the receiver of an entity's method, such as u for the type User.
func ReceiverName(e *source.Entity) string {
	first, _ := utf8.DecodeRuneInString(strings.TrimLeft(e.Obj.Name(), "_"))
	if unicode.IsLetter(first) {
		return string(unicode.ToLower(first))
	}
	return "x"
}

// keyField returns the name of a field to suggest as the key: the first of a string or integer type, or "id" if there
// is none.
func keyField(e *source.Entity) string {
	if s, ok := e.Obj.Type().Underlying().(*types.Struct); ok {
		for f := range s.Fields() {
			if isKey(f.Type()) && !f.Embedded() {
				return f.Name()
			}
		}
	}
	return "id"
}

// checkReceiver refuses the method b of an entity type if it has a value receiver, and could tell this copy from the entity.
func (c *Checker) checkReceiver(b *body) {
	if b.entity == nil || source.IsPtr(b.fn.Signature().Recv().Type()) || c.onlyReads(b) {
		return
	}
	c.declared("SF1103", b.node.(*ast.FuncDecl).Recv.List[0].Type, "%s has a value receiver, a copy of the whole entity, and does more than read its fields", b.name).
		WithHelp("declare it on the pointer: `func (%s *%s) %s(…)`", ReceiverName(b.entity), b.entity.Obj.Name(), b.fn.Name())
}

// onlyReads reports whether the method b does nothing with its receiver but read fields and call methods with value receivers. Nor may b
// reach another entity, since that could change the fields meanwhile.
func (c *Checker) onlyReads(b *body) bool {
	if b.self == nil {
		return true
	}
	return !c.TakesFunc(b.fn) && c.bodyLeaves(b) == nil && c.readsOnly(b, b.self)
}

// checkEarlyCopy refuses method values and deferred calls of entity methods with value receivers, as in f := a.Balance. Go copies the
// entity there, and so f returns the balance of that moment.
func (c *Checker) checkEarlyCopy(b *body, x *ast.SelectorExpr, above []ast.Node) {
	s := b.info().Selections[x]
	if s == nil || s.Kind() != types.MethodVal {
		return
	}
	m := s.Obj().(*types.Func)
	recv := m.Signature().Recv().Type()
	deferred := slices.ContainsFunc(above, func(n ast.Node) bool {
		d, ok := n.(*ast.DeferStmt)
		return ok && ast.Unparen(d.Call.Fun) == x
	})
	if c.EntityOf(recv) == nil || source.IsPtr(recv) || isCalled(x, above) && !deferred {
		return
	}
	c.refuse("SF1103", b, x, "copies an entity for a later call of "+c.nameOf(m), "the method has a value receiver").
		WithHelp("declare the method on the pointer, or make the call in a function literal")
}
