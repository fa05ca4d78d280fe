// This file finds the variables and fields that may hold the same channel.

package upgrade

import (
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/ir"
)

// channelOperations lists the functions of sfc that make a channel, or that operate on the channel
// in their first argument without passing that channel on.
var channelOperations = []string{
	"sfc.Make", "sfc.MakeShared", "sfc.Send", "sfc.SendNow", "sfc.Sending", "sfc.Close",
	"sfc.Receive", "sfc.Receiving", "sfc.Len", "sfc.Cap",
}

// anywhere stands for all places that are neither variables nor fields, such as the elements of
// maps.
type anywhere struct{}

// channelFlow merges the places between which one function copies channels into the same set of a
// partition.
//
// Invariant: two places that can hold the same channel end up in the same set. To guarantee that,
// every use of a channel that is not recognized as a copy or a test merges the channel's place with
// [anywhere].
type channelFlow struct {
	partition
	in *graph
}

// channelOf returns a value that is equal for all operations which may use the same channel as n.
func (n *node) channelOf() any {
	v := n.in.of
	if v.channels == nil {
		v.channels = partition{}
		for _, f := range filter(v.Funcs, func(f *ir.Func) bool { return !isChannelOperation(f) }) {
			channelFlow{v.channels, v.graph(f)}.function()
		}
	}
	return v.channels.find(channelFlow{v.channels, n.in}.place(n.step.(*ir.Call).Args[0]))
}

func isChannelOperation(f *ir.Func) bool {
	name, _, _ := strings.Cut(origin(f), "[")
	return slices.Contains(channelOperations, name)
}

func (c channelFlow) isChannel(t *ir.Type) bool {
	if t == nil || t.Kind != ir.NamedKind {
		return false
	}
	fields, _ := ir.Fields(c.in.of.Program, t)
	return len(fields) == 1 && strings.HasPrefix(fields[0].Type.Name, "sfc.channel[")
}

func (c channelFlow) function() {
	if v := c.in.of; v.values[c.in.Func] || v.closures[c.in.Func] {
		c.expose(c.in.Func)
	}
	for _, n := range c.in.nodes {
		c.step(n)
	}
}

// expose records that f can be called indirectly, so that the channels among its parameters and
// results may come from anywhere, or go anywhere.
func (c channelFlow) expose(f *ir.Func) {
	for _, l := range slices.Concat(f.Params, f.Results) {
		if c.isChannel(l.Type) {
			c.join(l, anywhere{})
		}
	}
}

func (c channelFlow) step(n *node) {
	switch s := n.step.(type) {
	case *ir.Set:
		c.parts(s.Place)
		c.copy(c.place(s.Place), s.To)
	case *ir.NewCell:
		c.copy(c.in.scope.Local(s.Local), s.To)
	case *ir.Return:
		for i, x := range s.Values {
			c.copy(c.in.Results[i], x)
		}
	case *ir.Closure:
		for i, cell := range s.Cells {
			c.copy(n.funcs[0].Captures[i], &ir.Name{Name: cell})
		}
	case *ir.Call, *ir.Invoke, *ir.Start:
		c.call(n)
	case *ir.CallInterface:
		for _, f := range slices.Concat(c.in.of.facts.Callees(c.in.scope, s), c.in.of.implementations(n)) {
			c.expose(f)
		}
		c.escape(ir.Operands(s), ir.Targets(s))
	default:
		c.escape(ir.Operands(s), ir.Targets(s))
	}
}

func (c channelFlow) call(n *node) {
	f := n.funcs[0]
	_, arguments := target(n.step)
	switch {
	case n.elementOf("sfc.Make", "sfc.MakeShared") != "":
	case isChannelOperation(f):
		c.parts(arguments[0])
		c.escape(arguments[1:], ir.Targets(n.step))
	default:
		for i, x := range arguments {
			c.copy(f.Params[i], x)
		}
		for i, name := range ir.Targets(n.step) {
			c.copy(f.Results[i], &ir.Name{Name: name})
		}
	}
}

func (c channelFlow) escape(operands []ir.Expr, targets []string) {
	for _, x := range operands {
		c.copy(anywhere{}, x)
	}
	for _, name := range targets {
		c.copy(anywhere{}, &ir.Name{Name: name})
	}
}

// copy records that the value of x may be copied to place. x may be nil.
func (c channelFlow) copy(place any, x ir.Expr) {
	if x == nil {
		return
	}
	if t, err := c.in.scope.TypeOf(x); err == nil && c.isChannel(t) {
		c.join(place, c.place(x))
	}
	c.parts(x)
}

// parts records the channels that the subexpressions of x copy.
func (c channelFlow) parts(x ir.Expr) {
	switch x := x.(type) {
	case *ir.IsNil, *ir.Binary: // their values have no channels
	case *ir.Convert:
		c.parts(x.X)
	case *ir.StructLit:
		for _, f := range x.Fields {
			c.copy(c.field(x.Type, f.Name), f.To)
		}
	default:
		c.escape(ir.SubExprs(x), nil)
	}
}

func (c channelFlow) place(x ir.Expr) any {
	switch x := x.(type) {
	case *ir.Name:
		return c.in.scope.Local(x.Name)
	case *ir.Field:
		return c.field(structOf(c.in.scope, x.X), x.Name)
	case *ir.Convert:
		return c.place(x.X)
	case *ir.Zero, *ir.Nil:
		return x
	}
	return anywhere{}
}

func (c channelFlow) field(of *ir.Type, name string) any {
	switch {
	case isLibraryType(of.Name):
		return anywhere{}
	case c.in.of.Entity(of.Name) != nil:
		return of.Name + "." + name
	}
	return name // omit the type, because other struct types can be converted to each other
}
