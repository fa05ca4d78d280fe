// This file lowers composite literals.

package lower

import (
	"go/ast"
	"go/constant"
	"go/types"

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

func (f *fn) structLit(e *ast.CompositeLit, t types.Type, u *types.Struct) operand {
	it := f.typ(t, e)
	if en := f.EntityOf(t); en != nil {
		it = ir.NamedType(en.Name)
	}
	type field struct {
		*types.Var
		op operand
	}
	var fields []field
	for i, x := range e.Elts {
		v := u.Field(i % max(u.NumFields(), 1))
		if kv, ok := x.(*ast.KeyValueExpr); ok {
			name := kv.Key.(*ast.Ident).Name
			for j := range u.NumFields() {
				if u.Field(j).Name() == name {
					v = u.Field(j)
				}
			}
			x = kv.Value
		}
		if omitted, _ := f.checker.Omits(v); omitted { // x is nil
			continue
		}
		op := f.exprTo(x, v.Type())
		if v.Name() != "_" {
			fields = append(fields, field{v, op})
		}
	}
	return func() ir.Expr {
		if it.Kind != ir.NamedKind { // a library type, whose fields the program does not declare
			if len(fields) == 0 {
				return &ir.Zero{Type: it}
			}
			into := &ir.Name{Name: f.temp(it)}
			f.do(&ir.Set{Place: into, To: &ir.Zero{Type: it}, At: f.at})
			for _, fd := range fields {
				f.do(&ir.Set{Place: &ir.Field{X: into, Name: fd.Name(), Type: f.typ(fd.Type(), e)}, To: fd.op(), At: f.at})
			}
			return into
		}
		lit := &ir.StructLit{Type: it}
		for _, fd := range fields {
			lit.Fields = append(lit.Fields, &ir.FieldTo{Name: fd.Name(), To: fd.op()})
		}
		return lit
	}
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
