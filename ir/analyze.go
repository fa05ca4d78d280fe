// This file derives facts about a whole program from its call graph: which functions suspend, recurse, read and
// write.
//
// The call graph is an over-approximation. A call to a func value may reach every function of that type that the program
// uses as a value. A call through an interface may reach the method of every type that implements the interface.

package ir

import (
	"cmp"
	"maps"
	"math/big"
	"slices"
	"strings"
)

// Facts holds the results of [Analyze].
type Facts struct {
	Edges []*Edge        // sorted by from, to, method
	Ranks map[string]int // lock order of the entity types: the declared ranks, or new ones if none are declared

	funcs map[string]*FuncFacts
	graph *callGraph
}

// FuncFacts holds the facts about one function.
type FuncFacts struct {
	Suspends  bool                // has a split point
	Waits     bool                // may wait for time or for something outside; only processes can run it
	Recursive bool                // may be called again before it returns
	Calls     []string            // functions that it calls directly, invocations and callbacks included, sorted
	Effects   string              // effects on the state of its own entity and on package variables: "", "reads" or "writes"
	ReadOnly  bool                // neither it nor anything that it calls or invokes writes, creates or deletes
	Locks     []string            // entity types of which it may write, create or delete an entity, invocations included; sorted
	Splits    []*Split            // its split points, in order of blocks and instructions
	Live      map[string][]string // for the blocks that follow a split terminator: variables that the frame keeps

	// WaitsByType is like Waits, but also set for a transaction that only passes functions that do not wait to one that calls them, if other
	// functions of their type wait.
	WaitsByType bool

	// Repeatable reports that nothing which it calls or invokes can take random numbers from the operating system. An engine that discards
	// runs of another function, depending on what they do, would bias those numbers.
	Repeatable bool

	of     *Func
	memory *memory
}

// A Split is a split point: a terminator that reaches another entity, a call to a function that suspends, or a call to an
// entity's method through an interface.
type Split struct {
	Block *Block
	Index int      // of the instruction in Block.Do; len(Block.Do) means the terminator
	Live  []string // variables that are needed afterwards, on the unwind edge too, in order of declaration
}

// Stored returns the variables that a frame stores at s, in order. Captured variables are stored with their closure.
func (s *Split) Stored(scope *Scope) (list []*Local) {
	names := s.Live
	if c, ok := s.Block.End.(*Create); ok && s.Index == len(s.Block.Do) && !slices.Contains(names, c.Into) {
		names = append(slices.Clip(names), c.Into) // the reference is known before the entity is created
	}
	for _, name := range names {
		if l := scope.Local(name); l != nil && name != "_" && !slices.Contains(scope.Func.Captures, l) {
			list = append(list, l)
		}
	}
	return list
}

// Func returns the facts of a function. For an unknown name they are empty.
func (x *Facts) Func(name string) *FuncFacts {
	if f := x.funcs[name]; f != nil {
		return f
	}
	return &FuncFacts{}
}

// Suspending reports whether step is a split point. s is the scope of the function that contains it.
func (x *Facts) Suspending(s *Scope, step Step) bool {
	return IsSplit(step) || x.Func(s.Func.Name).Suspends && slices.ContainsFunc(x.graph.callees(s, step), func(c callee) bool {
		return c.how == invokes || c.how == calls && x.Func(c.to.Name).Suspends
	})
}

// Callees returns the functions that a step may run on the same entity, sorted by name. These are the callees of Call and
// CallFunc, those of CallInterface on types that are not entities, and the callbacks of CallExtern.
func (x *Facts) Callees(s *Scope, i Step) []*Func {
	var list []*Func
	for _, c := range x.graph.callees(s, i) {
		if c.how != invokes {
			list = append(list, c.to)
		}
	}
	slices.SortFunc(list, func(a, b *Func) int { return strings.Compare(a.Name, b.Name) })
	return slices.Compact(list)
}

