// This file lowers the functions with the directive //sfc:process. Each becomes two: its body, which the program's own calls use, and a function
// with the declared name, which clients request, and which only starts the body as a process.

package lower

import (
	"cmp"
	"go/ast"
	"go/types"

	"github.com/stateful-entities/sfc/frontend/check"
	"github.com/stateful-entities/sfc/frontend/source"
	"github.com/stateful-entities/sfc/ir"
)

// bodySuffix follows the name of the body, unless that differs from the declared name anyway.
const bodySuffix = "[process]"

// starter adds the function that clients request in the place of obj, which is a method of e unless that is nil.
func (c *compiler) starter(obj *types.Func, e *source.Entity) {
	d, f := c.Funcs[obj], c.entry(obj)
	defer f.guard(d.Decl)
	f.requestParams(obj)
	out, twin := f.out, takesContext(obj.Signature())
	out.Process = true
	start := &ir.Start{Copy: true, At: f.at} // nothing else has the arguments
	if e != nil {
		out.Name, out.Entity, out.Self = e.Name+"."+out.Name, e.Name, f.unique(check.ReceiverName(e))
		start.On = &ir.Name{Name: out.Self}
	}
	out.Was = c.FormerName(obj, out.Name)
	if c.checker.Waits(obj) {
		start.Func, start.Args, start.On = c.runsHere(obj, nil, d.Decl.Name, twin), []ir.Expr{start.On}, nil
	} else {
		start.Func = c.funcOrTwin(obj, nil, twin)
	}
	if twin {
		start.Args = append(start.Args, f.callContext(d.Decl.Name))
	}
	for _, p := range out.Params {
		start.Args = append(start.Args, &ir.Name{Name: p.Name})
	}
	f.do(start)
	ret := &ir.Return{At: f.at}
	f.requestResults(obj)
	for _, r := range out.Results {
		ret.Values = append(ret.Values, f.zero(r.Type))
	}
	f.end(ret)
	c.record(out, d.Decl.Name)
	c.add(out)
}

// entry begins a function that clients request in the place of obj.
func (c *compiler) entry(obj *types.Func) *fn {
	out := &ir.Func{Name: obj.Name(), File: c.File(obj.Pos()), At: c.Line(obj.Pos()), Exported: true, Variadic: obj.Signature().Variadic()}
	f := newFn(c, c.Funcs[obj].Pkg, out)
	f.node, f.at = c.Funcs[obj].Decl.Name, out.At
	f.start(f.newBlock())
	return f
}

// requestParams declares the parameters of obj that clients send.
func (f *fn) requestParams(obj *types.Func) {
	sig := obj.Signature()
	for i := range sig.Params().Len() {
		if v := sig.Params().At(i); i > 0 || !takesContext(sig) {
			f.param(nil, cmp.Or(v.Name(), "_"), v.Type(), f.Funcs[obj].Decl.Name)
		}
	}
}

// requestResults declares the results of obj.
func (f *fn) requestResults(obj *types.Func) {
	for v := range obj.Signature().Results().Variables() {
		f.out.Results = append(f.out.Results, &ir.Local{Name: cmp.Or(v.Name(), "_"), Type: f.typ(v.Type(), f.Funcs[obj].Decl.Name)})
	}
}

// callContext returns a new context that the client can cancel, and adds the function with which gateways do so.
func (f *fn) callContext(at ast.Node) ir.Expr {
	f.needContexts(at)
	f.funcName(f.concurrent("cancelCall").(*types.Func), nil)
	return &ir.Name{Name: f.callConcurrent("callContext", nil)[0]}
}
