// This file lowers the selection of fields, also through embedded structs.

package lower

import (
	"go/ast"
	"go/types"

	"github.com/stateful-entities/sfc/frontend/internal/outside"
	"github.com/stateful-entities/sfc/frontend/source"
	"github.com/stateful-entities/sfc/ir"
)

// A selection is the field or method that a selector selects.
type selection struct {
	kind     types.SelectionKind
	obj      types.Object
	path     []int
	indirect bool
	recv     types.Type
}

// selection returns what the selector e selects, or nil for a qualified identifier such as pkg.Name. In a generic function,
// the selected field or method may depend on the type arguments.
func (f *fn) selection(e *ast.SelectorExpr) *selection {
	sel := f.pkg.TypesInfo.Selections[e]
	if sel == nil {
		return nil
	}
	recv := f.sub.apply(sel.Recv())
	if len(f.sub.args) == 0 {
		return &selection{sel.Kind(), sel.Obj(), sel.Index(), sel.Indirect() || source.IsPtr(recv), recv}
	}
	obj, path, indirect := types.LookupFieldOrMethod(recv, true, f.pkg.Types, e.Sel.Name)
	if obj == nil {
		internal("no %s in %s", e.Sel.Name, recv)
	}
	return &selection{sel.Kind(), obj, path, indirect || source.IsPtr(recv), recv}
}

func (f *fn) selector(e *ast.SelectorExpr) operand {
	sel := f.selection(e)
	if sel == nil { // package.Name
		if _, ok := f.object(e.Sel).(*types.Func); ok {
			return f.funcValue(e)
		}
		return f.ident(e.Sel)
	}
	if sel.kind != types.FieldVal {
		return f.methodValue(e, sel)
	}
	op, _ := f.walkFields(e, f.base(e.X), f.isSelf(e.X) || f.draftBase(e.X) != nil, sel.recv, sel.path)
	return op
}

// walkFields selects the field at the end of path, beginning at x, which has type t. own is set if x is the receiver or a draft.
func (f *fn) walkFields(at ast.Node, x operand, own bool, t types.Type, path []int) (operand, types.Type) {
	elsewhere := false
	for _, i := range path {
		if e := f.RefTo(t); e != nil && !own {
			if elsewhere { // an embedded reference in another entity
				x = f.fetch(x, f.typ(t, at), at)
			}
			v := e.Obj.Type().Underlying().(*types.Struct).Field(i)
			x, t, elsewhere = f.foreignField(x, v, at), v.Type(), true
			continue
		}
		own = false
		x, t = f.field(x, t, i, at)
	}
	return x, t
}

// field selects field i of x. x has the type t, which is a struct type or a pointer to one. If this is a library type,
// the IR has no declaration of it, so ir.Field contains the type of the field.
func (f *fn) field(x operand, t types.Type, i int, at ast.Node) (operand, types.Type) {
	of := source.Target(t)
	v := of.Underlying().(*types.Struct).Field(i)
	var it *ir.Type
	if n, ok := of.(*types.Named); ok && !f.Declares(n.Obj()) && source.StandIn(n) == "" && !outside.IsResponse(n) {
		it = f.typ(v.Type(), at)
	}
	return func() ir.Expr { return &ir.Field{X: x(), Name: v.Name(), Type: it} }, v.Type()
}
