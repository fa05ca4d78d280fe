// Package golink reads the Go expressions of ir.Func.Link; docs/ir.md has their form.
package golink

import (
	"regexp"
	"strings"
)

// token matches a string with what may follow an import path, or a parenthesis.
var token = regexp.MustCompile(`"((?:[^"\\]|\\.)*)"(\.(?:([\pL\pN_]+)\.\()?)?|[()]`)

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
			out.WriteString(hidden(m[1], m[3], typ))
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
