// This file lowers operators, and turns conditions into branches.

package lower

import (
	"go/ast"
	"go/token"
	"go/types"

	"github.com/stateful-entities/sfc/frontend/source"
	"github.com/stateful-entities/sfc/ir"
)

var unaryOps = map[token.Token]string{token.SUB: "neg", token.NOT: "not", token.XOR: "inv"}

func (f *fn) unary(e *ast.UnaryExpr) operand {
	switch e.Op {
	case token.ADD:
		return f.expr(e.X)
	case token.AND:
		return f.address(e)
	case token.ARROW:
		return nameOf(f.onChannel("Receive", e.X)[0])
	}
	x := f.opened(e.X)
	op := unaryOps[e.Op]
	return f.closed(func() ir.Expr { return &ir.Unary{Op: op, X: x()} }, f.typeOf(e))
}

var binaryOps = map[token.Token]string{
	token.ADD: "add", token.SUB: "sub", token.MUL: "mul", token.QUO: "div", token.REM: "rem",
	token.AND: "and", token.OR: "or", token.XOR: "xor", token.AND_NOT: "andnot", token.SHL: "shl", token.SHR: "shr",
	token.EQL: "eq", token.NEQ: "ne", token.LSS: "lt", token.LEQ: "le", token.GTR: "gt", token.GEQ: "ge",
	token.LAND: "land", token.LOR: "lor",
}

func (f *fn) binary(e *ast.BinaryExpr) operand {
	switch e.Op {
	case token.LAND, token.LOR:
		return f.logical(e)
	case token.EQL, token.NEQ:
		if same := f.lockEquality(e); same != nil {
			return f.asType(same, e)
		}
		return f.asType(f.equality(e), e)
	case token.LSS, token.LEQ, token.GTR, token.GEQ:
		t := f.plain(f.operandType(e))
		x := f.exprTo(e.X, t)
		y := f.exprTo(e.Y, t)
		return f.asType(f.op(binaryOps[e.Op], x, y), e)
	case token.SHL, token.SHR:
		x := f.exprTo(e.X, f.plain(f.typeOf(e)))
		y := f.shiftCount(e.Y)
		return f.closed(f.op(binaryOps[e.Op], x, y), f.typeOf(e))
	}
	t := f.plain(f.typeOf(e))
	x := f.exprTo(e.X, t)
	y := f.exprTo(e.Y, t)
	return f.closed(f.op(binaryOps[e.Op], x, y), f.typeOf(e))
}

func (f *fn) op(op string, x, y operand) operand {
	return func() ir.Expr {
		return &ir.Binary{Op: op, X: x(), Y: y()}
	}
}

// shiftCount lowers the right side of a shift. A constant becomes a uint.
func (f *fn) shiftCount(e ast.Expr) operand {
	t := f.plain(f.typeOf(e))
	if tv := f.pkg.TypesInfo.Types[e]; tv.Value != nil {
		t = types.Typ[types.Uint]
	}
	return f.exprTo(e, t)
}

// asType converts the result of the comparison e from bool to the type that Go gives it, which may be a declared type such
// as `type flag bool`.
func (f *fn) asType(op operand, e ast.Expr) operand {
	t := f.irType(e)
	if t.Kind == ir.Bool {
		return op
	}
	return func() ir.Expr { return &ir.Convert{X: op(), To: t} }
}

// operandType returns the type in which the operands of a comparison are compared. It is the type of one of them, to which
// the other one is converted.
func (f *fn) operandType(e *ast.BinaryExpr) types.Type {
	x, y := f.typeOf(e.X), f.typeOf(e.Y)
	if types.IsInterface(y) && types.AssignableTo(x, y) || isUntyped(x) {
		x = y
	}
	return types.Default(x)
}

func isUntyped(t types.Type) bool {
	b, ok := t.(*types.Basic)
	return ok && b.Info()&types.IsUntyped != 0
}

func (f *fn) equality(e *ast.BinaryExpr) operand {
	x, y := e.X, e.Y
	if f.isNil(x) {
		x, y = y, x
	}
	if f.isNil(y) {
		op := f.base(x)
		return func() ir.Expr {
			c := f.isNull(op(), f.typeOf(x), x)
			if e.Op == token.NEQ {
				c = &ir.Unary{Op: "not", X: c}
			}
			return c
		}
	}
	return f.compare(binaryOps[e.Op], e.X, e.Y, f.operandType(e))
}

