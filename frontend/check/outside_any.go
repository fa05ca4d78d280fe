// This file checks the values of type any that pass between the program and its outside functions.

package check

import (
	"go/ast"
	"go/types"
	"slices"
	"strings"

	"golang.org/x/tools/go/packages"

	"github.com/stateful-entities/sfc/frontend/internal/outside"
	"github.com/stateful-entities/sfc/frontend/source"
)

func isAny(t types.Type) bool {
	face, ok := t.Underlying().(*types.Interface)
	_, open := t.(*types.TypeParam)
	return ok && face.Empty() && !open
}

// OutsideTypes returns the types that the outside function o, with the signature sig, may put into its results of type any or error. The program must be
// able to store them. bad is the type of a part of the signature that cannot be copied, or nil.
func (c *Checker) OutsideTypes(o types.Object, sig *types.Signature) (boxed []types.Type, bad types.Type) {
	params := crossing(sig)
	for i, v := range slices.AppendSeq(params, sig.Results().Variables()) {
		if bad, _ := c.obstacleFor(o, v.Type(), i >= len(params), c.mayOmit); bad != nil {
			return nil, bad
		}
	}
	returns := func(is func(types.Type) bool) bool {
		return slices.ContainsFunc(slices.Collect(sig.Results().Variables()), func(v *types.Var) bool {
			return source.FindPart(v.Type(), func(t types.Type) (found, inside bool) {
				absent, _ := c.noData(false)(t)
				return is(t), !absent
			}) != nil
		})
	}
	if returns(isError) {
		boxed = c.assertedErrors(o)
	}
	for _, t := range boxed {
		if bad := c.cannotCross(t, true); bad != nil {
			return nil, t
		}
	}
	if c.IsPure(o) {
		boxed = slices.Concat(boxed, c.variantsIn(o, sig), c.panicTypes(o))
		if returns(isAny) || hasPart(sig.Params(), isAny) {
			boxed = append(boxed, decodedTypes()...)
		}
	}
	if returns(isAny) {
		return append(boxed, c.boxedIn(c.Package[o.Pkg()])...), nil
	}
	inErrors := returns(isError) && slices.ContainsFunc(c.errorTypes(o), c.storesAny)
	if inErrors || hasPart(types.NewTuple(crossing(sig)...), isAny) {
		// The function may store values in these places of type any. Few functions do so, and the mere
		// possibility must not turn methods into entity code. So only the types without methods are
		// added.
		for _, t := range c.boxedIn(c.Package[o.Pkg()]) {
			if !c.hasMethods(t) {
				boxed = append(boxed, t)
			}
		}
	}
	return boxed, nil
}

// hasMethods reports whether the program declares a method for a part of t.
func (c *Checker) hasMethods(t types.Type) bool {
	return source.FindPart(t, func(t types.Type) (found, inside bool) {
		n, named := t.(*types.Named)
		return named && c.ours(n.Obj().Pkg()) && n.NumMethods() > 0, true
	}) != nil
}

// hasTypeParam reports whether a type parameter occurs anywhere in t, including in type arguments.
// It skips the types in seen.
func hasTypeParam(t types.Type, seen map[types.Type]bool) bool {
	t = types.Unalias(t)
	if seen[t] {
		return false
	}
	seen[t] = true
	_, found := t.(*types.TypeParam)
	visit := func(part types.Type) { found = found || hasTypeParam(part, seen) }
	if n, ok := t.(*types.Named); ok {
		for arg := range n.TypeArgs().Types() {
			visit(arg)
		}
	}
	source.EachPart(t, visit)
	return found
}

// boxedIn returns the types of plain data that a package, or one of the program that it imports, converts to any and keeps.
func (c *Checker) boxedIn(p *packages.Package) []types.Type {
	if p == nil {
		return nil
	}
	foreign := p.Module != nil && c.Main.Module != nil && p.Module.Path != c.Main.Module.Path
	results := c.boxedOutside
	if foreign { // they hold for later checks too
		results = c.code.Boxed
	}
	if list, ok := results[p]; ok {
		return list
	}
	var list []types.Type
	add := func(t types.Type) {
		if foreign && source.FindPart(t, func(t types.Type) (found, inside bool) {
			_, isStruct := t.Underlying().(*types.Struct)
			return isStruct && types.NewMethodSet(types.NewPointer(t)).Len() > 0, true
		}) != nil {
			return // all methods of an SDK's structs would have to be entity code
		}
		if !hasTypeParam(t, map[types.Type]bool{}) && c.staysInside(t) == nil && !types.AssignableTo(t, types.Universe.Lookup("error").Type()) &&
			!slices.ContainsFunc(list, func(known types.Type) bool { return types.Identical(known, t) }) {
			list = append(list, t)
		}
	}
	for _, o := range p.TypesInfo.Uses {
		if fn, ok := o.(*types.Func); ok && fn.Name() == "UseNumber" && fn.Pkg().Path() == "encoding/json" {
			add(fn.Pkg().Scope().Lookup("Number").Type())
		}
	}
	for _, imported := range p.Types.Imports() {
		if q := c.Package[imported]; q != nil && q.Module != nil && p.Module != nil && q.Module.Path == p.Module.Path {
			for _, t := range c.boxedIn(q) {
				add(t)
			}
		}
	}
	for _, file := range p.Syntax {
		for _, d := range file.Decls {
			b := &body{node: d, pkg: p}
			if f, ok := d.(*ast.FuncDecl); ok {
				b = c.bodies[p.TypesInfo.Defs[f.Name].(*types.Func)]
			}
			for _, x := range c.boxesIn(b, d, nil) {
				add(types.Default(x.typ))
			}
		}
	}
	results[p] = list
	return list
}

