// This file finds the static calls that stand for a case of an interface call.
//
// A method of an entity that waits runs at its caller. So x.run() on an interface value is lowered as
//
//	if e, ok := x.(*Order); ok { (*Order).run(e) } else { x.run() }
//
// Like any other case, that call is only reached in the contexts where x may hold such a reference.

package alias

import (
	"reflect"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/ir"
)

// noteGuard records o, the operation of the assertion i, if that is the only way into a block.
func (b *builder) noteGuard(i *ir.Assert, o *op) {
	from := b.cur.src
	if from == nil || i.Type.Kind != ir.RefKind || len(i.Into) != 2 || from.Do[len(from.Do)-1] != ir.Instr(i) {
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
	if len(i.Args) == 0 || b.cur.src == nil || !strings.HasPrefix(i.Func, "(*") {
		return nil
	}
	if receiver, ok := i.Args[0].(*ir.Name); ok {
		return b.guards[[2]string{b.cur.src.Name, receiver.Name}]
	}
	return nil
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
