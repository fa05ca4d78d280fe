// This file records in the IR the transactions that wait as far as their types tell.
//
// A function that never waits becomes atomic. If it waits for other callers, the call becomes atomic. If the caller's contexts disagree on that,
// the caller gets a copy, a variant, for each group of contexts that agree:
//
//	func later(f func()) { time.Sleep(time.Hour); each(accounts, f) }
//
//	later(charge) // calls later[variant2], whose call of each is atomic
//	later(remind) // calls later
//
// A step names one function, so all nodes that it leads to from one variant must have one variant. These groups are the subset construction of an
// automaton whose letters are the steps. Minimizing the automaton gives the variants.

package callgraph

import (
	"fmt"
	"slices"

	"github.com/stateful-entities/sfc/internal/base/clone"
	"github.com/stateful-entities/sfc/internal/base/funcname"
	"github.com/stateful-entities/sfc/ir"
)

// A group is a set of nodes of one function that must run the same code.
type group struct {
	fn     *ir.Func
	nodes  []*Node
	atomic bool
	calls  []int          // the numbers of its atomic steps
	next   map[int]*group // by the number of the step that names it
	class  int            // groups of one class have the same variant
}

type recorder struct {
	*Graph
	mixed    map[*Node]bool    // transactions whose function waits in another context
	affected map[*ir.Func]bool // those that may need variants
	groups   []*group
	known    map[string]*group // by their nodes
}

// Record changes the program so that each transaction of the graph is one in the IR. It returns the calls for which that is impossible, because
// an interface or a func value leads to the same code where it waits. The graph and its facts get no entries for the variants.
func (g *Graph) Record() (lost []*Edge) {
	r := &recorder{g, map[*Node]bool{}, map[*ir.Func]bool{}, nil, map[string]*group{}}
	for _, n := range g.Nodes {
		seemsToWait := !n.Waits && n.Func.File != "" && g.Facts.Func(n.Func.Name).Waits
		switch {
		case !seemsToWait:
		case g.Waits(n.Func):
			r.mixed[n] = n.beginsTransaction()
		case IsTransaction(n.Func) && len(n.Func.Captures) == 0, n.beginsTransaction():
			n.Func.Atomic = true
		}
	}
	funcs := Funcs(Above(g.Where(func(n *Node) bool { return r.mixed[n] }), Call|Start|Make))
	for _, fn := range funcs {
		r.affected[fn] = fn.File != ""
	}
	for _, fn := range funcs { // these groups come first, and so keep the names
		if pinned := slices.DeleteFunc(slices.Clone(g.of[fn]), r.canRename); r.affected[fn] && len(pinned) > 0 {
			r.group(pinned)
		}
	}
	pinned := len(r.groups)
	for i := 0; i < len(r.groups); i++ {
		r.explore(r.groups[i])
	}
	r.minimize()
	lost = append(r.lost(), g.confused()...)
	r.rewrite(pinned)
	return lost
}

// beginsTransaction reports whether n, which does not wait, is a whole transaction of a process.
func (n *Node) beginsTransaction() bool {
	return n.Works && slices.ContainsFunc(n.In, (*Edge).fromProcess)
}

// fromProcess reports whether e is taken outside of any transaction.
func (e *Edge) fromProcess() bool {
	return e.Kind == Start || e.Kind == Call && (e.From.Waits || e.From.Func.File == "" && e.From.beginsTransaction())
}

// isNamed reports whether the step of e names the function that it leads to, and could name a variant.
func (r *recorder) isNamed(e *Edge) bool {
	name, _ := target(e.Step)
	return name != nil && r.affected[e.From.Func] && r.affected[e.To.Func] && (e.Kind == Make || !IsTransaction(e.To.Func))
}

// canRename reports whether each way to n could lead to a variant. A closure is named where it is made, and not where it is called.
func (r *recorder) canRename(n *Node) bool {
	isClosure := slices.ContainsFunc(n.In, func(e *Edge) bool { return e.Kind == Make })
	return len(n.In) > 0 && !slices.ContainsFunc(n.In, func(e *Edge) bool { return (e.Kind == Make) == isClosure && !r.isNamed(e) })
}

// group returns the group with the given nodes.
func (r *recorder) group(nodes []*Node) *group {
	slices.SortFunc(nodes, func(a, b *Node) int { return a.id - b.id })
	nodes = slices.Compact(nodes)
	key := fmt.Sprint(nodes)
	if r.known[key] == nil {
		r.known[key] = &group{fn: nodes[0].Func, nodes: nodes, next: map[int]*group{}}
		r.groups = append(r.groups, r.known[key])
	}
	return r.known[key]
}

