// This file finds the uses of library functions whose arguments the source does not spell out, so
// that they are checked like other calls. There are three such uses:
//
//	fmt.Sprint(lookup(id)) // the arguments are the results of another call
//	show := fmt.Sprint     // the arguments are whatever the callers of show will give
//	encoder.Encode(v)      // v is an argument only if the interface holds a *json.Encoder

package check

import (
	"go/ast"
	"go/types"
	"slices"

	"golang.org/x/tools/go/types/typeutil"
)

// An implicitArg stands for an argument that the source does not give directly. Findings about it
// are warnings.
type implicitArg struct {
	ast.Expr // only supplies the position
	typ      types.Type
}

func isImplicit(arg ast.Node) bool {
	_, ok := arg.(*implicitArg)
	return ok
}

// argType returns the type of an argument of a call from [Checker.libraryUses].
func (b *body) argType(arg ast.Expr) types.Type {
	if implicit, ok := arg.(*implicitArg); ok {
		return implicit.typ
	}
	return b.info().TypeOf(arg)
}

// libraryUses is like [Checker.libraryCalls], but it also synthesizes a call for each library
// function that b uses as a value. Each call has one expression for each argument, and none for the
// receiver.
func (c *Checker) libraryUses(b *body, visit func(call *ast.CallExpr, fn *types.Func)) {
	info := b.info()
	isCalled := map[ast.Expr]bool{}
	for n := range ast.Preorder(b.node) {
		switch n := n.(type) {
		case *ast.CallExpr:
			isCalled[ast.Unparen(n.Fun)] = true
			callee := typeutil.Callee(info, n)
			for _, fn := range c.libraryFuncs(callee) {
				call := withOwnArgs(info, n)
				if fn != callee {
					call = b.withImplicitArgs(call)
				}
				visit(call, fn)
			}
		case *ast.SelectorExpr:
			isCalled[n.Sel] = isCalled[n]
		case *ast.Ident:
			if isCalled[n] {
				continue
			}
			for _, fn := range c.libraryFuncs(info.Uses[n]) {
				visit(anyCall(n, fn.Signature()), fn)
			}
		}
	}
}

// libraryFuncs returns obj if obj is a library function. If obj is a method of one of the program's
// interfaces, libraryFuncs returns the library methods that a call of obj may run.
func (c *Checker) libraryFuncs(obj types.Object) []*types.Func {
	fn, ok := obj.(*types.Func)
	if !ok {
		return nil
	}
	if c.foreign(fn.Pkg()) {
		return []*types.Func{fn}
	}
	receiver := fn.Signature().Recv()
	methods, known := c.inLibrary[fn]
	if known || receiver == nil || !types.IsInterface(receiver.Type()) {
		return methods
	}
	call := faceCall{method: fn, face: receiver.Type().Underlying().(*types.Interface)}
	for _, x := range c.boxes {
		m := c.implementation(x.typ, call)
		if m != nil && c.foreign(m.Pkg()) && !slices.Contains(methods, m) {
			methods = append(methods, m)
		}
	}
	if c.inLibrary == nil {
		c.inLibrary = map[*types.Func][]*types.Func{}
	}
	c.inLibrary[fn] = methods
	return methods
}

// withImplicitArgs returns a copy of call in which all arguments are implicit.
func (b *body) withImplicitArgs(call *ast.CallExpr) *ast.CallExpr {
	indirect := *call
	indirect.Args = nil
	for _, arg := range call.Args {
		indirect.Args = append(indirect.Args, &implicitArg{arg, b.argType(arg)})
	}
	return &indirect
}

// withOwnArgs returns call with one expression for each argument, and copies call if it must be
// changed. In f(g()), each result of g becomes a separate argument. In the call of a method
// expression, such as T.M(x, y), the receiver x is dropped.
func withOwnArgs(info *types.Info, call *ast.CallExpr) *ast.CallExpr {
	if len(call.Args) == 1 {
		if results, ok := info.TypeOf(call.Args[0]).(*types.Tuple); ok {
			spread := *call
			spread.Args = implicitArgs(call.Args[0], results)
			call = &spread
		}
	}
	sel, _ := ast.Unparen(call.Fun).(*ast.SelectorExpr)
	if s := info.Selections[sel]; s != nil && s.Kind() == types.MethodExpr {
		bound := *call
		bound.Args = call.Args[1:]
		call = &bound
	}
	return call
}

// anyCall returns a synthetic call of fun. Nothing is known about its arguments except for their
// types, which come from sig.
func anyCall(fun ast.Expr, sig *types.Signature) *ast.CallExpr {
	call := &ast.CallExpr{Fun: fun, Lparen: fun.End(), Args: implicitArgs(fun, sig.Params()), Rparen: fun.End()}
	if sig.Variadic() {
		call.Ellipsis = fun.End()
	}
	return call
}

func implicitArgs(at ast.Expr, list *types.Tuple) (args []ast.Expr) {
	for v := range list.Variables() {
		args = append(args, &implicitArg{at, v.Type()})
	}
	return args
}
