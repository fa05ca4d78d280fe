// This file checks the functions with the directive //sfc:pure. Their arguments and results pass
// through the same code as those of outside functions, so the rules in outside*.go apply to pure
// functions too.

package check

import (
	"go/ast"
	"go/token"
	"go/types"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/tools/go/types/typeutil"

	"github.com/stateful-entities/sfc/frontend/internal/outside"
	"github.com/stateful-entities/sfc/frontend/internal/pure"
	"github.com/stateful-entities/sfc/frontend/library"
	"github.com/stateful-entities/sfc/frontend/source"
	"github.com/stateful-entities/sfc/internal/compile/diag"
)

// checkPure refuses the effects that are evident in the source of the pure function o, which must
// only compute. It does not look into other modules.
func (c *Checker) checkPure(o types.Object) {
	declared := c.Funcs[o.(*types.Func)].Decl
	if _, isOutside := source.Directive("outside", declared.Doc); isOutside {
		c.declared("SF1005", declared.Name, "%s has both //sfc:pure and //sfc:outside", o.Name()).
			WithHelp("keep //sfc:pure if it only computes, and otherwise //sfc:outside")
	}
	if sig := o.Type().(*types.Signature); len(crossing(sig)) < sig.Params().Len() {
		c.declared("SF1310", declared.Name, "the pure function %s takes a context, which is no data", o.Name()).
			WithHelp("pass the values that it needs, and give libraries `context.Background()`")
	}
	c.eachRunPart(o, func(info *types.Info, code ast.Node) {
		for n := range ast.Preorder(code) {
			id, _ := n.(*ast.Ident)
			used := info.Uses[id]
			if effect := pure.EffectOf(used); effect != "" {
				c.refusePure(o, id, "uses "+used.Pkg().Name()+"."+id.Name+", which "+effect).
					WithHelp("let the caller pass the value, or use //sfc:outside and a process")
			} else if c.Policy(used) != nil && !c.IsPure(used) {
				c.refusePure(o, id, "calls the outside function "+id.Name).WithHelp("call it in a process, and pass its result")
			}
		}
	})
	c.checkPureRecover(o)
	c.checkPureVariables(o)
	c.checkTestedErrors(o)
}

// checkPureRecover refuses a pure function that calls recover directly. Such a function is meant to
// be deferred, but it cannot see the panics of entity code.
func (c *Checker) checkPureRecover(o types.Object) {
	b := c.bodies[o.(*types.Func)]
	ast.Inspect(b.node, func(n ast.Node) bool {
		if call, ok := n.(*ast.CallExpr); ok && isBuiltin(b.info(), call, "recover") {
			c.refusePure(o, call, "calls recover, but it cannot see the panics of entity code").
				WithHelp("recover in a function without the directive, and pass the value on")
		}
		_, isLiteral := n.(*ast.FuncLit)
		return !isLiteral
	})
}

// refusePure reports what the pure function o does at a node.
func (c *Checker) refusePure(o types.Object, at ast.Node, does string) *diag.Diagnostic {
	return c.declared("SF1310", at, "the pure function %s %s", o.Name(), does).
		WithRelated(c.Position(source.Place(o)), "it has //sfc:pure, so it must only compute")
}

// checkTestedErrors warns if the pure function o receives an error, and tests it against an error
// of a library. The program may lack that library error. In that case only the text of the error is
// passed on, and the test fails.
func (c *Checker) checkTestedErrors(o types.Object) {
	c.eachErrorCode(o, map[types.Object]bool{}, func(info *types.Info, n ast.Node, _ []ast.Node) {
		for _, test := range outside.ErrorTests(info, n) {
			x := test.Target
			if x == nil || c.Own(c.File(x.Pos())) || library.Lookup(qualifiedName(x)).Allowed || slices.Contains(keptErrors, qualifiedName(x)) {
				continue
			}
			c.refusePure(o, n, "tests for "+x.Name()+", but an error may lose that identity in entity code").
				WithHelp("test the error in the pure function that gets it first, and return an error of your own").Warning = true
		}
	})
}

