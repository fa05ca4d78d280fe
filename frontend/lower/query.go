// This file lowers sfc.Select, which is implemented by the function named selection in package
// concurrent.

package lower

import (
	"fmt"
	"go/ast"
	"go/constant"
	"go/types"
	"hash/crc32"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/ir"
)

// prepareSelect prepares the call e of sfc.Select.
func (f *fn) prepareSelect(targs []types.Type, e *ast.CallExpr) *prepared {
	sig := f.typeOf(e.Fun).(*types.Signature)
	p := f.newCall(sig, e)
	if f.EntityOf(targs[0]) == nil || f.RefTo(targs[0]) != nil {
		name := types.TypeString(targs[0], types.RelativeTo(f.Main.Types))
		f.report("SF1120", e.Fun, "name a type with //sfc:entity, without a star: `sfc.Select[Item](…)`", "sfc.Select needs an entity type, and %s is none", name)
	}
	obj := f.concurrent("selection").(*types.Func)
	twin := f.callsTwin(p, obj, e)
	f.args(p, sig, e, true)
	f.site = &librarySite{call: e, file: f.out.File, at: f.line(e.Pos()), name: f.partName(), query: f.constantQuery(e)}
	name := f.funcOrTwin(obj, targs, twin)
	f.site = nil
	p.emit = func(args []ir.Expr, into []string) {
		f.do(&ir.Call{Func: name, Args: args, Into: into, At: f.at})
	}
	return p
}

// isInConcurrent reports whether obj is the function of package concurrent with the given name.
func (c *compiler) isInConcurrent(obj *types.Func, name string) bool {
	return c.isConcurrent(obj.Pkg()) && obj.Name() == name
}

// constantQuery describes the call e of sfc.Select. It returns nil if there is no filter to check.
func (f *fn) constantQuery(e *ast.CallExpr) *ir.Query {
	if len(e.Args) != 3 { // The arguments are the results of another call.
		return nil
	}
	filter := f.constantText(e.Args[1])
	if filter == "" {
		return nil
	}
	literal, ok := ast.Unparen(e.Args[2]).(*ast.CompositeLit)
	if !ok {
		return &ir.Query{Filter: filter, More: !f.isNil(e.Args[2])}
	}
	q := &ir.Query{Filter: filter}
	for _, element := range literal.Elts {
		pair := element.(*ast.KeyValueExpr)
		name, t := f.constantText(pair.Key), f.typeOf(pair.Value)
		switch {
		case name == "":
			q.More = true
		case types.IsInterface(t):
			q.Args = append(q.Args, &ir.Local{Name: name, Type: ir.Basic(ir.Any)})
		default:
			q.Args = append(q.Args, &ir.Local{Name: name, Type: f.typ(t, pair.Value)})
		}
	}
	slices.SortFunc(q.Args, func(a, b *ir.Local) int { return strings.Compare(a.Name, b.Name) })
	return q
}

// constantText returns the value of the string e, or "" if it is no constant.
func (f *fn) constantText(e ast.Expr) string {
	value := f.pkg.TypesInfo.Types[e].Value
	if value == nil {
		return ""
	}
	return constant.StringVal(value)
}

// preparePage prepares the call e of nextPage in the source of sfc.Select.
func (f *fn) preparePage(sig *types.Signature, e *ast.CallExpr) *prepared {
	p, q := f.newCall(sig, e), f.site.query
	p.context = !f.isRequestContext(e.Args[0])
	f.args(p, sig, e, true)
	name := f.declarePage(sig, q, e)
	p.emit = func(args []ir.Expr, into []string) {
		if q != nil {
			// Use the constant, and not the stored variable. If an operator moves a process to this call,
			// the process must run the filter that was checked.
			args[0] = &ir.Lit{Type: ir.Basic(ir.String), Value: q.Filter}
		}
		f.do(&ir.Call{Func: name, Args: args, Into: into, At: f.at})
	}
	if p.context {
		f.limitCall(p)
	}
	return p
}

// declarePage declares the function that returns the pages of q, which may be nil, and returns the
// name of that function. The name contains a hash of q, so that an upgrade never mistakes one query
// for another.
func (f *fn) declarePage(sig *types.Signature, q *ir.Query, at ast.Node) string {
	out, end := &ir.Func{Outside: ir.Select, Query: q}, &ir.Return{}
	for _, v := range variables(sig.Params())[1:] {
		out.Params = append(out.Params, &ir.Local{Name: v.Name(), Type: f.typ(v.Type(), at)})
	}
	for _, v := range variables(sig.Results()) {
		t := f.typ(v.Type(), at)
		out.Results = append(out.Results, &ir.Local{Name: "_", Type: t})
		end.Values = append(end.Values, f.zero(t))
	}
	out.Blocks = []*ir.Block{{Name: "b0", End: end}}
	out.Name = "sfc.query[" + ir.Selected(out) + "]"
	if q != nil {
		text := fmt.Appendf(nil, "%q %t", q.Filter, q.More)
		for _, arg := range q.Args {
			text = fmt.Appendf(text, " %q %s", arg.Name, arg.Type)
		}
		out.Name += fmt.Sprintf("[@%08x]", crc32.ChecksumIEEE(text))
	}
	if f.funcs[out.Name] == nil {
		f.add(out)
	}
	return out.Name
}