func (f *fn) compare(op string, x, y ast.Expr, t types.Type) operand {
	as := f.exprTo
	switch t.Underlying().(type) {
	case *types.Struct, *types.Array:
		as = f.copied
	}
	a := as(x, t)
	b := as(y, t)
	return f.op(op, a, b)
}

// logical lowers && and ||. If the right operand needs instructions, such as a call, these get a block of their own. The
// program skips this block if the left operand decides the result.
func (f *fn) logical(e *ast.BinaryExpr) operand {
	t := f.irType(e)
	mark := len(f.pending)
	if !f.needsInstr(e.Y) {
		x := f.exprTo(e.X, f.typeOf(e))
		y := f.exprTo(e.Y, f.typeOf(e))
		return f.seq(mark, t, f.op(binaryOps[e.Op], x, y))
	}
	f.flush()
	r := f.temp(t)
	set := func(x ast.Expr) {
		v := f.valueTo(x, f.typeOf(e))
		f.flush()
		f.do(&ir.Set{Place: &ir.Name{Name: r}, To: v, At: f.at})
	}
	set(e.X)
	right, after := f.newBlock(), f.newBlock()
	cond := ir.Expr(&ir.Name{Name: r})
	if t.Kind != ir.Bool {
		cond = &ir.Convert{X: cond, To: ir.Basic(ir.Bool)}
	}
	if e.Op == token.LAND {
		f.end(&ir.If{Cond: cond, Then: right.Name, Else: after.Name, At: f.at})
	} else {
		f.end(&ir.If{Cond: cond, Then: after.Name, Else: right.Name, At: f.at})
	}
	f.start(right)
	set(e.Y)
	f.goOn(after)
	return nameOf(r)
}

// cond emits code that jumps to the block yes if e is true, and to the block no if e is false. If e consists of &&, || and
// !, and its operands need instructions, each operand gets blocks of its own.
func (f *fn) cond(e ast.Expr, yes, no *ir.Block) {
	if f.needsInstr(e) && f.pkg.TypesInfo.Types[e].Value == nil {
		switch x := ast.Unparen(e).(type) {
		case *ast.BinaryExpr:
			if x.Op == token.LAND || x.Op == token.LOR {
				mid := f.newBlock()
				if x.Op == token.LAND {
					f.cond(x.X, mid, no)
				} else {
					f.cond(x.X, yes, mid)
				}
				f.start(mid)
				f.cond(x.Y, yes, no)
				return
			}
		case *ast.UnaryExpr:
			if x.Op == token.NOT {
				f.cond(x.X, no, yes)
				return
			}
		}
	}
	f.branch(f.valueTo(e, types.Typ[types.Bool]), yes, no)
}

func (f *fn) branch(c ir.Expr, yes, no *ir.Block) {
	if u, ok := c.(*ir.Unary); ok && u.Op == "not" {
		f.branch(u.X, no, yes)
		return
	}
	f.end(&ir.If{Cond: c, Then: yes.Name, Else: no.Name, At: f.at})
}

// needsInstr reports whether an expression needs instructions, such as a call. Then it cannot be the right operand of
// && in an expression of the IR, because the instructions would run even if the left operand is false.
func (f *fn) needsInstr(e ast.Expr) bool {
	found := false
	ast.Inspect(e, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.CallExpr:
			found = found || !f.isPureCall(n)
		case *ast.UnaryExpr:
			found = found || n.Op == token.ARROW
		case *ast.TypeAssertExpr, *ast.FuncLit, *ast.CompositeLit:
			found = true
		case *ast.SelectorExpr:
			if s := f.selection(n); s != nil && s.kind != types.FieldVal {
				if _, ok := f.pkg.TypesInfo.Types[n]; ok {
					found = true
				}
			} else if s != nil && f.selectsElsewhere(n.X, s) {
				found = true
			}
		}
		return !found
	})
	return found
}

// isPureCall reports whether a call needs no instruction. That is so for constants, len and cap, and for conversions,
// except those of a string to a slice.
func (f *fn) isPureCall(e *ast.CallExpr) bool {
	if f.pkg.TypesInfo.Types[e].Value != nil {
		return true
	}
	if f.pkg.TypesInfo.Types[e.Fun].IsType() {
		_, slice := f.typeOf(e).Underlying().(*types.Slice)
		return (!slice || !isBasic(f.typeOf(e.Args[0]))) && source.StandIn(f.typeOf(e.Args[0])) != "CancelFunc"
	}
	b := f.builtinName(e)
	return (b == "len" || b == "cap") && !source.IsChan(f.typeOf(e.Args[0]))
}
