// This file describes how tests call an outside function.

package plain

import (
	"cmp"
	"fmt"
	"go/ast"
	"go/types"
	"slices"
	"strings"
	"time"

	"github.com/stateful-entities/sfc/frontend/internal/outside"
)

// A mark describes a function with the directive //sfc:outside.
type mark struct {
	options Outside
	errors  []*types.Package // whose exported errors are final
}

// findMarks sets s.marks and s.code.
func (s *source) findMarks() {
	const directive = "//sfc:outside"
	s.marks, s.code = map[string]*mark{}, &outside.Code{Packages: s.all, Outside: s.outside}
	for _, p := range s.all {
		for _, file := range p.Syntax {
			for _, d := range file.Decls {
				fn, ok := d.(*ast.FuncDecl)
				if !ok || !hasDirective(fn, "outside") {
					continue
				}
				i := slices.IndexFunc(fn.Doc.List, func(c *ast.Comment) bool { return strings.HasPrefix(c.Text, directive) })
				text := strings.TrimPrefix(fn.Doc.List[i].Text, directive)
				policy, _ := outside.ParseOptions(text) // the compiler reports the error
				o := p.TypesInfo.Defs[fn.Name].(*types.Func)
				m := &mark{Outside{OnlyExported: true}, s.code.ErrorPackages(o)}
				m.options.Timeout, m.options.Attempts = duration(policy.Timeout), policy.Attempts
				m.options.Backoff, m.options.MaxBackoff = duration(policy.Backoff), duration(policy.MaxBackoff)
				s.marks[o.FullName()] = m
			}
		}
	}
}

// markOf returns the description of o, or nil if it is no function with //sfc:outside.
func (s *source) markOf(o types.Object) *mark {
	if fn, ok := o.(*types.Func); ok && len(s.marks) > 0 {
		return s.marks[fn.FullName()]
	}
	return nil
}

// policy returns a literal of type world.Policy for the outside function o.
func (r *rewriter) policy(o types.Object, copies bool) string {
	m := cmp.Or(r.markOf(o), &mark{r.options[o.Pkg().Path()], []*types.Package{o.Pkg()}})
	var paths, values, pointers []string
	for _, p := range m.errors {
		qualified := func(name string) string { return strings.TrimPrefix(r.imported(p)+"."+name, ".") }
		paths = append(paths, p.Path())
		finals := r.code.Finals(p)
		for _, name := range finals.Errors {
			values = append(values, qualified(name))
		}
		for _, name := range finals.Types {
			pointers = append(pointers, "(*"+qualified(name)+")(nil)")
		}
	}
	all, own := m.options, m.options.Functions[o.Name()]
	backoff := cmp.Or(own.Backoff, all.Backoff, time.Second)
	return fmt.Sprintf("%s{Name: %q, Package: %q, Timeout: %d, Backoff: %d, MaxBackoff: %d, Attempts: %d, Errors: []error{%s}, Types: []interface{}{%s}, Packages: %#v, OnlyExported: %t, Copies: %t}",
		r.inWorld("Policy"), o.Pkg().Name()+"."+o.Name(), o.Pkg().Path(), cmp.Or(all.Timeout, 30*time.Second), backoff,
		cmp.Or(own.MaxBackoff, all.MaxBackoff, max(backoff, 5*time.Minute)), cmp.Or(own.Attempts, all.Attempts),
		strings.Join(values, ", "), strings.Join(pointers, ", "), paths, all.OnlyExported, copies)
}

// duration parses a field of an ir.Policy.
func duration(text string) time.Duration {
	d, _ := time.ParseDuration(text) // it is valid or empty
	return d
}

// workflows adds calls to file that tell package world which errors each workflow tests for.
func (r *rewriter) workflows(file *ast.File) {
	if r.final == nil || r.test {
		return
	}
	unregistered := map[string]bool{}
	for _, names := range r.final {
		for _, name := range names {
			unregistered[name] = true
		}
	}
	for n := range ast.Preorder(file) {
		switch n := n.(type) {
		case *ast.FuncDecl:
			r.beginWorkflow(n, n.Body)
		case *ast.FuncLit:
			r.beginWorkflow(n, n.Body)
		case *ast.Ident:
			if o := r.pkg.TypesInfo.Uses[n]; outside.IsErrorName(o) && unregistered[outside.FinalName(o)] {
				delete(unregistered, outside.FinalName(o))
				r.registerTested(o)
			}
		}
	}
}

// beginWorkflow adds a call of world.Workflow to the body of a function that waits.
func (r *rewriter) beginWorkflow(function ast.Node, body *ast.BlockStmt) {
	end := r.pkg.Fset.Position(function.End())
	if r.stacks[end] == nil {
		return
	}
	names, begins := r.final[end]
	if begins && names == nil {
		names = []string{}
	}
	r.insert(body.Lbrace+1, fmt.Sprintf(" %s(%#v);", r.inWorld("Workflow"), names))
}

// registerTested adds an init function that registers the error variable, constant or type o.
func (r *rewriter) registerTested(o types.Object) {
	qualified := func() string { return strings.TrimPrefix(r.imported(o.Pkg())+"."+o.Name(), ".") }
	_, isType := o.(*types.TypeName)
	generic, _ := o.Type().(*types.Named)
	register, argument := "TestedType", ""
	switch {
	case !isType:
		register, argument = "TestedValue", qualified()
	case generic == nil || generic.TypeParams().Len() == 0:
		argument = "(*" + qualified() + ")(nil)"
	}
	r.appended += fmt.Sprintf("func init() { %s(%q, %s) }\n", r.inWorld(register), outside.FinalName(o), argument)
}
