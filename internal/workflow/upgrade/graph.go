// This file turns a function into a graph of steps that can be compared with those of another version.

package upgrade

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/stateful-entities/sfc/ir"
)

// A graph is the control flow of a function.
type graph struct {
	*ir.Func
	of     *version
	scope  *ir.Scope
	nodes  []*node        // the first is the entry
	splits []*node        // by pc, from 1
	index  map[string]int // numbers the variables and the receiver
	routes map[outcome]*route
}

// A node is a step.
type node struct {
	step   ir.Step
	in     *graph
	next   []*node
	prev   []*node // also by unwind edges
	unwind *node   // where a panic continues, or nil
	slot   string  // the variable that then holds it
	pc     int     // 0 if it is no split point
	stored []*ir.Local

	// Two steps do the same if their shapes and literals are equal, and the elements of the other lists correspond.
	shape    string
	literals []string
	reads    []string // variables, and the cells that it assigns
	sets     []string // variables that get a new value, or "_"
	fields   []*ir.FieldDef
	funcs    []*ir.Func
	vars     []*ir.Var
	timers   []*ir.Func // that start the functions of the timers which it makes for an entity
	boxes    []*ir.Type // of the values that it puts into interfaces

	constants []*ir.Lit // the literals with their types

	logs bool  // it only serves the log
	skip *node // if set, the step needs no counterpart, and this one follows it
}

func (v *version) graph(f *ir.Func) *graph {
	if g := v.graphs[f]; g != nil {
		return g
	}
	g := &graph{Func: f, of: v, scope: ir.NewScope(v.Program, f), index: map[string]int{f.Self: 0}}
	g.routes = map[outcome]*route{}
	v.graphs[f] = g
	for _, l := range slices.Concat(f.Params, f.Captures, f.Locals, []*ir.Local{{Name: "_"}}) {
		cached(g.index, l.Name, func() int { return len(g.index) })
	}
	first := map[string]int{}
	for _, b := range f.Blocks {
		first[b.Name] = len(g.nodes)
		for _, step := range b.Steps() {
			g.nodes = append(g.nodes, newNode(g, step))
		}
	}
	for _, b := range f.Blocks {
		at := first[b.Name]
		for i, n := range g.nodes[at : at+len(b.Do)+1] {
			if i < len(b.Do) {
				n.next = []*node{g.nodes[at+i+1]}
			}
			for _, to := range ir.Successors(n.step) {
				n.next = append(n.next, g.nodes[first[to]])
			}
			if b.Unwind != nil {
				n.unwind, n.slot = g.nodes[first[b.Unwind.To]], b.Unwind.Into
			}
			for _, to := range n.exits() {
				to.prev = append(to.prev, n)
			}
		}
	}
	for i, s := range v.facts.Func(f.Name).Splits {
		n := g.nodes[first[s.Block.Name]+s.Index]
		n.pc, n.stored, g.splits = i+1, s.Stored(g.scope), append(g.splits, n)
	}
	g.findSkipped()
	return g
}

func newNode(g *graph, step ir.Step) *node {
	n := &node{step: step, in: g}
	var shape strings.Builder
	if set, ok := step.(*ir.Set); ok && len(g.scope.Defs(set)) > 0 {
		n.sets = g.scope.Defs(set)
		n.describe(&shape, reflect.ValueOf(set.To))
	} else if n.describe(&shape, reflect.ValueOf(step)); ok {
		if x, ok := baseOf(set.Place).(*ir.Name); ok && g.isValue(x.Name) { // it no longer equals its copies
			n.sets = []string{x.Name}
		}
	}
	n.shape = shape.String()
	return n
}

// isValue reports whether name is a variable that nothing can point to.
func (g *graph) isValue(name string) bool {
	l := g.scope.Local(name)
	return l != nil && !l.Cell
}

// baseOf returns a for the place a.b[i].c.
func baseOf(place ir.Expr) ir.Expr {
	switch x := place.(type) {
	case *ir.Field:
		return baseOf(x.X)
	case *ir.Index:
		return baseOf(x.X)
	}
	return place
}

// describe adds a part of the step to n.
func (n *node) describe(shape *strings.Builder, v reflect.Value) {
	p := n.in.of.Program
	if v.Kind() == reflect.Interface {
		v = v.Elem()
	}
	if !v.IsValid() || v.Kind() == reflect.Pointer && v.IsNil() {
		shape.WriteString("-")
		return
	}
	shape.WriteString("(")
	defer shape.WriteString(")")
	field := func(of *ir.Type, name string, x ir.Expr) {
		n.fields = append(n.fields, cmp.Or(ir.FieldOf(p, of, name), &ir.FieldDef{Name: name}))
		shape.WriteString(".")
		n.describe(shape, reflect.ValueOf(x))
	}
	switch x := v.Interface().(type) {
	case *ir.Name:
		n.reads = append(n.reads, x.Name)
	case *ir.Type:
		shape.WriteString(x.String())
	case *ir.Lit:
		shape.WriteString(x.Type.String())
		n.literals = append(n.literals, literalText(x))
		n.constants = append(n.constants, x)
	case *ir.Global:
		if shape.WriteString("var "); p.Var(x.Name) == nil {
			shape.WriteString(x.Name)
		} else {
			n.vars = append(n.vars, p.Var(x.Name))
		}
	case *ir.Field:
		field(structOf(n.in.scope, x.X), x.Name, x.X)
	case *ir.StructLit:
		shape.WriteString("struct " + x.Type.String())
		if start := p.Func(x.Type.Name + ".start"); start != nil && strings.HasPrefix(start.Name, timerPrefix) {
			n.timers = append(n.timers, start)
		}
		for _, f := range x.Fields {
			field(x.Type, f.Name, f.To)
		}
	case *ir.Box:
		t, _ := n.in.scope.TypeOf(x.X) // the program is verified
		n.boxes = append(n.boxes, t)
		n.describeFields(shape, v.Elem())
	case string, int, bool:
		fmt.Fprint(shape, x)
	default:
		if v.Kind() == reflect.Pointer {
			n.describeFields(shape, v.Elem())
			return
		}
		for i := range v.Len() {
			n.describe(shape, v.Index(i))
		}
	}
}

