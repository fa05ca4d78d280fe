// This file defines the graph, and decides what waits.

// Package callgraph decides which calls of a program wait, and so which are transactions.
//
// The rule is that a call waits if it may reach an operation that waits, with the values that it is given. So the graph has a node for each
// calling context of a function, as the points-to analysis (frontend/alias) has found them:
//
//	each(accounts, charge) // this node of each is a transaction
//	each(accounts, remind) // this one waits, because remind sleeps
//
// Package ir derives less, from types alone. [Graph.Record] writes the difference into the IR.
package callgraph

import (
	"slices"

	"github.com/stateful-entities/sfc/ir"
)

// A Node is a function in one calling context.
type Node struct {
	Func     *ir.Func
	In, Out  []*Edge
	Waits    bool
	Works    bool                // it may reach an entity or start a process, so it matters whether it is one transaction
	Writes   bool                // its own code may change, create or delete an entity of the program
	Sealed   bool                // it gets no pointers from its caller, so it shares no memory
	Signal   bool                // it belongs to package concurrent, and its first argument may be a signal, a shared timer or the CancelFunc of a shared context
	Merged   bool                // it stands for several contexts, because they are too many
	OnStored []*ir.CallInterface // its calls whose receiver may come from a state
	assumed  bool                // see assumeRest
	id       int

	// WritesUnknown says that the function's own code writes to memory that the points-to analysis
	// does not track.
	WritesUnknown bool
}

// Callees returns the nodes that a step of n may call, also on other entities. Starting a process is no call.
func (n *Node) Callees(step ir.Step) (list []*Node) {
	for _, e := range n.Out {
		if e.Step == step && e.Kind&Runs != 0 {
			list = append(list, e.To)
		}
	}
	return list
}

// A Kind says how one node leads to another.
type Kind uint8

// The kinds of edges. They are bits, so a Kind is also a set.
const (
	Call     Kind = 1 << iota
	Callback      // Go's library makes the call
	Invoke        // on another entity
	Start         // as a process
	Make          // the step makes the closure that runs there

	Runs = Call | Callback | Invoke // the callee runs before the step ends
)

// An Edge leads from a step of one node to another node.
type Edge struct {
	From, To *Node
	Step     ir.Step
	Kind     Kind
}

// A Graph has the calls of a program.
type Graph struct {
	Program *ir.Program
	Facts   *ir.Facts
	Nodes   []*Node
	// Channels has, for each send that cannot wait, the calls that may have made its channel.
	Channels map[ir.Step][]ir.Step
	// Stored has the names of the types whose values the program may store in interfaces.
	Stored map[string]bool
	// Values is nil once the analysis has been discarded.
	Values Values

	of      map[*ir.Func][]*Node
	waiting map[*ir.Func]bool // the functions that wait in some context
}

// New returns a graph without nodes.
func New(p *ir.Program, facts *ir.Facts) *Graph {
	return &Graph{p, facts, nil, map[ir.Step][]ir.Step{}, map[string]bool{}, nil, map[*ir.Func][]*Node{}, map[*ir.Func]bool{}}
}

// Add adds a node, and returns it.
func (g *Graph) Add(fn *ir.Func) *Node {
	n := &Node{Func: fn, id: len(g.Nodes), Waits: fn.Outside != ""}
	for _, b := range fn.Blocks {
		_, creates := b.End.(*ir.Create)
		_, deletes := b.End.(*ir.Destroy)
		n.Works, n.Writes = n.Works || ir.IsSplit(b.End), n.Writes || creates || deletes
	}
	g.Nodes, g.of[fn] = append(g.Nodes, n), append(g.of[fn], n)
	return n
}

// Link adds an edge.
func (g *Graph) Link(from *Node, step ir.Step, kind Kind, to *Node) {
	e := &Edge{from, to, step, kind}
	from.Out, to.In = append(from.Out, e), append(to.In, e)
	from.Works = from.Works || kind == Invoke || kind == Start
}

// Complete passes Waits and Works on to the callers. It must be called once, after the nodes of all code that requests lead to are linked.
func (g *Graph) Complete() {
	g.assumeRest()
	g.MarkWaiting(g.Where(func(n *Node) bool { return n.Waits }))
	for _, n := range Above(g.Where(func(n *Node) bool { return n.Works }), Runs) {
		n.Works = true
	}
}

// MarkWaiting marks the given nodes, and all their direct and indirect callers, as waiting.
func (g *Graph) MarkWaiting(nodes []*Node) {
	for _, n := range Above(nodes, Call) {
		n.Waits, g.waiting[n.Func] = true, true
	}
}