// Analyze derives the facts of a program that [Verify] accepts. For any other program it does not fail, but the facts
// have no meaning.
func Analyze(p *Program) *Facts {
	g := newCallGraph(p)
	x := &Facts{funcs: map[string]*FuncFacts{}, graph: g}
	for _, f := range p.Funcs {
		x.funcs[f.Name] = &FuncFacts{Calls: g.names(f), of: f}
	}
	x.findSuspending(p)
	x.findEffects(p)
	x.findRepeatable(p)
	x.findReached(p)
	for _, f := range p.Funcs {
		x.findLive(g.scopes[f.Name])
	}
	x.findEdges(p)
	x.Ranks = ranks(p, x.Edges)
	return x
}

// Ranks returns the field Ranks of the result of [Analyze], without the work for the other facts.
func Ranks(p *Program) map[string]int {
	x := &Facts{graph: newCallGraph(p)}
	x.findEdges(p)
	return ranks(p, x.Edges)
}

// Complete analyzes a program and stores the results in it, for example in Func.Suspends and Program.Edges. It replaces
// older results there. But if all entity types already have different ranks, these ranks stay the same.
func Complete(p *Program) *Facts {
	x := Analyze(p)
	p.Edges = x.Edges
	setTwins(p)
	for _, e := range p.Entities {
		e.Rank = x.Ranks[e.Name]
	}
	for _, f := range p.Funcs {
		facts := x.Func(f.Name)
		f.Suspends, f.Recursive, f.Effects = facts.Suspends, facts.Recursive, facts.Effects
		for _, b := range f.Blocks {
			b.Live = facts.Live[b.Name]
		}
	}
	return x
}

// how tells in which way a function is called: on the same entity, by the host library, or on another entity.
type how uint8

const (
	calls     how = iota // on the same entity
	callsBack            // on the same entity, called by the host library
	invokes              // on another entity
)

// A callee is a function that is called, together with the way in which it is called.
type callee struct {
	to  *Func
	how how
}

// callGraph holds, for each function, the functions that it may call directly.
type callGraph struct {
	p          *Program
	scopes     map[string]*Scope
	values     map[string][]*Func  // functions that are used as func values, by type
	methods    []*Method           // methods of types other than entities that the host library may call
	interfaces map[string][]callee // callees of method calls on interfaces, by interface and method
	withMethod map[string][]*Type  // see receivers
	out        map[string][]callee // callees, by the name of the caller
	hosted     map[string]bool     // interface types whose values may be mutable objects of the host library, see findHosted
}

func newCallGraph(p *Program) *callGraph {
	g := &callGraph{p: p, scopes: map[string]*Scope{}, values: map[string][]*Func{}, interfaces: map[string][]callee{}, out: map[string][]callee{}}
	for _, f := range p.Funcs {
		g.scopes[f.Name] = NewScope(p, f)
		g.findValues(f)
	}
	for _, r := range p.Roots {
		if r.Closure {
			g.noteValue(r.Func)
		}
	}
	g.findMethods()
	g.findHosted()
	for _, f := range p.Funcs {
		for step := range f.Steps() {
			g.out[f.Name] = append(g.out[f.Name], g.callees(g.scopes[f.Name], step)...)
		}
		g.out[f.Name] = eachOnce(g.out[f.Name])
	}
	return g
}

// eachOnce sorts callees by name and removes duplicates.
func eachOnce(list []callee) []callee {
	slices.SortFunc(list, func(a, b callee) int {
		return cmp.Or(strings.Compare(a.to.Name, b.to.Name), cmp.Compare(a.how, b.how))
	})
	return slices.Compact(list)
}

