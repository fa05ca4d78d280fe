// This file finds the types in the interface values of code that only the server calls, to read
// and write JSON. The points-to analysis does not reach that code.

package check

import (
	"go/types"
	"slices"

	"github.com/stateful-entities/sfc/frontend/source"
)

// boxedForForms returns a function that reports whether b may get a value of a type in an
// interface. Such a value is made by code that leads to b, or by what that code uses, unless it
// comes in with the receiver of a method. In that case, and for processes, the result is nil.
func (c *Checker) boxedForForms(b *body) func(types.Type) bool {
	makers := map[*body]bool{}
	for _, caller := range c.reached {
		used := map[*body]bool{}
		c.addUsed(caller, used)
		if !used[b] {
			continue
		}
		if caller.role != InRequests || caller.retained || c.getsBoxes(caller) {
			return nil
		}
		c.addUsed(caller, makers)
	}
	readsBoxes := false // that the initialization has made
	for v, init := range c.inits {
		readsBoxes = readsBoxes || makers[init] && c.leadsToBoxes(v.Type())
	}
	return func(t types.Type) bool {
		return slices.ContainsFunc(c.boxes, func(x box) bool {
			return (makers[x.in] || readsBoxes && c.initial[x.in]) && types.Identical(x.typ, t)
		})
	}
}

// getsBoxes reports whether b is a method whose receiver may lead to interface values, or to which
// package errors passes one.
func (c *Checker) getsBoxes(b *body) bool {
	if b.fn == nil || b.fn.Signature().Recv() == nil {
		return false
	}
	if b.fn.Name() == "Is" || b.fn.Name() == "As" {
		return true
	}
	return c.leadsToBoxes(source.Deref(b.fn.Signature().Recv().Type()))
}

// leadsToBoxes reports whether a value of type t may lead to interface values.
func (c *Checker) leadsToBoxes(t types.Type) bool {
	return source.FindPart(t, func(part types.Type) (found, inside bool) {
		return types.IsInterface(part) || source.IsCode(part), c.RefTo(part) == nil
	}) != nil
}

// addUsed adds b to a set, with the functions and package variables that it leads to.
func (c *Checker) addUsed(b *body, set map[*body]bool) {
	if b == nil || set[b] {
		return
	}
	set[b] = true
	for to := range c.callees(b) {
		c.addUsed(to, set)
	}
	for _, r := range b.reads {
		c.addUsed(r.of, set)
	}
}
