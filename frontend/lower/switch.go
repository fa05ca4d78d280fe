// This file lowers expression switches and type switches.

package lower

import (
	"go/ast"
	"go/types"

	"github.com/stateful-entities/sfc/ir"
)

// switchStmt lowers an expression switch. If possible, it makes a table of literals. Otherwise it compares the value with
// the cases in their order.
func (f *fn) switchStmt(s *ast.SwitchStmt, label string) {
	f.first(s.Init, s)
	after := f.newBlock()
	clauses, bodies, fallback := f.clauses(s.Body, after)
	if s.Tag == nil {
		f.cases(clauses, bodies, fallback, f.caseHolds)
	} else {
		f.tagCases(s.Tag, clauses, bodies, fallback)
	}
	f.enter(label, after, nil)
	outer := f.next
	for i, c := range clauses {
		f.next = after
		if i+1 < len(clauses) {
			f.next = bodies[i+1]
		}
		f.start(bodies[i])
		f.block(c.Body)
		f.fallTo(after)
	}
	f.next = outer
	f.leaveLoop()
	f.start(after)
}

// caseHolds emits the test of a case in a switch without a tag. The case is compared with true, so it can be an interface value.
func (f *fn) caseHolds(e ast.Expr, yes, no *ir.Block) {
	if !types.IsInterface(f.typeOf(e)) {
		f.cond(e, yes, no)
		return
	}
	cond := f.caseTest(func() ir.Expr { return &ir.Lit{Type: ir.Basic(ir.Bool), Value: true} }, types.Typ[types.Bool], e)
	f.flush()
	f.branch(cond, yes, no)
}

// clauses returns the clauses of a switch, a new block for each, and the block that runs if no case matches.
func (f *fn) clauses(body *ast.BlockStmt, after *ir.Block) ([]*ast.CaseClause, []*ir.Block, *ir.Block) {
	var list []*ast.CaseClause
	var bodies []*ir.Block
	fallback := after
	for _, s := range body.List {
		c := s.(*ast.CaseClause)
		b := f.newBlock()
		list = append(list, c)
		bodies = append(bodies, b)
		if c.List == nil {
			fallback = b
		}
	}
	return list, bodies, fallback
}

// cases emits the tests of the cases in their order. test emits one: a jump to the block yes if the switch takes the case e, and to no
// otherwise.
func (f *fn) cases(clauses []*ast.CaseClause, bodies []*ir.Block, fallback *ir.Block, test func(e ast.Expr, yes, no *ir.Block)) {
	for i, c := range clauses {
		for _, e := range c.List {
			next := f.newBlock()
			f.at = f.line(e.Pos())
			test(e, bodies[i], next)
			f.start(next)
		}
	}
	f.jump(fallback)
}

// tagCases lowers the cases of a switch with a tag, the value with which the cases are compared.
func (f *fn) tagCases(tag ast.Expr, clauses []*ast.CaseClause, bodies []*ir.Block, fallback *ir.Block) {
	t := types.Default(f.typeOf(tag))
	x := f.valueTo(tag, t)
	f.flush()
	it := f.typ(t, tag)
	if sw := f.table(x, t, clauses, bodies, fallback); sw != nil {
		f.end(sw)
		return
	}
	copied := f.now(func() ir.Expr { return x }, it)
	f.cases(clauses, bodies, fallback, func(e ast.Expr, yes, no *ir.Block) {
		cond := f.caseTest(copied, t, e)
		f.flush()
		f.branch(cond, yes, no)
	})
}

// caseTest returns an expression that compares the tag, which has type t, with the case e.
func (f *fn) caseTest(tag operand, t types.Type, e ast.Expr) ir.Expr {
	if f.isNil(e) {
		return f.isNull(tag(), t, e)
	}
	et := types.Default(f.typeOf(e))
	common := t
	if types.IsInterface(et) && !types.IsInterface(t) {
		common = et
	}
	x := f.convert(tag, nil, t, common, len(f.pending))
	y := f.exprTo(e, common)
	return f.op("eq", x, y)()
}

