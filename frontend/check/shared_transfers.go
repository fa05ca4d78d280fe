// This file finds the package variables that may share memory after initialization.

package check

import (
	"go/ast"
	"go/token"
	"go/types"
	"slices"

	"golang.org/x/tools/go/types/typeutil"
)

// A mention is an occurrence of a variable in a statement that reads or assigns a value with
// references. typ is the type of that value.
type mention struct {
	of  *types.Var
	typ types.Type
}

// A transfer is a statement of the initialization. The statement may pass memory between the
// variables that it mentions itself (own), and between those variables and the package variables
// that its callees mention (ofCallees).
type transfer struct{ own, ofCallees []mention }

// sharers returns v, and the package variables that may share a certain kind of memory with v.
// leadsTo selects the kind: it reports whether such memory may be reachable from a type.
func (c *Checker) sharers(v *types.Var, all []transfer, leadsTo func(types.Type) bool) []*types.Var {
	// The type of a closure does not reveal what the closure captures. So assume that a closure may
	// hold any memory that the statement mentions.
	shows := func(m mention) bool { return leadsTo(m.typ) }
	carries := func(m mention) bool { return shows(m) || hasCode(m.typ) }
	list := []*types.Var{v}
	for i := 0; i < len(list); i++ {
		isSource := func(m mention) bool { return m.of == list[i] && carries(m) }
		for _, t := range all {
			targets := t.own
			if slices.ContainsFunc(t.own, isSource) {
				targets = slices.Concat(t.own, t.ofCallees)
			} else if !slices.ContainsFunc(t.ofCallees, isSource) {
				continue
			}
			for _, m := range targets {
				if carries(m) && !slices.Contains(list, m.of) && t.passes(list[i], m, shows) {
					list = append(list, m.of)
				}
			}
		}
	}
	return slices.DeleteFunc(list, func(v *types.Var) bool { return c.inits[v] == nil })
}

// passes reports whether t may pass the memory in question between the variable v and the mention
// m. That requires that the memory is visible in the type of m, or of a mention of v, as shows
// reports.
func (t transfer) passes(v *types.Var, m mention, shows func(mention) bool) bool {
	ofVariable := func(m mention) bool { return m.of == v && shows(m) }
	return shows(m) || slices.ContainsFunc(slices.Concat(t.own, t.ofCallees), ofVariable)
}

// transfers returns the transfers in the initialization of the program's module.
func (c *Checker) transfers() (list []transfer) {
	var roots []*body
	for _, p := range c.Packages {
		for _, i := range p.TypesInfo.InitOrder {
			roots = append(roots, c.inits[i.Lhs[0]])
		}
	}
	for _, b := range c.withOwnCallees(append(roots, c.starts...)) {
		for n := range ast.Preorder(b.node) {
			var t transfer
			switch n := n.(type) {
			case *ast.AssignStmt, *ast.ValueSpec, *ast.ExprStmt:
				t = c.transferIn(b.info(), n)
			case *ast.RangeStmt:
				header := *n
				header.Body = &ast.BlockStmt{}
				t = c.transferIn(b.info(), &header)
			}
			if len(t.own) > 0 && len(t.own)+len(t.ofCallees) > 1 {
				list = append(list, t)
			}
		}
	}
	return list
}

func (c *Checker) transferIn(info *types.Info, statement ast.Node) transfer {
	t := transfer{own: mentionsIn(info, statement)}
	if len(t.own) == 0 {
		return t
	}
	for _, b := range c.withOwnCallees(c.calledBodies(info, statement)) {
		for _, m := range mentionsIn(b.info(), b.node) {
			if c.inits[m.of] != nil {
				t.ofCallees = append(t.ofCallees, m)
			}
		}
	}
	return t
}

// withOwnCallees returns the bodies in queue and the bodies that they call, directly or indirectly.
// It skips all bodies outside of the program's module.
func (c *Checker) withOwnCallees(queue []*body) (list []*body) {
	seen := map[*body]bool{nil: true}
	for ; len(queue) > 0; queue = queue[1:] {
		if b := queue[0]; !seen[b] && b.pkg.Module != nil && b.pkg.Module.Main {
			seen[b] = true
			list = append(list, b)
			queue = append(queue, c.calledBodies(b.info(), b.node)...)
		}
	}
	return list
}

// calledBodies returns the result of calledBody for each call in a node.
func (c *Checker) calledBodies(info *types.Info, node ast.Node) (list []*body) {
	for n := range ast.Preorder(node) {
		if call, ok := n.(*ast.CallExpr); ok {
			list = append(list, c.calledBody(info, call))
		}
	}
	return list
}

// calledBody returns the body of the static callee of call, or nil.
func (c *Checker) calledBody(info *types.Info, call *ast.CallExpr) *body {
	if fn := typeutil.StaticCallee(info, call); fn != nil {
		return c.bodies[fn.Origin()]
	}
	return nil
}

// mentionsIn returns the mentions in node. A mention has the type of the part that is used: in
// config.Limits["a"], the mention of config has the type of the map entry.
func mentionsIn(info *types.Info, node ast.Node) (list []mention) {
	ast.PreorderStack(node, nil, func(n ast.Node, above []ast.Node) bool {
		id, _ := n.(*ast.Ident)
		v, ok := info.ObjectOf(id).(*types.Var)
		if !ok || v.IsField() {
			return true
		}
		t := takenType(info, id, above)
		if t != nil && !isError(t) && (isMutable(t) || hasCode(t)) {
			list = append(list, mention{v, t})
		}
		return true
	})
	return list
}

// takenType returns the type of the part of x that the enclosing expressions use. above holds the
// nodes that enclose x. The result is nil if they use no part of x, as in len(x).
func takenType(info *types.Info, x ast.Expr, above []ast.Node) types.Type {
	t := info.TypeOf(x)
	if entry, ok := t.(*types.Tuple); ok { // v, ok := m[k]
		t = entry.At(0).Type()
	}
	up, _ := above[len(above)-1].(ast.Expr)
	outer := above[:len(above)-1]
	switch up := up.(type) {
	case *ast.SelectorExpr:
		if s := info.Selections[up]; s != nil && s.Kind() == types.MethodVal && !types.IsInterface(t) {
			return s.Obj().(*types.Func).Signature().Recv().Type()
		} else if s == nil || s.Kind() == types.FieldVal {
			return takenType(info, up, outer)
		}
	case *ast.IndexExpr, *ast.StarExpr:
		if operandOf(info, up) == x {
			return takenType(info, up, outer)
		}
	case *ast.ParenExpr:
		return takenType(info, up, outer)
	case *ast.UnaryExpr:
		if up.Op == token.AND {
			return info.TypeOf(up)
		}
	case *ast.CallExpr:
		name := types.ExprString(up.Fun)
		if name == "len" {
			return nil
		}
		copiesElements := slices.Contains([]string{"copy", "maps.Clone", "maps.Copy", "slices.Clone"}, name)
		if container, ok := t.Underlying().(interface{ Elem() types.Type }); ok && copiesElements {
			return container.Elem()
		}
	}
	return t
}

// operandOf returns x for the places x.f, x[i] and *x, and nil for any other expression.
func operandOf(info *types.Info, place ast.Expr) ast.Expr {
	switch e := ast.Unparen(place).(type) {
	case *ast.SelectorExpr:
		if info.Selections[e] != nil {
			return e.X
		}
	case *ast.IndexExpr:
		return e.X
	case *ast.StarExpr:
		return e.X
	}
	return nil
}
