// This file lowers expressions in the evaluation order of gc, the Go compiler. The Go specification orders the calls of
// a statement, but not the reads of variables between them. gc makes the calls first and reads variables as late as
// possible: in x + f(), it calls f and reads x afterwards, and so sees an assignment to x in f.
//
// Therefore expr emits the calls in an expression at once, and returns an operand: a function that builds the rest of
// the expression. The operand is built where its value is consumed. Where gc does read a value between two calls, the
// operand is a pending read; see fn.seq.

package lower

import (
	"go/ast"
	"go/types"

	"github.com/stateful-entities/sfc/frontend/library"
	"github.com/stateful-entities/sfc/ir"
)

// value is like expr, but returns an expression instead of an operand. The caller must use the expression before it emits
// further instructions.
func (f *fn) value(e ast.Expr) ir.Expr { return f.expr(e)() }

// expr lowers an expression. It emits the calls in the expression at once, in their order. The operand that it returns
// reads the variables and computes the value.
func (f *fn) expr(e ast.Expr) operand {
	defer f.within(e)()
	if tv, ok := f.pkg.TypesInfo.Types[e]; ok && tv.Value != nil {
		if t := f.typeOf(e); isBasic(t) {
			return f.constant(tv.Value, t, e)
		}
	}
	if f.partOf[e] {
		delete(f.partOf, e)
	} else if parts := f.elsewhere(e); parts != nil {
		return f.fetch(f.foreignPlace(e, parts), f.irType(e), e)
	}
	switch e := e.(type) {
	case *ast.ParenExpr:
		return f.expr(e.X)
	case *ast.Ident:
		return f.ident(e)
	case *ast.BasicLit:
		return f.constant(f.pkg.TypesInfo.Types[e].Value, f.typeOf(e), e)
	case *ast.FuncLit:
		return f.funcLit(e)
	case *ast.CompositeLit:
		return f.composite(e)
	case *ast.SelectorExpr:
		return f.selector(e)
	case *ast.IndexExpr:
		return f.index(e)
	case *ast.IndexListExpr:
		return f.funcValue(e)
	case *ast.SliceExpr:
		return f.slice(e)
	case *ast.TypeAssertExpr:
		return f.assertion(e)
	case *ast.CallExpr:
		return f.callValue(e)
	case *ast.StarExpr:
		return f.star(e)
	case *ast.UnaryExpr:
		return f.unary(e)
	case *ast.BinaryExpr:
		return f.binary(e)
	}
	return f.unsupported("SF1511", e, "write it in another form: assign its parts to variables first", "this expression is not supported")
}

func (f *fn) ident(e *ast.Ident) operand {
	switch o := f.object(e).(type) {
	case *types.Nil:
		return f.null(f.typeOf(e), e)
	case *types.Func:
		return f.funcValue(e)
	case *types.Var:
		return f.variable(o, e)
	}
	return f.unsupported("SF1511", e, "write it in another form: assign its parts to variables first", "%s is not supported here", e.Name)
}

func (f *fn) variable(o *types.Var, e ast.Expr) operand {
	if f.self != nil && o == f.self {
		self := f.out.Self
		return func() ir.Expr { return &ir.Name{Name: self} }
	}
	if o.Parent() == o.Pkg().Scope() {
		return f.global(o, e)
	}
	v := f.lookup(o)
	if v == nil {
		internal("variable %s is not declared", o.Name())
	}
	if v.ctx {
		return f.requestContext(e)
	}
	if v.draft {
		f.report("SF1117", e, "return it first; whoever calls the constructor gets the reference", "%s is a draft: it becomes an entity when the constructor returns it, and cannot be stored or passed on before", o.Name())
	}
	return v.place
}

// global lowers a read of a package variable, of the program or of the library.
func (f *fn) global(o *types.Var, e ast.Expr) operand {
	if f.Vars[o] == nil {
		full := o.Pkg().Path() + "." + o.Name()
		if row := library.Lookup(full); !row.Allowed {
			return f.unsupported(row.Code, e, row.Instead, "%s is not allowed: %s", full, row.Why)
		}
		t := f.typ(o.Type(), e)
		return func() ir.Expr {
			g := &ir.Global{Name: "go:" + full}
			if t.Kind != ir.Error {
				g.Type = t
			}
			return g
		}
	}
	name := f.varName(o, e)
	return func() ir.Expr { return &ir.Global{Name: name} }
}

// draftBase returns the variable that e names if that variable holds a draft, and nil otherwise.
func (f *fn) draftBase(e ast.Expr) *variable {
	o := f.named(e)
	for g := f; g != nil; g = g.parent {
		if v := g.vars[o]; v != nil && v.draft {
			return f.lookup(o)
		} else if v != nil {
			return nil
		}
	}
	return nil
}

// base lowers x in the selector x.f. Unlike other expressions, x can be a variable that holds a draft.
func (f *fn) base(e ast.Expr) operand {
	if v := f.draftBase(e); v != nil {
		return nameOf(v.name)
	}
	return f.expr(e)
}

func (f *fn) star(e *ast.StarExpr) operand {
	if en := f.RefTo(f.typeOf(e.X)); en != nil {
		return f.unsupported("SF1110", e, "pass the reference itself, or copy the fields that are needed into a plain struct", "*%s would be a copy of an entity of type %s", exprText(e.X), en.Name)
	}
	x := f.expr(e.X)
	return func() ir.Expr { return &ir.Deref{X: x()} }
}

// address lowers &x.
func (f *fn) address(e *ast.UnaryExpr) operand {
	if lit, ok := ast.Unparen(e.X).(*ast.CompositeLit); ok {
		if en := f.EntityOf(f.typeOf(lit)); en != nil && f.RefTo(f.typeOf(lit)) == nil {
			return f.newEntity(lit, en)
		}
		return f.newComposite(lit, f.typeOf(lit))
	}
	if lock := f.lockAddress(e); lock != nil {
		return lock
	}
	return f.addressOf(e.X)
}

// addressOf lowers the address of a place.
func (f *fn) addressOf(x ast.Expr) operand {
	if o, ok := f.named(x).(*types.Var); ok && f.Vars[o] != nil && !f.mayAddress(o.Type()) {
		return f.unsupported("SF1204", x, "copy the variable first: `x := variable; p := &x`", "the address of package variable %s would let it be written", o.Name())
	}
	f.addressed(x)
	op := f.expr(x)
	return func() ir.Expr {
		p := op()
		if d, ok := p.(*ir.Deref); ok {
			return f.pointerTo(d)
		}
		return f.pointer(p, x)
	}
}

// pointerTo returns the pointer whose target d is. It emits a check that panics if the pointer is nil, as Go does for &*p.
func (f *fn) pointerTo(d *ir.Deref) ir.Expr {
	f.do(&ir.Eval{X: d, At: f.at})
	return d.X
}

func exprText(e ast.Expr) string { return types.ExprString(e) }
