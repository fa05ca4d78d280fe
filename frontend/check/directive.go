// This file checks the directives, comments of the form //sfc:name: their names, their options, and where they stand.

package check

import (
	"go/ast"
	"go/token"
	"go/types"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/frontend/internal/outside"
	"github.com/stateful-entities/sfc/frontend/source"
	"github.com/stateful-entities/sfc/internal/base/near"
)

// directiveNames lists all directives.
var directiveNames = []string{"entity", "internal", "copy", "index", "was", "drop", "migrate", "process", "outside", "rollback", "pure"}

// checkDirectives refuses directives that are unknown, misspelt, or in a place where they have no meaning. If they were
// ignored like ordinary comments, the program would silently mean something else.
func (c *Checker) checkDirectives() {
	for _, p := range c.Packages {
		for _, f := range p.Syntax {
			var used map[*ast.Comment]bool
			if hasDirectives(f) {
				used = directivesInPlace(f, p.TypesInfo)
				c.checkDrops(f, used)
				for line := range outside.OwnProcesses(c.Fset, f) {
					used[line] = true
				}
			}
			for _, g := range f.Comments {
				renamed, marked := false, false
				for _, line := range g.List {
					name, rest, ok := source.CutDirective(line.Text)
					if name == "was" && renamed {
						c.declared("SF1005", line, "a declaration has one //sfc:was: this is the second").
							WithHelp("rename it again when no stored state has the oldest name any more: a request that changes an entity stores it under the newest")
					}
					if name == "outside" && marked {
						c.declared("SF1005", line, "a function has one //sfc:outside: this is the second").WithHelp("put all options on one line")
					}
					renamed, marked = renamed || name == "was", marked || name == "outside"
					if meant := almostDirective(line.Text); meant != "" {
						c.declared("SF1005", line, "%q is an ordinary comment", line.Text).WithHelp("write %s, in small letters and without a space before the name", meant)
					} else if ok {
						c.checkDirective(line, name, rest, used[line])
					}
				}
			}
		}
	}
}

// places maps the directives that belong to a declaration to what they mark, and to where they stand.
var places = map[string]struct{ marks, help string }{
	"entity":   {"the type declared directly below it", "put it on the line above `type T struct`, without an empty line between"},
	"internal": {"an exported function or method, or an entity type", "put it on the line above `func`, or beside //sfc:entity"},
	"index":    {"a field of an entity", "put it on the line above the field, or behind it"},
	"was":      {"a field, a function, a package, or one type or variable at package level", "put it on the line above the declaration or the package clause"},
	"migrate":  {"a function", "put it on the line above `func`, of a function that is no method"},
	"process":  {"an exported function or method, or a go statement", "put it on the line above `func`, and begin the name with a capital letter; or behind `go f(x)`"},
	"outside":  {"a function other than a method or init", "put it above a function, which may call the method; or remove it, keep the receiver in a package variable, and list its package under `outside` in sfc.yaml"},
	"pure":     {"a function other than init, or a method without type parameters", "put it on the line above `func`; any method may call a pure function"},
	"rollback": {"a function whose last result is an error", "put it on the line above `func`; for a literal, above the declared function around it"},
	"drop":     {"a struct type", "put it on the line above `type T struct`"},
}

func (c *Checker) checkDirective(line *ast.Comment, name, rest string, inPlace bool) {
	if p, ok := places[name]; ok && !inPlace {
		c.declared("SF1006", line, "//sfc:%s marks %s, and there is none", name, p.marks).WithHelp("%s", p.help)
	}
	switch name {
	case "copy", "rollback", "drop", "migrate": // a reason may follow the first two; checkDrop and checkMigrations check the others
	case "entity":
		c.checkEntityOptions(line, rest)
	case "internal", "index", "process", "pure":
		if rest != "" {
			c.declared("SF1005", line, "//sfc:%s has no option %q", name, rest).WithHelp("write //sfc:%s", name)
		}
	case "outside":
		if _, err := outside.ParseOptions(rest); err != nil {
			c.declared("SF1005", line, "//sfc:outside %v", err).
				WithHelp("write any of these options: //sfc:outside timeout=30s parallel=16 attempts=3 backoff=1s max-backoff=5m")
		}
	case "was":
		if !c.checkFormerName(line, rest) && !token.IsIdentifier(rest) {
			c.declared("SF1005", line, "//sfc:was wants the field's earlier name, got %q", rest).WithHelp("write //sfc:was oldName")
		}
	default:
		d := c.declared("SF1005", line, "there is no directive //sfc:%s", name)
		if meant := near.Name(name, directiveNames); meant != "" {
			d.WithHelp("did you mean //sfc:%s?", meant)
		}
		d.WithHelp("the directives are //sfc:entity, //sfc:internal, //sfc:copy, //sfc:index, //sfc:was, //sfc:drop, //sfc:migrate, //sfc:process, //sfc:outside, //sfc:pure and //sfc:rollback")
	}
}

