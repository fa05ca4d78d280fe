// This file finds the error types of outside packages that the program must have although it does not name them.
//
// An error keeps its type in an outside call only if the program has that type; otherwise it becomes one with the same text. A program could
// notice that by asking for a method, as in err.(interface{ Temporary() bool }).

package check

import (
	"go/ast"
	"go/types"
	"slices"
	"strings"

	"golang.org/x/tools/go/packages"
	"golang.org/x/tools/go/types/typeutil"

	"github.com/stateful-entities/sfc/frontend/alias"
	"github.com/stateful-entities/sfc/frontend/internal/generic"
	"github.com/stateful-entities/sfc/frontend/internal/outside"
	"github.com/stateful-entities/sfc/frontend/source"
)

// An assertion asks whether an error implements an interface.
type assertion struct {
	face  *types.Interface
	at    ast.Node
	in    ast.Node   // the statement around it if the IR has a type assertion for it, and otherwise nil
	lost  types.Type // an error type that would pass it, but cannot enter the program; or nil
	ofSDK bool       // it is in a package below an outside package, where it hardly gets an error of the program
}

// errorAssertions returns those of the program that an error with only a text, and what it wraps, may answer differently. It also sets
// c.askedOutside and c.usesAs.
func (c *Checker) errorAssertions() []assertion {
	if c.assertions != nil {
		return c.assertions
	}
	c.assertions = []assertion{}
	for _, p := range c.Packages {
		if slices.Contains(c.Outside, p.PkgPath) || p.Module == nil {
			continue
		}
		ofSDK := !p.Module.Main && slices.ContainsFunc(c.Outside, func(path string) bool { return strings.HasPrefix(p.PkgPath, path+"/") })
		for _, file := range p.Syntax {
			ast.PreorderStack(file, nil, func(n ast.Node, above []ast.Node) bool {
				if id, ok := n.(*ast.Ident); ok && c.OutsideFunc(p.TypesInfo, id) != nil {
					c.askedOutside = append(c.askedOutside, c.askedBy(p.TypesInfo.Uses[id])...)
				} else if fn, ok := p.TypesInfo.Uses[id].(*types.Func); ok && strings.HasPrefix(fn.FullName(), "errors.As") {
					c.usesAs = true
				}
				for _, t := range outside.AssertedTypes(p.TypesInfo, n, above) {
					if face, ok := t.Underlying().(*types.Interface); ok && !outside.OnlyHas(face, "Error", "Unwrap") {
						c.assertions = append(c.assertions, assertion{face: face, at: n, in: assertingStmt(n, above), ofSDK: ofSDK})
					}
				}
				return true
			})
		}
	}
	return c.assertions
}

// assertingStmt returns the value of assertion.in for the node n. above holds the nodes around it.
func assertingStmt(n ast.Node, above []ast.Node) ast.Node {
	switch n.(type) {
	case *ast.CaseClause:
		return above[len(above)-2]
	case *ast.TypeAssertExpr:
		for _, up := range slices.Backward(above) {
			if _, ok := up.(ast.Stmt); ok {
				return up
			}
		}
	}
	return nil
}

// confirmAssertions refuses the assertions that an error from outside may reach without the type that would pass them.
func (c *Checker) confirmAssertions(r *alias.Report) {
	for _, a := range c.assertions {
		if a.lost != nil && r.AssertsOutside(c.File(a.in.Pos()), c.Line(a.in.Pos()), c.Line(a.in.End())) {
			c.declared("SF1603", a.at, "an error of type %s would pass this assertion, but cannot enter the program: it contains a %s", c.typeName(a.lost), c.typeName(c.cannotCross(a.lost, true))).
				WithHelp("test the error in the outside function, and return plain data or an exported error")
		}
	}
}

// errorTypes returns the error types of the package of the outside function o, and of those of the same module that it imports.
func (c *Checker) errorTypes(o types.Object) (list []types.Type) {
	pkgs := []*types.Package{o.Pkg()}
	if c.Policy(o) != nil {
		pkgs = slices.DeleteFunc(c.code.ErrorPackages(o), func(p *types.Package) bool { return !c.ours(p) })
	}
	sameModule := func(p, q *packages.Package) bool {
		return p != nil && q != nil && p.Module != nil && q.Module != nil && p.Module.Path == q.Module.Path
	}
	for i := 0; i < len(pkgs); i++ {
		for _, q := range pkgs[i].Imports() {
			if sameModule(c.Package[q], c.Package[o.Pkg()]) && !slices.Contains(pkgs, q) {
				pkgs = append(pkgs, q)
			}
		}
		for _, d := range c.code.ErrorNames(pkgs[i]) {
			if t, ok := d.Type().(*types.Named); ok && t.Obj() == d && t.TypeParams().Len() == 0 && !types.IsInterface(t) && c.EntityOf(t) == nil {
				list = append(list, t, types.NewPointer(t))
			}
		}
	}
	return slices.DeleteFunc(list, func(t types.Type) bool { return !types.AssignableTo(t, types.Universe.Lookup("error").Type()) })
}

