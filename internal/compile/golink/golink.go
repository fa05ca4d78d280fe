// Package golink reads the Go expressions of ir.Func.Link; docs/ir.md has their form.
package golink

import (
	"fmt"
	"regexp"
	"strings"

	"github.com/stateful-entities/sfc/ir"
)

// token matches a string with what may follow an import path, or a parenthesis.
var token = regexp.MustCompile(`"((?:[^"\\]|\\.)*)"(\.(?:([\pL\pN_]+|\[[\pL\pN_(*).]+\])\.\()?)?|[()]`)

// Expand returns link as Go. It replaces each quoted import path by the result of pkg, and each variable that is not exported by that of hidden.
// The type that hidden gets is still in the form of a link.
func Expand(link string, pkg func(path string) string, hidden func(path, name, typ string) string) string {
	var out strings.Builder
	for {
		at := token.FindStringIndex(link)
		if at == nil {
			return out.String() + link
		}
		m := token.FindStringSubmatch(link)
		out.WriteString(link[:at[0]])
		switch link = link[at[1]:]; {
		case m[3] != "":
			var typ string
			typ, link = cutAtClose(link)
			out.WriteString(hidden(m[1], strings.Trim(m[3], "[]"), typ))
		case m[2] != "":
			out.WriteString(pkg(m[1]) + ".")
		default: // a parenthesis or a struct tag
			out.WriteString(m[0])
		}
	}
}

// cutAtClose slices s around the first closing parenthesis that has no opening one.
func cutAtClose(s string) (before, after string) {
	depth := 0
	for _, at := range token.FindAllStringIndex(s, -1) {
		switch s[at[1]-1] {
		case '(':
			depth++
		case ')':
			if depth--; depth < 0 {
				return s[:at[0]], s[at[1]:]
			}
		}
	}
	return s, ""
}

// Variable returns the link of the variable that outside functions use in place of v, or "" if a server cannot name it.
func Variable(p *ir.Program, v *ir.Var) string {
	path, name, exported := ir.Linked(p, v)
	_, _, visible := ir.Linked(p, &ir.Var{Outside: path + ".X"})
	switch {
	case exported:
		return fmt.Sprintf("%q.%s", path, name)
	case path != "" && visible && v.Type.Kind == ir.Error:
		return fmt.Sprintf("%q.%s.(error)", path, name)
	}
	return ""
}
