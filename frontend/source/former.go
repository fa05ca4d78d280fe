// This file reads the former names of functions and package variables.

package source

import (
	"go/types"
	"regexp"
	"strings"
)

// formerly returns the argument of the directive //sfc:was at a function or variable, or "".
func (l *Program) formerly(o types.Object) string {
	switch o := o.(type) {
	case *types.Var:
		return l.Was[o]
	case *types.Func:
		if f := l.Funcs[o.Origin()]; f != nil {
			was, _ := Directive("was", f.Decl.Doc)
			return was
		}
	}
	return ""
}

// FormerName returns the name that a function or package variable has had in the IR, according to //sfc:was, or "". name is its present one.
func (l *Program) FormerName(o types.Object, name string) string {
	former := l.renamed(o, name)
	if m := l.Clients[o]; m != nil && m.Compound == nil {
		former = l.renamed(m.Var, l.renamed(m.Func, name))
	}
	if former == name {
		return ""
	}
	return former
}

// renamed puts the former name of o, if it has one, into a name such as mail.Send[int] or (*Job).run.
func (l *Program) renamed(o types.Object, name string) string {
	was := l.formerly(o)
	if was == "" {
		return name
	}
	parts := regexp.MustCompile(`^(.*\.)?` + o.Name() + `($|[.[].*)`).FindStringSubmatch(name)
	switch {
	case parts == nil:
		return name
	case strings.Contains(was, "."): // it comes from another package
		return strings.TrimPrefix(was, l.Main.Types.Name()+".") + parts[2]
	}
	return parts[1] + was + parts[2]
}
