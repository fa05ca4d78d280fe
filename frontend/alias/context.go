// This file decides which calls of a function are analyzed apart.
//
// Invariant: as long as the budget suffices, the instances below a root depend only on the code
// that the root calls. So unrelated code cannot make the analysis of a root less precise.
//
// Each chain of calls from a root has its own instance, with these exceptions:
//
//   - A function that no caller can influence has one instance; see shared.go.
//   - Layers of functions that each call the next one twice have exponentially many chains. A function with too many chains from a
//     root has one instance for each call in the source, and one for all calls from such functions. Other roots have their own.
//   - A recursive call has the instance that is running.
//   - If a run still exceeds its budget, the next run has a single instance of most functions; see
//     merge.go.

package alias

import (
	"cmp"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/ir"
)

// An instance is a function in one calling context.
type instance struct {
	id     int
	f      *form
	tree   *tree
	parent *instance // its first direct caller, or nil
	base   *instance // the nearest of it and its parents that is a root, or that a func value, an interface or the library calls
	nest   *nest     // nil unless it or one of its parents is called in such a way

	vals     [][]held            // by the number of the value
	called   map[*op][]*instance // all callees of a call
	back     map[*op]bool        // calls to library functions that call functions of the program
	incoming []site              // the direct calls to this instance
	invokers []site              // the calls from other entities, and the starts as a process
	closures []*object           // the func values through which it is called
	events   []*event
	raises   *set          // what it may panic with
	above    map[site]bool // the calls during which it may run; computed on demand
	setup    bool          // runs only while package variables are initialized
	merged   bool          // it or a caller stands for several chains of calls
	task

	// writesUnknown says that one of the instance's writes is missing from events, because the run
	// does not follow the memory that is written.
	writesUnknown bool
}

// A tree is a root with the instances that it calls directly. A root is an instance that requests or other entities call, or that has no context.
type tree struct {
	// depth is the number of invocations on the path to the root whose callees have a separate
	// instance for each calling instance.
	depth int
	spent int // the units of work that have been spent on the tree

	assumed bool // only the runner calls the root, if at all; see askErrorsForTexts
}

// A nest is all that runs during an outermost call of a func value or interface. Its chains cannot be counted in advance.
type nest struct {
	chains    map[context]int // by function and call
	recursive map[*ir.Func]bool
}

// A context identifies an instance.
type context struct {
	fn            *ir.Func
	from          *instance
	nest          *nest
	at            *op
	shared, setup bool
	merged        bool // one instance serves all direct calls of fn
}

// maxChains is the number of chains that a function may have for each call of it, or of the most called function on the way. So a helper may
// have any number of callers, and five layers may double the chains.
const maxChains = 16

// instance returns the instance for c. A new one is a root, unless inside is not nil.
func (a *analysis) instance(c context, inside *tree) (in *instance, isNew bool) {
	if in = a.contexts[c]; in != nil {
		return in, false
	}
	f := a.form(c.fn)
	in = &instance{id: len(a.insts), f: f, tree: inside, vals: make([][]held, f.values), raises: &set{}, setup: a.setup}
	if inside == nil {
		in.tree = &tree{}
	}
	in.base = in
	a.contexts[c], a.insts = in, append(a.insts, in)
	a.spend(workForOp * len(f.list))
	a.schedule(in)
	return in, true
}

// root returns the instance of f that requests call.
func (a *analysis) root(f *ir.Func) *instance {
	in, _ := a.instance(context{fn: f}, nil)
	in.setup = in.setup && a.setup
	return in
}

// invoked returns the instance of f that the operation o of from calls on another entity, or starts as a process. Each call in the source has one.
// If the arguments may bring their own methods, so has each of its contexts, since these decide what waits.
func (a *analysis) invoked(from *instance, o *op, f *ir.Func) *instance {
	c, merged := context{fn: f, at: o}, false
	switch {
	case a.isClosed(f), !o.starts && a.argumentUse(f) == 0:
		c = context{fn: f, shared: true}
	case a.merges(f) && !o.starts:
		c, merged = context{fn: f, shared: true}, true
	case from.tree.depth < maxDepth && a.gets(f.Params, a.isOwnInterface):
		c.from = from
	}
	in, _ := a.instance(c, nil)
	in.merged = merged
	if c.from != nil {
		in.tree.depth = from.tree.depth + 1
	}
	return in
}

// maxDepth ends the chains of invocations, which may be recursive.
const maxDepth = 3

// gets reports whether one of the variables can lead to a type for which is holds.
func (a *analysis) gets(vars []*ir.Local, is func(*ir.Type) bool) bool {
	return slices.ContainsFunc(vars, func(l *ir.Local) bool { return ir.FindType(a.p, l.Type, true, is) != nil })
}

func (a *analysis) isOwnInterface(t *ir.Type) bool {
	return t.Kind == ir.NamedKind && !strings.HasPrefix(t.Name, "sfc.") && ir.IsInterface(a.p, t)
}

// direct returns the instance of f that the operation o of from calls directly.
func (a *analysis) direct(from *instance, o *op, f *ir.Func) *instance {
	t, static := from.tree, o.kind == opCall
	if running := a.running(from, f, static); running != nil {
		return running
	}
	c, call, n := context{fn: f, from: from, at: o}, context{fn: f, at: o}, from.nest
	switch {
	case a.isClosed(f), o.kind == opExtern && a.printsScalar(f):
		c, t = context{fn: f, shared: true, setup: from.setup}, nil
	case a.merges(f):
		c, t = context{fn: f, merged: true, setup: from.setup}, nil
	case static && a.crowded(from.base.f.fn)[f]:
		c.from, c.shared = from.base, true
		if a.crowded(from.base.f.fn)[from.f.fn] {
			c.at = nil
		}
	case static || f.File == "":
	case n == nil:
		n = &nest{map[context]int{}, map[*ir.Func]bool{}}
		if others := from.called[o]; len(others) > 0 {
			n = cmp.Or(others[len(others)-1].nest, n)
		}
	case n.recursive[f] || n.recursive[from.f.fn] || n.chains[call] >= maxChains:
		c = context{fn: f, nest: n, shared: true}
	default:
		n.chains[call]++
	}
	in, isNew := a.instance(c, t)
	if isNew {
		in.parent, in.setup, in.merged = from, from.setup, c.merged
	}
	if isNew && t != nil {
		in.nest, in.merged = n, c.shared || from.merged
		if static {
			in.base = from.base
		}
	}
	return in
}

