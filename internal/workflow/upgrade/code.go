// This file indexes one version of a program.

// Package upgrade lets stored processes continue in a later version of their program.
//
// The code of a process consists of the functions that wait, with their literals, pure helpers and package variables. Transactions, outside
// functions and types are shared: old and new code use those of the latest version.
//
// The compiler calls [Keep], which copies all changed code of processes from the previous version. A server calls [Chain.Adopt] for each process,
// which applies these rules (rules.go):
//
//  1. If the code that the process can still run is unchanged, it goes on (future.go).
//  2. Otherwise it takes the new code if its whole past is unchanged (match.go, past.go, route.go).
//  3. Otherwise it finishes in the copy, and so do the waiting functions that it starts (starts.go).
//  4. If its past has changed, both versions must agree on what passes between them (agree.go).
//
// Nothing in this package is safe for concurrent use.
package upgrade

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"sync"

	"github.com/stateful-entities/sfc/internal/base/funcname"
	"github.com/stateful-entities/sfc/ir"
)

const (
	libraryPrefix = "sfc."       // of the names from the frontend's package concurrent
	timerPrefix   = "sfc.timer_" // of the types in which entities keep the function of a timer
	goneSuffix    = "#gone"      // of the placeholder for a shared function
)

// A version is a program with what is derived from it.
type version struct {
	*ir.Program
	facts    *ir.Facts
	closures map[*ir.Func]bool
	values   map[*ir.Func]bool // declared functions that are used as func values
	started  map[*ir.Func]bool // as they are stored
	timed    map[*ir.Func]bool // started by timers that entities keep
	renamed  map[string]string // the present names of functions, by their former ones

	graphs    map[*ir.Func]*graph
	layouts   map[*ir.Func]string
	missing   map[any]*ir.Func // by function or node
	arguments map[*ir.Func][]string
	inits     map[string]*ir.Func // see initOf
	results   map[*ir.Func]string
	ownInits  map[*ir.Var]*ir.Func

	hash         func() string
	dynamic      func() []*ir.Type
	implementers map[string][]*ir.Type // by interface type
	exchanges    map[*node][]*ir.TypeDef
	running      map[*node][]*ir.Func
	startsFrom   map[*ir.Func][]*node
	users        map[*ir.Func]map[*ir.Func][]*node // see runsOnce
	events       map[any]*event                    // see starting and sending
	channels     partition                         // see channelOf
	failing      map[*ir.Func]bool                 // see alwaysFails
	domains      map[string]domain                 // by enumeration
	inContexts   func() symbols                    // see findContextTypes
	closing      map[*node]bool
	outlooks     map[string]*outlook
	errors       map[string]symbol
	symbols      map[*ir.Func]symbols    // see known
	made         map[*ir.Func][]*ir.Func // see findValues
	materials    map[*ir.Func]map[any]bool
}

func newVersion(p *ir.Program) *version {
	v := &version{
		Program: p, facts: ir.Analyze(p), closures: map[*ir.Func]bool{}, values: map[*ir.Func]bool{}, started: map[*ir.Func]bool{},
		graphs: map[*ir.Func]*graph{}, layouts: map[*ir.Func]string{}, missing: map[any]*ir.Func{}, arguments: map[*ir.Func][]string{},
		results: map[*ir.Func]string{}, ownInits: map[*ir.Var]*ir.Func{}, timed: map[*ir.Func]bool{}, renamed: map[string]string{},
		implementers: map[string][]*ir.Type{}, exchanges: map[*node][]*ir.TypeDef{}, running: map[*node][]*ir.Func{}, startsFrom: map[*ir.Func][]*node{},
		outlooks: map[string]*outlook{}, symbols: map[*ir.Func]symbols{}, made: map[*ir.Func][]*ir.Func{}, materials: map[*ir.Func]map[any]bool{},
		events: map[any]*event{}, failing: map[*ir.Func]bool{}, users: map[*ir.Func]map[*ir.Func][]*node{},
		domains: map[string]domain{},
		hash:    sync.OnceValue(func() string { return ir.Hash(p)[:16] }),
		dynamic: sync.OnceValue(func() []*ir.Type { return ir.DynamicTypes(p) }),
	}
	v.inContexts = sync.OnceValue(v.findContextTypes)
	for _, r := range p.Roots {
		v.closures[p.Func(r.Func)] = r.Closure
	}
	for f := range ir.Started(p) {
		v.started[ir.StartedAs(p, f.Name)] = true
	}
	for _, f := range p.Funcs {
		if f.Was != "" && f.Kept == nil {
			v.renamed[f.Was] = f.Name
		}
		for step := range f.Steps() {
			if s, ok := step.(*ir.Start); ok && strings.HasPrefix(f.Name, timerPrefix) {
				v.timed[p.Func(s.Func)] = true
			}
			if c, ok := step.(*ir.Closure); ok {
				v.closures[p.Func(c.Func)] = true
			}
		}
		ir.WalkExprs(f, func(e ir.Expr) {
			if x, ok := e.(*ir.FuncVal); ok {
				v.values[p.Func(x.Func)] = true
			}
		})
	}
	return v
}

