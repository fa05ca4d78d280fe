// This file lists what the processes of a finished program consist of. It follows the marks in the IR, so it also describes the IR of earlier releases.

package callgraph

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/internal/base/funcname"
	"github.com/stateful-entities/sfc/ir"
)

// A Workflow is a function that runs as a process.
type Workflow struct {
	Name  string `json:"name"`
	At    string `json:"at"`
	Parts []Part `json:"parts"`

	roots           []*Node
	atomic, divided map[string][]string // by name: the calls of a function that are, or are not, within a transaction
}

// A Part is a transaction, goroutine or process that a workflow begins.
type Part struct {
	Kind string `json:"kind"` // "transaction", "goroutine" or "process"
	Name string `json:"name"`
	At   string `json:"at"` // where it begins
}

// Workflows returns the workflows of the program, sorted by name.
func (g *Graph) Workflows() []*Workflow {
	byName := map[string]*Workflow{}
	for _, n := range g.Where((*Node).isStarted) {
		name := n.name()
		if byName[name] == nil {
			byName[name] = &Workflow{Name: name, At: place(n.Func, n.Func.At), Parts: []Part{}, atomic: map[string][]string{}, divided: map[string][]string{}}
		}
		byName[name].roots = append(byName[name].roots, n)
	}
	all := slices.SortedFunc(maps.Values(byName), func(a, b *Workflow) int { return strings.Compare(a.Name, b.Name) })
	for _, w := range all {
		g.describe(w)
	}
	return all
}

// StartedBy returns those of the workflows that fn starts, itself or through others.
func (g *Graph) StartedBy(fn *ir.Func, all []*Workflow) []*Workflow {
	names := map[string]bool{}
	for _, n := range Below(g.of[fn], Runs|Start) {
		for _, e := range n.Out {
			if e.Kind == Start {
				names[e.To.name()] = true
			}
		}
	}
	return slices.DeleteFunc(slices.Clone(all), func(w *Workflow) bool { return !names[w.Name] })
}

func (n *Node) isStarted() bool {
	return n.Func.File != "" && n.Func.Kept == nil && n.Func.Outside == "" && slices.ContainsFunc(n.In, func(e *Edge) bool { return e.Kind == Start })
}

// name returns the name of n's function for users. Literals are numbered as in Go's stack traces, and an access to a field has the name of that.
func (n *Node) name() string {
	name, part, _ := strings.Cut(funcname.Declared(cmp.Or(ir.CheckedCall(n.Func), n.Func.Name)), "$")
	if part == "" || part[0] > '9' {
		return name
	}
	return name + ".func" + strings.ReplaceAll(part, "$", ".")
}

func place(fn *ir.Func, line int) string { return fmt.Sprintf("%s:%d", fn.File, cmp.Or(line, fn.At)) }

// describe sets the parts of w, in the order of its code.
func (g *Graph) describe(w *Workflow) {
	type visit struct {
		*Node
		inside bool
	}
	seen, listed := map[visit]bool{}, map[Part]bool{}
	add := func(kind string, n *Node, at string) {
		if p := (Part{kind, n.name(), at}); !listed[p] && n.Func.File != "" {
			listed[p], w.Parts = true, append(w.Parts, p)
		}
	}
	var enter func(n *Node, at string, inside, atomic bool)
	enter = func(n *Node, at string, inside, atomic bool) {
		if n.isGoroutine() {
			add("goroutine", n.body(), at)
		}
		if !inside && n.Func.File != "" && (atomic || !g.Facts.Func(n.Func.Name).Waits) {
			inside = true
			if n.Works || n.Func.Self != "" {
				add("transaction", n.transaction(), at)
			}
		}
		w.count(n, at, inside)
		if seen[visit{n, inside}] {
			return
		}
		seen[visit{n, inside}] = true
		for _, e := range n.Out {
			if n.Func.File != "" {
				at = place(n.Func, ir.Line(e.Step))
			}
			if e.Kind == Start {
				add("process", e.To, at)
			} else if e.Kind != Make {
				enter(e.To, at, inside, *atomicField(e.Step))
			}
		}
	}
	for _, n := range w.roots {
		enter(n, w.At, false, false)
	}
}

func (n *Node) isGoroutine() bool {
	return len(n.Func.Params) == 1 && n.Func.Params[0].Type.Name == "sfc.Task"
}

// body returns n, or the function that it calls if it is a goroutine that does nothing else.
func (n *Node) body() *Node {
	if n.isGoroutine() && len(n.Out) == 1 && n.Out[0].Kind&Runs != 0 && n.Out[0].To.Func.File != "" {
		return n.Out[0].To
	}
	return n
}

// transaction is like body, unless that has results: its error would not undo the transaction n.
func (n *Node) transaction() *Node {
	if len(n.body().Func.Results) > len(n.Func.Results) {
		return n
	}
	return n.body()
}

// count notes a call of n. The literals of one function count together, since an edit renumbers them.
func (w *Workflow) count(n *Node, at string, inside bool) {
	name, _, _ := strings.Cut(funcname.Declared(cmp.Or(ir.CheckedCall(n.Func), n.Func.Name)), "$")
	if name != n.name() {
		name = "a function literal in " + name
	}
	switch {
	case n.Func.File == "" || !n.Works && n.Func.Self == "":
	case inside:
		w.atomic[name] = append(w.atomic[name], at)
	default:
		w.divided[name] = append(w.divided[name], at)
	}
}

// A Loss is a function that has been a transaction in a workflow, or a part of one, and now waits there.
type Loss struct {
	Workflow string   `json:"workflow"`
	Function string   `json:"function"`
	Calls    []string `json:"calls"` // the places of those that wait
}

// Losses compares the workflows of two versions of a program. New workflows are compared with those that are gone, since they may be renamed.
func Losses(before, after []*Workflow) []Loss {
	old, list := map[string]*Workflow{}, []Loss{}
	gone := &Workflow{atomic: map[string][]string{}, divided: map[string][]string{}}
	for _, w := range before {
		old[w.Name] = w
		if !slices.ContainsFunc(after, func(now *Workflow) bool { return now.Name == w.Name }) {
			maps.Copy(gone.atomic, w.atomic)
			maps.Copy(gone.divided, w.divided)
		}
	}
	for _, now := range after {
		was := cmp.Or(old[now.Name], gone)
		for _, name := range slices.Sorted(maps.Keys(now.divided)) {
			if len(now.atomic[name]) < len(was.atomic[name]) && len(now.divided[name]) > len(was.divided[name]) {
				list = append(list, Loss{now.Name, name, slices.Compact(slices.Sorted(slices.Values(now.divided[name])))})
			}
		}
	}
	return list
}
