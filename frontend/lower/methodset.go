// This file lists the methods of types: those of entity types, and those of all types whose values are converted to
// interfaces.

package lower

import (
	"go/ast"
	"go/types"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/frontend/internal/generic"
	"github.com/stateful-entities/sfc/frontend/internal/inplace"
	"github.com/stateful-entities/sfc/frontend/library"
	"github.com/stateful-entities/sfc/frontend/source"
	"github.com/stateful-entities/sfc/internal/base/funcname"
	"github.com/stateful-entities/sfc/internal/compile/diag"
	"github.com/stateful-entities/sfc/ir"
)

// boxes records that the program converts values of type t to interfaces. Then all methods of t, and of the types inside
// t, can be called through interfaces, and must be in the program.
func (c *compiler) boxes(t types.Type, n ast.Node) {
	if s, ok := source.Deref(t).(*types.Struct); ok {
		c.bindAll(s, n)
	}
	c.boxParts(t, n)
}

// boxParts completes the method sets of t and of the types inside t. For a struct type without a name, Go promotes the methods in the
// generated program, unless one hides another: there, both would be at the same depth.
func (c *compiler) boxParts(t types.Type, n ast.Node) {
	if c.boxed.Set(t, true) != nil {
		return
	}
	if u, ok := types.Unalias(t).(*types.Named); ok {
		if !types.IsInterface(u) && c.Declares(u.Obj()) {
			c.names.declared(u, n)
			c.bindAll(u, n)
		}
		isOpen := c.Package[u.Obj().Pkg()] != nil || u.Obj().Exported() && c.Declares(u.Obj())
		if c.EntityOf(u) != nil || !isOpen {
			return
		}
	}
	if s, ok := types.Unalias(t).(*types.Struct); ok && source.HidesMethod(s) {
		c.bindAll(s, n)
	}
	source.EachPart(t, func(part types.Type) { c.boxParts(part, n) })
}

// bindAll adds all methods of t to its method set. t is a named type of the program, or a struct type without a name.
func (c *compiler) bindAll(t types.Type, n ast.Node) {
	defer func(was bool) { c.binding = was }(c.binding)
	c.binding = true
	for sel := range types.NewMethodSet(types.NewPointer(t)).Methods() {
		c.bindOnce(t, sel, n)
	}
}

// bindOnce adds the method that sel selects to the method set of t, unless it is there already. It leaves out library
// methods that are not allowed, and records them for checkUnbound.
func (c *compiler) bindOnce(t types.Type, sel *types.Selection, n ast.Node) {
	m := sel.Obj().(*types.Func)
	def := c.names.definition(t, n)
	if c.Funcs[m.Origin()] == nil && mentionsChan(m.Signature()) || c.isUncallable(m) || generic.IsMethod(m) {
		// Nothing can call m through an interface.
		return
	}
	if m.Pkg() != nil && c.Package[m.Pkg()] == nil && c.Funcs[m.Origin()] == nil && !library.Lookup(library.NameOf(m)).Allowed {
		c.unbound[m.Name()] = m
		return
	}
	if !slices.ContainsFunc(def.Methods, func(o *ir.Method) bool { return o.Name == c.methodName(m) }) {
		def.Methods = append(def.Methods, c.bind(t, m, sel.Index(), n))
	}
}

// checkUnbound refuses the interface type def if a call through it could run a library method that is not allowed. This
// can happen if a type of the program embeds a library type with such a method.
func (c *compiler) checkUnbound(def *ir.TypeDef) {
	for _, sig := range def.Iface {
		m := c.unbound[sig.Name]
		if m == nil || m.Signature().Params().Len() != len(sig.Type.Params) || m.Signature().Results().Len() != len(sig.Type.Results) {
			continue
		}
		row := library.Lookup(library.NameOf(m))
		d := diag.New(row.Code, c.Position(c.Main.Syntax[0].Name), "%s could be called through interface %s, since a type of the program embeds what has it: %s", library.ShortName(row.Name), def.Name, row.Why).
			WithHelp("make the embedded value a field with a name")
		c.diags.Add(d)
	}
}

