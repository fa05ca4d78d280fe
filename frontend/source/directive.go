// This file reads directives, comments of the form //sfc:name.

package source

import (
	"go/ast"
	"strings"
)

// CutDirective splits a comment of the form //sfc:name rest. ok is false for any other comment.
func CutDirective(comment string) (name, rest string, ok bool) {
	text, ok := strings.CutPrefix(comment, "//sfc:")
	if !ok {
		return "", "", false
	}
	name, rest, _ = strings.Cut(strings.ReplaceAll(text, "\t", " "), " ")
	return name, strings.TrimSpace(rest), ok
}

// Directive returns the text after //sfc:name in the first of groups that has this directive. It returns false if none has
// it.
func Directive(name string, groups ...*ast.CommentGroup) (string, bool) {
	for _, g := range groups {
		if g == nil {
			continue
		}
		for _, line := range g.List {
			if n, rest, ok := CutDirective(line.Text); ok && n == name {
				return rest, true
			}
		}
	}
	return "", false
}

// DropLines returns the directives //sfc:drop above the type declaration s, which is a part of d.
func DropLines(d *ast.GenDecl, s *ast.TypeSpec) []*ast.Comment {
	var lines []*ast.Comment
	groups := []*ast.CommentGroup{s.Doc}
	if !d.Lparen.IsValid() {
		groups = append(groups, d.Doc)
	}
	for _, g := range groups {
		if g == nil {
			continue
		}
		for _, line := range g.List {
			if name, _, ok := CutDirective(line.Text); ok && name == "drop" {
				lines = append(lines, line)
			}
		}
	}
	return lines
}

// Dropped returns the names in a directive of the form //sfc:drop name …. They are former fields of a struct.
func Dropped(line *ast.Comment) []string {
	_, rest, _ := CutDirective(line.Text)
	return strings.Fields(rest)
}
