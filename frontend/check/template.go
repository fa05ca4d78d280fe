// This file refuses uses of text/template and html/template that package runner/templates cannot run as plain Go does.

package check

import (
	"go/ast"
	"go/constant"
	"go/types"
	"regexp"
	"slices"

	"github.com/stateful-entities/sfc/frontend/internal/generic"
	"github.com/stateful-entities/sfc/frontend/source"
)

// isTemplate reports whether t is the type Template of text/template or html/template, or a pointer to it.
func isTemplate(t types.Type) bool {
	name := types.TypeString(types.Unalias(source.Deref(t)), nil)
	return name == "text/template.Template" || name == "html/template.Template"
}

// checkTemplates refuses the ways in which the body b could get around the replacements of the methods of templates: their fields,
// and calls through interfaces.
func (c *Checker) checkTemplates(b *body) {
	ast.Inspect(b.node, func(n ast.Node) bool {
		if sel, ok := n.(*ast.SelectorExpr); ok {
			s := b.info().Selections[sel]
			if s != nil && s.Kind() == types.FieldVal && slices.Contains([]string{"text/template", "html/template", "text/template/parse"}, s.Obj().Pkg().Path()) {
				_ = c.refuseHostUse("SF1302", b, sel.Sel, "uses the field "+sel.Sel.Name+" of a template", "each execution runs a copy of the parse tree").
					WithHelp("use the methods Parse, Lookup and Name")
			}
		}
		return true
	})
	for _, x := range c.boxes {
		if x.in != b || x.library || x.instance {
			continue
		}
		if c.executes(x.typ) {
			_ = c.refuseHostUse("SF1302", b, x.at, "converts a template to an interface", "a call through the interface would have no bounds").
				WithHelp("pass the *template.Template itself, or a func that executes it")
		}
	}
}

// executes reports whether values of type t may have the methods of a template.
func (c *Checker) executes(t types.Type) bool {
	if p, ok := t.(*types.TypeParam); ok {
		return slices.ContainsFunc(c.instancesOf(p), func(x instance) bool { return !parametric(x.typ) && c.executes(x.typ) })
	}
	for m := range types.NewMethodSet(t).Methods() {
		if recv := m.Obj().(*types.Func).Signature().Recv(); recv != nil && isTemplate(recv.Type()) {
			return true
		}
	}
	return false
}

// actions matches the actions in the text of a template, and selectors matches the names that they select.
var (
	actions   = regexp.MustCompile(`(?s)\{\{.*?\}\}`)
	selectors = regexp.MustCompile(`"[^"]*"|\.[\pL\pN_]+`)
)

// selected returns the names that templates in the constant strings of reached code select, as in {{.Total}}. Other templates are
// checked when they run.
func (c *Checker) selected() map[string]bool {
	names := map[string]bool{}
	for _, b := range c.reached {
		ast.Inspect(b.node, func(n ast.Node) bool {
			x, _ := n.(ast.Expr)
			v := b.info().Types[x].Value
			if v == nil || v.Kind() != constant.String {
				return true
			}
			for _, action := range actions.FindAllString(constant.StringVal(v), -1) {
				for _, name := range selectors.FindAllString(action, -1) {
					names[name[1:]] = true
				}
			}
			return false
		})
	}
	return names
}

// calledByTemplate reports whether a template may call a method of t other than String and Error, and records this as a finding.
// It leaves the types of package time to the check at run time, which allows most of their methods.
func (s *shown) calledByTemplate(t types.Type, path string) bool {
	n, ok := t.(*types.Named)
	if !ok || s.verb != templateVerb || types.IsInterface(t) || n.Obj().Pkg().Path() == "time" {
		return false
	}
	for sel := range types.NewMethodSet(types.NewPointer(t)).Methods() {
		isVisible := sel.Obj().Exported() && !generic.IsMethod(sel.Obj())
		if name := sel.Obj().Name(); isVisible && name != "String" && name != "Error" && s.selects[name] {
			s.method, s.path = s.typeName(t)+"."+name, path
			return true
		}
	}
	return false
}
