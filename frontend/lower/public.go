// This file lowers the functions that clients call in other packages than the program's own.

package lower

import (
	"go/types"

	"github.com/stateful-entities/sfc/ir"
)

// public adds a function with the unqualified name of obj, which calls obj. So listing a package renames nothing that stored processes refer to.
func (c *compiler) public(obj *types.Func) {
	d := c.Funcs[obj]
	f := c.entry(obj)
	defer f.guard(d.Decl)
	f.requestParams(obj)
	if e := c.checker.Creates(obj); e != nil {
		f.out.Creates = e.Name
	}
	call, ret := &ir.Call{Func: c.funcName(obj, nil), At: f.at}, &ir.Return{At: f.at}
	for _, p := range f.out.Params {
		call.Args = append(call.Args, &ir.Name{Name: p.Name})
	}
	f.requestResults(obj)
	for _, r := range f.out.Results {
		name := f.temp(r.Type)
		call.Into, ret.Values = append(call.Into, name), append(ret.Values, &ir.Name{Name: name})
	}
	f.do(call)
	f.end(ret)
	c.record(f.out, d.Decl.Type) // the name would make it count as the declared function
	c.add(f.out)
}
