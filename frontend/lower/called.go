// This file lowers the functions with the directive //sfc:process. Each becomes two: its body, which the program's own calls use, and a function
// with the declared name, which clients request, and which only starts the body as a process.

package lower

import (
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
	d, sig := c.Funcs[obj], obj.Signature()
	out := &ir.Func{Name: obj.Name(), File: c.File(obj.Pos()), At: c.Line(obj.Pos()), Exported: true, Process: true, Variadic: sig.Variadic()}
	f := newFn(c, d.Pkg, out)
	defer f.guard(d.Decl)
	f.node, f.at = d.Decl.Name, out.At
	f.start(f.newBlock())
	twin := takesContext(sig)
	for i := range sig.Params().Len() {
		if v := sig.Params().At(i); i > 0 || !twin {
			name := v.Name()
			if name == "" {
				name = "_"
			}
			f.param(nil, name, v.Type(), d.Decl.Name)
		}
	}
	start := &ir.Start{Copy: true, At: f.at} // nothing else has the arguments
	if e != nil {
		out.Name, out.Entity, out.Self = e.Name+"."+out.Name, e.Name, f.unique(check.ReceiverName(e))
		start.On = &ir.Name{Name: out.Self}
	}
	out.Was = c.FormerName(obj, out.Name)
	if c.checker.Waits(obj) {
		start.Func, start.Args, start.On = c.runsHere(obj, d.Decl.Name, twin), []ir.Expr{start.On}, nil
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
	for v := range sig.Results().Variables() {
		r := &ir.Local{Name: "_", Type: f.typ(v.Type(), d.Decl.Name)}
		if v.Name() != "" {
			r.Name = v.Name()
		}
		out.Results, ret.Values = append(out.Results, r), append(ret.Values, f.zero(r.Type))
	}
	f.end(ret)
	c.record(out, d.Decl.Name)
	c.add(out)
}

// callContext returns a new context that the client can cancel, and adds the function with which gateways do so.
func (f *fn) callContext(at ast.Node) ir.Expr {
	f.needContexts(at)
	f.funcName(f.concurrent("cancelCall").(*types.Func), nil)
	return &ir.Name{Name: f.callConcurrent("callContext", nil)[0]}
}