// panicTypes returns the data types of the values with which the pure function o evidently panics.
func (c *Checker) panicTypes(o types.Object) (list []types.Type) {
	c.eachRunPart(o, func(info *types.Info, code ast.Node) {
		for n := range ast.Preorder(code) {
			call, ok := n.(*ast.CallExpr)
			if !ok || !isBuiltin(info, call, "panic") {
				continue
			}
			t := info.TypeOf(call.Args[0])
			_, isBasic := t.(*types.Basic)
			if !isBasic && !types.IsInterface(t) && c.staysInside(t) == nil && !hasTypeParam(t, map[types.Type]bool{}) {
				list = append(list, t)
			}
		}
	})
	return list
}

// appendsTo reports whether the pure function o evidently appends to its parameter param.
func (c *Checker) appendsTo(o types.Object, param *types.Var) bool {
	b := c.bodies[o.(*types.Func)]
	for n := range ast.Preorder(b.node) {
		if call, ok := n.(*ast.CallExpr); ok && isBuiltin(b.info(), call, "append") && b.named(call.Args[0]) == param {
			return true
		}
	}
	return false
}

// eachRunPart calls visit for the code in the module that a call of fn evidently runs. That code
// consists of fn, the functions that it refers to, and the func values in the initializers of the
// variables that it refers to, and so on recursively.
func (c *Checker) eachRunPart(fn types.Object, visit func(*types.Info, ast.Node)) {
	seen := map[*body]bool{nil: true}
	var use func(types.Object)
	run := func(info *types.Info, code ast.Node) {
		visit(info, code)
		for n := range ast.Preorder(code) {
			if id, ok := n.(*ast.Ident); ok {
				use(info.Uses[id])
			}
		}
	}
	use = func(o types.Object) {
		v, _ := o.(*types.Var)
		b := c.inits[v]
		if f, ok := o.(*types.Func); ok && (c.Policy(f) == nil || c.IsPure(f)) {
			b = c.bodies[f.Origin()]
		}
		if seen[b] || b.pkg.Module == nil || !b.pkg.Module.Main {
			return
		}
		seen[b] = true
		if b.fn != nil {
			run(b.info(), b.node)
		} else {
			eachFuncValue(b, run)
		}
	}
	use(fn)
}

// eachFuncValue calls visit for the functions and function literals that the initializer b uses as
// values, without calling them.
func eachFuncValue(b *body, visit func(*types.Info, ast.Node)) {
	called := map[ast.Node]bool{}
	ast.Inspect(b.node, func(n ast.Node) bool {
		isFunc := false
		switch n := n.(type) {
		case *ast.CallExpr:
			called[ast.Unparen(n.Fun)] = true
		case *ast.SelectorExpr:
			called[n.Sel] = called[n]
		case *ast.IndexExpr:
			called[n.X] = called[n]
		case *ast.FuncLit:
			isFunc = true
		case *ast.Ident:
			_, isFunc = b.info().Uses[n].(*types.Func)
		}
		isValue := isFunc && !called[n]
		if isValue {
			visit(b.info(), n)
		}
		return !isValue
	})
}

// certainWrites returns a checker whose method writtenArgs reports only known writes. That checker
// does not assume that a function of another module writes to its arguments merely because of the
// function's name.
func (c *Checker) certainWrites() *Checker {
	if c.certain == nil {
		c.certain = &Checker{Program: c.Program, filled: map[types.Object]map[int]bool{}, trustsLibraries: true}
	}
	return c.certain
}

// pureArguments describes the arguments of a call of the pure function o.
func (c *Checker) pureArguments(o types.Object, call ast.Node) []pure.Argument {
	params := o.Type().(*types.Signature).Params()
	list := make([]pure.Argument, params.Len())
	mayWrite := c.mayWrite(o)
	for i := range list {
		list[i] = pure.Argument{Call: call.End(), Index: i, Appends: c.appendsTo(o, params.At(i))}
		if c.certainWrites().filledParams(o)[i] {
			list[i].Least, list[i].Most = pure.Direct, pure.Everything
		} else if mayWrite {
			list[i].Most = pure.Everything
		}
	}
	return list
}

