// This file checks the functions with the directive //sfc:pure. Their values pass through the same
// code as those of outside functions, so the rules of outside*.go apply to them too.

package check

import (
	"go/ast"
	"go/token"
	"go/types"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/tools/go/types/typeutil"

	"github.com/stateful-entities/sfc/frontend/internal/pure"
	"github.com/stateful-entities/sfc/frontend/library"
	"github.com/stateful-entities/sfc/frontend/source"
)

// checkPure refuses what the pure function o evidently does beyond computing. It does not look
// into other modules.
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
	refuse := func(at ast.Node, does, help string) {
		c.declared("SF1310", at, "the pure function %s %s", o.Name(), does).
			WithRelated(c.Position(declared.Name), "it has //sfc:pure, so it must only compute").
			WithHelp("%s", help)
	}
	c.eachRunPart(o, func(info *types.Info, code ast.Node) {
		for n := range ast.Preorder(code) {
			id, _ := n.(*ast.Ident)
			used := info.Uses[id]
			if effect := pure.EffectOf(used); effect != "" {
				refuse(id, "uses "+used.Pkg().Name()+"."+id.Name+", which "+effect, "let the caller pass the value, or use //sfc:outside and a process")
			} else if c.Policy(used) != nil && !c.IsPure(used) {
				refuse(id, "calls the outside function "+id.Name, "call it in a process, and pass its result")
			}
		}
		c.eachVariableWrite(info, code, func(v *types.Var, at ast.Node) {
			refuse(at, "writes to the package variable "+v.Name(), "return the value, or set the variable during initialization or in a sync.Once")
		})
	})
}

// eachRunPart calls visit for the code of the module that a call of fn evidently runs: the
// functions that it names, and those that the variables which it names are declared with.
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

// eachFuncValue calls visit for the functions and literals that the initializer b does not call.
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

var atomicWrite = regexp.MustCompile(`^sync/atomic\.(\w+\.)?(Add|And|Or|Store|Swap|CompareAndSwap)`)

// eachVariableWrite calls visit for the evident writes to package variables in code. A literal that
// a sync.Once runs counts as initialization.
func (c *Checker) eachVariableWrite(info *types.Info, code ast.Node, visit func(*types.Var, ast.Node)) {
	var once []ast.Node
	write := func(place ast.Expr, at ast.Node) {
		v := rootOf(info, place)
		isInitial := slices.ContainsFunc(once, func(n ast.Node) bool { return n.Pos() <= at.Pos() && at.Pos() < n.End() })
		if v != nil && v.Pkg() != nil && v.Parent() == v.Pkg().Scope() && !isInitial {
			visit(v, at)
		}
	}
	for n := range ast.Preorder(code) {
		call, ok := n.(*ast.CallExpr)
		if !ok {
			continue
		}
		written := c.certainWrites().writtenArgs(info, call)
		method, isSelector := ast.Unparen(call.Fun).(*ast.SelectorExpr)
		switch fn := typeutil.StaticCallee(info, call); {
		case fn == nil:
		case library.NameOf(fn) == "sync.Once.Do":
			once = append(once, call)
		case fn.Signature().Recv() == nil && atomicWrite.MatchString(library.NameOf(fn)):
			written = call.Args[:1]
		case fn.Signature().Recv() == nil || !isSelector:
		case atomicWrite.MatchString(library.NameOf(fn)), c.certainWrites().filledParams(fn.Origin())[0]:
			written = append(written, method.X)
		}
		for _, x := range written {
			if v := rootOf(info, x); v != nil && c.ours(v.Pkg()) { // os.Stderr is the log
				write(x, call)
			}
		}
	}
	source.EachWrite(code, func(place ast.Expr, at ast.Node) {
		if _, isAddress := at.(*ast.UnaryExpr); !isAddress {
			write(place, at)
		}
	})
}

// certainWrites returns a checker whose method writtenArgs does not guess at other modules.
func (c *Checker) certainWrites() *Checker {
	if c.certain == nil {
		c.certain = &Checker{Program: c.Program, filled: map[types.Object]map[int]bool{}, trustsLibraries: true}
	}
	return c.certain
}

// pureArguments describes the arguments of a call of the pure function o.
func (c *Checker) pureArguments(o types.Object, call ast.Node) []pure.Argument {
	list := make([]pure.Argument, o.Type().(*types.Signature).Params().Len())
	mayWrite := c.mayWrite(o)
	for i := range list {
		list[i] = pure.Argument{Call: call.End(), Index: i}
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

// calleeMayWrite is the part of mayWrite for the callees that eachRunPart does not enter.
func (c *Checker) calleeMayWrite(callee types.Object) bool {
	switch fn := callee.(type) {
	case *types.Builtin:
		return slices.Contains([]string{"append", "clear", "copy", "delete"}, fn.Name())
	case *types.Func:
		if b := c.bodies[fn.Origin()]; b != nil {
			return b.pkg.Module == nil || !b.pkg.Module.Main
		}
		row := library.Lookup(library.NameOf(fn))
		return !row.Allowed || strings.ContainsAny(row.Effects, "wWbpsk")
	}
	return true
}

// ignoredTag matches a tag that tells a library to skip its field.
var ignoredTag = regexp.MustCompile(`:"-"`)

// checkPlaceholders warns if a library may see the placeholder that the pure call x gets for a
// reference to an entity.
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

// handsToLibrary returns an argument with which the pure function o may give a reference to code
// of another module, or nil.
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

// noPureData is like noData for a pure function, which also takes references to entities, and the
// program's interfaces.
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
// function o, and that the package of o or of the interface declares.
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

// implementers returns the types of the packages that implement face, and the pointers that do.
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
