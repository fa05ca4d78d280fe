// This file lowers the implicit conversions of values that are assigned, passed or returned, and type assertions.

package lower

import (
	"cmp"
	"go/ast"
	"go/types"

	"github.com/stateful-entities/sfc/frontend/source"
	"github.com/stateful-entities/sfc/ir"
)

// valueTo is like exprTo, but returns an expression instead of an operand. The caller must use the expression before it
// emits further instructions.
func (f *fn) valueTo(e ast.Expr, to types.Type) ir.Expr { return f.exprTo(e, to)() }

// exprTo lowers an expression and converts its value to the given type, as an assignment to a variable of this type does.
func (f *fn) exprTo(e ast.Expr, to types.Type) operand {
	mark := len(f.pending)
	if tv := f.pkg.TypesInfo.Types[e]; tv.Value != nil && !types.IsInterface(to) && isBasic(to) {
		return f.constant(tv.Value, to, e)
	}
	if f.isNil(e) {
		return f.null(to, e)
	}
	if f.Settings.Allowed && f.isStderr(e) && to.String() == "io.Writer" {
		return f.stderr(f.typ(to, e))
	}
	return f.convert(f.expr(e), e, f.typeOf(e), to, mark)
}

func isBasic(t types.Type) bool {
	_, ok := t.Underlying().(*types.Basic)
	return ok
}

func (f *fn) isNil(e ast.Expr) bool {
	_, ok := f.named(e).(*types.Nil)
	return ok
}

// convert makes the implicit conversion of an assignment explicit: op has one type, and is assigned to a variable of
// another type. e is the source of the operand, or nil. mark is the number of pending reads before the operand was
// lowered; see seq.
func (f *fn) convert(op operand, e ast.Expr, from, to types.Type, mark int) operand {
	if types.Identical(from, to) {
		return op
	}
	it := f.typ(to, e)
	if op := f.convertStandIn(op, cmp.Or[ast.Node](e, f.node), from, to); op != nil {
		return op
	}
	if types.IsInterface(to) {
		if b, ok := from.(*types.Basic); ok && b.Kind() == types.UntypedNil {
			return func() ir.Expr { return &ir.Nil{Type: it} }
		}
		if types.IsInterface(from) {
			if f.typ(from, e).Equal(it) {
				return op
			}
			return func() ir.Expr { return &ir.Convert{X: op(), To: it} }
		}
		from = types.Default(from)
		f.namelessIterator(from, e)
		f.boxes(from, e)
		box := func() ir.Expr { return &ir.Box{X: op(), To: it} }
		if f.copiedToBox(e, from) {
			return f.seq(mark, it, box)
		}
		return box
	}
	if f.typ(from, e).Equal(it) {
		return op
	}
	return func() ir.Expr { return &ir.Convert{X: op(), To: it} }
}

// copiedToBox reports whether the Go compiler copies the value of e into memory before it converts the value to an
// interface. Such a value is read before the calls that follow in the statement. Variables and other places are read as
// late as possible.
func (f *fn) copiedToBox(e ast.Expr, from types.Type) bool {
	if e == nil || f.pkg.TypesInfo.Types[e].Value != nil || f.isPlace(e) {
		return false
	}
	switch u := from.Underlying().(type) {
	case *types.Basic:
		return u.Info()&types.IsBoolean != 0 || u.Kind() == types.Int8 || u.Kind() == types.Uint8 || u.Info()&types.IsComplex != 0
	case *types.Slice:
		return false
	}
	return true
}

// isPlace reports whether an expression denotes a place in memory.
func (f *fn) isPlace(e ast.Expr) bool {
	switch e := ast.Unparen(e).(type) {
	case *ast.Ident:
		_, ok := f.object(e).(*types.Var)
		return ok
	case *ast.StarExpr:
		return true
	case *ast.SelectorExpr:
		if sel := f.selection(e); sel != nil && sel.kind == types.FieldVal {
			return sel.indirect || f.isPlace(e.X)
		}
		_, ok := f.pkg.TypesInfo.Uses[e.Sel].(*types.Var)
		return ok
	case *ast.IndexExpr:
		switch f.typeOf(e.X).Underlying().(type) {
		case *types.Slice, *types.Pointer:
			return true
		case *types.Array:
			return f.isPlace(e.X)
		}
	}
	return false
}