// cached returns the entry of a key, which it computes on first use.
func cached[K comparable, V any](m map[K]V, key K, compute func() V) V {
	v, ok := m[key]
	if !ok {
		v = compute()
		m[key] = v
	}
	return v
}

// filter returns a new list with the elements for which keep is true.
func filter[T any](list []T, keep func(T) bool) []T {
	return slices.DeleteFunc(slices.Clone(list), func(x T) bool { return !keep(x) })
}

func (v *version) waits(f *ir.Func) bool { return v.facts.Func(f.Name).Waits }

// canStart reports whether the generated code certainly has a frame for f.
func (v *version) canStart(f *ir.Func) bool {
	return v.started[f] || v.facts.Func(f.Name).Suspends || f.Exported
}

func (v *version) layout(f *ir.Func) string {
	return cached(v.layouts, f, func() string { return v.facts.BodyHash(f) })
}

func (v *version) root(f *ir.Func) *ir.Root {
	if i := slices.IndexFunc(v.Roots, func(r *ir.Root) bool { return r.Func == f.Name }); i >= 0 {
		return v.Roots[i]
	}
	return nil
}

// origin returns the name of f in the version that has declared it.
func origin(f *ir.Func) string {
	if f.Kept != nil {
		return f.Kept.Name
	}
	return f.Name
}

// isPart reports whether f is a function literal, or another function whose name is only a position.
func isPart(f *ir.Func) bool {
	return strings.Contains(f.Name, "$") && !strings.HasSuffix(origin(f), "$go")
}

// around returns the name of the declared function that f is, or is a part of.
func around(f *ir.Func) string {
	name, _, _ := strings.Cut(origin(f), "$")
	return name
}

func isLibraryType(name string) bool {
	return strings.HasPrefix(name, libraryPrefix) || name == "SfcSignal" || name == "SfcTimer" || name == "SfcLane"
}

func isLibrary(f *ir.Func) bool {
	receiver, _, _ := strings.Cut(f.Name, ".") // a part of a method may have no Entity
	return strings.HasPrefix(f.Name, libraryPrefix) || isLibraryType(f.Entity) || isLibraryType(receiver) || f.Outside == ir.Sleep || strings.HasSuffix(origin(f), "$go")
}

func isMissing(f *ir.Func) bool { return f.Kept != nil && f.Kept.Missing != "" }

// isShared reports whether old code calls the latest version of f.
func (v *version) isShared(f *ir.Func) bool {
	switch {
	case f.Outside != "", strings.HasSuffix(f.Name, goneSuffix), strings.HasSuffix(f.Name, "$go"):
		return true
	case isPart(f), origin(f) != f.Name, v.waits(f):
		return false
	}
	return isLibrary(f) || f.Self != "" || v.facts.Func(f.Name).Suspends
}

// methods returns the code of processes that the step n may call through an interface. Methods that Go's library calls on errors and printed values
// are shared, because that library knows only one version of them.
func (v *version) methods(n *node) []*ir.Func {
	call, ok := n.step.(*ir.CallInterface)
	if !ok {
		return nil
	}
	return filter(v.facts.Callees(n.in.scope, call), func(m *ir.Func) bool {
		byHost := ir.UsedByHost(call.Method)&(ir.OnErrors|ir.OnValues) != 0 && !v.waits(m)
		return !v.isShared(m) && !byHost && (m.Kept == nil || n.in.Kept != nil)
	})
}

