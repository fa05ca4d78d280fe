// This file finds the steps that need no counterpart in another version: jumps, copies, and all that only serves the log.

package upgrade

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/ir"
)

var loggerMethod = regexp.MustCompile(`^sfc\.Logger\.(Debug|Info|Warn|Error)`)

// findSkipped sets the fields logs and skip of all nodes.
func (g *graph) findSkipped() {
	readers := map[string][]*node{}
	for _, n := range g.nodes {
		if n.isJump() {
			n.skip = n.next[0]
		}
		for _, name := range n.reads {
			readers[name] = append(readers[name], n)
		}
	}
	for changed := true; changed; {
		changed = false
		for _, n := range slices.Backward(g.nodes) {
			if n.skip == nil {
				n.skip = n.afterLog(readers)
				n.logs = n.skip != nil
				changed = changed || n.logs
			}
		}
	}
	for _, n := range g.nodes {
		if n.skip == nil && n.copied() != nil && n.deferred() == nil {
			n.skip = n.next[0]
		}
	}
	for _, n := range g.nodes {
		if n.isJump() && n.visible() == nil { // an endless loop is visible
			n.skip = nil
		}
	}
}

// visible returns the first step from n on that is not skipped, or nil.
func (n *node) visible() *node {
	for range n.in.nodes {
		if n.skip == nil {
			return n
		}
		n = n.skip
	}
	return nil
}

// copied returns the variable or constant that n assigns to a variable, or nil.
func (n *node) copied() ir.Expr {
	set, ok := n.step.(*ir.Set)
	if !ok || len(n.in.scope.Defs(set)) == 0 {
		return nil
	}
	switch x := set.To.(type) {
	case *ir.Lit, *ir.Nil, *ir.Zero:
		return x
	case *ir.Name:
		if n.in.isValue(x.Name) {
			return x
		}
	}
	return nil
}

// afterLog returns the step after n if n only serves the log, given the steps that are known to.
func (n *node) afterLog(readers map[string][]*node) *node {
	if test, ok := n.step.(*ir.If); ok {
		then, other := n.next[0], n.next[1]
		_, isNil := test.Cond.(*ir.IsNil)
		if _, panics := then.step.(*ir.Eval); panics && isNil && other.logs && other.pc > 0 { // the nil check before the read of a field
			then = then.next[0]
		}
		if then.visible() == other.visible() && other.visible() != n {
			return other.visible()
		}
		return nil
	}
	read := false
	for _, name := range ir.Targets(n.step) {
		if name != "_" && !n.in.isValue(name) {
			return nil
		}
	}
	for _, name := range filter(n.sets, func(name string) bool { return name != "_" }) {
		if !n.in.scope.Local(name).Temp || slices.ContainsFunc(readers[name], func(r *node) bool { return !r.logs }) {
			return nil
		}
		read = read || len(readers[name]) > 0
	}
	if (n.writesLog() || read && n.onlyReads()) && !n.printsWithEffect() {
		return n.next[0]
	}
	return nil
}

func (n *node) writesLog() bool {
	v := n.in.of
	switch s := n.step.(type) {
	case *ir.Print:
		return true
	case *ir.CallExtern:
		return v.Extern(s.Extern).Debug
	case *ir.Call:
		if to := n.callee(); !v.isShared(to) && !v.waits(to) && !v.facts.Func(to.Name).Recursive && len(to.Results) == 0 {
			_, ok := v.graph(to).nodes[0].visible().step.(*ir.Return)
			return ok
		}
		return loggerMethod.MatchString(s.Func)
	}
	return false
}

// printsWithEffect reports whether n may call a method such as String that changes its receiver.
func (n *node) printsWithEffect() bool {
	v := n.in.of
	return n.callee() == nil && slices.ContainsFunc(v.facts.Callees(n.in.scope, n.step), func(m *ir.Func) bool {
		isReceiver := func(t *ir.Type) bool { return t.Equal(cmp.Or(m.Params[0].Type.Elem, m.Params[0].Type)) }
		holds := func(l *ir.Local) bool { // the temporaries of the log line itself are interfaces
			return ir.FindType(v.Program, l.Type, true, func(t *ir.Type) bool {
				return isReceiver(t) || (!l.Temp || t.Kind != ir.Any) && !isLibraryType(l.Type.Name) && ir.Implements(v.Program, m.Params[0].Type, t)
			}) != nil
		}
		return v.changesReceiver(m, nil) && slices.ContainsFunc(slices.Concat(n.in.Params, n.in.Captures, n.in.Locals), holds)
	})
}

// changesReceiver reports whether m, or a function to which it passes a pointer, assigns through one. callers ends recursion.
func (v *version) changesReceiver(m *ir.Func, callers []*ir.Func) bool {
	if slices.Contains(callers, m) || !slices.ContainsFunc(m.Params, func(l *ir.Local) bool { return ir.HasPointers(v.Program, l.Type) }) {
		return false
	}
	return slices.ContainsFunc(slices.Collect(m.Steps()), func(step ir.Step) bool {
		switch s := step.(type) {
		case *ir.Set:
			_, isVariable := s.Place.(*ir.Name)
			return !isVariable
		case *ir.MapSet, *ir.MapDel, *ir.Copy, *ir.Clear:
			return true
		case *ir.Call:
			return v.changesReceiver(v.Func(s.Func), append(callers, m))
		}
		return false
	})
}

// onlyReads reports whether n changes nothing but the variables that it sets.
func (n *node) onlyReads() bool {
	v := n.in.of
	switch s := n.step.(type) {
	case *ir.Set:
		return len(n.in.scope.Defs(s)) > 0
	case *ir.List, *ir.ListOf, *ir.New:
		return true
	case *ir.CallInterface:
		return s.Method == "Error" || s.Method == "String"
	case *ir.CallExtern:
		x := v.Extern(s.Extern)
		return !strings.ContainsAny(x.Effects, "wWbpsk") && !slices.ContainsFunc(x.Params, v.hasFunc)
	case *ir.Call, *ir.Invoke:
		return v.facts.Func(n.callee().Name).ReadOnly && !v.waits(n.callee()) && !v.mayWriteArguments(n.callee())
	}
	return false
}

// mayWriteArguments reports whether f may change memory of its caller. ir.FuncFacts.ReadOnly only covers entities.
func (v *version) mayWriteArguments(f *ir.Func) bool {
	if !slices.ContainsFunc(f.Params, func(l *ir.Local) bool { return ir.HasPointers(v.Program, l.Type) }) {
		return false
	}
	return v.facts.Func(f.Name).Recursive || slices.ContainsFunc(v.graph(f).nodes, func(n *node) bool {
		switch n.step.(type) {
		case *ir.Jump, *ir.If, *ir.Switch, *ir.Return, *ir.Eval:
			return false
		}
		return !n.logs && !n.onlyReads()
	})
}

func (v *version) hasFunc(t *ir.Type) bool {
	return ir.FindType(v.Program, t, true, func(t *ir.Type) bool { return t.Kind == ir.FuncKind }) != nil
}