// copied lowers an operand e whose address the Go compiler passes to its runtime. If e is not in memory, the compiler
// copies it there before the calls that follow in the statement. So copied reads it before these calls, too.
func (f *fn) copied(e ast.Expr, to types.Type) operand {
	mark := len(f.pending)
	op := f.exprTo(e, to)
	if f.isPlace(e) || f.pkg.TypesInfo.Types[e].Value != nil || f.isNil(e) {
		return op
	}
	return f.seq(mark, f.typ(to, e), op)
}

// assertion lowers x.(T) with one result.
func (f *fn) assertion(e *ast.TypeAssertExpr) operand {
	x := f.expr(e.X)
	if !f.possible(e.X, f.typeOf(e)) {
		return f.neverHolds(e, x)
	}
	t := f.irType(e)
	f.asserts(e.X, f.typeOf(e))
	emit := func() ir.Expr {
		v := x()
		into := f.temp(t)
		f.do(&ir.Assert{X: v, Type: t, Into: []string{into}, At: f.at})
		return &ir.Name{Name: into}
	}
	if pointerShaped(f.typeOf(e)) {
		return emit // gc reads it late
	}
	v := x()
	f.flush()
	x = func() ir.Expr { return v }
	r := emit()
	return nameOf(r.(*ir.Name).Name)
}

// neverHolds lowers an assertion that always panics, in an instance of a generic function. x is the interface value.
func (f *fn) neverHolds(e *ast.TypeAssertExpr, x operand) operand {
	face, known := source.TypeName(f.typeOf(e.X))
	name, ok := source.TypeName(f.typeOf(e))
	if !known || !ok {
		return f.unsupported("SF1501", e, "declare the type outside of functions, or ask with two results", "%s can never hold in this instance, and the text of the panic would name a type that is declared in a function", exprText(e))
	}
	text := ir.Basic(ir.String)
	panics := f.hostFunc("go:builtin.neverHolds", "NeverHolds", []*ir.Type{ir.Basic(ir.Any), text, text})
	v := x()
	f.effect(&ir.CallExtern{Extern: panics, Args: []ir.Expr{
		&ir.Convert{X: v, To: ir.Basic(ir.Any)}, &ir.Lit{Type: text, Value: face}, &ir.Lit{Type: text, Value: name},
	}, At: f.at})
	return func() ir.Expr { return &ir.Zero{Type: f.irType(e)} }
}

// typeTest lowers v, ok := x.(t), where value is the value of x. It returns the names of the variables that hold v and ok.
func (f *fn) typeTest(x ast.Expr, value ir.Expr, t ast.Expr) []string {
	f.asserts(x, f.typeOf(t))
	if !f.possible(x, f.typeOf(t)) {
		value = &ir.Convert{X: value, To: ir.Basic(ir.Any)}
	}
	into := []string{f.temp(f.irType(t)), f.temp(ir.Basic(ir.Bool))}
	f.effect(&ir.Assert{X: value, Type: f.irType(t), Into: into, At: f.at})
	return into
}

// asserts records a type assertion from the interface x to the type t. If the interface has methods, the verifier needs
// the method set of t.
func (f *fn) asserts(x ast.Expr, t types.Type) {
	f.namelessIterator(t, x)
	f.convertStandIn(nil, x, t, f.typeOf(x))
	if face, ok := f.typeOf(x).Underlying().(*types.Interface); ok && !face.Empty() && !types.IsInterface(t) {
		f.boxes(t, x)
	}
}

// namelessIterator refuses iter.Seq and iter.Seq2 as types of values in interfaces. The IR does not distinguish them from func
// types without a name.
func (f *fn) namelessIterator(t types.Type, n ast.Node) {
	if isIterator(t) {
		f.report("SF1504", n, "declare a type for it: `type numbers iter.Seq[int]`", "an iterator in an interface would lose the name of its type")
	}
}

// possible reports whether the interface x can hold a value of type t. Go's type checker ensures this, except in instances
// of generic functions.
func (f *fn) possible(x ast.Expr, t types.Type) bool {
	face, ok := f.typeOf(x).Underlying().(*types.Interface)
	return !ok || types.IsInterface(t) || types.Implements(t, face)
}

// pointerShaped reports whether a value of type t consists of a single pointer. An interface value contains such a pointer
// itself. Other values are copied into memory, to which the interface value then points.
func pointerShaped(t types.Type) bool {
	switch u := t.Underlying().(type) {
	case *types.Pointer, *types.Map, *types.Signature:
		return true
	case *types.Struct:
		return u.NumFields() == 1 && pointerShaped(u.Field(0).Type())
	case *types.Array:
		return u.Len() == 1 && pointerShaped(u.Elem())
	}
	return false
}
