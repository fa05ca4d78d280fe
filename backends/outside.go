// This file describes the outside functions of a program for the code that links a server with them.

package backends

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/stateful-entities/sfc/backends/gateway"
	"github.com/stateful-entities/sfc/internal/compile/golink"
	"github.com/stateful-entities/sfc/ir"
)

// An outsidePackage has the functions of a package that share its options, or one function with a policy of its own.
// Its pairs consist of a name in the program and a Go expression.
type outsidePackage struct {
	gateway.Outside
	Funcs, Linked, Errors [][2]string
	Final                 []string // Go types
}

// outsidePackages returns the functions that the processes of p call.
func outsidePackages(p *ir.Program, o Options, l *links) (list []*outsidePackage) {
	for _, x := range p.Outside {
		l.blank = append(l.blank, x.Path)
		shared := &outsidePackage{Outside: o.Outside[x.Path]}
		shared.Package, shared.OnlyExported = x.Path, x.Exported
		for _, f := range p.Funcs {
			name, ok := strings.CutPrefix(f.Outside, x.Path+".")
			if !ok || strings.Contains(name, ".") { // as for the paths yaml and yaml.v3
				continue
			}
			to := shared
			if f.Policy != nil {
				to = withPolicy(p, f.Policy, x.Path, l)
				list = append(list, to)
			}
			if f.Link != "" {
				to.Linked = append(to.Linked, [2]string{f.Name, l.expression(f.Link)})
			} else {
				to.Funcs = append(to.Funcs, [2]string{f.Name, l.qualifier(x.Path) + "." + name})
			}
		}
		if len(shared.Funcs)+len(shared.Linked) > 0 {
			shared.addErrors(p, x, l)
			list = append(list, shared)
		}
	}
	return list
}

// withPolicy returns the description, without the function, for one that has the given policy and import path.
func withPolicy(p *ir.Program, policy *ir.Policy, importPath string, l *links) *outsidePackage {
	out := &outsidePackage{Outside: gateway.Outside{
		Package: importPath, FinalPackages: policy.Errors, OnlyExported: true, Timeout: duration(policy.Timeout), Parallel: policy.Parallel,
		Retries: gateway.Retries{Attempts: policy.Attempts, Backoff: duration(policy.Backoff), MaxBackoff: duration(policy.MaxBackoff)},
	}}
	for _, x := range p.Outside {
		if slices.Contains(policy.Errors, x.Path) {
			out.addErrors(p, x, l)
		}
	}
	return out
}

// addErrors makes the errors of x final.
func (out *outsidePackage) addErrors(p *ir.Program, x *ir.Outside, l *links) {
	prefix := identifier(path.Base(x.Path)) + "."
	if x.Path == cmp.Or(p.Path, p.ID) {
		prefix = ""
	} else if n := len(out.Funcs); n > 0 {
		prefix = strings.SplitAfter(out.Funcs[n-1][0], ".")[0]
	}
	for _, v := range x.Errors {
		name := errorName(p, x.Path+"."+v, prefix+v)
		if slices.ContainsFunc(out.Errors, func(known [2]string) bool { return known[0] == name }) { // of a package with the same name
			name = x.Path + "." + v
		}
		out.Errors = append(out.Errors, [2]string{name, l.qualifier(x.Path) + "." + v})
	}
	for _, name := range x.Types {
		out.Final = append(out.Final, l.qualifier(x.Path)+"."+name)
	}
}

// errorName returns the name in p of the error variable that the host knows as outside. It is usual, unless that belongs to a variable of
// another package with the same name.
func errorName(p *ir.Program, outside, usual string) string {
	if i := slices.IndexFunc(p.Vars, func(v *ir.Var) bool { return v.Outside == outside }); i >= 0 {
		return p.Vars[i].Name
	}
	if v := p.Var(usual); v != nil && v.Outside != "" {
		return outside
	}
	return usual
}

// addShared adds the variables whose memory must keep its identity in outside calls, and the error types that outside functions can name.
func (l *links) addShared(p *ir.Program) {
	for _, v := range p.Vars {
		if link := golink.Variable(p, v); link != "" {
			l.Variables = append(l.Variables, [2]string{v.Name, l.expression(link)})
		}
	}
	for _, t := range ir.DynamicTypes(p) {
		text, ok := goType(p, t)
		declares := func(x *ir.Outside) bool {
			return x.Path == cmp.Or(p.Path, p.ID) || strings.HasPrefix(strings.TrimPrefix(text, "*"), fmt.Sprintf("%q.", x.Path))
		}
		if ok && slices.ContainsFunc(p.Outside, declares) && ir.Implements(p, t, ir.Basic(ir.Error)) {
			l.ErrorTypes = append(l.ErrorTypes, [2]string{t.String(), l.expression(text)})
		}
	}
}

// addTested adds the errors that the workflows of p test for, such as with errors.Is. Such an error
// is final: it is returned to the workflow, and the outside call is not retried.
func (l *links) addTested(p *ir.Program) {
	l.Tested, l.TestedValues, l.TestedTypes = map[string][]string{}, map[string]string{}, map[string]string{}
	// nameable has the link of each type that the server can name, keyed by the type's import path and
	// name.
	nameable := map[string]string{}
	for _, d := range p.Types {
		if link, ok := goType(p, ir.NamedType(d.Name)); ok {
			nameable[strings.ReplaceAll(link, `"`, "")] = link
		}
	}
	for _, f := range p.Funcs {
		for _, name := range f.Final {
			variable := slices.IndexFunc(p.Vars, func(v *ir.Var) bool { return v.Outside == name && golink.Variable(p, v) != "" })
			typ, value, isConstant := strings.Cut(name, "=")
			switch link := nameable[typ]; {
			case variable >= 0:
				name = p.Vars[variable].Name
				l.TestedValues[name] = l.expression(golink.Variable(p, p.Vars[variable]))
			// If the server cannot name the type, it only compares name with the name of the error's type.
			case link == "":
			case isConstant:
				l.TestedValues[name] = l.expression(link) + "(" + value + ")"
			default:
				l.TestedTypes[name] = l.expression(link)
			}
			l.Tested[f.Name] = append(l.Tested[f.Name], name)
		}
	}
}

// duration parses a field of an ir.Policy.
func duration(text string) time.Duration {
	d, _ := time.ParseDuration(text) // it is valid or empty
	return d
}
