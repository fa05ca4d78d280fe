// This file lowers the arguments of calls, and declares the library functions that are called.

package lower

import (
	"go/ast"
	"go/types"
	"slices"

	"github.com/stateful-entities/sfc/frontend/library"
	"github.com/stateful-entities/sfc/ir"
)

func variables(t *types.Tuple) []*types.Var { return slices.Collect(t.Variables()) }

// args lowers the arguments of the call e and adds them to p. The arguments of a variadic parameter become one list. ours
// is set if the callee belongs to the program. A context.Context that is the first argument is left out, unless p.context is set.
func (f *fn) args(p *prepared, sig *types.Signature, e *ast.CallExpr, ours bool) {
	params := variables(sig.Params())
	args := f.spread(e.Args)
	if takesContext(sig) && !p.context {
		params = params[1:]
		if len(args) > 0 {
			if ours && !p.static && f.isNil(args[0]) && f.outsideFunc(e.Fun) == nil && f.asksContext() {
				f.needContexts(e)
			}
			f.contextArg(args[0])
			args = args[1:]
		}
	}
	typ := f.typ
	if !ours {
		typ = f.libraryType
	}
	fixed := len(params)
	if sig.Variadic() && !e.Ellipsis.IsValid() {
		fixed--
	}
	for i := range fixed {
		t := params[i].Type()
		op := p.names.argument(f, args[i], t)
		if shown := f.checker.ShownEntities(e); i == len(params)-1 && len(shown) > 0 {
			op = f.shownList(op, shown, e)
		}
		p.arg(op, typ(t, args[i]))
	}
	if fixed == len(params) {
		return
	}
	list := params[fixed].Type()
	elem, t := list.Underlying().(*types.Slice).Elem(), f.typ(list, e)
	var tail []operand
	for _, a := range args[fixed:] {
		tail = append(tail, p.names.argument(f, a, elem))
	}
	p.arg(func() ir.Expr {
		if len(tail) == 0 {
			return &ir.Nil{Type: t}
		}
		elems := p.names.built(f, tail, args[fixed:], f.typ(elem, e))
		into := f.temp(t)
		f.do(&ir.List{Type: t, Elems: elems, Into: into, At: f.at})
		return &ir.Name{Name: into}
	}, t)
}

// externName returns the name that a library function has in the IR.
func (c *compiler) externName(obj *types.Func, targs []types.Type) string {
	return "go:" + library.NameOf(obj) + c.names.arguments(targs)
}

// extern declares the library function obj with the types of this call, and returns its name in the IR. recv is the
// type of the receiver, nil for functions. A function that the table of the library does not allow is reported.
func (f *fn) extern(obj *types.Func, targs []types.Type, sig *types.Signature, recv types.Type, n ast.Node) string {
	base := library.NameOf(obj)
	name := f.externName(obj, targs)
	row := library.Lookup(base)
	if allowed := row.Allowed || row.Initial && f.Settings.Allowed; !allowed {
		f.report(row.Code, n, row.Instead, "%s is not allowed: %s", base, row.Why)
		return name
	}
	if base == "errors.AsType" && !types.IsInterface(targs[0]) { // the type must be an error, even if only outside functions make its values
		f.boxes(targs[0], n)
	}
	if f.externs[name] {
		return name
	}
	x := &ir.Extern{
		Name: name, Variadic: sig.Variadic(), Method: recv != nil, Effects: row.Effects, Calls: row.Calls, Debug: row.Debug,
		Steps: row.Steps, Bytes: row.Bytes, Replacement: row.Replacement,
	}
	if recv != nil {
		x.Params = append(x.Params, f.typ(recv, n))
	}
	for i, v := range variables(sig.Params()) {
		if i > 0 || !isContext(v.Type()) {
			x.Params = append(x.Params, f.libraryType(v.Type(), n))
		}
	}
	for v := range sig.Results().Variables() {
		x.Results = append(x.Results, f.libraryType(v.Type(), n))
	}
	f.declareExtern(x)
	return name
}
