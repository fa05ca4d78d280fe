// This file warns where a process handles an error that cannot arrive, because its outside call is retried instead.

package check

import (
	"go/ast"
	"go/types"
	"slices"
	"strings"

	"golang.org/x/tools/go/types/typeutil"

	"github.com/stateful-entities/sfc/frontend/internal/outside"
	"github.com/stateful-entities/sfc/frontend/source"
)

// An outsideCall is a call of an outside function, or its use as a value.
type outsideCall struct {
	callee   types.Object
	in       *body
	at       ast.Expr     // the call, or the value
	up       ast.Node     // the node around it
	boxed    []box        // the conversions to any in its arguments
	returned []types.Type // that its results may have in interfaces
}

// name returns the function of x as it is written.
func (x outsideCall) name() string {
	if call, ok := x.at.(*ast.CallExpr); ok {
		return types.ExprString(call.Fun)
	}
	return types.ExprString(x.at)
}

// isBounded reports whether the attempts of the outside function o are bounded.
func (c *Checker) isBounded(o types.Object) bool {
	if p := c.Policy(o); p != nil {
		return p.Attempts > 0
	}
	return c.Bounded != nil && c.Bounded(o.Pkg().Path(), o.Name())
}

func (c *Checker) checkErrorsArrive() {
	if len(c.outsideCalls) == 0 {
		return
	}
	endless, reported := c.withoutDeadline(), map[ast.Node]bool{}
	for _, x := range c.outsideCalls {
		variable, used := x.errorVariable()
		if !used || c.isBounded(x.callee) {
			continue
		}
		name, expires := x.name(), !endless[x.in] && x.hasContext()
		bound := "in sfc.yaml: `functions: {" + x.callee.Name() + ": {attempts: 3}}`"
		lacks := "package " + x.callee.Pkg().Name() + " declares"
		if c.Policy(x.callee) != nil {
			bound, lacks = "in its directive: `//sfc:outside attempts=3`", "it returns"
		}
		finals := c.finalsOf(x)
		if len(finals) == 0 && !expires {
			c.refuse("SF1608", x.in, x.at, "uses the error of "+name, lacks+" no final errors, so the call is repeated until it succeeds").
				WithHelp("bound the attempts %s", bound).
				WithHelp("or pass a context with a deadline, or export the errors that are final").Warning = true
			continue
		}
		if hidden := c.code.UnexportedError(c.declarationOf(x.callee), finals); hidden != nil {
			c.refuse("SF1608", x.in, x.at, "uses the error of "+name, "it can return the unexported type "+hidden.Name()+", which is no final error, so the call is repeated instead").
				WithHelp("if that error should end the call, export its type, or wrap it in an exported error").
				WithHelp("or bound the attempts %s", bound).Warning = true
		}
		c.eachTest(x, variable, func(in *body, test outside.ErrorTest) {
			target := c.neverArrives(x, finals, test)
			if value := c.code.Unnamed(in.node, test); value != nil {
				target = types.ExprString(value)
			}
			if target != "" && !reported[test.At] {
				reported[test.At] = true
				c.refuse("SF1608", in, test.At, "tests the error of "+name+" for "+target, "that is no final error, so the call is repeated instead").
					WithHelp("let the function wrap it in an exported error of package %s", x.callee.Pkg().Name()).
					WithHelp("or bound the attempts %s", bound).Warning = true
			}
		})
	}
}

// neverArrives checks whether test can never match the error of the call x. That is so if the test
// does not itself make an error final, and none of the call's final errors can match the test. In
// that case neverArrives returns the name of the error or type that the test looks for. Otherwise
// it returns "".
func (c *Checker) neverArrives(x outsideCall, finals []types.Object, test outside.ErrorTest) string {
	face := test.Interface()
	implements := func(final types.Object) bool {
		t := final.Type()
		return mayWrap(t) || types.Implements(t, face) || types.Implements(types.NewPointer(t), face)
	}
	switch {
	case c.joinsErrors(x.callee):
	case face != nil && !outside.OnlyHas(face, "Error", "Unwrap") && !slices.ContainsFunc(finals, implements):
		endsAtDeadline := outside.OnlyHas(face, "Error", "Timeout", "Temporary") && x.hasContext()
		if !endsAtDeadline {
			return c.typeName(test.Type)
		}
	case test.Target != nil && (test.Outside || c.code.IsStandard(test.Target.Pkg())) && !c.mayMatch(finals, test.Target):
		return test.Target.Name()
	}
	return ""
}