// checkEntityOptions refuses all options of //sfc:entity except for a single name=….
func (c *Checker) checkEntityOptions(line *ast.Comment, rest string) {
	named := false
	for _, word := range strings.Fields(rest) {
		option, _, _ := strings.Cut(word, "=")
		switch {
		case strings.HasPrefix(word, "name=") && named:
			c.declared("SF1005", line, "//sfc:entity has two names").WithHelp("an entity type has one name for the outside")
		case strings.HasPrefix(word, "name="):
			named = true
		default:
			d := c.declared("SF1005", line, "//sfc:entity has no option %q", option)
			if near.Name(option, []string{"name"}) != "" {
				d.WithHelp("did you mean name=?")
			}
			d.WithHelp("the only option is name=, the name for the outside: //sfc:entity name=Ticket")
		}
	}
}

// almostDirective returns the directive that an ordinary comment was probably meant to be, such as //sfc:entity for "//
// SFC:Entity". It returns "" for directives and for all other comments, also for a sentence that begins with "sfc:".
func almostDirective(comment string) string {
	name, _, ok := source.CutDirective(comment)
	text := strings.TrimSpace(strings.TrimPrefix(comment, "//"))
	if ok && name != "" || len(text) < len("sfc:") || !strings.EqualFold(text[:len("sfc:")], "sfc:") {
		return ""
	}
	words := strings.Fields(text[len("sfc:"):])
	if len(words) == 0 {
		return ""
	}
	meant := near.Name(words[0], directiveNames)
	switch {
	case meant == "pure" && !strings.EqualFold(words[0], meant):
		// Ordinary words such as "true" are close to "pure", so only the exact word counts.
	case (meant == "entity" || meant == "outside") && (len(words) == 1 || strings.Contains(words[1], "=")),
		(meant == "copy" || meant == "internal" || meant == "index" || meant == "process" || meant == "rollback" || meant == "pure") && len(words) == 1,
		meant == "was" && len(words) == 2, meant == "drop" && len(words) == 2, meant == "migrate" && len(words) == 3:
		return "//sfc:" + strings.Join(append([]string{meant}, words[1:]...), " ")
	}
	return ""
}

// hasErrorResult reports whether the last result of d, or of a literal in it, may be an error.
func hasErrorResult(d *ast.FuncDecl, info *types.Info) bool {
	for n := range ast.Preorder(d) {
		if t, ok := n.(*ast.FuncType); ok && t.Results.NumFields() > 0 {
			last := info.TypeOf(t.Results.List[len(t.Results.List)-1].Type)
			if _, generic := last.(*types.TypeParam); generic || types.Identical(last, types.Universe.Lookup("error").Type()) {
				return true
			}
		}
	}
	return false
}

// hasDirectives reports whether a comment of f is a directive.
func hasDirectives(f *ast.File) bool {
	return slices.ContainsFunc(f.Comments, func(g *ast.CommentGroup) bool {
		return slices.ContainsFunc(g.List, func(line *ast.Comment) bool { return strings.HasPrefix(line.Text, "//sfc:") })
	})
}

// directivesInPlace returns the directives //sfc:entity that belong to a type declaration, the directives //sfc:was that belong
// to a field, and the directives //sfc:internal that belong to an entity type, or to an exported function or method.
func directivesInPlace(f *ast.File, info *types.Info) map[*ast.Comment]bool {
	in := map[*ast.Comment]bool{}
	mark := func(name string, groups ...*ast.CommentGroup) {
		for _, g := range groups {
			if g == nil {
				continue
			}
			for _, line := range g.List {
				if strings.HasPrefix(line.Text, "//sfc:"+name) {
					in[line] = true
				}
			}
		}
	}
	markType := func(doc *ast.CommentGroup) {
		mark("entity", doc)
		if _, isEntity := source.Directive("entity", doc); isEntity {
			mark("internal", doc)
		}
	}
	mark("was", f.Doc)
	eachRenamable(f, func(_ *ast.Ident, docs ...*ast.CommentGroup) { mark("was", docs...) })
	eachType(f, func(d *ast.GenDecl, s *ast.TypeSpec) { mark("was", source.TypeDocs(d, s)...) })
	ast.Inspect(f, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.GenDecl:
			if n.Tok == token.TYPE {
				markType(n.Doc)
			}
		case *ast.TypeSpec:
			markType(n.Doc)
		case *ast.FuncDecl:
			if n.Name.IsExported() {
				mark("internal", n.Doc)
				mark("process", n.Doc)
			}
			if n.Recv == nil && n.Name.Name != "init" {
				mark("outside", n.Doc)
				mark("pure", n.Doc)
			}
			if n.Recv == nil {
				mark("migrate", n.Doc)
			}
			if n.Doc != nil && hasErrorResult(n, info) {
				mark("rollback", n.Doc)
			}
		case *ast.Field:
			mark("was", n.Doc, n.Comment)
			mark("index", n.Doc, n.Comment) // checkIndexes checks the field
		}
		return true
	})
	return in
}