// findMethods finds the methods of the program that the host library may call, such as String. The library can call
// methods only on values that the program converts to an interface, or passes to a library function that calls back. So
// findMethods looks only at the types of such values, and at the types that occur in them.
func (g *callGraph) findMethods() {
	shown := map[string]bool{}
	for _, f := range g.p.Funcs {
		s := g.scopes[f.Name]
		WalkExprs(f, func(e Expr) {
			x := boxedIn(e)
			if x == nil {
				return
			}
			if t, err := s.TypeOf(x); err == nil {
				g.show(t, shown)
			}
		})
	}
	for _, x := range g.p.Externs {
		if x.Calls {
			for _, t := range x.Params {
				g.show(t, shown)
			}
		}
	}
	for _, d := range g.p.Types {
		for _, m := range d.Methods {
			if f := g.p.Func(m.Func); f != nil && shown[d.Name] && g.p.Entity(d.Name) == nil && UsedByHost(m.Name) != 0 {
				g.methods = append(g.methods, m)
			}
		}
	}
}

// boxedIn returns the operand of e if e converts it to an interface of the program or to a type of the host library.
// Otherwise it returns nil.
func boxedIn(e Expr) Expr {
	switch e := e.(type) {
	case *Box:
		return e.X
	case *Convert:
		if e.To != nil && e.To.Kind == Host {
			return e.X
		}
	}
	return nil
}

// findHosted finds the interface types whose values may belong to the host library, such as an interface of the program
// that holds a *strings.Builder. The program does not contain the methods of such a value. So the analysis must assume
// that a call to one of them changes the value.
func (g *callGraph) findHosted() {
	g.hosted = map[string]bool{}
	asserted, boxed := map[string]bool{}, false
	for _, x := range g.p.Externs {
		for _, t := range x.Results {
			g.hosted[t.String()] = true
		}
	}
	for _, f := range g.p.Funcs {
		s := g.scopes[f.Name]
		for step := range f.Steps() {
			if i, ok := step.(*Assert); ok {
				asserted[i.Type.String()] = true
			}
		}
		WalkExprs(f, func(e Expr) {
			switch e := e.(type) {
			case *Convert:
				asserted[e.To.String()] = true
			case *Box:
				if t, err := s.TypeOf(e.X); err == nil && (t.Kind == Host || t.Kind == PtrKind && t.Elem.Kind == Host) {
					g.hosted[e.To.String()], boxed = true, true
				}
			}
		})
	}
	for name := range asserted {
		g.hosted[name] = g.hosted[name] || boxed
	}
	g.hosted["any"], g.hosted["error"] = false, false // any has no methods, and those of errors do not write
}

// show adds the names of all declared types that occur in t to the map shown.
func (g *callGraph) show(t *Type, shown map[string]bool) {
	if t == nil || t.Kind == NamedKind && shown[t.Name] {
		return
	}
	g.show(t.Key, shown)
	g.show(t.Elem, shown)
	if t.Kind != NamedKind {
		return
	}
	shown[t.Name] = true
	if d := g.p.Type(t.Name); d != nil {
		g.show(d.Is, shown)
		for _, f := range d.Struct {
			g.show(f.Type, shown)
		}
	}
}

// findValues records the functions that f uses as func values.
func (g *callGraph) findValues(f *Func) {
	for step := range f.Steps() {
		if c, ok := step.(*Closure); ok {
			g.noteValue(c.Func)
		}
	}
	WalkExprs(f, func(e Expr) {
		if v, ok := e.(*FuncVal); ok {
			g.noteValue(v.Func)
		}
	})
}

func (g *callGraph) noteValue(name string) {
	to := g.p.Func(name)
	if to == nil {
		return
	}
	t := FuncType(to).String()
	if !slices.Contains(g.values[t], to) {
		g.values[t] = append(g.values[t], to)
	}
}

// callees returns the functions that a step may call.
func (g *callGraph) callees(s *Scope, step Step) []callee {
	list := g.calleesByType(s, step)
	if !isLocal(step) {
		return list
	}
	list = slices.DeleteFunc(slices.Clone(list), func(c callee) bool { return c.how == invokes })
	for i := range list {
		list[i].how = callsBack // neither can suspend
	}
	return list
}

