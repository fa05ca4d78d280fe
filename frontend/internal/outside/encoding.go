// This file finds the exported functions of outside packages that are compiled with the program.

package outside

import (
	"go/ast"
	"go/types"
	"slices"

	"github.com/stateful-entities/sfc/ir"
)

// ServesEncoding reports whether only outside packages use the function o, among them a method such as UnmarshalJSON or String. Go's library calls
// such a method and cannot wait for it, so o is no outside function.
func (c *Code) ServesEncoding(o types.Object) bool {
	if c.encoding != nil {
		return c.encoding[o]
	}
	c.encoding = map[types.Object]bool{}
	declared := c.all()
	var visit func(d *declaration)
	visit = func(d *declaration) {
		for n := range ast.Preorder(d.node) {
			id, _ := n.(*ast.Ident)
			if fn, ok := d.info.Uses[id].(*types.Func); ok && !c.encoding[fn] && declared[fn] != nil {
				c.encoding[fn] = true
				visit(declared[fn])
			}
		}
	}
	for m, d := range declared {
		decl, _ := d.node.(*ast.FuncDecl)
		isMethod := decl != nil && decl.Recv != nil && slices.Contains(c.Outside, m.Pkg().Path())
		if isMethod && ir.UsedByHost(m.Name())&(ir.OnValues|ir.OnTargets) != 0 && m.Name() != "Scan" { // which is mostly that of a database
			visit(d)
		}
	}
	for _, p := range c.Packages {
		if slices.Contains(c.Outside, p.PkgPath) {
			continue
		}
		for _, used := range p.TypesInfo.Uses {
			delete(c.encoding, used)
		}
	}
	return c.encoding[o]
}