// mayWrite reports whether the pure function o may write through any pointer, slice or map.
func (c *Checker) mayWrite(o types.Object) (writes bool) {
	c.eachRunPart(o, func(info *types.Info, code ast.Node) {
		source.EachWrite(code, func(place ast.Expr, _ ast.Node) {
			_, isVariable := ast.Unparen(place).(*ast.Ident)
			writes = writes || !isVariable
		})
		for n := range ast.Preorder(code) {
			if call, ok := n.(*ast.CallExpr); ok && !info.Types[call.Fun].IsType() {
				writes = writes || c.calleeMayWrite(typeutil.Callee(info, call))
			}
		}
	})
	return writes
}

// calleeMayWrite reports whether a call of callee may write to memory. It serves mayWrite, and
// returns false for the module's own functions, whose bodies eachRunPart visits.
func (c *Checker) calleeMayWrite(callee types.Object) bool {
	switch fn := callee.(type) {
	case *types.Builtin:
		return slices.Contains([]string{"append", "clear", "copy", "delete"}, fn.Name())
	case *types.Func:
		if b := c.bodies[fn.Origin()]; b != nil {
			return b.pkg.Module == nil || !b.pkg.Module.Main
		}
		row := library.Lookup(library.NameOf(fn))
		return !row.Allowed || row.Calls || strings.ContainsAny(row.Effects, "wWbpsk")
	}
	return true
}

// ignoredTag matches a tag that tells a library to skip its field.
var ignoredTag = regexp.MustCompile(`:"-"`)

// checkPlaceholders warns if the pure call x passes a reference to an entity that a library may
// look at. A pure function receives only an empty placeholder for such a reference.
func (c *Checker) checkPlaceholders(x outsideCall) {
	var passed []types.Type
	for v := range x.signature().Params().Variables() {
		passed = append(passed, v.Type())
	}
	for _, b := range x.boxed {
		passed = append(passed, b.typ)
	}
	for _, t := range passed {
		reference := c.visibleReference(t, map[types.Type]bool{})
		if reference == nil || c.Accepts(x.at) {
			continue
		}
		if at := c.handsToLibrary(x.callee); at != nil {
			c.refuse("SF1310", x.in, x.at, "passes a "+c.typeName(reference)+" to "+x.name(), "a library would see an empty placeholder, and not the entity").
				WithRelated(c.Position(at), "a library may get it here").
				WithHelp("pass the data that the library needs, or tell it to skip the field with a tag such as `validate:\"-\"`").Warning = true
		}
	}
}

// visibleReference returns the type of a reference in t that a library can find, or nil.
func (c *Checker) visibleReference(t types.Type, seen map[types.Type]bool) (found types.Type) {
	if c.RefTo(t) != nil {
		return t
	}
	visit := func(part types.Type) {
		if found == nil && !seen[part] {
			seen[part] = true
			found = c.visibleReference(part, seen)
		}
	}
	s, isStruct := t.Underlying().(*types.Struct)
	if !isStruct {
		source.EachPart(t, visit)
		return found
	}
	for i := range s.NumFields() {
		if f := s.Field(i); (f.Exported() || f.Embedded()) && !ignoredTag.MatchString(s.Tag(i)) {
			visit(f.Type())
		}
	}
	return found
}

