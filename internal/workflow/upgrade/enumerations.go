// This file limits the effect of an edited enumeration to the constants that a process can meet.

package upgrade

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/stateful-entities/sfc/ir"
)

// constantValue returns the value of c as an evaluator has it, or nil.
func constantValue(c *ir.Constant) any {
	if n, err := strconv.ParseInt(c.Value, 10, 64); err == nil {
		return n
	}
	if text, err := strconv.Unquote(c.Value); err == nil {
		return text
	}
	return nil
}

// valuesOf returns the values of the constants of the enumeration t.
func (v *version) valuesOf(t *ir.Type) (values []any) {
	for _, c := range v.Constants {
		if t.Kind == ir.NamedKind && c.Of == t.Name {
			values = append(values, constantValue(c))
		}
	}
	return values
}

// keepsNames reports whether the enumeration t has only gained constants, and all others have the
// same texts before and after. These two functions return nil if they do not know the text.
func (p *pair) keepsNames(t *ir.Type, before, after func(value any) []any) bool {
	values := p.old.valuesOf(t)
	hasGrown := len(values) > 0 && len(p.new.valuesOf(t)) > len(values)
	if !hasGrown || p.disputes()[symbol{enumeration, t.Name}] != nil {
		return false
	}
	for _, value := range values {
		if text := before(value); text == nil || !slices.Equal(text, after(value)) {
			return false
		}
	}
	var zero any = "" // variables have it even if it is no constant
	if _, isNumber := values[0].(int64); isNumber {
		zero = int64(0)
	}
	return slices.Equal(before(zero), after(zero))
}

// namesAlike reports whether f gives the texts for an enumeration, as a method String does, and g
// only adds those of new constants. No process has had such a constant in its past.
func (p *pair) namesAlike(f, g *ir.Func) bool {
	if len(f.Params) != 1 || len(f.Results) == 0 || f.Outside != "" {
		return false
	}
	if t := f.Results[0].Type; t.Kind != ir.String && !t.Equal(ir.ListType(ir.Basic(ir.U8))) {
		return false
	}
	return p.keepsNames(f.Params[0].Type,
		func(value any) []any { return p.old.resultsFor(f, value) },
		func(value any) []any { return p.new.resultsFor(g, value) })
}

// looksUpAlike is like namesAlike for a step that uses the table x only as in names[status].
func (p *pair) looksUpAlike(n *node, x, y *ir.Var) bool {
	lookUp := func(v *version, x *ir.Var) func(any) []any {
		return func(key any) []any {
			if t, _ := v.valueOf(x).(*table); t.at(key) != nil {
				return []any{t.at(key)}
			}
			return nil
		}
	}
	uses := len(filter(n.vars, func(other *ir.Var) bool { return other == x }))
	for _, operand := range ir.Operands(n.step) {
		ir.WalkExpr(operand, func(e ir.Expr) bool {
			if index, ok := e.(*ir.Index); ok {
				base, _ := index.X.(*ir.Global)
				t, _ := n.in.scope.TypeOf(index.I) // the program is verified
				if base != nil && base.Name == x.Name && p.keepsNames(t, lookUp(p.old, x), lookUp(p.new, y)) {
					uses--
				}
			}
			return true
		})
	}
	return uses == 0 && !n.takesAddress()
}

// mayUse reports whether a process may hold or still use the changed constant c, which the source
// of g mentions.
//
// The IR has only values, and a literal may be the result of an expression such as c|other. So
// each literal of the enumeration that lies ahead counts, unless it is another, unchanged constant.
// So does a conversion, because the process may hold c as a plain number or text.
func (p *pair) mayUse(o *outlook, g *graph, c *ir.Constant) bool {
	hasNoType := p.old.Type(c.Of) == nil
	if hasNoType || constantValue(c) == nil || o.held[c.Of] != nil || p.isFolded(g, c) {
		return true
	}
	var unchanged []any
	for _, other := range g.Constants {
		if other.Of == c.Of && other.Value != c.Value && p.sameConstant(other) == nil {
			unchanged = append(unchanged, constantValue(other))
		}
	}
	mayStemFrom := func(x *ir.Lit) bool {
		return x.Type.Name == c.Of && !slices.Contains(unchanged, literalValue(x))
	}
	return slices.ContainsFunc(o.steps, func(n *node) bool {
		if around(n.in.Func) != around(g.Func) {
			return false
		}
		converts := strings.Contains(n.shape, "(Convert") && n.usesType(ir.NamedType(c.Of))
		return converts || slices.ContainsFunc(n.constants, mayStemFrom)
	})
}

// isFolded reports whether c may have become a value of another type in g, as in int(c)+1, or a
// place in a table. For a number, that shows as a difference from the new version of g.
func (p *pair) isFolded(g *graph, c *ir.Constant) bool {
	if text, isText := constantValue(c).(string); isText {
		contains := func(x *ir.Lit) bool {
			value, _ := x.Value.(string)
			return x.Type.Name != c.Of && strings.Contains(value, text)
		}
		return slices.ContainsFunc(g.nodes, func(n *node) bool {
			return !n.logs && slices.ContainsFunc(n.constants, contains)
		})
	}
	next := p.successor(g.Func)
	return next == nil || !slices.Equal(g.numbersBesides(c.Of), p.new.graph(next).numbersBesides(c.Of))
}

// numbersBesides describes the tables of g, and its numbers that are not of the named type.
func (g *graph) numbersBesides(name string) (list []string) {
	for _, n := range filter(g.nodes, func(n *node) bool { return !n.logs }) {
		if _, isList := n.step.(*ir.List); isList || strings.Contains(n.shape, "(ArrayLit") {
			list = append(list, fmt.Sprint(n.shape, n.literals))
		}
		for _, x := range n.constants {
			if _, isText := x.Value.(string); !isText && x.Type.Name != name {
				list = append(list, literalText(x))
			}
		}
	}
	return list
}
