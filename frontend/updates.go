// This file finds the assignments by which a function that waits could lose the change of another request.

package frontend

import (
	"regexp"
	"slices"

	"github.com/stateful-entities/sfc/internal/compile/callgraph"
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

// followsAtOnce reports whether, in a context where fn is no transaction, a path without a wait leads from the end of one block to that of another.
func (c *compilation) followsAtOnce(fn *ir.Func, from, to *ir.Block) bool {
	return slices.ContainsFunc(c.calls.Of(fn), func(n *callgraph.Node) bool {
		return n.Waits && slices.Contains(pauses{}.avoided(n, from.Exits(), (*ir.Block).Exits), to)
	})
}

// pauses has the nodes that wait on each path, for time, an outside call, a channel or goroutines. Locks and starts do not count.
type pauses map[*callgraph.Node]bool

var pausing = regexp.MustCompile(`^sfc\.(Select|Receive|Send|WaitGroup\.Wait|Group\.Wait)\b`)

func (p pauses) has(n *callgraph.Node) bool {
	if _, known := p[n]; known || !n.Waits {
		return p[n]
	}
	p[n] = n.Func.Outside != "" || pausing.MatchString(n.Func.Name)
	if !p[n] && n.Func.File != "" {
		blocks := p.avoided(n, []string{n.Func.Blocks[0].Name}, func(b *ir.Block) []string { return ir.Successors(b.End) })
		p[n] = !slices.ContainsFunc(blocks, func(b *ir.Block) bool { _, returns := b.End.(*ir.Return); return returns })
	}
	return p[n]
}

// avoided returns the blocks whose end n can reach without a pause, if it begins with one of the named blocks.
func (p pauses) avoided(n *callgraph.Node, first []string, exits func(*ir.Block) []string) []*ir.Block {
	pausesAt := func(step ir.Step) bool {
		callees := n.Callees(step)
		return len(callees) > 0 && !slices.ContainsFunc(callees, func(to *callgraph.Node) bool { return !p.has(to) })
	}
	open := func(names []string) (blocks []*ir.Block) {
		for _, name := range names {
			if b := n.Func.Block(name); !slices.ContainsFunc(b.Steps(), pausesAt) {
				blocks = append(blocks, b)
			}
		}
		return blocks
	}
	return callgraph.Closure(open(first), func(b *ir.Block) []*ir.Block { return open(exits(b)) })
}

// flows reports whether an argument of the invocation write may be computed from the result of read. All memory counts as one variable.
func (c *compilation) flows(fn *ir.Func, read, write ir.Step) bool {
	const memory = "*"
	scope := ir.NewScope(c.IR, fn)
	uses := func(step ir.Step) []string {
		names := scope.Uses(step)
		for _, name := range names {
			if l := scope.Local(name); l != nil && (l.Cell || ir.HasPointers(c.IR, l.Type)) {
				return append(names, memory)
			}
		}
		return names
	}
	next := map[string][]string{}
	for step := range fn.Steps() {
		changed := slices.Concat(ir.Targets(step), scope.Defs(step))
		if set, ok := step.(*ir.Set); ok {
			changed = append(changed, uses(&ir.Eval{X: set.Place})...)
		} else if slices.Contains(uses(step), memory) {
			changed = append(changed, memory)
		}
		for _, name := range uses(step) {
			next[name] = append(next[name], changed...)
		}
	}
	derived := callgraph.Closure(ir.Targets(read), func(name string) []string { return append(uses(&ir.Eval{X: &ir.Name{Name: name}}), next[name]...) })
	return slices.ContainsFunc(uses(&ir.Return{Values: write.(*ir.Invoke).Args}), func(name string) bool { return slices.Contains(derived, name) })
}