// hasContext reports whether the call x is passed a context that can be canceled or expire.
func (x outsideCall) hasContext() bool {
	call, isCall := x.at.(*ast.CallExpr)
	return isCall && passesContext(x.in.info(), call)
}

// declarationOf returns the function that has the source of the outside function o.
func (c *Checker) declarationOf(o types.Object) types.Object {
	if m := c.Clients[o]; m != nil {
		return m.Func.Origin()
	}
	return o
}

// finalsOf returns the final errors of the call x: the error variables and types that end the call
// instead of causing a retry.
func (c *Checker) finalsOf(x outsideCall) []types.Object {
	return append(c.finalNames(x.callee), c.code.MayReturn(c.declarationOf(x.callee), c.testedAround(x.in))...)
}

// errorVariable returns the variable that gets the error of the call, or nil. It reports whether there is an error that is not discarded.
func (x outsideCall) errorVariable() (v types.Object, used bool) {
	results := x.callee.Type().Underlying().(*types.Signature).Results()
	if results.Len() == 0 || !isError(results.At(results.Len()-1).Type()) {
		return nil, false
	}
	switch up := x.up.(type) {
	case *ast.ExprStmt, *ast.GoStmt, *ast.DeferStmt:
		return nil, false
	case *ast.ValueSpec:
		if id := up.Names[len(up.Names)-1]; len(up.Values) == 1 {
			return x.in.named(id), id.Name != "_"
		}
	case *ast.AssignStmt:
		if id, ok := up.Lhs[len(up.Lhs)-1].(*ast.Ident); ok && len(up.Rhs) == 1 {
			return x.in.named(id), id.Name != "_"
		}
	}
	return nil, true
}

// joinsErrors reports whether the outside function o makes one error of several, so that any error may arrive beside a final one.
func (c *Checker) joinsErrors(o types.Object) (joins bool) {
	c.code.Inspect(c.declarationOf(o), func(info *types.Info, n ast.Node) {
		switch n := n.(type) {
		case *ast.BasicLit:
			joins = joins || strings.Count(n.Value, "%w") > 1
		case *ast.Ident:
			fn, ok := info.Uses[n].(*types.Func)
			joins = joins || ok && fn.FullName() == "errors.Join"
		}
	})
	return joins
}

// finalNames returns the error variables and types that can complete a call of the outside function o. Of the package of a marked function, only
// those count that its code names or that stand for another error: the others belong to entities.
func (c *Checker) finalNames(o types.Object) (list []types.Object) {
	pkgs := []*types.Package{o.Pkg()}
	if c.Policy(o) != nil {
		pkgs = c.code.ErrorPackages(o)[1:]
		for _, i := range c.Package[o.Pkg()].TypesInfo.InitOrder { // as in var ErrMissing = fs.ErrNotExist
			if i.Lhs[0].Exported() && outside.IsErrorName(outside.NamedBy(c.Package[o.Pkg()].TypesInfo, i.Rhs)) {
				list = append(list, i.Lhs[0])
			}
		}
		c.code.Inspect(o, func(info *types.Info, n ast.Node) {
			id, _ := n.(*ast.Ident)
			if x := info.Uses[id]; outside.IsErrorName(x) && x.Exported() && x.Pkg() == o.Pkg() {
				list = append(list, x)
			}
		})
	}
	for _, p := range pkgs {
		all := !c.code.Finals(p).Exported
		for _, x := range c.code.ErrorNames(p) {
			if _, isType := x.(*types.TypeName); x.Exported() || isType && all {
				list = append(list, x)
			}
		}
	}
	return list
}

