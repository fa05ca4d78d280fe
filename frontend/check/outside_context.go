// This file finds the values and causes of contexts that cannot arrive at outside functions.

package check

import (
	"cmp"
	"go/ast"
	"go/format"
	"go/types"
	"slices"
	"strings"

	"golang.org/x/tools/go/types/typeutil"

	"github.com/stateful-entities/sfc/frontend/source"
)

// checkContextValues warns of such a value if outside code asks for a key of its type.
func (o *outsideCode) checkContextValues() {
	var asked typeutil.Map // ast.Node, by the type of the key
	var last, anyKey, cause ast.Node
	for _, p := range o.parts {
		o.libraryCalls(p.in, func(call *ast.CallExpr, fn *types.Func) {
			switch fn.FullName() {
			case "(context.Context).Value":
				asked.Set(p.in.info().TypeOf(call.Args[0]), call)
				last = call
				if isOpenKey(p.in.info().TypeOf(call.Args[0])) && o.Own(o.File(call.Pos())) {
					anyKey = call
				}
			case "context.Cause":
				cause = call
			}
		})
	}
	if cause != nil {
		o.checkCauses(cause)
	}
	if asked.Len() == 0 {
		return
	}
	for _, b := range o.reached {
		o.libraryCalls(b, func(call *ast.CallExpr, fn *types.Func) {
			if fn.FullName() != "context.WithValue" || len(call.Args) != 3 {
				return
			}
			key := b.info().TypeOf(call.Args[1])
			at, isAsked := asked.At(key).(ast.Node)
			if isOpenKey(key) {
				at, isAsked = last, true
			} else if !isAsked && anyKey != nil {
				at, isAsked = anyKey, true
			}
			if why := o.whyAnyLost(key, b.info().TypeOf(call.Args[2])); isAsked && why != "" {
				o.refuse("SF1603", b, call, "puts a value into a context that outside functions do not get", why).
					WithRelated(o.Position(at), "one asks for it here").
					WithHelp("use data of an exported type, under a key such as `type key struct{}`").Warning = true
			}
		})
	}
}

// checkCauses warns of the contexts that can have a cause. Outside code asks for one at the given call.
func (o *outsideCode) checkCauses(asked ast.Node) {
	for _, b := range o.reached {
		o.libraryCalls(b, func(call *ast.CallExpr, fn *types.Func) {
			name := fn.FullName()
			setsCause := strings.HasPrefix(name, "context.With") && strings.HasSuffix(name, "Cause") || strings.HasSuffix(name, "/errgroup.WithContext")
			if setsCause && !o.Accepts(call) {
				o.refuse("SF1603", b, call, "makes a context whose cause outside functions do not get", "context.Cause gives them the context's error").
					WithRelated(o.Position(asked), "one asks for it here").
					WithHelp("call context.Cause in the process").
					WithHelp("or accept that: put `//sfc:copy` on this line").Warning = true
			}
		})
	}
}

// isOpenKey reports whether a key with the static type t may have one of several types.
func isOpenKey(t types.Type) bool {
	n, named := source.Deref(t).(*types.Named)
	return types.IsInterface(t) || named && slices.ContainsFunc(source.TypeArgs(n), types.IsInterface)
}

// whyAnyLost is like whyLost, but if key or value is a type parameter, it also tries each of the
// corresponding type arguments.
func (c *Checker) whyAnyLost(key, value types.Type) string {
	for _, k := range c.withInstances(key) {
		for _, v := range c.withInstances(value) {
			if why := c.whyLost(k, v); why != "" {
				return why
			}
		}
	}
	return ""
}

// withInstances returns t and, if t is a type parameter, all the types that t is instantiated with.
func (c *Checker) withInstances(t types.Type) []types.Type {
	list := []types.Type{t}
	for i := 0; i < len(list); i++ {
		param, _ := list[i].(*types.TypeParam)
		for _, x := range c.instancesOf(param) {
			if !slices.Contains(list, x.typ) {
				list = append(list, x.typ)
			}
		}
	}
	return list
}

// whyLost returns why an entry of a context with these types does not arrive, or "".
func (c *Checker) whyLost(key, value types.Type) string {
	hidden := cmp.Or(c.lostType(value), c.lostType(key))
	_, toStruct := source.Deref(key).Underlying().(*types.Struct)
	switch bad := c.staysInside(value); {
	case bad != nil:
		return "a value of type " + c.typeName(bad) + " is no data"
	case hidden != nil:
		return "a server cannot make a value of the type " + c.typeName(hidden)
	case source.IsPtr(key) && (!toStruct || c.hasEqualVariables(key)):
		return "its key is a pointer, and they have another one"
	}
	return ""
}

// hasEqualVariables reports whether two package variables of type t have the same initializer.
func (c *Checker) hasEqualVariables(t types.Type) bool {
	seen := map[string]bool{}
	for _, p := range c.Packages {
		for _, i := range p.TypesInfo.InitOrder {
			if !types.Identical(i.Lhs[0].Type(), t) {
				continue
			}
			var text strings.Builder
			_ = format.Node(&text, c.Fset, i.Rhs) // a builder does not fail
			if seen[text.String()] {
				return true
			}
			seen[text.String()] = true
		}
	}
	return false
}