func isLocal(step Step) bool {
	switch s := step.(type) {
	case *CallFunc:
		return s.Local
	case *CallInterface:
		return s.Local
	}
	return false
}

func (g *callGraph) calleesByType(s *Scope, step Step) []callee {
	switch i := step.(type) {
	case *Invoke:
		if to := g.p.Func(i.Method); to != nil {
			return []callee{{to, invokes}}
		}
	case *Call:
		if to := g.p.Func(i.Func); to != nil {
			return []callee{{to, calls}}
		}
	case *CallInterface:
		if t, err := s.TypeOf(i.Recv); err == nil {
			list := g.faceCallees(t, i.Method)
			if len(i.Instead) > 0 {
				list = slices.Clone(list)
				for k := range list {
					list[k].to = i.Callee(g.p, list[k].to)
				}
			}
			return list
		}
	case *CallFunc:
		if _, t, err := s.underlying(i.Fn); err == nil {
			return asCallees(g.values[t.String()], calls)
		}
	case *CallExtern:
		return g.externCallees(g.p.Extern(i.Extern))
	}
	return nil
}

func asCallees(list []*Func, h how) []callee {
	var out []callee
	for _, f := range list {
		out = append(out, callee{f, h})
	}
	return out
}

// faceCallees returns the methods that a call on an interface may reach: those of every type that implements it.
func (g *callGraph) faceCallees(iface *Type, method string) []callee {
	key := iface.String() + "." + method
	if list, ok := g.interfaces[key]; ok {
		return list
	}
	var list []callee
	for _, t := range g.receivers(iface, method) {
		if !Implements(g.p, t, iface) {
			continue
		}
		h := calls
		if t.Kind == RefKind {
			h = invokes
		}
		if f, _ := MethodOf(g.p, t, method); f != nil {
			list = append(list, callee{f, h})
		}
	}
	g.interfaces[key] = list
	return list
}

// receivers returns the pointer and reference types that may implement iface, in the order of ConcreteTypes: those that have its rarest method.
// Other types are left out, because *T has all methods of T.
func (g *callGraph) receivers(iface *Type, method string) []*Type {
	if g.withMethod == nil {
		g.withMethod = typesByMethod(g.p)
	}
	list := g.withMethod[method+" "+SigOf(g.p, iface, method).String()]
	sigs, _ := Sigs(g.p, iface)
	for _, s := range sigs {
		if other := g.withMethod[s.Name+" "+s.Type.String()]; len(other) < len(list) {
			list = other
		}
	}
	return list
}

// typesByMethod returns the pointer and reference types of p by the name and type of each of their methods.
func typesByMethod(p *Program) map[string][]*Type {
	names, all := map[string][]string{}, map[string][]*Type{}
	for _, f := range p.Funcs {
		names[f.Entity] = append(names[f.Entity], strings.TrimPrefix(f.Name, f.Entity+"."))
	}
	for _, d := range p.Types {
		for _, m := range d.Methods {
			names[d.Name] = append(names[d.Name], m.Name)
		}
	}
	for _, t := range ConcreteTypes(p) {
		for _, name := range slices.Compact(slices.Sorted(slices.Values(names[cmp.Or(t.Elem, t).Name]))) {
			if f, sig := MethodOf(p, t, name); f != nil && t.Kind != NamedKind {
				key := name + " " + sig.String()
				all[key] = append(all[key], t)
			}
		}
	}
	return all
}