// ReturnedErrors returns the final errors of a function with //sfc:outside that its own package declares as errors.New("text"). Entity code can
// always initialize these, so adding them to the program refuses nothing.
func (c *Checker) ReturnedErrors(o types.Object) (list []*types.Var) {
	info, finals := c.Package[o.Pkg()].TypesInfo, c.finalNames(o)
	for _, i := range info.InitOrder {
		call, isCall := i.Rhs.(*ast.CallExpr)
		if !isCall || !slices.Contains(finals, types.Object(i.Lhs[0])) {
			continue
		}
		callee := typeutil.StaticCallee(info, call)
		if callee != nil && callee.FullName() == "errors.New" && info.Types[call.Args[0]].Value != nil {
			list = append(list, i.Lhs[0])
		}
	}
	return list
}

// mayMatch reports whether an error that ends a call may match target. finals is the result of finalNames.
func (c *Checker) mayMatch(finals []types.Object, target types.Object) bool {
	if path := target.Pkg().Path(); path == "context" || path == source.SfcPath {
		return true
	}
	return slices.ContainsFunc(finals, func(final types.Object) bool {
		if v, ok := final.(*types.Var); ok && c.inits[v] != nil && mentionsObject(c.inits[v], target) {
			return true
		}
		hasType := !isError(final.Type()) && types.AssignableTo(source.Deref(target.Type()), source.Deref(final.Type()))
		return final == target || mayWrap(final.Type()) || hasType
	})
}

// mayWrap reports whether an error of type t may match other errors.
func mayWrap(t types.Type) bool {
	methods := types.NewMethodSet(types.NewPointer(source.Deref(t)))
	return methods.Lookup(nil, "Unwrap") != nil || methods.Lookup(nil, "Is") != nil || methods.Lookup(nil, "As") != nil
}

func mentionsObject(b *body, o types.Object) bool {
	for n := range ast.Preorder(b.node) {
		if id, ok := n.(*ast.Ident); ok && b.info().Uses[id] == o {
			return true
		}
	}
	return false
}

// passesContext reports whether the first argument of a call is a context, other than context.Background() or context.TODO().
func passesContext(info *types.Info, call *ast.CallExpr) bool {
	if len(call.Args) == 0 || source.StandIn(info.TypeOf(call.Args[0])) != "Context" {
		return false
	}
	inner, isCall := ast.Unparen(call.Args[0]).(*ast.CallExpr)
	return !isCall || len(inner.Args) > 0
}

// withoutDeadline returns the bodies to which some chain of calls leads on which no function sets a deadline.
func (c *Checker) withoutDeadline() map[*body]bool {
	endless := map[*body]bool{}
	var spread func(b *body)
	spread = func(b *body) {
		if endless[b] || c.setsDeadline(b, map[*body]bool{}) {
			return
		}
		endless[b] = true
		for to := range c.callees(b) {
			spread(to)
		}
	}
	for _, b := range c.reached {
		if b.from == nil {
			spread(b)
		}
	}
	return endless
}

// setsDeadline reports whether b makes a context with a deadline, itself or in a helper that returns a context or takes a function.
func (c *Checker) setsDeadline(b *body, seen map[*body]bool) bool {
	seen[b] = true
	for n := range ast.Preorder(b.node) {
		id, _ := n.(*ast.Ident)
		fn, ok := b.info().Uses[id].(*types.Func)
		if !ok {
			continue
		}
		if name := fn.FullName(); strings.HasPrefix(name, "context.WithTimeout") || strings.HasPrefix(name, "context.WithDeadline") {
			return true
		}
		to, results := c.bodies[fn.Origin()], fn.Signature().Results()
		if to == nil || seen[to] {
			continue
		}
		givesContext := results.Len() > 0 && source.StandIn(results.At(0).Type()) == "Context" || c.TakesFunc(fn)
		if givesContext && c.setsDeadline(to, seen) {
			return true
		}
	}
	return false
}