// assertedErrors returns the error types that o may return, and that pass an assertion of the program.
func (c *Checker) assertedErrors(o types.Object) []types.Type {
	if isStandard(o.Pkg().Path()) && !c.ours(o.Pkg()) {
		return nil
	}
	return slices.DeleteFunc(c.errorTypes(o), func(t types.Type) bool {
		for i, a := range c.errorAssertions() {
			switch {
			case !types.Implements(t, a.face):
			case a.in == nil && !a.ofSDK || c.cannotCross(t, true) == nil:
				return false
			case a.in != nil:
				c.assertions[i].lost = t
			}
		}
		passed := slices.ContainsFunc(c.askedOutside, func(asked types.Type) bool { return types.AssignableTo(t, asked) }) && c.keepsType(t)
		return !passed && (!c.usesAs || generic.Visible(t, "As") == nil || c.cannotCross(t, true) != nil)
	})
}

// keepsType reports whether an error of type t can keep it on its way into the program and out again.
func (c *Checker) keepsType(t types.Type) bool {
	n := source.Deref(t).(*types.Named).Obj()
	linked := slices.Contains(c.Outside, n.Pkg().Path()) || slices.ContainsFunc(c.marked, func(o types.Object) bool { return o.Pkg() == n.Pkg() })
	return n.Exported() && linked && c.cannotCross(t, true) == nil
}

// eachErrorCode calls visit for each node of the outside function o, if that takes an error, and of the functions to which it may pass it on.
func (c *Checker) eachErrorCode(o types.Object, seen map[types.Object]bool, visit func(info *types.Info, n ast.Node, above []ast.Node)) {
	if m := c.Clients[o]; m != nil {
		o = m.Func.Origin()
	}
	sig := o.Type().Underlying().(*types.Signature)
	code, _, info := c.codeOf(o)
	if seen[o] || code == nil || !slices.ContainsFunc(slices.Collect(sig.Params().Variables()), func(v *types.Var) bool { return isError(v.Type()) }) {
		return
	}
	seen[o] = true
	ast.PreorderStack(code, nil, func(n ast.Node, above []ast.Node) bool {
		if call, ok := n.(*ast.CallExpr); ok && typeutil.StaticCallee(info, call) != nil {
			c.eachErrorCode(typeutil.StaticCallee(info, call).Origin(), seen, visit)
		}
		visit(info, n, above)
		return true
	})
}

// askedBy returns the types for which the outside function o may test an error that it gets, as a function IsNotFound does.
func (c *Checker) askedBy(o types.Object) (list []types.Type) {
	c.eachErrorCode(o, map[types.Object]bool{}, func(info *types.Info, n ast.Node, above []ast.Node) {
		list = append(list, outside.AssertedTypes(info, n, above)...)
	})
	return slices.DeleteFunc(list, func(t types.Type) bool {
		face, ok := t.Underlying().(*types.Interface)
		return ok && outside.OnlyHas(face, "Error", "Unwrap")
	})
}

// checkPassedErrors warns if an outside call in the body b tests an error for a type that the program cannot give back.
func (c *Checker) checkPassedErrors(b *body, call *ast.CallExpr) {
	o := c.OutsideFunc(b.info(), call.Fun)
	if c.Policy(o) != nil { // see checkHiddenTypes
		return
	}
	c.eachErrorCode(o, map[types.Object]bool{}, func(info *types.Info, n ast.Node, _ []ast.Node) {
		for _, test := range outside.ErrorTests(info, n) {
			if target, isVar := test.Target.(*types.Var); isVar && !target.Exported() {
				c.refuse("SF1608", b, call, "calls "+types.ExprString(call.Fun), "it tests for "+target.Name()+", and an error loses that identity in the program").
					WithHelp("test the error in the outside function that gets it first, and return an exported error").Warning = true
			}
		}
	})
	for _, asked := range c.askedBy(o) {
		for _, t := range c.errorTypes(o) {
			if types.AssignableTo(t, asked) && !c.keepsType(t) {
				c.refuse("SF1608", b, call, "calls "+types.ExprString(call.Fun), "it tests for "+c.typeName(t)+", and an error may lose that type in the program").
					WithHelp("test the error in the outside function that gets it first, and return an exported error").Warning = true
				return
			}
		}
	}
}