// assumeRest adds nodes for the functions that no request leads to, and for what they use. Stored processes may run them with any arguments, so
// only the types tell whether they wait.
func (g *Graph) assumeRest() {
	assumed := map[*ir.Func]*Node{}
	var assume func(fn *ir.Func) *Node
	assume = func(fn *ir.Func) *Node {
		if assumed[fn] != nil {
			return assumed[fn]
		}
		if IsTransaction(fn) && len(g.of[fn]) > 0 {
			return g.of[fn][0]
		}
		n := g.Add(fn)
		assumed[fn], n.assumed = n, true
		n.Waits, n.Works = g.Facts.Func(fn.Name).Waits, fn.Suspends
		n.Writes = n.Writes || fn.Effects == ir.Writes
		n.WritesUnknown = true
		if fn.File == "" {
			return n
		}
		for step := range fn.Steps() {
			if name, kind := target(step); name != nil {
				g.Link(n, step, kind, assume(g.Program.Func(*name)))
			} else if _, ok := step.(*ir.CallInterface); ok && n.Waits {
				for _, to := range g.Facts.Callees(ir.NewScope(g.Program, fn), step) {
					g.Link(n, step, Call, assume(to))
				}
			}
		}
		return n
	}
	for _, fn := range g.Program.Funcs {
		if fn.File != "" && len(g.of[fn]) == 0 {
			assume(fn)
		}
	}
	for _, d := range g.Program.Types {
		if d.Stored {
			g.linkStored(ir.PtrType(ir.NamedType(d.Name)), assume)
		}
	}
}

// linkStored adds the calls by processes to the methods of a type whose values only earlier versions have stored.
func (g *Graph) linkStored(t *ir.Type, nodeOf func(*ir.Func) *Node) {
	for _, n := range g.Nodes {
		for _, call := range n.OnStored {
			m, _ := ir.MethodOf(g.Program, t, call.Method)
			fits := m != nil && slices.Contains(g.Facts.Callees(ir.NewScope(g.Program, n.Func), call), m)
			if fits && !slices.ContainsFunc(Funcs(Above([]*Node{n}, Runs)), IsTransaction) {
				g.Link(n, call, Call, nodeOf(m))
			}
		}
	}
}

// target returns the field in which a step names a function, or nil.
func target(step ir.Step) (name *string, kind Kind) {
	switch s := step.(type) {
	case *ir.Call:
		return &s.Func, Call
	case *ir.Invoke:
		return &s.Method, Invoke
	case *ir.Start:
		return &s.Func, Start
	case *ir.Closure:
		return &s.Func, Make
	}
	return nil, 0
}

// IsTransaction reports whether fn must never wait, unless it is a closure.
func IsTransaction(fn *ir.Func) bool { return fn.Exported || fn.Self != "" || fn.Creates != "" }

// Of returns the nodes of fn.
func (g *Graph) Of(fn *ir.Func) []*Node { return slices.Clip(g.of[fn]) }

// Waits reports whether fn waits in some context.
func (g *Graph) Waits(fn *ir.Func) bool { return g.waiting[fn] }

// Where returns the nodes for which is holds.
func (g *Graph) Where(is func(*Node) bool) []*Node {
	return slices.DeleteFunc(slices.Clone(g.Nodes), func(n *Node) bool { return !is(n) })
}

// Reached returns the functions of the nodes for which isRoot is true, and of those that they may call.
func (g *Graph) Reached(isRoot func(*Node) bool) map[*ir.Func]bool {
	set := map[*ir.Func]bool{}
	for _, n := range Below(g.Where(isRoot), Runs) {
		set[n.Func] = true
	}
	return set
}

// Above returns the given nodes, and then those that lead to them by edges of the given kinds.
func Above(nodes []*Node, kinds Kind) []*Node {
	return Closure(nodes, func(n *Node) (next []*Node) {
		for _, e := range n.In {
			if e.Kind&kinds != 0 {
				next = append(next, e.From)
			}
		}
		return next
	})
}

// Below is like [Above] in the other direction.
func Below(nodes []*Node, kinds Kind) []*Node {
	return Closure(nodes, func(n *Node) (next []*Node) {
		for _, e := range n.Out {
			if e.Kind&kinds != 0 {
				next = append(next, e.To)
			}
		}
		return next
	})
}

// Funcs returns the functions of the nodes, each once.
func Funcs(nodes []*Node) (funcs []*ir.Func) {
	for _, n := range nodes {
		funcs = append(funcs, n.Func)
	}
	return Closure(funcs, func(*ir.Func) []*ir.Func { return nil })
}

// Closure returns the given elements and all that next leads to, each once, breadth first.
func Closure[T comparable](from []T, next func(T) []T) (all []T) {
	seen := map[T]bool{}
	for queue := slices.Clone(from); len(queue) > 0; queue = queue[1:] {
		if x := queue[0]; !seen[x] {
			seen[x], all, queue = true, append(all, x), append(queue, next(x)...)
		}
	}
	return all
}

// Repeats reports whether a step of fn is in a loop, in fn or in a function that may call it.
func (g *Graph) Repeats(fn *ir.Func, step ir.Step) bool {
	return inLoop(fn, step) || slices.ContainsFunc(Above(g.of[fn], Runs), func(n *Node) bool {
		return slices.ContainsFunc(n.In, func(e *Edge) bool { return e.Kind&Runs != 0 && inLoop(e.From.Func, e.Step) })
	})
}

func inLoop(fn *ir.Func, step ir.Step) bool {
	next := func(block string) []string { return ir.Successors(fn.Block(block).End) }
	return slices.ContainsFunc(fn.Blocks, func(b *ir.Block) bool {
		return slices.Contains(b.Steps(), step) && slices.Contains(Closure(next(b.Name), next), b.Name)
	})
}
