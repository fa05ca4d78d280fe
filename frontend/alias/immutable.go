// This file treats immutable types, such as decimals, as scalars.
//
// Nothing writes to the memory that the fields of such a value point to. So sharing the value and
// copying it have the same effect, and the analysis treats it as a value without pointers (it has
// no leaves). A method such as Add then exchanges no pointers with its callers, and needs only one
// instance. Only == can still tell a copy from its original.

package alias

import (
	"cmp"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/ir"
)

// knownImmutable lists the types that count as immutable even if the user does not declare them so.
var knownImmutable = []string{"github.com/google/uuid.UUID", "uuid.UUID", "github.com/shopspring/decimal.Decimal"}

// findImmutable records the types in knownImmutable and in declared as immutable. It skips the
// types that contain no pointers anyway.
func (ts *types) findImmutable(declared []string) {
	found := map[*ir.TypeDef]bool{}
	for _, d := range ts.p.Types {
		name := cmp.Or(d.Package, ts.p.Path, ts.p.ID) + "." + d.Name[strings.LastIndexByte(d.Name, '.')+1:]
		isDeclared := slices.Contains(knownImmutable, name) || slices.Contains(declared, name)
		if isDeclared && len(d.Struct) > 0 && len(ts.flat(ir.NamedType(d.Name))) > 0 {
			found[d] = true
		}
	}
	clear(ts.leavesOf)
	ts.immutable = found
}

func (ts *types) isImmutable(t *ir.Type) bool {
	if len(ts.immutable) == 0 {
		return false
	}
	_, d := ts.under(t)
	return ts.immutable[d]
}

// immutableIn returns an immutable type that is t or a part of a value of t, or nil.
func (ts *types) immutableIn(t *ir.Type) *ir.Type {
	if len(ts.immutable) == 0 {
		return nil
	}
	return ir.FindType(ts.p, t, false, ts.convertsToImmutable)
}

// convertsToImmutable reports whether t has the same fields as an immutable type, as Money has
// after "type Money decimal.Decimal". Converting the immutable type to t yields a value with
// pointers that the analysis does not see.
func (ts *types) convertsToImmutable(t *ir.Type) bool {
	_, d := ts.under(t)
	isSame := func(x, y *ir.FieldDef) bool { return x.Name == y.Name && x.Type.Equal(y.Type) }
	for immutable := range ts.immutable {
		if d != nil && slices.EqualFunc(d.Struct, immutable.Struct, isSame) {
			return true
		}
	}
	return false
}

// inImmutable reports whether place is a field of a value of an immutable type, or a part of one.
func (b *builder) inImmutable(place ir.Expr) bool {
	field, ok := place.(*ir.Field)
	if !ok || len(b.a.types.immutable) == 0 {
		return false
	}
	t := b.a.typeOf(b.f.fn, field.X)
	if t.Kind == ir.PtrKind {
		return b.a.types.isImmutable(t.Elem)
	}
	return b.a.types.isImmutable(t) || b.inImmutable(field.X)
}

// writeReceiver emits a write to the receiver if the function is a method of an immutable type with
// a pointer receiver.
func (b *builder) writeReceiver() {
	fn := b.f.fn
	if len(fn.Params) == 0 || fn.Params[0].Type.Kind != ir.PtrKind {
		return
	}
	_, d := b.a.types.under(fn.Params[0].Type.Elem)
	isMethod := func(m *ir.Method) bool { return m.Func == fn.Name }
	if b.a.types.immutable[d] && (strings.HasPrefix(fn.Name, d.Name+".") || slices.ContainsFunc(d.Methods, isMethod)) {
		b.emit(&op{kind: opStore, args: []*value{b.f.params[0], nil}})
	}
}

// noteComparison records that the current step compares the operands, if they contain an immutable
// type. It ignores a comparison with the zero value, which gives the same result for a copy as for
// its original.
func (b *builder) noteComparison(operands ...ir.Expr) {
	isZero := func(x ir.Expr) bool {
		literal, isLiteral := x.(*ir.StructLit)
		_, isZero := x.(*ir.Zero)
		return isZero || isLiteral && len(literal.Fields) == 0
	}
	if len(b.a.types.immutable) == 0 || slices.ContainsFunc(operands, isZero) {
		return
	}
	if t := b.a.types.immutableIn(b.a.typeOf(b.f.fn, operands[0])); t != nil {
		b.emit(&op{kind: opUse, compared: t})
	}
}

// comparedImmutables returns a finding for each comparison of values of an immutable type.
func (f *facts) comparedImmutables() (found []Finding) {
	if len(f.a.types.immutable) == 0 {
		return nil
	}
	for _, in := range f.a.insts {
		for o := range in.f.ops() {
			if t := f.comparedImmutable(in, o); t != nil && !in.setup {
				found = append(found, Finding{Kind: Compared, At: in.place(o), What: t.String(), Unsure: true, Chain: in.chain()})
			}
		}
	}
	return found
}

// comparedImmutable returns an immutable type whose values the operation o may compare, or nil.
func (f *facts) comparedImmutable(in *instance, o *op) *ir.Type {
	name, _, _ := strings.Cut(o.name, "[")
	var first, second *set // the interface values on both sides
	switch {
	case o.kind == opExtern && comparing[name]:
		if t := f.a.types.immutableIn(ir.Underlying(f.a.p, o.argTypes[0]).Elem); t != nil {
			return t
		}
		first, second = reach(f.a.all(in, o.args[0])), reach(f.a.all(in, o.args[len(o.args)-1]))
	case o.kind == opCompare && o.typ == nil:
		first, second = f.a.all(in, o.args[0]), f.a.all(in, o.args[1])
	case o.kind == opCompare, o.kind == opMapSet, o.kind == opMapDel:
		first, second = f.a.all(in, o.args[1]), f.a.all(in, o.args[1])
	}
	for p := range second.all() {
		t := f.a.types.immutableIn(p.o.typ)
		isAlike := func(q pointer) bool { return q.o.box && q.o.typ.Equal(p.o.typ) }
		if p.o.box && t != nil && !first.filter(isAlike).empty() {
			return t
		}
	}
	return o.compared
}