// uses returns the functions that the step n calls, starts or makes a value of, and the initializers of its package variables.
func (v *version) uses(n *node) []*ir.Func {
	list := slices.Concat(n.funcs, v.methods(n))
	for _, x := range n.vars {
		if init := v.initOf(x); init != nil && !v.isSharedVar(x) {
			list = append(list, init)
		}
	}
	return list
}

// reach returns f and what it uses, directly or not. It looks only at the steps for which follow is true.
func (v *version) reach(f *ir.Func, follow func(*node) bool) []*ir.Func {
	list, seen := []*ir.Func{f}, map[*ir.Func]bool{f: true}
	for i := 0; i < len(list); i++ {
		for _, n := range filter(v.graph(list[i]).nodes, follow) {
			for _, to := range v.uses(n) {
				if !seen[to] {
					seen[to], list = true, append(list, to)
				}
			}
		}
	}
	return list
}

// code returns the functions that a process of f may run itself, and the shared ones that these call.
func (v *version) code(f *ir.Func) []*ir.Func {
	return v.reach(f, func(n *node) bool { return !n.isStart() && !v.isShared(n.in.Func) })
}

// missingIn returns a placeholder that f may reach, or nil.
func (v *version) missingIn(f *ir.Func) *ir.Func {
	return cached(v.missing, any(f), func() *ir.Func {
		all := v.reach(f, func(n *node) bool { return n.in.Kept != nil })
		if i := slices.IndexFunc(all, isMissing); i >= 0 {
			return all[i]
		}
		return nil
	})
}

// missingAfter returns a placeholder that a frame may reach after the step n, or nil.
func (v *version) missingAfter(n *node) *ir.Func {
	return cached(v.missing, any(n), func() *ir.Func {
		later := n.later()
		for _, m := range filter(n.in.nodes, func(m *node) bool { return later[m] }) {
			for _, f := range v.uses(m) {
				if found := v.missingIn(f); found != nil {
					return found
				}
			}
		}
		return nil
	})
}

// shows reports whether the program may put a value of the named type into an interface, or give it to Go's library.
func (v *version) shows(name string) (found bool) {
	check := func(t *ir.Type) {
		found = found || ir.FindType(v.Program, t, true, func(t *ir.Type) bool { return t.Name == name }) != nil
	}
	eachType(reflect.ValueOf(v.Externs), check)
	for _, f := range v.Funcs {
		ir.WalkExprs(f, func(e ir.Expr) {
			if box, ok := e.(*ir.Box); ok {
				t, _ := v.graph(f).scope.TypeOf(box.X) // the program is verified
				check(t)
			}
		})
	}
	return found
}

// inWords returns the name of f for messages.
func inWords(f *ir.Func) string {
	name := funcname.Declared(around(f))
	switch {
	case strings.HasPrefix(name, queryPrefix):
		return "a query"
	case strings.HasPrefix(name, "sfc.timer"):
		return "a timer"
	case strings.HasPrefix(name, libraryPrefix) || isLibraryType(f.Entity):
		return "an operation on a channel, lock or context"
	case !isPart(f):
		return name
	case f.Self != "":
		return "an access to " + name
	case name == "init":
		return "a function literal of a package variable"
	}
	return "a function literal in " + name
}

// described is like inWords, with the position of f.
func described(f *ir.Func) string {
	if f.File == "" {
		return inWords(f)
	}
	return fmt.Sprintf("%s (%s:%d)", inWords(f), f.File, f.At)
}

// namesake returns the function of v with the name of f, or nil. The name of a body changes when it gains or loses //sfc:process.
func (v *version) namesake(f *ir.Func) *ir.Func {
	name := v.present(origin(f))
	if v.Func(name) == nil && f.Was != "" && v.Func(v.present(f.Was)) != nil {
		name = v.present(f.Was)
	}
	name = strings.TrimSuffix(name, "[process]")
	if g := v.Func(name); g == nil || !g.Process || f.Process {
		return g
	}
	return v.Func(name + "[process]")
}

// present returns the name that a function, or a part of one, has in v after //sfc:was.
func (v *version) present(name string) string {
	declared, _, _ := strings.Cut(name, "$")
	return cmp.Or(v.renamed[declared], declared) + name[len(declared):]
}
