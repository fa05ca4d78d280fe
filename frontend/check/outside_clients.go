// This file finds the types through which a client could enter the program.

package check

import (
	"go/ast"
	"go/types"

	"github.com/stateful-entities/sfc/frontend/source"
)

// clientParts has the clients of which the program has no instance, by their struct types and by those that their fields point to.
type clientParts struct {
	*Checker
	whole, inner map[types.Type]*types.Var
}

// clientParts returns the variables whose methods processes call, and the pointers that only outside code uses and that depend on the machine.
func (c *Checker) clientParts() clientParts {
	all, called := clientParts{c, map[types.Type]*types.Var{}, map[types.Type]*types.Var{}}, map[types.Object]bool{}
	for _, m := range c.Clients {
		called[m.Var] = true
	}
	for _, p := range c.Packages {
		for _, name := range p.Types.Scope().Names() {
			v, ok := p.Types.Scope().Lookup(name).(*types.Var)
			if !ok || c.inits[v] == nil || c.inits[v].seen {
				continue
			}
			if called[v] {
				all.add(v, c.code.HeldBy(v))
			} else if source.IsPtr(v.Type()) && types.NewMethodSet(v.Type()).Len() > 0 && c.usesMachine(v) {
				all.add(v, v.Type())
			}
		}
	}
	return all
}

func (all clientParts) add(v *types.Var, t types.Type) {
	if all.declaredStruct(source.Deref(t)) == nil || all.whole[source.Deref(t)] != nil {
		return
	}
	all.whole[source.Deref(t)] = v
	for _, f := range fieldsOf(t) {
		if source.IsPtr(f.Type()) && all.declaredStruct(source.Deref(f.Type())) != nil {
			all.inner[source.Deref(f.Type())] = v
		}
	}
}

// usesMachine reports whether the initialization of v uses package os.
func (c *Checker) usesMachine(v *types.Var) bool {
	uses := c.Inits.Setter(v) != nil
	c.code.Inspect(v, func(info *types.Info, n ast.Node) {
		id, _ := n.(*ast.Ident)
		o := info.Uses[id]
		uses = uses || o != nil && o.Pkg() != nil && o.Pkg().Path() == "os"
	})
	return uses
}

// in returns the client that a value of type t may hold, or nil. If inner is set, a pointer to a part of the client counts too.
func (all clientParts) in(t types.Type, inner bool) (client *types.Var) {
	all.directPart(t, func(t types.Type) (found, inside bool) {
		client = all.whole[t]
		if client == nil && inner && source.IsPtr(t) {
			client = all.inner[source.Deref(t)]
		}
		return client != nil, true
	})
	return client
}
