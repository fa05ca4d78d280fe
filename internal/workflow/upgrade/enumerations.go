// This file decides whether an edit to an enumeration affects a process. Only the constants that
// the process can encounter matter.

package upgrade

import (
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/stateful-entities/sfc/ir"
)

// constantValue returns the value of c in the representation of an [evaluator], or nil if c is
// neither an integer nor a string.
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

// keepsNames reports whether the enumeration t has only gained constants, and each value that a
// process can have encountered has the same text in both versions. The functions before and after
// give the text of a value in the old and the new version, in the form that [version.resultsFor]
// returns.
//
// If all values of t come from literals, a process cannot have encountered any other value.
// Otherwise a client may already have sent the value of a new constant. For that value, the old
// code must either have panicked or have given the same text as the new code.
func (p *pair) keepsNames(t *ir.Type, before, after func(value any) []any) bool {
	values := p.old.valuesOf(t)
	hasGrown := len(values) > 0 && len(p.new.valuesOf(t)) > len(values)
	if !hasGrown || p.disputes()[symbol{enumeration, t.Name}] != nil {
		return false
	}
	zero, strangers := any(""), []any{"\x00"}
	if _, isNumber := values[0].(int64); isNumber {
		zero, strangers = int64(0), []any{int64(math.MaxInt8)}
	}
	domain := p.old.domainOf(t)
	values = slices.Concat(values, domain.literals, []any{zero})
	if domain.isOpen {
		values = slices.Concat(values, p.new.valuesOf(t), strangers)
	}
	return !slices.ContainsFunc(values, func(value any) bool {
		text := before(value)
		return text == nil || !slices.Equal(text, panics) && !slices.Equal(text, after(value))
	})
}

// A domain says which values of an enumeration a program can have.
type domain struct {
	literals []any
	isOpen   bool // the program also computes, decodes or receives values
}

func (v *version) domainOf(t *ir.Type) domain {
	return cached(v.domains, t.Name, func() (d domain) {
		received := typeSet{}
		for _, f := range v.Funcs {
			for _, l := range v.inputsOf(f) {
				v.addParts(received, l.Type)
			}
			for _, n := range v.graph(f).nodes {
				for _, x := range filter(n.constants, func(x *ir.Lit) bool { return x.Type.Equal(t) }) {
					d.literals = append(d.literals, literalValue(x))
				}
				d.isOpen = d.isOpen || n.computes(t)
			}
		}
		d.isOpen = d.isOpen || received[t.Name] != nil
		return d
	})
}

// inputsOf returns the parameters and results of f through which values can enter the program and
// stay there.
func (v *version) inputsOf(f *ir.Func) []*ir.Local {
	switch {
	case f.Outside != "":
		filled := filter(f.Params, func(l *ir.Local) bool { return hasUnit(l) && v.refers(l.Type) })
		return slices.Concat(filled, f.Results)
	case !f.Exported:
		return nil
	case v.facts.Func(f.Name).ReadOnly && !slices.ContainsFunc(v.allSteps(everyStep, f), (*node).isStart):
		return nil
	}
	return filter(f.Params, hasUnit)
}

// refers reports whether a callee that gets a value of type t can write to its caller's memory
// through that value.
func (v *version) refers(t *ir.Type) bool {
	return ir.FindType(v.Program, t, false, func(t *ir.Type) bool {
		return t.Elem != nil || ir.IsInterface(v.Program, t)
	}) != nil
}

// decoders matches the functions of Go's library that fill variables of the program's types.
var decoders = regexp.MustCompile(`Unmarshal|Decode|[sS]can|binary\.Read`)

// computes reports whether n may produce a value of type t that does not come from a literal.
func (n *node) computes(t *ir.Type) bool {
	if call, ok := n.step.(*ir.CallExtern); ok && decoders.MatchString(call.Extern) {
		filled := typeSet{}
		for _, x := range call.Args {
			n.in.of.addOperand(filled, n.in, x)
		}
		return filled[t.Name] != nil
	}
	return n.hasExpr(func(x ir.Expr) bool {
		switch x := x.(type) {
		case *ir.Convert:
			return x.To.Equal(t) || n.hasType(x.X, ir.PtrType(t)) || x.To.Equal(ir.PtrType(t))
		case *ir.Binary, *ir.Unary, *ir.Slice:
			return n.hasType(x, t)
		}
		return false
	})
}

// namesAlike reports whether f maps the values of an enumeration to texts, as a String method does,
// and its new version g only adds the texts of new constants.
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

// looksUpAlike is like namesAlike for a table of texts, with x as its old and y as its new version.
// The step n must use x only for lookups such as names[status].
func (p *pair) looksUpAlike(n *node, x, y *ir.Var) bool {
	lookUp := func(v *version, x *ir.Var) func(any) []any {
		return func(key any) []any {
			if t, ok := v.valueOf(x).(*table); ok && key != nil {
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
// The IR has only the values of constants, and a literal may be the result of an expression such as
// c|other. So each literal of the enumeration in the code that the process can still run counts as
// a use, unless it equals another constant that has not changed. A conversion counts as a use too,
// because the process may hold c as a plain number or string.
func (p *pair) mayUse(o *outlook, g *graph, c *ir.Constant) bool {
	hasNoType := p.old.Type(c.Of) == nil
	if hasNoType || constantValue(c) == nil || o.held[c.Of] != nil || p.isFolded(g, c) {
		return true
	}
	plain := ir.Underlying(p.old.Program, ir.NamedType(c.Of))
	if o.held[plain.String()] != nil && p.old.unwraps(g, ir.NamedType(c.Of), plain) {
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

// unwraps reports whether g may get a value of the enumeration t that has been converted to plain,
// the underlying type of t. The conversion may be in g itself, or in a callee that returns the
// value.
func (v *version) unwraps(g *graph, t, plain *ir.Type) bool {
	steps := slices.Clone(g.nodes)
	for _, n := range g.nodes {
		results := typeSet{}
		for _, name := range ir.Targets(n.step) {
			if l := g.scope.Local(name); l != nil && l.Type.Kind != ir.Error {
				v.addParts(results, l.Type)
			}
		}
		if results[plain.String()] != nil {
			steps = append(steps, v.allSteps(everyStep, v.runs(n)...)...)
		}
	}
	return slices.ContainsFunc(steps, func(n *node) bool {
		isPassedOn := n.in == g && n.callee() != nil && !slices.ContainsFunc(n.callee().Results, hasData)
		return !n.logs && !isPassedOn && n.hasExpr(func(x ir.Expr) bool {
			conversion, ok := x.(*ir.Convert)
			return ok && n.hasType(conversion.X, t)
		})
	})
}

func hasData(l *ir.Local) bool { return l.Type.Kind != ir.Error }

// isFolded reports whether constant folding may have turned c into a value of another type in g, as
// in int(c)+1, or into a position in a table. If c is a number, isFolded detects that by comparing
// the tables and the other numbers of g with those in the new version of g.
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
