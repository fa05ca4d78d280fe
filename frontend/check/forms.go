// This file finds the dynamic types of the interface values in code that only the server calls,
// when it reads and writes JSON. The points-to analysis does not reach that code.

package check

import (
	"go/types"
	"slices"

	"github.com/stateful-entities/sfc/frontend/source"
)

// boxedForForms returns a function that reports whether an interface value in b may hold a given
// type. Such an interface value is created by a direct or indirect caller of b, or by code that
// such a caller uses. The exception is a value that comes in with the receiver of a method. If that
// can happen, or if a process may run b, the types are unknown and boxedForForms returns nil.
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
	readsBoxes := false // whether the code may read interface values from the initialization
	for v, init := range c.inits {
		readsBoxes = readsBoxes || makers[init] && c.leadsToBoxes(v.Type())
	}
	return func(t types.Type) bool {
		return slices.ContainsFunc(c.boxes, func(x box) bool {
			return (makers[x.in] || readsBoxes && c.initial[x.in]) && types.Identical(x.typ, t)
		})
	}
}

// getsBoxes reports whether b is a method that may receive interface values: either through its
// receiver, or as an argument from package errors.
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

// addUsed adds b to set, together with the functions and package variables that b uses directly or
// indirectly.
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