// running returns the instance of f that a recursive call by from has, or nil. A function that gets callbacks may call itself once with others.
func (a *analysis) running(from *instance, f *ir.Func, static bool) *instance {
	var chain, found []*instance
	for in := from; in != nil && in.tree == from.tree; in = in.parent {
		if len(found) == 0 {
			chain = append(chain, in)
		}
		if in.f.fn == f {
			found = append(found, in)
		}
		if static && in == from.base { // a helper that its own callback calls again does not recurse
			break
		}
	}
	isFunc := func(t *ir.Type) bool { return t.Kind == ir.FuncKind }
	mayRepeat := len(found) == 1 && (!static || len(chain) == 1) && a.gets(slices.Concat(f.Params, f.Captures), isFunc)
	if len(found) == 0 || mayRepeat {
		return nil
	}
	if !static && from.nest != nil {
		for _, in := range chain {
			from.nest.recursive[in.f.fn] = true
		}
	}
	return found[0]
}

// crowded returns the functions to which base has too many chains of static calls, and those that these call. Two are too many for a function
// that has crowded ones itself: separating only the top of deep layers would multiply the work, and gain little.
func (a *analysis) crowded(base *ir.Func) map[*ir.Func]bool {
	isDeep := func(f *ir.Func) bool {
		return cached(a.deep, f, func() bool { return len(a.countChains(f, func(*ir.Func) bool { return false })) > 0 })
	}
	return cached(a.crowds, base, func() map[*ir.Func]bool { return a.countChains(base, isDeep) })
}

func (a *analysis) countChains(base *ir.Func, isDeep func(*ir.Func) bool) map[*ir.Func]bool {
	calls := map[*ir.Func]int{}
	walk(base, map[*ir.Func]bool{}, func(f *ir.Func) []*ir.Func {
		for _, to := range a.helpers(f) {
			calls[to]++
		}
		return a.helpers(f)
	})
	crowded, running, chains := map[*ir.Func]bool{}, map[*ir.Func]bool{}, map[*ir.Func]int{}
	var visit func(f *ir.Func, widest int)
	visit = func(f *ir.Func, widest int) {
		if running[f] || crowded[f] {
			return
		}
		calls[f] = max(widest, calls[f])
		chains[f]++
		if chains[f] > maxChains*calls[f] || chains[f] > 1 && isDeep(f) {
			walk(f, crowded, a.helpers)
			return
		}
		running[f] = true
		for _, to := range a.helpers(f) {
			visit(to, calls[f])
		}
		running[f] = false
	}
	visit(base, 1)
	return crowded
}

// helpers returns the callee of each static call in f that needs a context. Those of package concurrent always get their own: otherwise one
// channel that escapes would make all others signals.
func (a *analysis) helpers(f *ir.Func) []*ir.Func {
	return cached(a.helpersOf, f, func() (list []*ir.Func) {
		for o := range a.form(f).ops() {
			if o.kind == opCall && o.fn.File != "" && !a.isClosed(o.fn) {
				list = append(list, o.fn)
			}
		}
		return list
	})
}

// walk adds x to seen, and all that next leads to from it.
func walk[T comparable](x T, seen map[T]bool, next func(T) []T) {
	if seen[x] {
		return
	}
	seen[x] = true
	for _, y := range next(x) {
		walk(y, seen, next)
	}
}

// leads returns the instances that may run during a call to in, with in itself, in the order of their creation.
func (in *instance) leads() []*instance {
	var all []*instance
	walk(in, map[*instance]bool{}, func(x *instance) (callees []*instance) {
		all = append(all, x)
		for _, list := range x.called {
			callees = append(callees, list...)
		}
		return callees
	})
	slices.SortFunc(all, func(x, y *instance) int { return x.id - y.id })
	return all
}

// callsAbove returns the calls during which in may run.
func (in *instance) callsAbove() map[site]bool {
	if in.above != nil {
		return in.above
	}
	in.above = map[site]bool{}
	walk(in, map[*instance]bool{}, func(x *instance) []*instance {
		for _, call := range slices.Concat(x.incoming, x.invokers) {
			in.above[call] = true
		}
		return x.callers()
	})
	return in.above
}

// callers returns the instances that call, invoke or start in.
func (in *instance) callers() (all []*instance) {
	for _, call := range slices.Concat(in.incoming, in.invokers) {
		all = append(all, call.in)
	}
	return all
}

// during reports whether to may run while in waits in its call at.
func during(in *instance, at *op, to *instance) bool { return to.callsAbove()[site{in, at}] }

// stack returns in and the instances whose frames may be below its own. It ends at a caller for which last is true.
func (in *instance) stack(last func(*instance) bool) (all []*instance) {
	walk(in, map[*instance]bool{}, func(x *instance) (callers []*instance) {
		all = append(all, x)
		if x != in && last(x) {
			return nil
		}
		for _, call := range x.incoming {
			callers = append(callers, call.in)
		}
		return callers
	})
	return all
}
