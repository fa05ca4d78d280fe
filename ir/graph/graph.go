// This file makes graphs of programs and of their functions.

// Package graph makes the graphs that `sfc graph` and the page of a program show.
package graph

import (
	"cmp"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/internal/base/funcname"
	"github.com/stateful-entities/sfc/internal/workflow/callee"
	"github.com/stateful-entities/sfc/ir"
)

// A Graph is a directed graph with labels.
type Graph struct {
	Name  string `json:"name"`           // of the program or function
	File  string `json:"file,omitempty"` // source file of the function
	Nodes []Node `json:"nodes"`
	Edges []Edge `json:"edges"`
}

// A Node is an operator, a function or a block.
type Node struct {
	ID    string   `json:"id"`
	Lines []Line   `json:"lines"`
	Round bool     `json:"round,omitempty"` // drawn with round corners, not as a box: an entity type, or a block that waits; see StateMachine
	Live  []string `json:"live,omitempty"`  // variables that the frame keeps until the block runs
}

// A Line is one line of a node's text.
type Line struct {
	Text string `json:"text"`
	At   int    `json:"at,omitempty"` // line in the source file; 0 if there is none
}

// An Edge connects two nodes.
type Edge struct {
	From string `json:"from"` // ids
	To   string `json:"to"`
	Text string `json:"text,omitempty"` // label
}

// Operators returns the dataflow graph of a complete program: the operators (one per entity type) and the functions and workflows that
// call them. It leaves out the entity types and functions that hide names, and their edges. A hidden method, as in
// "User.BuyItem", becomes the label "internal". hide may be nil.
func Operators(p *ir.Program, hide func(name string) bool) *Graph {
	g := &Graph{Name: p.Name, Nodes: []Node{}, Edges: []Edge{}}
	hidden := func(name string) bool { return hide != nil && hide(name) }
	known := map[string]bool{}
	add := func(name string, round bool) {
		if !known[name] {
			known[name] = true
			g.Nodes = append(g.Nodes, Node{ID: name, Lines: []Line{{Text: name}}, Round: round})
		}
	}
	for _, e := range p.Entities {
		if !hidden(e.Name) {
			add(e.Name, true)
		}
	}
	for _, f := range p.Funcs {
		if f.Process && f.Exported && !hidden(f.Name) {
			add(f.Name, false)
		}
	}
	seen, callees, public := map[ir.Edge]bool{}, callee.All(p), publicNames(p)
	for _, edge := range p.Edges {
		e := *edge
		e.From = funcname.Declared(cmp.Or(callees[e.From][""].Name, e.From))
		e.From, _, _ = strings.Cut(e.From, "#")                        // old code counts under its original name
		e.Method, _, _ = strings.Cut(funcname.Declared(e.Method), "$") // and an access under that of its field
		e.Method, _, _ = strings.Cut(e.Method, "#")
		e.From = cmp.Or(public[e.From], e.From)
		if seen[e] || hidden(e.From) || hidden(e.To) {
			continue
		}
		seen[e] = true
		add(e.From, false)
		add(e.To, false)
		label := e.Method
		if hidden(e.To + "." + e.Method) {
			label = "internal"
		}
		i := slices.IndexFunc(g.Edges, func(x Edge) bool { return x.From == e.From && x.To == e.To })
		if i < 0 {
			g.Edges = append(g.Edges, Edge{e.From, e.To, label})
			continue
		}
		g.Edges[i].Text += ", " + label
	}
	return g
}

// publicNames returns the names by which clients call the functions of further packages, by their qualified names.
func publicNames(p *ir.Program) map[string]string {
	names := map[string]string{}
	for _, f := range p.Funcs {
		name := funcname.Declared(f.Name)
		_, bare, _ := strings.Cut(name, ".")
		if g := p.Func(bare); g != nil && g.Exported && g.File != "" && g.File == f.File && g.At == f.At {
			names[name] = bare
		}
	}
	return names
}

// StateMachine returns the control-flow graph of a function. Its nodes are blocks. A block is round if the function
// starts there, or if it continues there after a call to another entity. The edges that lead from such a call to the next
// block are labeled with the call.
func StateMachine(f *ir.Func) *Graph {
	g := &Graph{Name: f.Name, File: f.File, Nodes: []Node{}, Edges: []Edge{}}
	waits := map[string]bool{}
	for _, b := range f.Blocks {
		if ir.IsSplit(b.End) {
			for _, to := range ir.Successors(b.End) {
				waits[to] = true
			}
		}
	}
	for i, b := range f.Blocks {
		g.Nodes = append(g.Nodes, Node{ID: b.Name, Lines: linesOf(b), Round: i == 0 || waits[b.Name], Live: b.Live})
		for n, to := range ir.Successors(b.End) {
			g.Edges = append(g.Edges, Edge{b.Name, to, edgeText(b.End, n)})
		}
		if b.Unwind != nil {
			g.Edges = append(g.Edges, Edge{b.Name, b.Unwind.To, "panic"})
		}
	}
	return g
}

// linesOf returns the name of a block and its steps. It leaves out a terminator that the edges show.
func linesOf(b *ir.Block) []Line {
	lines := []Line{{Text: b.Name}}
	for _, i := range b.Do {
		lines = append(lines, Line{ir.StepText(i), ir.Line(i)})
	}
	switch b.End.(type) {
	case *ir.Return, *ir.Panic, *ir.Repanic, *ir.If, *ir.Switch:
		lines = append(lines, Line{ir.StepText(b.End), ir.Line(b.End)})
	}
	return lines
}

func edgeText(t ir.Term, n int) string {
	switch t := t.(type) {
	case *ir.If:
		return []string{"true", "false"}[n%2]
	case *ir.Switch:
		if n < len(t.Cases) {
			return ir.ExprText(t.Cases[n].Is)
		}
		return "default"
	case *ir.Invoke:
		return "invoke " + t.Method
	case *ir.Create:
		return "create"
	case *ir.Destroy:
		return "delete"
	case *ir.Exists:
		return "exists"
	}
	return ""
}
