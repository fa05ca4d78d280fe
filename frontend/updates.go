// This file finds the assignments by which a function that waits could lose the change of another request.

package frontend

import (
	"regexp"
	"slices"

	"github.com/stateful-entities/sfc/internal/callgraph"
	"github.com/stateful-entities/sfc/ir"
)

// fieldAccess matches the name of a method that package lower makes for an access to a field: the field, and the kind of access.
var fieldAccess = regexp.MustCompile(`^([^.$]+\.[\pL\pN_]*)[^$]*\$(get|address|set|entry|delete)`)

// accessed returns the field of another entity that a step reads or assigns to, or "". Operations that the entity performs on the field's current
// value, such as += and append, lose no change and do not count.
func accessed(step ir.Step) (field string, assigns bool) {
	if in, ok := step.(*ir.Invoke); ok {
		if m := fieldAccess.FindStringSubmatch(in.Method); m != nil {
			return m[1], m[2] != "get" && m[2] != "address"
		}
	}
	return "", false
}

// lostUpdates returns the assignments that fn makes to fields which it has read, unless a durable lock keeps the other writers out, or a wait lies
// between the two and the new value does not come from the old one.
func (c *compilation) lostUpdates(fn *ir.Func) (list []ir.Step) {
	reads := map[string][]*ir.Block{}
	for _, b := range fn.Blocks {
		field, assigns := accessed(b.End)
		isLost := func(read *ir.Block) bool { return c.followsAtOnce(fn, read, b) || c.flows(fn, read.End, b.End) }
		switch {
		case !assigns:
			reads[field] = append(reads[field], b)
		case !c.locking.guarded[c.Nodes[b.End]] && slices.ContainsFunc(reads[field], isLost):
			list = append(list, b.End)
		}
	}
	return list
}

// followsAtOnce reports whether a path without a wait leads from the end of one block to that of another.
func (c *compilation) followsAtOnce(fn *ir.Func, from, to *ir.Block) bool {
	waits := func(step ir.Step) bool {
		call, ok := step.(*ir.Call)
		onlyStarts := ok && slices.Contains([]string{"sfc.Go", "sfc.AfterFunc", "sfc.WaitGroup.Go"}, call.Func)
		return c.calls.WaitsAt(step) && !onlyStarts
	}
	next := func(block string) []string {
		return slices.DeleteFunc(slices.Clone(fn.Block(block).Exits()), func(name string) bool { return slices.ContainsFunc(fn.Block(name).Steps(), waits) })
	}
	return slices.Contains(callgraph.Closure(next(from.Name), next), to.Name)
}

// flows reports whether an argument of the invocation write may be computed from the result of read.
func (c *compilation) flows(fn *ir.Func, read, write ir.Step) bool {
	scope := ir.NewScope(c.IR, fn)
	derived := callgraph.Closure(ir.Targets(read), func(name string) (next []string) {
		for step := range fn.Steps() {
			if slices.Contains(scope.Uses(step), name) {
				next = slices.Concat(next, ir.Targets(step), scope.Defs(step), slices.DeleteFunc(scope.Uses(step), func(other string) bool {
					_, isSet := step.(*ir.Set)
					l := scope.Local(other)
					return l == nil || !isSet && !l.Cell && !ir.HasPointers(c.IR, l.Type) // it may be written to
				}))
			}
		}
		return next
	})
	return slices.ContainsFunc(scope.Uses(&ir.Return{Values: write.(*ir.Invoke).Args}), func(name string) bool { return slices.Contains(derived, name) })
}
