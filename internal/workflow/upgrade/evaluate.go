// This file interprets the small subset of the IR that is needed to map the values of an
// enumeration to their names, as String methods and tables of names do.

package upgrade

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/stateful-entities/sfc/ir"
)

// maxEvaluated bounds the steps of one evaluation.
const maxEvaluated = 10_000

// A table is a list, array or map of texts.
type table struct {
	entries map[any]any
	length  int64 // negative for a map
}

// none represents nil in the evaluated program.
type none struct{}

// outOfRange is the value of an expression that panics because an index is out of range.
type outOfRange struct{}

// panics stands for the results of a call that panics.
var panics = []any{outOfRange{}}

// An evaluator holds the variables of one call. A value is a bool, int64, string, *table or none.
// Anything that the evaluator does not support evaluates to nil.
type evaluator struct {
	in      *graph
	locals  map[string]any
	globals map[string]any // nil unless the function is an initializer
}

// valueOf returns the initial value of the package variable x, or nil if it cannot be evaluated. x
// may be nil.
func (v *version) valueOf(x *ir.Var) any {
	if x == nil || v.initOf(x) == nil {
		return nil
	}
	e := evaluator{v.graph(v.initOf(x)), map[string]any{}, map[string]any{}}
	if results := e.run(); results == nil || len(results) > 0 {
		return nil
	}
	return e.globals[x.Name]
}

// resultsFor evaluates a call of f, which has one parameter, and returns the results. It returns
// nil if the call cannot be evaluated. If only the last steps of the call are unsupported, it may
// return a description of those steps instead; see [evaluator.rest].
func (v *version) resultsFor(f *ir.Func, argument any) []any {
	return evaluator{in: v.graph(f), locals: map[string]any{f.Params[0].Name: argument}}.run()
}

func (e evaluator) run() []any {
	n := e.in.nodes[0]
	for range maxEvaluated {
		operands := ir.Operands(n.step)
		if set, ok := n.step.(*ir.Set); ok {
			operands = append(ir.SubExprs(set.Place), set.To)
		}
		values := e.all(operands)
		_, returns := n.step.(*ir.Return)
		_, fails := n.step.(*ir.Panic)
		switch {
		case n.unwind != nil:
			return nil
		case fails || slices.Contains(values, panics[0]):
			return panics
		case values == nil:
			return e.rest(n)
		case returns:
			return values
		}
		next := e.step(n, values)
		if next == nil {
			return e.rest(n)
		}
		n = next
	}
	return nil
}

// rest describes the steps from n to the return without running them, so that two versions can be
// compared. An example is the steps of fmt.Sprintf("Status(%d)", s). It returns nil if the steps
// branch, or refer to other functions or package variables of the program.
func (e evaluator) rest(n *node) (description []any) {
	for range e.in.nodes {
		if len(n.next) > 1 || len(n.funcs)+len(n.vars) > 0 {
			return nil
		}
		description = append(description, fmt.Sprint(n.shape, n.literals))
		for _, name := range n.reads {
			description = append(description, e.locals[name])
		}
		for i, name := range n.sets {
			e.locals[name] = [2]int{len(description), i}
		}
		if _, fails := n.step.(*ir.Panic); fails {
			return panics
		}
		if len(n.next) == 0 {
			return description
		}
		n = n.next[0]
	}
	return nil
}

// step runs n, whose operands have the given values, and returns the next step or nil.
func (e evaluator) step(n *node, values []any) *node {
	ok := true
	switch s := n.step.(type) {
	case *ir.Jump:
	case *ir.If:
		if values[0] == false {
			return n.next[1]
		}
	case *ir.Switch:
		for i, c := range s.Cases {
			if e.value(c.Is) == values[0] {
				return n.next[i]
			}
		}
		return n.next[len(s.Cases)]
	case *ir.List:
		e.locals[s.Into] = e.table(s.Type, int64(len(values)), values, nil)
	case *ir.ListOf: // the bytes of a text
		e.locals[s.Into], ok = values[0].(string)
	case *ir.MakeList:
		e.locals[s.Into] = e.table(s.Type, values[0].(int64), nil, nil)
	case *ir.MakeMap:
		e.locals[s.Into] = e.table(s.Type, -1, nil, nil)
	case *ir.MapGet:
		t, _ := values[0].(*table)
		if ok = t != nil && len(s.Into) == 2; ok {
			e.locals[s.Into[0]] = t.at(values[1])
			e.locals[s.Into[1]] = t.entries[values[1]] != nil
		}
	case *ir.MapSet:
		ok = e.assign(&ir.Index{X: s.Map}, values)
	case *ir.Set:
		ok = e.assign(s.Place, values)
	default:
		ok = false
	}
	if !ok {
		return nil
	}
	return n.next[0]
}

