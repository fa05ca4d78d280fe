// This file lowers composite literals.

package lower

import (
	"go/ast"
	"go/constant"
	"go/types"
	"slices"

	"github.com/stateful-entities/sfc/ir"
)

// composite lowers a composite literal T{…}. A struct or array literal is a value, which needs no memory of its own. The
// memory of a slice is allocated where the operand is used. A map is created and filled at once.
func (f *fn) composite(e *ast.CompositeLit) operand {
	t := f.typeOf(e)
	if p, ok := t.Underlying().(*types.Pointer); ok { // an element of another literal, whose &T is left out
		if en := f.RefTo(t); en != nil {
			return f.newEntity(e, en)
		}
		op, it := f.newComposite(e, p.Elem()), f.typ(t, e)
		if it.Kind == ir.PtrKind {
			return op
		}
		return func() ir.Expr { return &ir.Convert{X: op(), To: it} } // a declared pointer type
	}
	if en := f.EntityOf(t); en != nil {
		return f.unsupported("SF1109", e, "declare it as a pointer, which is a reference to the entity", "an entity of type %s cannot be a value: use a pointer, which is a reference to it", en.Name)
	}
	return f.compositeOf(e, t)
}

func (f *fn) compositeOf(e *ast.CompositeLit, t types.Type) operand {
	switch u := t.Underlying().(type) {
	case *types.Struct:
		return f.structLit(e, t, u)
	case *types.Array:
		return f.arrayLit(e, t, u.Elem())
	case *types.Slice:
		return f.sliceLit(e, t, u.Elem())
	case *types.Map:
		return f.mapLit(e, t, u)
	}
	return f.unsupported("SF1511", e, "declare a type for it, or fill it element by element", "a literal of type %s is not supported", t)
}

// newComposite lowers &T{…}. It emits the calls in the elements at once. The memory for the T is allocated where the
// operand is used.
func (f *fn) newComposite(e *ast.CompositeLit, t types.Type) operand {
	op := f.compositeOf(e, t)
	return f.alloc(f.typ(t, e), op)
}

func (f *fn) alloc(t *ir.Type, op operand) operand {
	return func() ir.Expr {
		to := op()
		into := f.temp(ir.PtrType(t))
		f.do(&ir.New{Type: t, To: to, Into: into, At: f.at})
		return &ir.Name{Name: into}
	}
}

// A fieldValue is an element of a struct literal.
type fieldValue struct {
	path []int // the field's index; for a promoted field, the indexes through embedded structs
	op   operand
}

func (f *fn) structLit(e *ast.CompositeLit, t types.Type, u *types.Struct) operand {
	it := f.typ(t, e)
	if en := f.EntityOf(t); en != nil {
		it = ir.NamedType(en.Name)
	}
	values := f.fieldValues(e, u)
	return func() ir.Expr {
		if it.Kind != ir.NamedKind { // a library type, whose fields the program does not declare
			if len(values) == 0 {
				return &ir.Zero{Type: it}
			}
			into := f.zeroed(it)
			for _, x := range values {
				f.setField(into, t, x, e)
			}
			return into
		}
		// Promoted fields are grouped by their embedded structs, which reorders the elements. The new
		// order must not change which of two elements panics first. So if the literal has a promoted
		// field, all elements are first assigned to variables in source order.
		hasPromoted := slices.ContainsFunc(values, func(x fieldValue) bool { return len(x.path) > 1 })
		lit, variables := &ir.StructLit{Type: it}, map[int]ir.Expr{}
		for _, x := range values {
			i, field := x.path[0], u.Field(x.path[0])
			if !hasPromoted {
				lit.Fields = append(lit.Fields, &ir.FieldTo{Name: field.Name(), To: x.op()})
				continue
			}
			if variables[i] == nil {
				variables[i] = f.zeroed(f.typ(field.Type(), e))
				lit.Fields = append(lit.Fields, &ir.FieldTo{Name: field.Name(), To: variables[i]})
			}
			f.setField(variables[i], field.Type(), fieldValue{x.path[1:], x.op}, e)
		}
		return lit
	}
}

