// This file warns of changes to package variables that shared.go does not find by the name of the
// variable: changes by the code that embeds the program, and changes through another variable.
//
//	var rates = &Rates{}
//	var pricer = &Pricer{rates}
//
// If outside code changes rates, entity code must not read pricer either. The points-to analysis
// cannot find this sharing, because outside code has no IR. So this file identifies memory by its
// type, and by the statements of the initialization that can pass the memory from one variable to
// another.

package check

import (
	"go/ast"
	"go/types"
	"slices"

	"github.com/stateful-entities/sfc/frontend/source"
)

// A memory describes, by types, the memory that a write changes.
type memory struct {
	ref      types.Type // a pointer, slice or map type that refers to the memory
	receiver types.Type // the receiver type of the method that writes, or nil
}

// checkSharedMemory warns of the variables in unreported, which the program reads, if plain Go may
// change their memory. called is the code of the outside functions.
func (c *Checker) checkSharedMemory(called []*visited, unreported map[*types.Var]place) {
	if len(unreported) == 0 || len(called)+len(c.code.Embedders()) == 0 {
		return
	}
	transfers := c.transfers()
	o := c.newOutsideCode()
	sharers := map[*types.Var][]*types.Var{}
	for v, use := range unreported {
		sharers[v] = c.sharers(v, transfers, func(types.Type) bool { return true })
		for _, other := range sharers[v] {
			o.read[other] = use
		}
	}
	for _, p := range called {
		o.visit(p.part)
	}
	o.visitEmbedders()
	o.visitAssignedCode()
	o.findWrites()
	o.addUnsureChanges()
	written := o.writtenMemory()
	for v, use := range unreported {
		var through *types.Var
		if slices.ContainsFunc(sharers[v], o.isChanged) {
			through = o.changedSharer(v, transfers, written)
		}
		write, how := o.changed[through], ""
		if through == nil && hasCode(v.Type()) {
			through, write = o.capturedWrite(sharers[v])
		}
		if through == nil {
			continue
		}
		if through != v {
			how = " through the variable " + through.Name()
		}
		why := write.in.name + " may change it" + how +
			" outside of the program, which would still see the initial value"
		c.refuse("SF1204", use.in, use.at, "reads the package variable "+v.Pkg().Name()+"."+v.Name(), why).
			WithRelated(c.Position(write.at), "changed here").
			WithHelp("get the value from a function outside, in a process").
			WithHelp("or, if it is a setting, initialize it from the environment").Warning = true
	}
}

func (o *outsideCode) isChanged(v *types.Var) bool { return o.changed[v].in != nil }

// visitEmbedders adds the code that embeds the program. All of that code counts as running after
// the initialization, because the initialization of entity code includes none of it.
func (o *outsideCode) visitEmbedders() {
	for _, p := range o.code.Embedders() {
		for _, file := range p.Syntax {
			for _, d := range file.Decls {
				b := &body{name: "package " + p.Types.Name(), node: d, pkg: p}
				if decl, ok := d.(*ast.FuncDecl); ok {
					b.fn, _ = p.TypesInfo.Defs[decl.Name].(*types.Func)
				}
				o.visit(part{b, d, true})
			}
		}
	}
}

// visitAssignedCode adds the values that init functions assign to the variables of outside code,
// such as hooks and implementations of interfaces.
func (o *outsideCode) visitAssignedCode() {
	for _, b := range o.starts {
		source.EachAssigned(b.node, func(place, value ast.Expr) {
			if o.used[source.RootVar(b.info(), place)] && hasCode(b.info().TypeOf(place)) {
				o.visit(part{b, value, false})
			}
		})
	}
}

// hasCode reports whether a value of type t may lead to a function, or to methods in an interface.
func hasCode(t types.Type) bool {
	return source.FindPart(t, func(t types.Type) (found, inside bool) {
		return source.IsCode(t) || types.IsInterface(t) && !isError(t), true
	}) != nil
}

// addUnsureChanges marks a variable as changed if it is passed to code that cannot be analyzed.
func (o *outsideCode) addUnsureChanges() {
	for v, at := range o.escapes() {
		if !at.in.seen { // the points-to analysis has checked entity code
			o.change(v, part{in: at.in}, at.at)
		}
	}
}