// describeFields describes a node of the IR by the tags of its fields.
func (n *node) describeFields(shape *strings.Builder, v reflect.Value) {
	shape.WriteString(v.Type().Name())
	for i := range v.NumField() {
		tag, x := v.Type().Field(i).Tag.Get("ir"), v.Field(i)
		switch key, _, _ := strings.Cut(tag, ","); key {
		case "at", "accept", "unreachable", "instead", "source", "back", "shared", "lossy", "gives":
		case "call", "invoke", "closure", "start", "func":
			n.funcs = append(n.funcs, n.in.of.Func(x.String()))
		case "cell":
			n.sets = append(n.sets, x.String())
		case "cells":
			n.reads = append(n.reads, x.Interface().([]string)...)
		case "repanic", "panicking":
			n.reads = append(n.reads, x.String())
		case "recover", "handpanic":
			n.reads, n.sets = append(n.reads, x.String()), append(n.sets, x.String())
		case "into":
			for k, name := range ir.Targets(n.step) {
				if name == "_" || n.in.isValue(name) {
					n.sets = append(n.sets, name)
				} else {
					n.reads = append(n.reads, name)
					fmt.Fprint(shape, "cell", k)
				}
			}
		default:
			if !strings.HasSuffix(tag, ",block") {
				n.describe(shape, x)
			}
		}
	}
}

func literalText(x *ir.Lit) string {
	if d, ok := x.Value.(int64); ok && x.Type.Kind == ir.Duration {
		return time.Duration(d).String()
	}
	return fmt.Sprintf("%#v", x.Value)
}

// structOf returns the type whose fields a selector after x selects.
func structOf(s *ir.Scope, x ir.Expr) *ir.Type {
	t, _ := s.TypeOf(x) // the program is verified
	switch u := ir.Underlying(s.Program, t); {
	case u != nil && u.Kind == ir.PtrKind:
		return u.Elem
	case u != nil && u.Kind == ir.RefKind:
		return ir.NamedType(u.Name)
	}
	return t
}

func (n *node) exits() []*node {
	if n.unwind == nil {
		return n.next
	}
	return append(slices.Clip(n.next), n.unwind)
}

// closure returns the given nodes and all that edges lead to from them.
func closure[N comparable](list []N, edges func(N) []N) map[N]bool {
	seen := map[N]bool{}
	for list = slices.Clone(list); len(list) > 0; list = list[1:] {
		if !seen[list[0]] {
			seen[list[0]], list = true, append(list, edges(list[0])...)
		}
	}
	return seen
}

// prefix returns n and the steps that can precede it.
func (n *node) prefix() map[*node]bool {
	return closure([]*node{n}, func(n *node) []*node { return n.prev })
}

// later returns the steps that can follow n.
func (n *node) later() map[*node]bool { return closure(n.exits(), (*node).exits) }

// position returns the file and line of n, or of the nearest step before it that has a line.
func (n *node) position() string {
	line := 0
	for i := slices.Index(n.in.nodes, n); i >= 0 && line == 0; i-- {
		line = ir.Line(n.in.nodes[i].step)
	}
	if n.in.File == "" {
		return inWords(n.in.Func)
	}
	return fmt.Sprintf("%s:%d", n.in.File, cmp.Or(line, n.in.At))
}

// callee returns the function that n calls by name, or nil.
func (n *node) callee() *ir.Func {
	switch n.step.(type) {
	case *ir.Call, *ir.Invoke:
		return n.funcs[0]
	}
	return nil
}

// spawned returns the function literal that n makes only for the next step to run it as a goroutine, or nil.
func (n *node) spawned() *ir.Func {
	c, ok := n.step.(*ir.Closure)
	if !ok || c.Into == "_" || !n.in.scope.Local(c.Into).Temp {
		return nil
	}
	next := n.next[0]
	if to := next.callee(); to != nil && isLibrary(to) && strings.HasSuffix(origin(to), ".Go") && slices.Contains(next.reads, c.Into) {
		return n.funcs[0]
	}
	return nil
}

// deferred returns the steps of the call that n defers, if n sets the flag of a defer statement; see frontend/lower/defer.go.
func (n *node) deferred() []*node {
	sets := func(n *node, value string) bool { return n.shape == "(bool)" && n.literals[0] == value }
	if !sets(n, "true") || n.unwind == nil || !n.in.scope.Local(n.sets[0]).Temp {
		return nil
	}
	for _, test := range n.in.nodes {
		if _, ok := test.step.(*ir.If); ok && slices.Equal(test.reads, n.sets) && sets(test.next[0], "false") && test.next[0].sets[0] == n.sets[0] {
			call := closure(test.next[:1], func(m *node) []*node { return filter(m.next, func(to *node) bool { return to != test.next[1] }) })
			return filter(n.in.nodes, func(m *node) bool { return call[m] && !m.logs && !m.isJump() })
		}
	}
	return nil
}

func (n *node) isJump() bool { _, ok := n.step.(*ir.Jump); return ok }