// fieldValues lowers the elements of a literal of the struct u. It returns the elements whose
// values are stored, which excludes blank and omitted fields.
func (f *fn) fieldValues(e *ast.CompositeLit, u *types.Struct) (values []fieldValue) {
	for i, x := range e.Elts {
		var field types.Object
		path := []int{i}
		if kv, ok := x.(*ast.KeyValueExpr); ok {
			field, path, _ = types.LookupFieldOrMethod(u, false, f.pkg.Types, kv.Key.(*ast.Ident).Name)
			x = kv.Value
		} else {
			field = u.Field(i)
		}
		if omitted, _ := f.checker.Omits(field.(*types.Var)); omitted { // x is nil
			continue
		}
		op := f.exprTo(x, field.Type())
		if field.Name() != "_" {
			values = append(values, fieldValue{path, op})
		}
	}
	return values
}

// zeroed returns a new variable that has the zero value of t.
func (f *fn) zeroed(t *ir.Type) ir.Expr {
	v := &ir.Name{Name: f.temp(t)}
	f.do(&ir.Set{Place: v, To: f.zero(t), At: f.at})
	return v
}

// setField stores the value of x in the place v, which has the type t. If x.path is not empty, the
// value goes to the field of v that the path selects.
func (f *fn) setField(v ir.Expr, t types.Type, x fieldValue, at ast.Node) {
	place := func() ir.Expr { return v }
	for _, i := range x.path {
		place, t = f.field(place, t, i, at)
	}
	f.do(&ir.Set{Place: place(), To: x.op(), At: f.at})
}

// elements lowers the elements of an array or slice literal. It returns them with their indices, and the length of the
// literal.
func (f *fn) elements(e *ast.CompositeLit, elem types.Type) (ops []operand, at []int, length int) {
	next := 0
	for _, x := range e.Elts {
		if kv, ok := x.(*ast.KeyValueExpr); ok {
			n, _ := constant.Int64Val(constant.ToInt(f.pkg.TypesInfo.Types[kv.Key].Value))
			next, x = int(n), kv.Value
		}
		ops = append(ops, f.exprTo(x, elem))
		at = append(at, next)
		next++
		length = max(length, next)
	}
	return ops, at, length
}

func (f *fn) arrayLit(e *ast.CompositeLit, t, elem types.Type) operand {
	it := f.typ(t, e)
	ops, at, _ := f.elements(e, elem)
	return func() ir.Expr {
		lit := &ir.ArrayLit{Type: it, Elems: built(ops)}
		if !dense(at) {
			lit.At = at
		}
		return lit
	}
}

func (f *fn) sliceLit(e *ast.CompositeLit, t, elem types.Type) operand {
	it := f.typ(f.plain(t), e)
	ops, at, length := f.elements(e, elem)
	return f.closed(func() ir.Expr {
		elems := built(ops)
		into := f.temp(it)
		if dense(at) {
			f.do(&ir.List{Type: it, Elems: elems, Into: into, At: f.at})
			return &ir.Name{Name: into}
		}
		f.do(&ir.MakeList{Type: it, Len: &ir.Lit{Type: ir.Basic(ir.Int), Value: int64(length)}, Into: into, At: f.at})
		for i, x := range elems {
			f.do(&ir.Set{Place: &ir.Index{X: &ir.Name{Name: into}, I: &ir.Lit{Type: ir.Basic(ir.Int), Value: int64(at[i])}}, To: x, At: f.at})
		}
		return &ir.Name{Name: into}
	}, t)
}

// dense reports whether the indices are 0, 1, 2 and so on.
func dense(at []int) bool {
	for i, n := range at {
		if i != n {
			return false
		}
	}
	return true
}

// mapLit lowers a map literal. Its entries are evaluated and stored one after another.
func (f *fn) mapLit(e *ast.CompositeLit, t types.Type, u *types.Map) operand {
	it := f.typ(t, e)
	into := f.temp(it)
	f.effect(&ir.MakeMap{Type: it, Into: into, At: f.at})
	for _, x := range e.Elts {
		kv := x.(*ast.KeyValueExpr)
		k := f.mapKey(kv.Key, u)
		v := f.exprTo(kv.Value, u.Elem())
		key, val := k(), v()
		f.effect(&ir.MapSet{Map: &ir.Name{Name: into}, Key: key, To: val, At: f.line(kv.Pos())})
	}
	return nameOf(into)
}