// externCallees returns the functions that x, a function of the host library, may call back. For a parameter of a func
// type, these are all functions that the program uses as values of this type. If a parameter may hold values that have
// methods, the result also contains the methods that the library may call on them.
func (g *callGraph) externCallees(x *Extern) []callee {
	if x == nil || !x.Calls {
		return nil
	}
	var list []callee
	withMethods := false
	for _, t := range x.Params {
		u := Underlying(g.p, t)
		for u != nil && (u.Kind == ListKind || u.Kind == PtrKind) {
			t, u = u.Elem, Underlying(g.p, u.Elem)
		}
		switch {
		case u == nil:
		case u.Kind == FuncKind:
			list = append(list, asCallees(g.values[u.String()], callsBack)...)
		default:
			withMethods = withMethods || t.Kind == NamedKind || u.Kind == MapKind || u.Kind == Host || IsInterface(g.p, u)
		}
	}
	if withMethods {
		uses := x.Uses(g.p)
		for _, m := range g.methods {
			if UsedByHost(m.Name)&uses != 0 {
				list = append(list, callee{g.p.Func(m.Func), callsBack})
			}
		}
	}
	return list
}

// names returns the names of the functions that f calls directly, sorted.
func (g *callGraph) names(f *Func) []string {
	var list []string
	for _, c := range g.out[f.Name] {
		list = append(list, c.to.Name)
	}
	slices.Sort(list)
	return slices.Compact(list)
}

// reach returns f and all functions that f may call, directly or through other functions. It ignores the calls for which
// follow returns false.
func (g *callGraph) reach(f *Func, follow func(how) bool) []*Func {
	seen := map[*Func]bool{f: true}
	list := []*Func{f}
	for n := 0; n < len(list); n++ {
		for _, c := range g.out[list[n].Name] {
			if follow(c.how) && !seen[c.to] {
				seen[c.to] = true
				list = append(list, c.to)
			}
		}
	}
	return list
}

// findSuspending finds the functions that have a split point: a terminator that reaches another entity, or a call, on the same entity,
// to a function that suspends or waits. Callbacks do not count, since [Verify] refuses those that suspend.
func (x *Facts) findSuspending(p *Program) {
	for _, f := range p.Funcs {
		facts := x.funcs[f.Name]
		facts.Suspends = f.Outside != "" || f.Stepwise || f.Kept != nil && (f.Kept.Splits > 0 || f.Kept.Waits)
		for _, b := range f.Blocks {
			facts.Suspends = facts.Suspends || IsSplit(b.End)
		}
		for _, c := range x.graph.out[f.Name] {
			facts.Suspends = facts.Suspends || c.how == invokes
		}
	}
	x.fixpoint(p, func(facts, of *FuncFacts, c callee) bool {
		if c.how != calls || facts.Suspends || !of.Suspends || x.graph.isKeptValue(facts.of, c.to) {
			return false
		}
		facts.Suspends = true
		return true
	})
	x.findWaiting(p)
}

// fixpoint calls rule for every call in the program, and starts again until no facts change any more. rule gets the facts
// of the caller, the facts of the callee, and the callee. It must return true if it has changed the facts of the caller.
func (x *Facts) fixpoint(p *Program, rule func(facts, of *FuncFacts, c callee) bool) {
	for changed := true; changed; {
		changed = false
		for _, f := range slices.Backward(p.Funcs) {
			for _, c := range x.graph.out[f.Name] {
				if rule(x.funcs[f.Name], x.funcs[c.to.Name], c) {
					changed = true
				}
			}
		}
	}
}

// findEdges collects the dataflow edges. There is an edge from an entity type, an exported function or a constructor to
// each entity type that its code uses: it calls a method of such an entity, creates or deletes one, or checks whether one
// exists. If the called method uses further entities, the edges to them begin at the method's own entity type.
func (x *Facts) findEdges(p *Program) {
	reached, started := map[string]*big.Int{}, Started(p)
	edges := collect(x.graph, func(h how) bool { return h != invokes }, x.edgesOf)
	for _, f := range p.Funcs {
		from := f.Entity
		switch {
		case from != "" && f.Self != "" && len(f.Captures) == 0:
		case f.Exported || f.Creates != "" || started[f]:
			from = f.Name
		default:
			continue
		}
		reached[from] = cmp.Or(reached[from], new(big.Int))
		reached[from].Or(reached[from], &edges.of[f].facts)
	}
	order := make([]int, len(edges.facts))
	for i := range order {
		order[i] = i
	}
	slices.SortFunc(order, func(i, j int) int {
		a, b := edges.facts[i], edges.facts[j]
		return cmp.Or(strings.Compare(a.To, b.To), strings.Compare(a.Method, b.Method))
	})
	for _, from := range slices.Sorted(maps.Keys(reached)) {
		bits := reached[from]
		for _, i := range order {
			if bits.Bit(i) == 1 {
				x.Edges = append(x.Edges, &Edge{From: from, To: edges.facts[i].To, Method: edges.facts[i].Method})
			}
		}
	}
}