// mentionsChan reports whether a signature contains channel types.
func mentionsChan(sig *types.Signature) bool {
	seen := map[types.Type]bool{}
	found := false
	var look func(t types.Type)
	look = func(t types.Type) {
		t = types.Unalias(t)
		if found || seen[t] {
			return
		}
		seen[t] = true
		switch u := t.Underlying().(type) {
		case *types.Chan:
			found = true
		case *types.Signature:
			look(u.Params())
			look(u.Results())
		case *types.Tuple:
			for v := range u.Variables() {
				look(v.Type())
			}
		default:
			source.EachPart(t, look)
		}
	}
	look(sig)
	return found
}

// methodName returns the name that a method has in the method sets of the program. An unexported method of another package
// gets the name of this package before its own.
func (c *compiler) methodName(m *types.Func) string {
	if m.Exported() || m.Pkg() == c.Main.Types {
		return m.Name() + suffixIf(c.hasTwin(m))
	}
	return c.names.pkg(m.Pkg()) + "." + m.Name() + suffixIf(c.hasTwin(m))
}

// bind returns the entry of the method m in the method set of t. path leads from t to the method.
func (c *compiler) bind(t types.Type, m *types.Func, path []int, n ast.Node) *ir.Method {
	viaPtr := types.NewMethodSet(t).Lookup(m.Pkg(), m.Name()) == nil
	out := &ir.Method{Name: c.methodName(m), Pointer: viaPtr}
	switch e := c.EntityOf(t); {
	case e != nil && c.checker.Waits(m): // a call through an interface runs it at the caller, so the entry only makes the type implement it
		empty := &ir.Func{Name: e.Name + "." + m.Name() + "$0" + suffixIf(c.hasTwin(m)), File: c.File(m.Pos()), At: c.Line(m.Pos())}
		c.add(empty)
		c.queue = append(c.queue, func() { c.lowerEmpty(c.Funcs[m], empty, nil, e) })
		out.Pointer, out.Func = true, empty.Name
	case e != nil:
		out.Pointer = true
		out.Func = c.methodOrTwin(e, m, nil, n, c.hasTwin(m))
	case len(path) == 1:
		out.Func = c.funcOrTwin(m, source.TypeArgs(t.(*types.Named)), c.hasTwin(m))
	default:
		recv := t
		if viaPtr {
			recv = types.NewPointer(t)
		}
		out.Func, out.Promoted = c.promoted(recv, nil, m, nil, path, c.hasTwin(m)), true
	}
	return out
}

// isInstance reports whether the name of a method has type arguments. No method set contains such a
// method, because an interface cannot have generic methods.
func isInstance(name string) bool { return strings.Contains(funcname.Declared(name), "[") }

// methodSets completes the method sets, and adds the types to the program. It sorts all declarations by name.
func (c *compiler) methodSets() {
	ofEntity := map[string][]*ir.Func{}
	for _, f := range c.prog.Funcs {
		ofEntity[f.Entity] = append(ofEntity[f.Entity], f)
	}
	for _, e := range c.SortedEntities() {
		def := c.names.declared(e.Obj.Type().(*types.Named), e.Spec)
		for _, f := range ofEntity[e.Name] {
			name, ok := strings.CutPrefix(f.Name, e.Name+".")
			if !ok || strings.Contains(name, "$") || inplace.Is(f) || isInstance(name) ||
				slices.ContainsFunc(def.Methods, func(m *ir.Method) bool { return m.Func == f.Name }) {
				continue
			}
			if !ast.IsExported(name) && e.Pkg != c.Main {
				name = c.names.pkg(e.Pkg.Types) + "." + name
			}
			if !slices.ContainsFunc(def.Methods, func(m *ir.Method) bool { return m.Name == name }) { // see bind, for a method that waits
				def.Methods = append(def.Methods, &ir.Method{Name: name, Func: f.Name, Pointer: true})
			}
		}
	}
	for _, d := range c.names.order {
		slices.SortFunc(d.def.Methods, func(a, b *ir.Method) int { return strings.Compare(a.Name, b.Name) })
		c.prog.Types = append(c.prog.Types, d.def)
		c.checkUnbound(d.def)
	}
	slices.SortFunc(c.prog.Types, func(a, b *ir.TypeDef) int { return strings.Compare(a.Name, b.Name) })
	slices.SortFunc(c.prog.Funcs, func(a, b *ir.Func) int { return strings.Compare(a.Name, b.Name) })
	slices.SortFunc(c.prog.Vars, func(a, b *ir.Var) int { return strings.Compare(a.Name, b.Name) })
	slices.SortFunc(c.prog.Externs, func(a, b *ir.Extern) int { return strings.Compare(a.Name, b.Name) })
}
