// This file lets the errors of outside functions enter the program even if some of their fields are
// not data and so cannot be stored, such as the *http.Request in the error of an SDK.

package check

import (
	"go/ast"
	"go/types"
	"slices"

	"github.com/stateful-entities/sfc/frontend/source"
	"github.com/stateful-entities/sfc/ir"
)

// A namedError is an error type that entity code names, and that an outside call may return. Such
// an error keeps its type, so its fields are stored.
type namedError struct {
	typ  types.Type
	call outsideCall
}

// namedErrors returns the error types that entity code names and that outside calls may return.
// Each type comes with the first call that may return it.
func (c *Checker) namedErrors() (list []namedError) {
	if len(c.outsideCalls) == 0 {
		return nil
	}
	named := map[types.Type]bool{}
	for _, b := range c.reached {
		for n := range ast.Preorder(b.node) {
			if name, ok := usedBy(b.info(), n).(*types.TypeName); ok {
				named[types.Unalias(name.Type())] = true
			}
		}
	}
	seen := map[types.Object]bool{}
	for _, x := range c.outsideCalls {
		if seen[x.callee] || !hasPart(x.signature().Results(), isError) {
			continue
		}
		seen[x.callee] = true
		for _, t := range c.errorTypes(x.callee) {
			if named[source.Deref(t)] && c.mayMake(x.callee, t) {
				delete(named, source.Deref(t))
				list = append(list, namedError{t, x})
			}
		}
	}
	return list
}

// usedBy returns the object that n denotes if n is an identifier, and otherwise nil.
func usedBy(info *types.Info, n ast.Node) types.Object {
	id, _ := n.(*ast.Ident)
	return info.Uses[id]
}

// mayMake reports whether the outside function o may create an error of type t, which is one of
// [Checker.errorTypes]. A function with //sfc:outside shares its packages with entity code, so
// those packages also declare the errors of entity code. A type of those packages therefore counts
// only if the code of o refers to it.
func (c *Checker) mayMake(o types.Object, t types.Type) bool {
	name := source.Deref(t).(*types.Named).Obj()
	if c.Policy(o) == nil || !c.Own(c.File(name.Pos())) {
		return true
	}
	return c.code.Needs(o, func(used types.Object) bool { return used == name })
}

// storesAny reports whether the error type t has a field that contains the type any, and the
// program may refer to t. Unlike [Checker.namedErrors], it does not need to know which code is
// reached.
func (c *Checker) storesAny(t types.Type) bool {
	hasAny := func(f *types.Var) bool {
		return c.directPart(f.Type(), func(t types.Type) (found, inside bool) {
			_, inside = c.noData(true)(t)
			return isAny(t), inside
		}) != nil
	}
	if !slices.ContainsFunc(fieldsOf(t), hasAny) {
		return false
	}
	for _, p := range c.Packages {
		if p.Module == nil || !p.Module.Main || slices.Contains(c.Outside, p.PkgPath) {
			continue
		}
		for _, used := range p.TypesInfo.Uses {
			if types.Unalias(used.Type()) == source.Deref(t) {
				return true
			}
		}
	}
	return false
}

// omitErrorFields omits the fields of named errors that are not data and that the program never
// uses. It warns about such a field if the program does use the field, or if an outside function
// that receives the error needs the field.
func (c *Checker) omitErrorFields() {
	for _, x := range c.namedErrors() {
		bad, field := c.obstacleIn(x.typ, true, func(f *types.Var, bad types.Type) bool {
			return c.omitted[f] != nil || bad != nil && c.omitErrorField(x.typ, f, bad)
		})
		if field != nil && !c.Accepts(x.call.at) {
			why := "an error of type " + c.typeName(x.typ) + " cannot be stored with its field " +
				field.Name() + ", because a value of type " + c.typeName(bad) + " is no data"
			c.refuse("SF1603", x.call.in, x.call.at, "calls "+x.call.name(), why).
				WithHelp("test the error in a function with //sfc:outside, and return plain data").
				Warning = true
		}
	}
}

// omitErrorField reports whether the program can do without a value of type bad, which is not data,
// in the field f of the error type t. If the program can do without the whole field, omitErrorField
// records the field as omitted.
func (c *Checker) omitErrorField(t types.Type, f *types.Var, bad types.Type) bool {
	why := "a value of type " + c.typeName(bad) + " is no data"
	missing := func(o types.Object) bool { return o == f }
	switch {
	case !c.usesMember(t, missing):
		// Earlier releases stored such a field when it was nil, so the field keeps its type.
		c.omitted[f] = &omission{why: why, isData: isStoredAsNil(f.Type())}
	case bad.String() == "net/http.Request" && !c.usesMember(t, isLostOfRequest):
		missing = isLostOfRequest
	default:
		return false
	}
	for _, x := range c.outsideCalls {
		getsError := hasPart(x.signature().Params(), isError)
		if getsError && c.code.Needs(x.callee, missing) && !c.Accepts(x.at) {
			what := "it does not get the field " + f.Name() + " of an error, because " + why
			c.refuse("SF1603", x.in, x.at, "calls "+x.name(), what).
				WithHelp("use the field in the outside function that gets the error first").
				Warning = true
		}
	}
	return true
}

// isLostOfRequest reports whether o is a field or method of http.Request that is not available once
// the request has been stored.
func isLostOfRequest(o types.Object) bool {
	isStored := slices.Contains([]string{"Method", "URL", "Host", "Proto"}, o.Name())
	if isStored || o.Pkg().Path() != "net/http" {
		return false
	}
	request := o.Pkg().Scope().Lookup("Request").Type()
	member, _, _ := types.LookupFieldOrMethod(request, true, o.Pkg(), o.Name())
	return member == o
}

// isStoredAsNil reports whether the zero value of t is nil, and so can be encoded whatever type t
// refers to.
func isStoredAsNil(t types.Type) bool {
	switch types.Unalias(t).(type) {
	case *types.Pointer, *types.Slice, *types.Map:
		return true
	}
	return source.IsCode(t) || types.IsInterface(t)
}

// usesMember reports whether the program depends on a field or method that satisfies the predicate
// is. It searches entity code, and the methods of the error type t that entity code can call
// through an interface.
func (c *Checker) usesMember(t types.Type, is func(types.Object) bool) (uses bool) {
	for _, b := range c.reached {
		eachFieldUse(b, func(_ ast.Node, used ...*types.Var) {
			uses = uses || slices.ContainsFunc(used, func(f *types.Var) bool { return is(f.Origin()) })
		})
	}
	inMethod := func(b *body) {
		uses = uses || b != nil && c.code.Needs(b.fn, is)
	}
	c.libraryMethods(box{typ: t}, ir.AnyUse, map[typeUse]bool{}, inMethod)
	for _, call := range c.interfaceCalls {
		inMethod(c.bodies[c.implementation(t, call)])
	}
	return uses
}
