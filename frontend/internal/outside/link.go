// This file writes the Go expressions of ir.Func.Link.

package outside

import (
	"fmt"
	"go/types"
	"strings"
)

// Link returns the expression for a method. The error says why a server cannot link with it.
func (m *Method) Link() (string, error) {
	if m.Compound != nil {
		return m.Compound.Literal, nil
	}
	client, err := variable(m.Var)
	return client + "." + strings.Join(m.Path, "."), err
}

// variable returns the expression for a package variable.
func variable(v *types.Var) (string, error) {
	name, t := fmt.Sprintf("%q.%s", v.Pkg().Path(), v.Name()), v.Type()
	_, isBasic := types.Unalias(t).(*types.Basic)
	switch n := named(t); {
	case v.Pkg().Name() == "main":
		return "", fmt.Errorf("the variable %s is in a package main, which nothing can import", v.Name())
	case v.Exported():
		return name, nil
	case n != nil && isImportable(n), isBasic:
	case types.IsInterface(t): // interfaces with the same methods have the same method tables
		t = t.Underlying()
	default:
		return "", fmt.Errorf("neither the variable %s nor its type is exported", v.Name())
	}
	text, err := spell(t, 0)
	return name + ".(" + text + ")", err
}

// Instance returns the Go expression for an instance of a generic function or method. link is the
// expression without type arguments. The error says why a server cannot link with the instance.
// If exact is set, no type is replaced by its underlying type.
func Instance(link string, args []types.Type, exact bool) (string, error) {
	depth := 0
	if exact {
		depth = maxDepth
	}
	list, err := spellAll(args, depth)
	return link + "[" + list + "]", err
}

func isImportable(n *types.Named) bool {
	o := n.Obj()
	return o.Pkg() != nil && o.Exported() && o.Parent() == o.Pkg().Scope() && o.Pkg().Name() != "main"
}

func spellAll(list []types.Type, depth int) (string, error) {
	texts := make([]string, len(list))
	for i, t := range list {
		var err error
		if texts[i], err = spell(t, depth); err != nil {
			return "", err
		}
	}
	return strings.Join(texts, ", "), nil
}

// maxDepth is the nesting of types that cannot be imported from which they count as recursive.
const maxDepth = 8

// spell returns a type as another package can write it. A type that cannot be imported becomes its underlying type, if it has no methods.
func spell(t types.Type, depth int) (text string, err error) {
	part := func(t types.Type) string {
		if err == nil {
			text, err = spell(t, depth)
		}
		return text
	}
	if a, ok := t.(*types.Alias); ok && a.Obj().Exported() && a.TypeArgs().Len() == 0 && strings.Contains(types.Unalias(a).String(), "/internal") {
		return fmt.Sprintf("%q.%s", a.Obj().Pkg().Path(), a.Obj().Name()), nil // only the alias can be imported
	}
	switch t := types.Unalias(t).(type) {
	case *types.Pointer:
		text = "*" + part(t.Elem())
	case *types.Slice:
		text = "[]" + part(t.Elem())
	case *types.Array:
		text = fmt.Sprintf("[%d]%s", t.Len(), part(t.Elem()))
	case *types.Map:
		text = "map[" + part(t.Key()) + "]" + part(t.Elem())
	case *types.Struct:
		var fields []string
		for i := range t.NumFields() {
			f, name := t.Field(i), t.Field(i).Name()+" "
			if n := named(f.Type()); f.Embedded() && n != nil && n.Obj().Pkg() != nil && isImportable(n) {
				name = ""
			} else if f.Embedded() {
				return "", fmt.Errorf("the embedded type %s is not exported", f.Name())
			}
			fields = append(fields, fmt.Sprintf("%s%s %q", name, part(f.Type()), t.Tag(i)))
		}
		text = "struct{" + strings.Join(fields, "; ") + "}"
	case *types.Interface:
		var methods []string
		for m := range t.Methods() {
			if !m.Exported() {
				return "", fmt.Errorf("the method %s is not exported", m.Name())
			}
			methods = append(methods, m.Name()+strings.TrimPrefix(part(m.Type()), "func"))
		}
		if text = "any"; methods != nil {
			text = "interface{" + strings.Join(methods, "; ") + "}"
		}
	case *types.Signature:
		var params, results []string
		for v := range t.Params().Variables() {
			params = append(params, part(v.Type()))
		}
		for v := range t.Results().Variables() {
			results = append(results, part(v.Type()))
		}
		if n := len(params) - 1; t.Variadic() {
			params[n] = "..." + strings.TrimPrefix(params[n], "[]")
		}
		text = "func(" + strings.Join(params, ", ") + ") (" + strings.Join(results, ", ") + ")"
	case *types.Chan, *types.TypeParam:
		return "", fmt.Errorf("it has the type %s", t)
	case *types.Named:
		return spellNamed(t, depth)
	default:
		text = t.String()
	}
	return text, err
}

func spellNamed(t *types.Named, depth int) (string, error) {
	o := t.Obj()
	switch {
	case o.Pkg() == nil:
		return o.Name(), nil
	case !isImportable(t) && (t.NumMethods() > 0 || depth == maxDepth):
		return "", fmt.Errorf("the type %s has methods, is recursive or may come back in an interface, and no other package can name it", o.Name())
	case !isImportable(t):
		if _, ok := t.Underlying().(*types.Struct); !ok && depth == 0 { // a type switch would take it for its underlying type
			return "", fmt.Errorf("no other package can name the type %s", o.Name())
		}
		return spell(t.Underlying(), depth+1)
	case t.TypeArgs().Len() == 0:
		return fmt.Sprintf("%q.%s", o.Pkg().Path(), o.Name()), nil
	}
	var args []types.Type
	for a := range t.TypeArgs().Types() {
		args = append(args, a)
	}
	list, err := spellAll(args, depth)
	return fmt.Sprintf("%q.%s[%s]", o.Pkg().Path(), o.Name(), list), err
}
