// This file writes the Go expressions of ir.Func.Link.

package outside

import (
	"fmt"
	"go/types"
	"strings"
)

// Link returns the expression for a method. The error says why a server cannot link with it.
func (m *Method) Link() (string, error) {
	client, path := fmt.Sprintf("%q.%s", m.Var.Pkg().Path(), m.Var.Name()), strings.Join(m.Path, ".")
	switch n := named(m.Var.Type()); {
	case m.Var.Pkg().Name() == "main":
		return "", fmt.Errorf("the variable %s is in a package main, which nothing can import", m.Var.Name())
	case m.Var.Exported():
		return client + "." + path, nil
	case n == nil || !isImportable(n):
		return "", fmt.Errorf("neither the variable %s nor its type is exported", m.Var.Name())
	}
	t, err := spell(m.Var.Type(), 0)
	return client + ".(" + t + ")." + path, err
}

// Instance returns the expression for an instance of a generic function. The error says why a server cannot link with it.
func Instance(fn types.Object, args []types.Type) (string, error) {
	list, err := spellAll(args, 0)
	return fmt.Sprintf("%q.%s[%s]", fn.Pkg().Path(), fn.Name(), list), err
}

func isImportable(n *types.Named) bool {
	o := n.Obj()
	return o.Exported() && o.Parent() == o.Pkg().Scope() && o.Pkg().Name() != "main"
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
		return "", fmt.Errorf("the type %s has methods or is recursive, and no other package can name it", o.Name())
	case !isImportable(t):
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
