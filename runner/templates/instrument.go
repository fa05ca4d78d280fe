// This file adds actions to parse trees, which charge for the execution and check what it prints.

package templates

import (
	"maps"
	"slices"
	"strconv"
	"strings"
	"text/template"
	"text/template/parse"

	"github.com/stateful-entities/sfc/runner"
)

// Names of the functions that instrumented templates call; see [execution.funcs].
const (
	prefix     = "_sfc_"
	spendFunc  = prefix + "spend"
	enterFunc  = prefix + "enter"
	printsFunc = prefix + "prints"
)

// uninstrumented removes from the text of an action what instrument has added at its end.
var uninstrumented = strings.NewReplacer(" | "+printsFunc, "")

// Costs of templates.
const (
	nodeSteps  = 16  // to copy, escape or evaluate a node
	nodeBytes  = 256 // to copy and escape a node
	levelDepth = 8   // depth of calls for a level of nested actions; a panic takes quadratic time to leave nested loops
)

// An outline describes one template.
type outline struct {
	variables int64            // an upper bound for the variables in scope, which are searched one by one
	escaping  int64            // steps to escape it, without the templates that it calls
	calls     map[string]int64 // how often the escaper visits calls of each template
}

// instrument changes the trees, which it gets by their names.
func (e *execution) instrument(trees map[string]*parse.Tree) {
	e.outlines = map[string]*outline{}
	for _, name := range slices.Sorted(maps.Keys(trees)) {
		o := &outline{calls: map[string]int64{}}
		e.outlines[name] = o
		if tree := trees[name]; tree != nil {
			e.list(o, tree.Root, 1, 1)
			if e.isHTML { // `or` does not evaluate its last argument
				tree.Root.Nodes = append(tree.Root.Nodes, silent("or", number(1), copyHook{number(0), e, o}))
			}
		}
	}
}

// list instruments a list at the given level of nesting. The escaper visits it passes times: it visits the body of a loop twice.
// The list then begins with an action that charges for one execution of it, without the lists inside.
func (e *execution) list(o *outline, l *parse.ListNode, level int, passes int64) {
	if l == nil {
		return
	}
	e.t.Enter(levelDepth)
	defer e.t.Up(levelDepth)
	nodes, count, sorts, bytes := []parse.Node{nil}, int64(2), int64(0), int64(0)
	o.variables++
	outer := e.speeches
	e.speeches = 0
	branch := func(b *parse.BranchNode, inside int64) {
		count += e.operand(o, b.Pipe)
		e.list(o, b.List, level+1, inside)
		e.list(o, b.ElseList, level+1, passes)
	}
	for _, n := range l.Nodes {
		count++
		switch n := n.(type) {
		case *parse.TextNode:
			bytes += int64(len(n.Text))
		case *parse.ActionNode:
			count += e.operand(o, n.Pipe) + 2
			e.checkOutput(n.Pipe)
		case *parse.IfNode:
			branch(&n.BranchNode, passes)
		case *parse.WithNode:
			branch(&n.BranchNode, passes)
		case *parse.RangeNode:
			branch(&n.BranchNode, runner.Product(passes, 2))
		case *parse.BreakNode: // the loop may have sorted a map, whose other entries do not pay for that
			sorts++
		case *parse.TemplateNode:
			count += e.operand(o, n.Pipe) + 4 + int64(len(n.Name))/256
			o.calls[n.Name] = runner.Sum(o.calls[n.Name], passes)
			o.variables += 2
			depth := int64(level * levelDepth)
			nodes = append(nodes, silent(enterFunc, number(depth)), n, silent(enterFunc, number(-depth)))
			continue
		}
		nodes = append(nodes, n)
	}
	e.t.Spend(count*nodeSteps + bytes/64)
	e.t.Charge(count*nodeBytes + bytes)
	o.escaping = runner.Sum(o.escaping, runner.Product(passes, count*nodeSteps+bytes))
	nodes[0] = silent(spendFunc, number(count*(1+o.variables/256)), number(min(sorts, 1)), number(e.speeches))
	l.Nodes, e.speeches = nodes, outer
}