// explore sets the marks of x, and the groups that it leads to.
func (r *recorder) explore(x *group) {
	edges := map[ir.Step][]*Edge{}
	for _, n := range x.nodes {
		x.atomic = x.atomic || r.mixed[n] && slices.ContainsFunc(n.In, func(e *Edge) bool { return e.Kind == Make || e.fromProcess() && !e.canMark() })
		for _, e := range n.Out {
			edges[e.Step] = append(edges[e.Step], e)
		}
	}
	x.atomic = x.atomic && !slices.ContainsFunc(x.nodes, func(n *Node) bool { return n.Waits })
	for i, step := range slices.Collect(x.fn.Steps()) {
		var named []*Node
		wanted, waits := false, false
		for _, e := range edges[step] {
			wanted = wanted || r.mixed[e.To] && e.Kind == Call && e.From.Waits
			waits = waits || e.To.Waits
			if r.isNamed(e) {
				named = append(named, e.To)
			}
		}
		if wanted && !waits {
			x.calls = append(x.calls, i)
		}
		if len(named) > 0 {
			x.next[i] = r.group(named)
		}
	}
}

// canMark reports whether the step of e could be an atomic call.
func (e *Edge) canMark() bool {
	waitsThere := func(other *Edge) bool { return other.Step == e.Step && other.To.Waits }
	return e.Kind == Call && e.From.Func.File != "" && !slices.ContainsFunc(e.From.Out, waitsThere)
}

// minimize sets the classes of the groups, by Moore's algorithm. Class 0 has those whose code needs no change, nor anything that they name.
func (r *recorder) minimize() {
	for changed := true; changed; {
		classes, numbers := make([]int, len(r.groups)), map[string]int{}
		for i, x := range r.groups {
			next := map[int]int{}
			for step, to := range x.next {
				if to.class != 0 {
					next[step] = to.class
				}
			}
			if !x.atomic && len(x.calls)+len(next) == 0 {
				continue
			}
			key := fmt.Sprint(x.fn.Name, x.atomic, x.calls, next)
			if numbers[key] == 0 {
				numbers[key] = i + 1
			}
			classes[i] = numbers[key]
		}
		changed = false
		for i, x := range r.groups {
			changed = changed || x.class != classes[i]
			x.class = classes[i]
		}
	}
}

// lost returns the calls to mixed nodes that stay without a mark.
func (r *recorder) lost() (list []*Edge) {
	unmarked, stepwise := map[*Node]bool{}, map[*Edge]bool{}
	for _, x := range r.groups {
		steps := slices.Collect(x.fn.Steps())
		for _, n := range x.nodes {
			unmarked[n] = unmarked[n] || !x.atomic
			for _, e := range n.Out {
				stepwise[e] = stepwise[e] || r.mixed[e.To] && !slices.Contains(x.calls, slices.Index(steps, e.Step))
			}
		}
	}
	for _, n := range r.Where(func(n *Node) bool { return r.mixed[n] && unmarked[n] }) {
		for _, e := range n.In {
			if e.fromProcess() && (stepwise[e] || e.From.Func.File == "") {
				list = append(list, e)
			}
		}
	}
	return list
}

// confused returns a call of each merged node that calls entities, and that waits only for some of the functions that it is given.
func (g *Graph) confused() (list []*Edge) {
	for _, n := range g.Where(func(n *Node) bool { return n.Merged && n.Waits && len(n.In) > 0 && n.Func.File != "" }) {
		invokes := slices.ContainsFunc(n.Out, func(e *Edge) bool { return e.Kind == Invoke })
		certain := slices.ContainsFunc(n.Out, func(e *Edge) bool {
			return e.Kind == Call && !slices.ContainsFunc(n.Callees(e.Step), func(to *Node) bool { return !to.Waits })
		})
		if invokes && !certain {
			list = append(list, n.In[0])
		}
	}
	return list
}

// rewrite makes the variants. The given number of groups keep their functions. Any other function stays with its class 0, if it has that.
func (r *recorder) rewrite(pinned int) {
	slices.SortStableFunc(r.groups[pinned:], func(x, y *group) int { return min(x.class, 1) - min(y.class, 1) })
	variants := map[*ir.Func]map[int]*ir.Func{}
	for _, x := range r.groups {
		switch known := variants[x.fn]; {
		case known == nil:
			variants[x.fn] = map[int]*ir.Func{x.class: x.fn}
		case known[x.class] == nil:
			v := clone.Of(x.fn)
			v.Name, v.Was = funcname.Variant(v.Name, len(known)+1), ""
			known[x.class], r.Program.Funcs = v, append(r.Program.Funcs, v)
		}
	}
	for _, x := range r.groups {
		v := variants[x.fn][x.class]
		v.Atomic = v.Atomic || x.atomic
		steps := slices.Collect(v.Steps())
		for _, i := range x.calls {
			*atomicField(steps[i]) = true
		}
		for i, to := range x.next {
			name, _ := target(steps[i])
			*name = variants[to.fn][to.class].Name
		}
	}
}

// atomicField returns the field Atomic of a call, or else a new variable.
func atomicField(step ir.Step) *bool {
	switch s := step.(type) {
	case *ir.Call:
		return &s.Atomic
	case *ir.CallFunc:
		return &s.Atomic
	case *ir.CallInterface:
		return &s.Atomic
	}
	return new(bool)
}