// boxesIn returns the conversions to any in a node of the body b, except those for the library. It does not record them.
func (c *Checker) boxesIn(b *body, node ast.Node, above []ast.Node) []box {
	boxes, panics := c.boxes, c.panicInterfaces
	defer func() { c.boxes, c.panicInterfaces = boxes, panics }()
	c.boxes, c.panicInterfaces = nil, nil
	ast.PreorderStack(node, slices.Clone(above), func(n ast.Node, above []ast.Node) bool {
		c.boxesOf(b, n, above)
		return true
	})
	return slices.DeleteFunc(c.boxes, func(x box) bool { return !x.toAny || x.library || x.panics })
}

// checkBoxedArguments refuses entities and functions that the arguments of an outside call convert
// to any. If such a value reaches the call in another way, it stops the process at run time.
// checkBoxedArguments returns the conversions in the arguments that it accepts.
func (c *Checker) checkBoxedArguments(o outsideCall, call *ast.CallExpr, above []ast.Node) (passed []box) {
	var direct func(e ast.Expr, at ast.Node) bool
	direct = func(e ast.Expr, at ast.Node) bool {
		switch e := ast.Unparen(e).(type) {
		case *ast.KeyValueExpr:
			return direct(e.Value, at)
		case *ast.CompositeLit:
			if slices.ContainsFunc(e.Elts, func(e ast.Expr) bool { return direct(e, at) }) {
				return true
			}
		}
		return e == at
	}
	for _, x := range c.boxesIn(o.in, call, above) {
		isArgument := slices.ContainsFunc(call.Args, func(e ast.Expr) bool { return direct(e, x.at) })
		part := c.staysInside(x.typ)
		if !isArgument || part != nil && types.IsInterface(part) || types.AssignableTo(x.typ, types.Universe.Lookup("error").Type()) {
			continue
		}
		if bad, field := c.obstacleFor(o.callee, x.typ, false, c.mayOmit); bad != nil {
			c.refuseInside(o, x.at, bad, field)
		} else {
			passed = append(passed, x)
		}
	}
	return passed
}

// checkLostMethods warns if the listed package of a call asserts an interface that the argument x only implements in plain Go. The value has a
// generated type there, and so have the declared types in the signatures of its methods.
func (c *Checker) checkLostMethods(o outsideCall, x box) {
	declared := func(t types.Type) bool { n, ok := t.(*types.Named); return ok && c.ours(n.Obj().Pkg()) }
	differs := func(m *types.Func) bool {
		return hasPart(m.Signature().Params(), declared) || hasPart(m.Signature().Results(), declared)
	}
	if c.Policy(o.callee) != nil || !declared(source.Deref(x.typ)) || !c.hasMethods(x.typ) || c.keepsType(x.typ) {
		return
	}
	inside := func(p *types.Package) bool { return strings.HasPrefix(p.Path()+"/", o.callee.Pkg().Path()+"/") }
	if name := source.Deref(x.typ).(*types.Named).Obj(); name.Exported() && name.Pkg() != c.Main.Types { // a server can name it
		return
	}
	if c.expectedTypes().types[qualifiedName(source.Deref(x.typ).(*types.Named).Obj())] {
		return
	}
	var asked ast.Node
	for _, p := range c.Packages {
		for _, file := range p.Syntax {
			ast.PreorderStack(file, nil, func(n ast.Node, above []ast.Node) bool {
				for _, t := range outside.AssertedTypes(p.TypesInfo, n, above) {
					face, ok := t.Underlying().(*types.Interface)
					if ok && types.Implements(x.typ, face) && slices.ContainsFunc(slices.Collect(face.Methods()), differs) {
						asked = n
					}
				}
				return inside(p.Types)
			})
		}
	}
	if asked != nil {
		c.refuse("SF1603", o.in, x.at, "calls "+o.name(), "in an any, a value of type "+c.typeName(x.typ)+" loses a method that the package asks for").
			WithRelated(c.Position(asked), "it asks here").
			WithHelp("make the call in a function with //sfc:outside that has a parameter of this type").Warning = true
	}
}
