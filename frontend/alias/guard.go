// This file finds the static calls that stand for a case of an interface call.
//
// A method of an entity that waits runs at its caller. So x.run() on an interface value is lowered as
//
//	if e, ok := x.(*Order); ok { (*Order).run(e) } else { x.run() }
//
// Like any other case, that call is only reached in the contexts where x may hold such a reference.
// Methods that work in place are called in the same way; see own_dynamic.go in package lower.

package alias

import (
	"reflect"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/frontend/internal/inplace"
	"github.com/stateful-entities/sfc/ir"
)

// noteGuard records o, the operation of the assertion i, if that is the only way into a block.
func (b *builder) noteGuard(i *ir.Assert, o *op) {
	from := b.cur.src
	if from == nil || ir.IsInterface(b.a.p, i.Type) || len(i.Into) != 2 || from.Do[len(from.Do)-1] != ir.Instr(i) {
		return
	}
	branch, ok := from.End.(*ir.If)
	if !ok || !reflect.DeepEqual(branch.Cond, &ir.Name{Name: i.Into[1]}) {
		return
	}
	otherWay := func(x *ir.Block) bool { return x != from && slices.Contains(x.Exits(), branch.Then) }
	if branch.Then != branch.Else && !slices.ContainsFunc(b.f.fn.Blocks, otherWay) {
		b.guards[[2]string{branch.Then, i.Into[0]}] = o
	}
}

// guardOf returns the assertion that yields the receiver of a call, and must hold for the call to run. It returns nil if there is none.
func (b *builder) guardOf(i *ir.Call) *op {
	isCase := strings.HasPrefix(i.Func, "(*") || inplace.Is(b.a.p.Func(i.Func))
	if len(i.Args) == 0 || b.cur.src == nil || !isCase {
		return nil
	}
	k, receiver := b.cur, i.Args[0]
	if inplace.Is(b.a.p.Func(i.Func)) { // its receiver may be embedded, or be tested for nil first
		for len(ir.SubExprs(receiver)) == 1 {
			receiver = ir.SubExprs(receiver)[0]
		}
		if _, isTested := i.Args[0].(*ir.Deref); isTested && len(k.preds) == 1 && b.guardAt(k, receiver) == nil {
			k = k.preds[0]
		}
	}
	return b.guardAt(k, receiver)
}

// guardAt returns the type assertion that defines the variable x and whose success leads into the
// block k. It returns nil if there is no such assertion.
func (b *builder) guardAt(k *block, x ir.Expr) *op {
	name, ok := x.(*ir.Name)
	if !ok || k.src == nil {
		return nil
	}
	return b.guards[[2]string{k.src.Name, name.Name}]
}

// excludedTypes returns the dynamic types that the receiver of call cannot have. A type is excluded
// if the only path to the call leads through a failed type assertion for that type, and nothing but
// further failed assertions lies between that assertion and the call.
func (b *builder) excludedTypes(call *ir.CallInterface) (excluded []*ir.Type) {
	if box, ok := call.Recv.(*ir.Box); ok {
		pointer, isNil := box.X.(*ir.Nil)
		if isNil && pointer.Type.Kind == ir.PtrKind {
			if byValue, _ := ir.MethodOf(b.a.p, pointer.Type.Elem, call.Method); byValue != nil {
				return []*ir.Type{pointer.Type} // the call panics before the method runs
			}
		}
	}
	receiver, isName := call.Recv.(*ir.Name)
	if !isName || b.cur.src == nil || b.cur.src.Do[0] != ir.Instr(call) {
		return nil
	}
	for k := b.cur; len(k.preds) == 1 && k.preds[0].src != nil; k = k.preds[0] {
		from := k.preds[0].src
		branch, branches := from.End.(*ir.If)
		if !branches || len(from.Do) == 0 || branch.Else != k.src.Name || branch.Then == branch.Else {
			break
		}
		test, asserts := from.Do[len(from.Do)-1].(*ir.Assert)
		if !asserts || len(test.Into) != 2 || test.Into[0] == receiver.Name || test.Type.Kind == ir.RefKind {
			break
		}
		if !reflect.DeepEqual(test.X, call.Recv) || !reflect.DeepEqual(branch.Cond, &ir.Name{Name: test.Into[1]}) {
			break
		}
		excluded = append(excluded, test.Type)
		if len(from.Do) > 1 {
			break
		}
	}
	return excluded
}

// mayHold reports whether an assertion may hold in an instance.
func (a *analysis) mayHold(in *instance, assertion *op) bool {
	for p := range a.get(in, assertion.args[0], "").all() {
		if !p.o.box || p.o.opaque || p.o.typ.Equal(assertion.typ) {
			return true
		}
	}
	return false
}