// checkNetworkErrors warns of assertions that the errors of package net would pass, if these can arrive from o: after its last attempt, or inside a
// final error. The program cannot have their types.
func (c *Checker) checkNetworkErrors(b *body, o types.Object) {
	wraps := func(t types.Type) bool { return generic.Visible(t, "Unwrap") != nil }
	for _, a := range c.errorAssertions() {
		if !a.ofSDK && outside.OnlyHas(a.face, "Error", "Unwrap", "Timeout", "Temporary") && (c.isBounded(o) || slices.ContainsFunc(c.errorTypes(o), wraps)) {
			c.note("SF1608", a.at, "this does not match the network errors of package "+o.Pkg().Name(), "only their text, and what they wrap, enter the program", b).
				WithHelp("to recognize a timeout, use `errors.Is(err, context.DeadlineExceeded)`").
				WithHelp("or let the package return an error type of its own").Warning = true
		}
	}
}

// checkLibraryErrors warns about tests for an error type of the standard library, because the error
// of an outside call may lose that type. A test is taken to be meant for such an error if it
// follows the call, or if entity code gets no error from the package of the type.
func (c *Checker) checkLibraryErrors() {
	follows, anyUsed := map[ast.Node]bool{}, false
	inData := map[*body]bool{} // the callers that get errors inside of other values
	for _, x := range c.outsideCalls {
		if x.returnsErrorsInData() {
			anyUsed, inData[x.in] = true, true
		}
		if v, used := x.errorVariable(); used {
			anyUsed = true
			finals := c.finalsOf(x)
			// Tests for errors that never arrive are left to checkErrorsArrive.
			c.eachTest(x, v, func(_ *body, test outside.ErrorTest) {
				follows[test.At] = follows[test.At] || c.isBounded(x.callee) || c.neverArrives(x, finals, test) == ""
			})
		}
	}
	if !anyUsed {
		return
	}
	for _, b := range c.reached {
		if b.pkg.Module == nil || !b.pkg.Module.Main {
			continue
		}
		ast.PreorderStack(b.node, nil, func(n ast.Node, above []ast.Node) bool {
			tested := outside.AssertedTypes(b.info(), n, above)
			if _, isName := n.(*ast.Ident); isName { // the call of errors.AsType counts instead
				return true
			}
			for _, test := range outside.ErrorTests(b.info(), n) {
				if test.OfType && test.At == n {
					tested = []types.Type{test.Type}
				}
			}
			for _, t := range tested {
				named, ok := source.Deref(t).(*types.Named)
				if !ok || types.IsInterface(named) || !outside.IsErrorName(named.Obj()) || slices.Contains(keptErrors, named.String()) {
					continue
				}
				p := named.Obj().Pkg()
				if arrives, direct := follows[n]; isStandard(p.Path()) && !c.ours(p) && (arrives || !direct && (inData[b] || !c.getsErrorsOf(p))) {
					c.note("SF1608", n, "this does not match the error of an outside call", "it loses the type "+c.typeName(named)+" when it enters the program", b).
						WithHelp("test the error in the outside function that gets it first, and return an exported error").Warning = true
				}
			}
			return true
		})
	}
}

// keptErrors lists the error types of the standard library whose values can always be stored, so
// that they keep their type when they enter the program.
var keptErrors = []string{
	"strconv.NumError", "time.ParseError", "encoding/json.SyntaxError", "math/big.ErrNaN",
	"regexp/syntax.Error",
}

// returnsErrorsInData reports whether a result of x has errors in its fields or elements.
func (x outsideCall) returnsErrorsInData() bool {
	results := slices.Collect(x.signature().Results().Variables())
	data := slices.DeleteFunc(results, func(v *types.Var) bool { return isError(v.Type()) })
	return hasPart(types.NewTuple(data...), isError)
}

// getsErrorsOf reports whether entity code names a function of p that returns an error.
func (c *Checker) getsErrorsOf(p *types.Package) bool {
	for _, b := range c.reached {
		for n := range ast.Preorder(b.node) {
			id, _ := n.(*ast.Ident)
			if fn, ok := b.info().Uses[id].(*types.Func); ok && fn.Pkg() == p && hasPart(fn.Signature().Results(), isError) {
				return true
			}
		}
	}
	return false
}