// changedSharer returns v if v itself is changed. Otherwise it returns a changed variable with
// which v may share one of the kinds of memory in written, or nil if there is no such variable.
func (o *outsideCode) changedSharer(v *types.Var, all []transfer, written []memory) *types.Var {
	if o.isChanged(v) {
		return v
	}
	for _, m := range written {
		sharers := o.sharers(v, all, m.isIn)
		if i := slices.IndexFunc(sharers, o.isChanged); i >= 0 {
			return sharers[i]
		}
	}
	return nil
}

// isIn reports whether m may be reachable from a value of type t. m counts as reachable from an
// interface if the receiver of the method that writes to m implements the interface.
func (m memory) isIn(t types.Type) bool {
	return source.FindPart(t, func(t types.Type) (found, inside bool) {
		if face, ok := t.Underlying().(*types.Interface); ok {
			return m.receiver != nil && !face.Empty() && types.Implements(m.receiver, face), false
		}
		return isInstanceOf(t, m.receiver) || refersTo(t, m.ref), true
	}) != nil
}

// isInstanceOf reports whether t is an instance of the generic type of receiver, which may be nil.
// This needs its own test, because the types inside a method of a generic type are not identical to
// the types in any instance.
func isInstanceOf(t, receiver types.Type) bool {
	n, ok := t.(*types.Named)
	if !ok || receiver == nil || n.TypeArgs().Len() == 0 {
		return false
	}
	generic, ok := source.Deref(receiver).(*types.Named)
	return ok && generic.Origin() == n.Origin()
}

// refersTo reports whether a value of type t may refer directly to the same memory as a value of
// type ref. The two types need not be identical: a pointer may point to an element of a slice, or
// to a field of a struct behind another pointer.
func refersTo(t, ref types.Type) bool {
	if types.Identical(t.Underlying(), ref.Underlying()) {
		return true
	}
	_, isSlice := t.Underlying().(*types.Slice)
	toStruct := source.IsPtr(ref) && fieldsOf(ref) != nil
	if !toStruct || !isSlice && !source.IsPtr(t) {
		return false
	}
	return source.FindPart(t, func(part types.Type) (found, inside bool) {
		return types.Identical(part, source.Deref(ref)), part == t || !source.IsPtr(part)
	}) != nil
}

// writtenMemory returns the kinds of memory that the code writes after initialization.
func (o *outsideCode) writtenMemory() (list []memory) {
	seen := map[memory]bool{}
	for _, p := range o.parts {
		if !p.late {
			continue
		}
		o.eachWrittenType(p.part, func(ref types.Type) {
			m := memory{ref: ref}
			if p.in.fn != nil && p.in.fn.Signature().Recv() != nil {
				m.receiver = p.in.fn.Signature().Recv().Type()
			}
			if !seen[m] {
				seen[m] = true
				list = append(list, m)
			}
		})
	}
	return list
}

// eachWrittenType calls visit with each type of pointer, slice or map through which the writes of p
// could be observed. For c.limits.max = 1 with a pointer c, these types are *int, *Limits and the
// type of c.
func (o *outsideCode) eachWrittenType(p part, visit func(ref types.Type)) {
	info := p.in.info()
	isFresh := func(x ast.Expr) bool { // x is a local that aliases no package variable
		v := source.RootVar(info, x)
		return v != nil && v.Kind() == types.LocalVar && o.aliases[v] == nil && !source.IsPtr(v.Type())
	}
	source.EachWrite(p.node, func(x ast.Expr, at ast.Node) {
		_, isAddress := at.(*ast.UnaryExpr)
		isVisible := o.inits[source.RootVar(info, x)] != nil || isShared(info, x)
		if isAddress || !isVisible || isFresh(x) {
			return
		}
		for x != nil {
			visit(types.NewPointer(info.TypeOf(x)))
			if x = operandOf(info, x); x != nil && isReference(info, x) {
				visit(info.TypeOf(x))
				return
			}
		}
	})
	for n := range ast.Preorder(p.node) {
		call, ok := n.(*ast.CallExpr)
		if !ok || o.calledBody(info, call) != nil {
			continue
		}
		for _, x := range slices.Concat(o.writtenArgs(info, call), filledByUnknown(info, call)) {
			if !isFresh(x) {
				visit(info.TypeOf(x))
			}
		}
	}
}