// table returns the terminator Switch of the IR for the cases. It returns nil unless all cases are different constants of an
// integer or string type.
func (f *fn) table(x ir.Expr, t types.Type, clauses []*ast.CaseClause, bodies []*ir.Block, fallback *ir.Block) ir.Term {
	b, ok := t.Underlying().(*types.Basic)
	if !ok || b.Info()&(types.IsInteger|types.IsString) == 0 || f.typ(t, nil).Kind == ir.Host || f.typ(t, nil).Kind == ir.Duration {
		return nil
	}
	sw := &ir.Switch{X: x, Default: fallback.Name, At: f.at}
	seen := map[any]bool{}
	for i, c := range clauses {
		for _, e := range c.List {
			tv := f.pkg.TypesInfo.Types[e]
			if tv.Value == nil || types.IsInterface(f.typeOf(e)) {
				return nil
			}
			lit, ok := f.constant(tv.Value, t, e)().(*ir.Lit)
			if !ok || seen[lit.Value] {
				return nil
			}
			seen[lit.Value] = true
			sw.Cases = append(sw.Cases, &ir.Case{Is: lit, To: bodies[i].Name})
		}
	}
	if len(sw.Cases) == 0 {
		return nil
	}
	return sw
}

// typeSwitch lowers a type switch.
func (f *fn) typeSwitch(s *ast.TypeSwitchStmt, label string) {
	f.first(s.Init, s)
	var x ast.Expr
	switch a := s.Assign.(type) {
	case *ast.AssignStmt:
		x = a.Rhs[0].(*ast.TypeAssertExpr).X
	case *ast.ExprStmt:
		x = a.X.(*ast.TypeAssertExpr).X
	}
	it := f.irType(x)
	v := f.value(x)
	f.flush()
	tag := f.saved(v, it)
	after := f.newBlock()
	clauses, bodies, fallback := f.clauses(s.Body, after)
	single := make([]string, len(clauses))
	for i, c := range clauses {
		for _, e := range c.List {
			f.at = f.line(e.Pos())
			single[i] = f.typeCase(x, tag, e, bodies[i])
		}
	}
	f.jump(fallback)
	f.enter(label, after, nil)
	for i, c := range clauses {
		f.start(bodies[i])
		f.at = f.line(c.Pos())
		f.caseVariable(c, tag, single[i])
		f.block(c.Body)
		f.fallTo(after)
	}
	f.leaveLoop()
	f.start(after)
}

// typeCase emits the test for the case e of a type switch. The variable tag holds the value. If it has the type e, or if
// both the value and e are nil, the code jumps to body. typeCase returns the variable that holds the value in body.
func (f *fn) typeCase(x ast.Expr, tag string, e ast.Expr, body *ir.Block) string {
	next := f.newBlock()
	if f.isNil(e) {
		f.end(&ir.If{Cond: &ir.IsNil{X: &ir.Name{Name: tag}}, Then: body.Name, Else: next.Name, At: f.at})
		f.start(next)
		return tag
	}
	is := f.typeTest(x, &ir.Name{Name: tag}, e)
	f.end(&ir.If{Cond: &ir.Name{Name: is[1]}, Then: body.Name, Else: next.Name, At: f.at})
	f.start(next)
	return is[0]
}

// caseVariable declares the variable of a clause in a type switch. If the clause has a single type, the variable gets this
// type and the value that typeCase has stored in the variable called value. Otherwise it is a copy of tag, the variable on
// which the statement switches.
func (f *fn) caseVariable(c *ast.CaseClause, tag, value string) {
	o, ok := f.pkg.TypesInfo.Implicits[c].(*types.Var)
	if !ok {
		return
	}
	if len(c.List) != 1 || f.isNil(c.List[0]) {
		value = tag
	}
	v := f.declare(o, &ast.Ident{Name: o.Name(), NamePos: c.Pos()}, f.sub.apply(o.Type()))
	f.setVar(v, &ir.Name{Name: value})
}
