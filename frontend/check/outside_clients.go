// This file finds the types through which a client could enter the program.

package check

import (
	"go/ast"
	"go/types"
	"slices"

	"github.com/stateful-entities/sfc/frontend/source"
)

// clientParts has the clients of which the program has no instance, by their struct types, and by the fields that may get a part of one.
type clientParts struct {
	*Checker
	whole  map[types.Type]*types.Var
	inner  map[*types.Var]*types.Var
	called map[*types.Var]bool // the clients whose methods processes call

	checked map[types.Type]bool // the types in interfaces whose fields are omitted already
}

// clientParts returns the variables whose methods processes call, and the pointers that only outside code uses and that depend on the machine.
func (c *Checker) clientParts() clientParts {
	all := clientParts{c, map[types.Type]*types.Var{}, map[*types.Var]*types.Var{}, map[*types.Var]bool{}, map[types.Type]bool{}}
	for _, m := range c.Clients {
		all.called[m.Var] = m.Var != nil
	}
	for _, p := range c.Packages {
		for _, name := range p.Types.Scope().Names() {
			v, ok := p.Types.Scope().Lookup(name).(*types.Var)
			if !ok || c.inits[v] == nil || c.inits[v].seen {
				continue
			}
			if all.called[v] {
				all.add(v, c.code.HeldBy(v))
			} else if source.IsPtr(v.Type()) && types.NewMethodSet(v.Type()).Len() > 0 && c.usesMachine(v) {
				all.add(v, v.Type())
			}
		}
	}
	return all
}

func (all clientParts) add(v *types.Var, t types.Type) {
	if all.declaredStruct(source.Deref(t)) == nil || all.called[all.whole[source.Deref(t)]] {
		return
	}
	all.whole[source.Deref(t)] = v
	p, own := all.Package[source.Deref(t).(*types.Named).Obj().Pkg()], fieldsOf(t)
	set := func(field types.Object, value ast.Expr) {
		f, ok := field.(*types.Var)
		if !ok || !f.IsField() || slices.Contains(own, f) {
			return
		}
		pointsAlike := func(x *types.Var) bool {
			return source.IsPtr(x.Type()) && fieldsOf(x.Type()) != nil && types.Identical(x.Type(), f.Type())
		}
		derived := !f.Exported() && slices.ContainsFunc(own, pointsAlike)
		for n := range ast.Preorder(value) {
			id, _ := n.(*ast.Ident)
			from, _ := p.TypesInfo.Uses[id].(*types.Var)
			derived = derived || slices.Contains(own, from) && (!f.Exported() || pointsAlike(from))
		}
		if derived {
			all.inner[f] = v
		}
	}
	for _, file := range p.Syntax {
		eachFieldValue(p.TypesInfo, file, set)
	}
}

// eachFieldValue is like eachLiteralField, and also visits the assignments to fields. If a call gives several values, each field gets the call.
func eachFieldValue(info *types.Info, node ast.Node, visit func(field types.Object, value ast.Expr)) {
	eachLiteralField(info, node, visit)
	for n := range ast.Preorder(node) {
		set, ok := n.(*ast.AssignStmt)
		if !ok {
			continue
		}
		for i, place := range set.Lhs {
			if sel, ok := place.(*ast.SelectorExpr); ok {
				visit(info.Uses[sel.Sel], set.Rhs[min(i, len(set.Rhs)-1)])
			}
		}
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
		if len(fields) == 0 {
			continue
		}
		for i, x := range lit.Elts {
			if pair, keyed := x.(*ast.KeyValueExpr); keyed {
				visit(info.Uses[pair.Key.(*ast.Ident)], pair.Value)
			} else {
				visit(fields[i], x)
			}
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

// in returns the client that a value of type t may hold, or nil. A variable that is only suspected of being a client counts if hidden is set.
func (all clientParts) in(t types.Type, hidden bool) *types.Var {
	return all.whole[all.directPart(t, func(t types.Type) (found, inside bool) {
		v := all.whole[t]
		return v != nil && (hidden || all.called[v]), true
	})]
}

// warnOfCopy warns if the field f, in a result of x, may have a part of a client.
func (all clientParts) warnOfCopy(x outsideCall, f *types.Var) {
	if v := all.inner[f]; v != nil && !all.Accepts(x.at) {
		all.refuse("SF1603", x.in, x.at, "calls "+x.name(), "the field "+f.Name()+" of its result may be a copy of a part of the SDK variable "+v.Name()+", and is stored with the process").
			WithHelp("if that part is secret or changes, " + wayOut).
			WithHelp("or accept the copy: put `//sfc:copy` on this line").Warning = true
	}
}
