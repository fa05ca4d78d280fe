// This file records the constants of enumerations. The IR has only their values, so an upgrade could not tell that a number has changed its meaning.

package lower

import (
	"go/ast"
	"go/constant"
	"go/token"
	"go/types"
	"slices"

	"github.com/stateful-entities/sfc/ir"
)

// declareEnumerations adds the enumerations of the program's own module to the IR. An enumeration is a declaration that uses iota, or a named
// type that has several constants and is no quantity.
func (c *compiler) declareEnumerations() {
	var all []*types.Const
	group := map[*types.Const]string{}
	sizes, usesIota, quantities := map[string]int{}, map[string]bool{}, map[types.Type]bool{}
	c.derived = map[types.Object]ast.Node{}
	for _, p := range c.Packages {
		for _, file := range p.Syntax {
			if !c.Own(c.File(file.Pos())) {
				continue
			}
			findQuantities(p.TypesInfo, file, quantities)
			c.findInitializers(p.TypesInfo, file)
			for _, d := range file.Decls {
				list, counted := constantsOf(p.TypesInfo, d)
				for _, o := range list {
					if t, ok := types.Unalias(o.Type()).(*types.Named); ok && c.Package[t.Obj().Pkg()] != nil {
						group[o] = c.enumerationName(t.Obj())
					} else if counted {
						group[o] = c.qualified(p.Types, list[0].Name())
					}
					all = append(all, o)
					sizes[group[o]]++
					usesIota[group[o]] = usesIota[group[o]] || counted
				}
			}
		}
	}
	c.constants = map[types.Object]*ir.Constant{}
	for _, o := range all {
		x := &ir.Constant{Name: c.qualified(o.Pkg(), o.Name()), Value: o.Val().ExactString()}
		if of := group[o]; of != "" && (usesIota[of] || sizes[of] > 1 && !quantities[types.Unalias(o.Type())]) {
			x.Of, c.constants[o] = of, x
		}
		if x.Of != "" || o.Val().Kind() == constant.Int { // it may have been in an enumeration before
			c.prog.Constants = append(c.prog.Constants, x)
		}
	}
}

// enumerationName returns the name of a type in the IR, without declaring the type.
func (c *compiler) enumerationName(o *types.TypeName) string {
	if c.TypeWas[o] != "" {
		return c.StoredType(o)
	}
	return c.qualified(o.Pkg(), o.Name())
}

// constantsOf returns the constants that d declares, and whether it uses iota.
func constantsOf(info *types.Info, d ast.Decl) (list []*types.Const, counted bool) {
	if d, ok := d.(*ast.GenDecl); !ok || d.Tok != token.CONST {
		return nil, false
	}
	for n := range ast.Preorder(d) {
		id, _ := n.(*ast.Ident)
		if o, ok := info.Defs[id].(*types.Const); ok && o.Name() != "_" {
			list = append(list, o)
		}
		counted = counted || info.Uses[id] == types.Universe.Lookup("iota")
	}
	return list, counted
}

// findInitializers adds the constants of a file to c.derived.
func (c *compiler) findInitializers(info *types.Info, file *ast.File) {
	for n := range ast.Preorder(file) {
		if s, ok := n.(*ast.ValueSpec); ok && len(s.Values) == len(s.Names) {
			for i, name := range s.Names {
				if o, ok := info.Defs[name].(*types.Const); ok {
					c.derived[o] = s.Values[i]
				}
			}
		}
	}
}

// findQuantities adds the number types with which a file calculates to found. The constants of such a type, as of Cents, are amounts.
func findQuantities(info *types.Info, file *ast.File, found map[types.Type]bool) {
	note := func(op token.Token, x ast.Expr) {
		calculates := token.ADD <= op && op <= token.QUO || token.ADD_ASSIGN <= op && op <= token.QUO_ASSIGN
		if t := info.TypeOf(x); calculates && t != nil && !isStringType(t) {
			found[types.Unalias(t)] = true
		}
	}
	for n := range ast.Preorder(file) {
		switch n := n.(type) {
		case *ast.BinaryExpr:
			note(n.Op, n)
		case *ast.AssignStmt:
			note(n.Tok, n.Lhs[0])
		}
	}
}

// noteConstants records that f mentions the constants of enumerations in n, which may be nil.
func (c *compiler) noteConstants(f *ir.Func, info *types.Info, n ast.Node) {
	if n == nil || len(c.constants) == 0 {
		return
	}
	for part := range ast.Preorder(n) {
		id, _ := part.(*ast.Ident)
		if x := c.constants[info.Uses[id]]; x != nil && !slices.Contains(f.Constants, x) {
			f.Constants = append(f.Constants, x)
		} else if o := info.Uses[id]; x == nil && c.derived[o] != nil {
			c.noteConstants(f, c.Package[o.Pkg()].TypesInfo, c.derived[o])
		}
	}
}