// handsToLibrary returns an argument in the code of the pure function o that may pass a reference
// to an entity to another module. It returns nil if there is no such argument.
func (c *Checker) handsToLibrary(o types.Object) (found ast.Node) {
	mayHoldReference := func(t types.Type) bool {
		isOpen := func(t types.Type) bool { return types.IsInterface(t) && !isError(t) }
		return hasPart(types.NewTuple(types.NewParam(token.NoPos, nil, "", t)), isOpen) || c.visibleReference(t, map[types.Type]bool{}) != nil
	}
	c.eachRunPart(o, func(info *types.Info, code ast.Node) {
		for n := range ast.Preorder(code) {
			call, ok := n.(*ast.CallExpr)
			if !ok || found != nil {
				continue
			}
			fn, ok := typeutil.Callee(info, call).(*types.Func)
			if !ok || c.Own(c.File(fn.Pos())) || library.HasSource(library.NameOf(fn)) {
				continue
			}
			if i := slices.IndexFunc(call.Args, func(x ast.Expr) bool { return mayHoldReference(info.TypeOf(x)) }); i >= 0 {
				found = call.Args[i]
			}
		}
	})
	return found
}

// noPureData is like noData for a pure function. In addition to data, a pure function accepts
// references to entities, and the interfaces that the program declares.
func (c *Checker) noPureData(result bool) func(types.Type) (found, inside bool) {
	return func(t types.Type) (found, inside bool) {
		if c.RefTo(t) != nil || c.isOwnInterface(t) {
			return false, false
		}
		return c.noData(result)(t)
	}
}

// isOwnInterface reports whether t is a named interface that a module of the program declares.
func (c *Checker) isOwnInterface(t types.Type) bool {
	n, ok := t.(*types.Named)
	return ok && types.IsInterface(n) && c.ours(n.Obj().Pkg()) && c.Package[n.Obj().Pkg()].Module != nil
}

// variantsIn returns the data types that implement the interfaces in the signature of the pure
// function o. It only considers the types declared in the package of o or of the interface.
func (c *Checker) variantsIn(o types.Object, sig *types.Signature) (variants []types.Type) {
	seen := map[types.Type]bool{}
	var look func(types.Type) (found, inside bool)
	look = func(t types.Type) (found, inside bool) {
		n, isNamed := t.(*types.Named)
		if c.isOwnInterface(t) && !isAny(t) && !seen[t] {
			seen[t] = true
			for _, variant := range implementers(n, o.Pkg(), n.Obj().Pkg()) {
				bad := source.FindPart(variant, c.noPureData(true))
				if bad == nil && c.EntityOf(variant) == nil {
					variants = append(variants, variant)
					source.FindPart(variant, look)
				}
			}
		}
		return false, c.EntityOf(t) == nil && (!isNamed || c.ours(n.Obj().Pkg()))
	}
	for _, v := range slices.AppendSeq(crossing(sig), sig.Results().Variables()) {
		source.FindPart(v.Type(), look)
	}
	return variants
}

// implementers returns the types declared in the given packages that implement face, and the
// pointers to declared types that implement face.
func implementers(face types.Type, packages ...*types.Package) (list []types.Type) {
	for _, p := range slices.Compact(packages) {
		for _, name := range p.Scope().Names() {
			o := p.Scope().Lookup(name)
			n, ok := o.Type().(*types.Named)
			if ok && n.Obj() == o && n.TypeParams().Len() == 0 && !types.IsInterface(n) {
				list = append(list, n, types.NewPointer(n))
			}
		}
	}
	return slices.DeleteFunc(list, func(t types.Type) bool { return !types.AssignableTo(t, face) })
}

// decodedTypes returns the types that parsers and interpreters commonly put into a value of type
// any, besides those that every program can store there.
func decodedTypes() []types.Type {
	anything, text := types.Universe.Lookup("any").Type(), types.Typ[types.String]
	return []types.Type{types.NewMap(anything, anything), types.NewMap(text, text), types.NewSlice(types.NewMap(text, anything))}
}

// isPureArgument reports whether x is an argument in the call of a pure function.
func (c *Checker) isPureArgument(x ast.Node) bool {
	argument, _ := x.(ast.Expr)
	return slices.ContainsFunc(c.outsideCalls, func(to outsideCall) bool {
		call, isCall := to.at.(*ast.CallExpr)
		return isCall && c.IsPure(to.callee) && slices.Contains(call.Args, argument)
	})
}
