// This file finds the types through which a client could enter the program.

package check

import (
	"go/ast"
	"go/types"
	"slices"

	"github.com/stateful-entities/sfc/frontend/source"
)

// clientParts has the clients of which the program has no instance, by their struct types, and by the fields that get a part of one.
type clientParts struct {
	*Checker
	whole map[types.Type]*types.Var
	inner map[*types.Var]*types.Var

	checked map[types.Type]bool // the types in interfaces whose fields are omitted already
}

// clientParts returns the variables whose methods processes call, and the pointers that only outside code uses and that depend on the machine.
func (c *Checker) clientParts() clientParts {
	all, called := clientParts{c, map[types.Type]*types.Var{}, map[*types.Var]*types.Var{}, map[types.Type]bool{}}, map[types.Object]bool{}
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
	p := all.Package[source.Deref(t).(*types.Named).Obj().Pkg()]
	set := func(field types.Object, value ast.Expr) {
		f, ok := field.(*types.Var)
		if !ok || !f.IsField() || f.Exported() {
			return
		}
		address, _ := value.(*ast.UnaryExpr)
		if address != nil {
			value = address.X
		}
		if from := source.RootVar(p.TypesInfo, value); from != nil && source.Deref(from.Type()) == source.Deref(t) && (isMutable(f.Type()) || !all.needs(f)) {
			all.inner[f] = v
		}
	}
	for _, file := range p.Syntax {
		eachLiteralField(p.TypesInfo, file, set)
		source.EachAssigned(file, func(place, value ast.Expr) {
			if sel, ok := place.(*ast.SelectorExpr); ok {
				set(p.TypesInfo.Uses[sel.Sel], value)
			}
		})
	}
}

// eachLiteralField calls visit for the elements of the struct literals in a node.
func eachLiteralField(info *types.Info, node ast.Node, visit func(field types.Object, value ast.Expr)) {
	for n := range ast.Preorder(node) {
		lit, ok := n.(*ast.CompositeLit)
		if !ok {
			continue
		}
		fields := fieldsOf(info.TypeOf(lit))
		for i, x := range lit.Elts[:min(len(fields), len(lit.Elts))] {
			if pair, keyed := x.(*ast.KeyValueExpr); keyed {
				visit(info.Uses[pair.Key.(*ast.Ident)], pair.Value)
			} else {
				visit(fields[i], x)
			}
		}
	}
}

// needs reports whether the program names the field f, or passes it to an outside function. It then keeps a string or a number from a client.
func (c *Checker) needs(f *types.Var) bool {
	for _, b := range c.reached {
		for n := range ast.Preorder(b.node) {
			if id, ok := n.(*ast.Ident); ok && b.info().Uses[id] == f {
				return true
			}
		}
	}
	return slices.ContainsFunc(c.outsideCalls, func(x outsideCall) bool {
		return hasPart(x.signature().Params(), func(t types.Type) bool { return slices.Contains(fieldsOf(t), f) })
	})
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

// in returns the client that a value of type t may hold, or nil.
func (all clientParts) in(t types.Type) *types.Var {
	return all.whole[all.directPart(t, func(t types.Type) (found, inside bool) { return all.whole[t] != nil, true })]
}