// edgesOf returns an edge for each place where the body of f calls, creates, deletes or looks up another entity, or starts a
// process on it. The caller must set the field From of the edges.
func (x *Facts) edgesOf(f *Func) []Edge {
	var list []Edge
	for _, c := range x.graph.out[f.Name] {
		if c.how == invokes {
			list = append(list, Edge{To: c.to.Entity, Method: strings.TrimPrefix(c.to.Name, c.to.Entity+".")})
		}
	}
	s := x.graph.scopes[f.Name]
	for step := range f.Steps() {
		switch t := step.(type) {
		case *Create:
			list = append(list, Edge{To: entityOf(s, t.Draft), Method: "create"})
		case *Destroy:
			list = append(list, Edge{To: entityOf(s, t.On), Method: "delete"})
		case *Exists:
			list = append(list, Edge{To: entityOf(s, t.On), Method: "exists"})
		case *Start:
			if t.On != nil {
				to := entityOf(s, t.On)
				list = append(list, Edge{To: to, Method: strings.TrimPrefix(t.Func, to+".")})
			}
		}
	}
	return list
}

// Started returns the functions that the program, or an earlier version of it, starts as processes.
func Started(p *Program) map[*Func]bool {
	started := map[*Func]bool{}
	for _, r := range p.Roots {
		if !r.Closure {
			started[p.Func(r.Func)] = true
		}
	}
	for _, f := range p.Funcs {
		for step := range f.Steps() {
			if s, ok := step.(*Start); ok {
				started[p.Func(s.Func)] = true
			}
		}
	}
	return started
}

// entityOf returns the entity type of a reference or a draft.
func entityOf(s *Scope, e Expr) string {
	t, err := s.TypeOf(e)
	if err != nil {
		return ""
	}
	if t.Kind == PtrKind {
		t = t.Elem
	}
	return t.Name
}

// ranks returns the lock order of the entity types. If all entity types already have different ranks, ranks returns these.
// Otherwise it assigns new ranks one after another. The next rank always goes to the type that is called by the fewest
// types without a rank. If several types are called by equally few, the one declared first gets it. So callers come before
// callees, except where types call each other.
func ranks(p *Program, edges []*Edge) map[string]int {
	declared := map[string]int{}
	taken := map[int]bool{}
	for _, e := range p.Entities {
		declared[e.Name] = e.Rank
		taken[e.Rank] = true
	}
	if len(taken) == len(p.Entities) {
		return declared
	}
	callers := map[string]map[string]bool{} // by type: the other types that call it, and have no rank yet
	for _, e := range edges {
		if _, entity := declared[e.From]; entity && e.From != e.To {
			if callers[e.To] == nil {
				callers[e.To] = map[string]bool{}
			}
			callers[e.To][e.From] = true
		}
	}
	ranked := map[string]int{}
	for len(ranked) < len(declared) {
		best, fewest := "", 0
		for _, e := range p.Entities {
			if _, done := ranked[e.Name]; done {
				continue
			}
			if n := len(callers[e.Name]); best == "" || n < fewest {
				best, fewest = e.Name, n
			}
		}
		ranked[best] = len(ranked)
		for _, of := range callers {
			delete(of, best)
		}
	}
	return ranked
}
