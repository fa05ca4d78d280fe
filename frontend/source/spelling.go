// This file writes types as package reflect does.

package source

import (
	"fmt"
	"go/types"
	"strings"

	"github.com/stateful-entities/sfc/frontend/internal/generic"
)

// ShownName returns the text that %T shows for values of type t. It returns false if the text depends on the value, or
// cannot be determined here. If t contains type parameters, the text is preliminary: it is determined again for each
// instance of the generic code.
func ShownName(t types.Type) (string, bool) {
	if _, open := types.Unalias(t).(*types.TypeParam); open || types.IsInterface(t) {
		return "", false
	}
	return TypeName(types.Default(t))
}

// TypeName returns the name of t as package reflect writes it. It returns false if the name cannot be determined here.
func TypeName(t types.Type) (string, bool) {
	s := &speller{}
	name := s.typ(t, false)
	return name, !s.unknown
}

// A speller writes types as package reflect does.
type speller struct {
	unknown bool // a part of the type cannot be written
}

// typ returns the text of the type t. If argument is set, t is in the type arguments of another type. There, Go writes the
// whole import path of a package.
func (s *speller) typ(t types.Type, argument bool) string {
	switch t := types.Unalias(t).(type) {
	case *types.Basic:
		if t.Kind() != types.UnsafePointer && t.Info()&types.IsUntyped == 0 && t.Kind() != types.Invalid {
			return types.Typ[t.Kind()].Name() // uint8 for byte
		}
	case *types.Named:
		return s.named(t, argument)
	case *types.Pointer:
		return "*" + s.typ(t.Elem(), argument)
	case *types.Slice:
		return "[]" + s.typ(t.Elem(), argument)
	case *types.Array:
		return fmt.Sprintf("[%d]%s", t.Len(), s.typ(t.Elem(), argument))
	case *types.Map:
		return "map[" + s.typ(t.Key(), argument) + "]" + s.typ(t.Elem(), argument)
	case *types.Interface:
		if t.IsMethodSet() {
			return s.methods(t)
		}
	case *types.Signature:
		return s.signature(t, argument)
	case *types.TypeParam:
		return t.Obj().Name()
	}
	s.unknown = true
	return ""
}

func (s *speller) named(t *types.Named, argument bool) string {
	o := t.Obj()
	switch {
	case o.Pkg() == nil:
		return o.Name() // error
	case o.Pkg().Name() == "main", o.Parent() != o.Pkg().Scope() && (argument || inGeneric(o)):
		s.unknown = true
		return ""
	}
	pkg := o.Pkg().Name()
	if argument {
		pkg = o.Pkg().Path()
	}
	name := pkg + "." + o.Name()
	if t.TypeArgs().Len() == 0 {
		return name
	}
	var list []string
	for a := range t.TypeArgs().Types() {
		list = append(list, s.typ(a, true))
	}
	return name + "[" + strings.Join(list, ",") + "]"
}

// inGeneric reports whether a type is declared inside a generic function.
func inGeneric(o *types.TypeName) bool {
	if o.Parent() == nil { // the type of an instance, which package lower has made
		return true
	}
	for scope := o.Parent(); scope != nil && scope != o.Pkg().Scope(); scope = scope.Parent() {
		for _, name := range scope.Names() {
			if _, ok := scope.Lookup(name).Type().(*types.TypeParam); ok {
				return true
			}
		}
	}
	return false
}

// methods returns the text of an interface type without a name. Exported methods come first.
func (s *speller) methods(t *types.Interface) string {
	var exported, others []string
	for m := range t.Methods() { // sorted by name
		text := m.Name() + strings.TrimPrefix(s.signature(m.Signature(), false), "func")
		if m.Exported() {
			exported = append(exported, text)
		} else {
			others = append(others, m.Pkg().Name()+"."+text)
		}
	}
	if exported = append(exported, others...); exported == nil {
		return "interface {}"
	}
	return "interface { " + strings.Join(exported, "; ") + " }"
}

func (s *speller) signature(t *types.Signature, argument bool) string {
	var in, out []string
	for i := range t.Params().Len() {
		p := t.Params().At(i).Type()
		if t.Variadic() && i == t.Params().Len()-1 {
			in = append(in, "..."+s.typ(p.(*types.Slice).Elem(), argument))
		} else {
			in = append(in, s.typ(p, argument))
		}
	}
	for v := range t.Results().Variables() {
		out = append(out, s.typ(v.Type(), argument))
	}
	text := "func(" + strings.Join(in, ", ") + ")"
	switch len(out) {
	case 0:
		return text
	case 1:
		return text + " " + out[0]
	}
	return text + " (" + strings.Join(out, ", ") + ")"
}

// TextMethod returns the method with which package fmt shows a reference of type t for the given verb: Error or String. It
// returns nil if there is none, or if t is not a reference.
func (l *Program) TextMethod(t types.Type, verb rune) *types.Func {
	e := l.RefTo(t)
	if e == nil || !strings.ContainsRune("vsqxX", verb) {
		return nil
	}
	for _, name := range []string{"Error", "String"} {
		if fn := generic.Visible(t, name); fn != nil && fn.Signature().Params().Len() == 0 && fn.Signature().Results().Len() == 1 && types.Identical(fn.Signature().Results().At(0).Type(), types.Typ[types.String]) {
			return fn
		}
	}
	return nil
}