// assign stores the last element of values in place, and reports whether it supports that place.
// The elements before the last are the operands of place.
func (e evaluator) assign(place ir.Expr, values []any) bool {
	switch x := place.(type) {
	case *ir.Name:
		e.locals[x.Name] = values[0]
		return true
	case *ir.Global:
		if e.globals != nil {
			e.globals[x.Name] = values[0]
			return true
		}
	case *ir.Index: // only while a literal is built, because copies of an array share one table
		name, _ := x.X.(*ir.Name)
		if t, ok := values[0].(*table); ok && name != nil && e.in.scope.Local(name.Name).Temp {
			t.entries[values[1]] = values[2]
			return true
		}
	}
	return false
}

func (e evaluator) all(list []ir.Expr) []any {
	values := []any{}
	for _, x := range list {
		values = append(values, e.value(x))
	}
	if slices.Contains(values, nil) {
		return nil
	}
	return values
}

func (e evaluator) value(x ir.Expr) any {
	values := e.all(ir.SubExprs(x))
	if values == nil {
		return nil
	}
	if slices.Contains(values, panics[0]) {
		if _, mayBeSkipped := x.(*ir.Binary); mayBeSkipped {
			return nil
		}
		return outOfRange{}
	}
	switch x := x.(type) {
	case *ir.Lit:
		return literalValue(x)
	case *ir.Nil:
		return none{}
	case *ir.Name:
		return e.locals[x.Name]
	case *ir.Global:
		if e.globals != nil {
			return e.globals[x.Name]
		}
		return e.in.of.valueOf(e.in.of.Var(x.Name))
	case *ir.ArrayLit:
		return e.table(x.Type, int64(e.underlying(x.Type).Len), values, x.At)
	case *ir.Index:
		t, _ := values[0].(*table)
		return t.at(values[1])
	case *ir.Len:
		if t, ok := values[0].(*table); ok && t.length >= 0 {
			return t.length
		}
	case *ir.Convert:
		if n, ok := values[0].(int64); ok && isInteger(e.underlying(x.To)) {
			return small(n)
		}
		if text, ok := values[0].(string); ok {
			return text
		}
	case *ir.Binary:
		return binary(x.Op, values[0], values[1])
	}
	return nil
}

func (e evaluator) underlying(t *ir.Type) *ir.Type { return ir.Underlying(e.in.of.Program, t) }

// table returns a value of type t with the given elements. places is as in [ir.ArrayLit].
func (e evaluator) table(t *ir.Type, length int64, elements []any, places []int) any {
	if e.underlying(e.underlying(t).Elem).Kind != ir.String {
		return nil
	}
	entries := map[any]any{}
	for i, x := range elements {
		if places != nil {
			i = places[i]
		}
		entries[int64(i)] = x
	}
	return &table{entries, length}
}

// at returns the element of t with the given key. t may be nil.
func (t *table) at(key any) any {
	if t == nil {
		return nil
	}
	if i, _ := key.(int64); t.length >= 0 && (i < 0 || i >= t.length) {
		return outOfRange{}
	}
	return cmp.Or(t.entries[key], any(""))
}

func literalValue(x *ir.Lit) any {
	switch value := x.Value.(type) {
	case bool, int64, string:
		return value
	case uint64:
		if value <= math.MaxInt64 {
			return int64(value)
		}
	}
	return nil
}

func isInteger(t *ir.Type) bool {
	kinds := []ir.Kind{ir.Int, ir.I8, ir.I16, ir.I32, ir.I64, ir.Uint, ir.U8, ir.U16, ir.U32, ir.U64}
	return slices.Contains(kinds, t.Kind)
}

// small returns n if every integer type can represent it, and otherwise nil.
func small(n int64) any {
	if n < 0 || n > math.MaxInt8 {
		return nil
	}
	return n
}

func binary(op string, x, y any) any {
	a, areNumbers := x.(int64)
	b, _ := y.(int64)
	switch _, areTables := x.(*table); {
	case areTables:
		return nil
	case op == "eq", op == "ne":
		return (x == y) == (op == "eq")
	case op == "land":
		return x == true && y == true
	case op == "lor":
		return x == true || y == true
	case !areNumbers:
		return nil
	}
	return map[string]any{"lt": a < b, "le": a <= b, "gt": a > b, "ge": a >= b, "sub": small(a - b)}[op]
}
