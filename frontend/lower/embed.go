// This file makes the functions of promoted methods. Each is a wrapper that calls the method on the embedded field.

package lower

import (
	"go/ast"
	"go/types"

	"github.com/stateful-entities/sfc/frontend/check"
	"github.com/stateful-entities/sfc/frontend/source"
	"github.com/stateful-entities/sfc/ir"
)

// promoted returns the name of a wrapper for m, a method that the type recv has from an embedded field. The wrapper has
// the receiver recv, and calls m on the field. path leads from recv to m. en is the entity type that recv points to, or
// nil if recv is another type. The first time, promoted declares the wrapper and queues its body.
func (c *compiler) promoted(recv types.Type, en *source.Entity, m *types.Func, targs []types.Type, path []int, twin bool) string {
	base, home := c.names.definition(source.Deref(recv), nil).Name, c.Main.Types
	if t, ok := source.Deref(recv).(*types.Named); ok {
		home = t.Obj().Pkg()
	}
	name := base + "." + m.Name()
	if !m.Exported() && m.Pkg() != home {
		name = base + "." + c.names.pkg(m.Pkg()) + "." + m.Name()
	}
	if name += c.names.arguments(targs) + suffixIf(twin); c.funcs[name] != nil {
		return name
	}
	sig := c.instanceOf(m, targs)
	out := &ir.Func{Name: name, File: c.File(m.Pos()), At: c.Line(m.Pos())}
	c.add(out)
	t := c.signature(sig, nil)
	if c.hasTwin(m) && !twin {
		t.Params = t.Params[1:]
	}
	c.queue = append(c.queue, func() {
		f := newFn(c, c.Main, out)
		defer f.guard(nil)
		f.start(f.newBlock())
		f.at = out.At
		f.implicit, f.promotedArgs = !twin, targs
		names := f.parameterNames(sig)
		var x operand
		if en != nil {
			f.entity, out.Entity, out.Self = en, en.Name, f.unique(check.ReceiverName(en))
			x, recv = f.field(nameOf(out.Self), recv, path[0], nil)
			path = path[1:]
		} else {
			p := &ir.Local{Name: f.unique("x"), Type: c.typ(recv, nil)}
			out.Params = append(out.Params, p)
			x = nameOf(p.Name)
		}
		call := &ast.CallExpr{Fun: &ast.Ident{Name: m.Name(), NamePos: m.Pos()}, Lparen: m.Pos(), Rparen: m.Pos()}
		f.forwardCall(t, names, func() *prepared {
			p := f.prepareOn(f.newCall(sig, call), x, recv, path, m, plainSig(sig), call)
			p.args[0] = f.receiverHere(p.args[0], call)
			return p
		})
	})
	return name
}

// parameterNames returns the names of a method's parameters, except for an implicit context. The wrapper must use
// the same names, because clients pass arguments by name.
func (f *fn) parameterNames(sig *types.Signature) []string {
	var names []string
	for i := range sig.Params().Len() {
		if p := sig.Params().At(i); i > 0 || !isContext(p.Type()) || !f.implicit {
			names = append(names, p.Name())
			f.names[p.Name()]++
		}
	}
	return names
}