// operand checks the methods that n may call, and returns the number of nodes in n. A long name or text counts as several.
func (e *execution) operand(o *outline, n parse.Node) int64 {
	count := int64(1)
	switch n := n.(type) {
	case *parse.PipeNode:
		if n == nil {
			break
		}
		o.variables += int64(len(n.Decl))
		for _, v := range n.Decl {
			count += e.operand(o, v)
		}
		for piped, c := range n.Cmds {
			for i, a := range c.Args {
				e.computed = i == 0 && (piped > 0 || len(c.Args) > 1 && c.Args[1].Type() != parse.NodeString)
				count += e.operand(o, a)
			}
		}
	case *parse.ChainNode:
		count += e.selects(n.Field) + e.operand(o, n.Node)
	case *parse.FieldNode:
		count += e.selects(n.Ident)
	case *parse.VariableNode:
		count += e.selects(n.Ident[1:]) + int64(len(n.Ident[0]))/256
	case *parse.StringNode:
		e.longest = max(e.longest, int64(len(n.Text)))
	case *parse.NumberNode:
		count += int64(len(n.Text)) / 64
	}
	return count
}

// checkOutput lets printsFunc see the value of p, the pipeline of an action, if the action prints it.
func (e *execution) checkOutput(p *parse.PipeNode) {
	if len(p.Decl) > 0 {
		return
	}
	last := p.Cmds[len(p.Cmds)-1]
	f, _ := last.Args[0].(*parse.IdentifierNode)
	if !e.isHTML || f == nil || f.Ident != "html" && f.Ident != "urlquery" {
		p.Cmds = append(p.Cmds, command(printsFunc))
		return
	}
	// The escaper wants these two functions at the end. They check their arguments, but it may give these to a function of its own.
	for i, a := range last.Args {
		if i > 0 && a.Type() != parse.NodeNil && len(p.Cmds) == 1 {
			last.Args[i] = &parse.PipeNode{NodeType: parse.NodePipe, Cmds: []*parse.CommandNode{command(printsFunc, a)}}
		}
	}
}

// payEscaping charges for escaping the template for which that takes longest.
func (e *execution) payEscaping() {
	steps := map[string]int64{}
	var visit func(name string) int64
	visit = func(name string) int64 {
		o := e.outlines[name]
		if _, seen := steps[name]; seen || o == nil {
			return steps[name]
		}
		e.t.Enter(levelDepth)
		defer e.t.Up(levelDepth)
		sum := runner.Product(o.escaping, 1+int64(len(e.outlines))/64) // the escaper copies a map of all templates for each loop
		steps[name] = sum
		for _, callee := range slices.Sorted(maps.Keys(o.calls)) { // it may try each template twice
			sum = runner.Sum(sum, runner.Product(o.calls[callee], runner.Product(2, visit(callee))))
		}
		steps[name] = sum
		return sum
	}
	var most int64
	for _, name := range slices.Sorted(maps.Keys(e.outlines)) {
		most = max(most, visit(name))
	}
	e.t.Spend(most)
}

// A copyHook charges when the escaper copies a template. It does so for each context in which the template is called, and a recursive
// template can have any number of these.
type copyHook struct {
	parse.Node
	e *execution
	o *outline
}

// Copy charges for the template, and returns h.
func (h copyHook) Copy() parse.Node {
	h.e.copies++
	h.e.t.Spend(runner.Product(h.o.escaping, 2+h.e.copies/16))
	h.e.t.Charge(runner.Sum(runner.Product(h.o.escaping, 16), 1024*h.e.copies))
	return h
}

// silent returns an action that calls a function and prints nothing. It declares a variable, so the escaper leaves it alone.
func silent(function string, args ...parse.Node) parse.Node {
	v := &parse.VariableNode{NodeType: parse.NodeVariable, Ident: []string{"$ "}} // no template can have this name
	p := &parse.PipeNode{NodeType: parse.NodePipe, Decl: []*parse.VariableNode{v}, Cmds: []*parse.CommandNode{command(function, args...)}}
	a := *parsedAction
	a.Pipe = p
	return &a
}

// parsedAction is the model of the actions that are added. An action can only be printed if it
// belongs to a tree, and only the parser can make such an action.
var parsedAction = template.Must(template.New("").Parse("{{0}}")).Root.Nodes[0].(*parse.ActionNode)

func command(function string, args ...parse.Node) *parse.CommandNode {
	return &parse.CommandNode{NodeType: parse.NodeCommand, Args: append([]parse.Node{parse.NewIdentifier(function)}, args...)}
}

func number(n int64) parse.Node {
	return &parse.NumberNode{NodeType: parse.NodeNumber, IsInt: true, Int64: n, Text: strconv.FormatInt(n, 10)}
}
